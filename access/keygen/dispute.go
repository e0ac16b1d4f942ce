package keygen

import (
	"encoding/binary"
	"io"

	"github.com/floe-storage/floe/access/curve"
)

const disputeTag = "floe/dispute/1\x00"

// Dispute shows that a dealer has sent a wrong share to a seat. It reveals what the dealer has sent to the seat's
// member, and nothing else.
type Dispute struct {
	Dealer    uint16 // its place among the dealers
	Seat      uint16
	Common    [curve.G1Size]byte // the point that only the dealer and the seat's member could compute
	Challenge [curve.ScalarSize]byte
	Response  [curve.ScalarSize]byte
}

// Check returns a dispute for each deal that has a wrong share for the member. If there is one and deals have no proofs, the
// error is [ErrUnproven]. Other errors come from random.
func (c *Ceremony) Check(random io.Reader, member int, r Receiver) ([]Dispute, error) {
	var out []Dispute
	own := c.members[member]
	if right, err := c.areSharesRight(random, own, r); right || err != nil {
		return nil, err
	}
	if c.board.Unproven {
		return nil, ErrUnproven
	}
	for dealer, deal := range c.deals {
		if deal == nil {
			continue
		}
		common := deal.random.Mul(r.secret)
		for seat := own.first; seat < own.first+own.seats; seat++ {
			if c.isShareRight(dealer, seat, common) {
				continue
			}
			d, err := c.newDispute(random, dealer, seat, r)
			if err != nil {
				return nil, err
			}
			out = append(out, d)
			break // one is enough against a dealer
		}
	}
	return out, nil
}

// areSharesRight reports whether all deals have right shares for a member. It checks their sum, with random factors, because
// that takes a fraction of the time.
func (c *Ceremony) areSharesRight(random io.Reader, own parsedMember, r Receiver) (bool, error) {
	sums := make([]curve.Scalar, own.seats)
	points := make([][]curve.G2, own.seats)
	var factors []curve.Scalar
	for dealer, deal := range c.deals {
		if deal == nil {
			continue
		}
		factor, err := curve.RandomScalar(random)
		if err != nil {
			return false, err
		}
		factors = append(factors, factor)
		common := deal.random.Mul(r.secret)
		for i := range sums {
			seat := own.first + uint16(i)
			share, err := c.decryptShare(dealer, seat, common)
			if err != nil {
				return false, nil //nolint:nilerr // the dealer has sent nonsense
			}
			sums[i] = sums[i].Add(share.Mul(factor))
			points[i] = append(points[i], curve.EvaluateG2(deal.points, seat))
		}
	}
	for i, sum := range sums {
		if curve.BaseG2(sum) != curve.SumG2(points[i], factors) {
			return false, nil
		}
	}
	return true, nil
}

// newDispute proves which point the dealer and the member have in common.
func (c *Ceremony) newDispute(random io.Reader, dealer int, seat uint16, r Receiver) (Dispute, error) {
	w, err := curve.RandomScalar(random)
	if err != nil {
		return Dispute{}, err
	}
	base := c.deals[dealer].random
	common := base.Mul(r.secret)
	challenge := c.hashToChallenge(dealer, seat, curve.BaseG1(r.secret), base, common, curve.BaseG1(w), base.Mul(w))
	response := w.Add(challenge.Mul(r.secret))
	return Dispute{uint16(dealer), seat, common.Bytes(), challenge.Bytes(), response.Bytes()}, nil
}

// hashToChallenge returns the number that a proof must answer.
func (c *Ceremony) hashToChallenge(dealer int, seat uint16, points ...curve.G1) curve.Scalar {
	b := append([]byte(disputeTag), c.board.Session[:]...)
	b = binary.LittleEndian.AppendUint16(b, uint16(dealer))
	b = binary.LittleEndian.AppendUint16(b, seat)
	for _, p := range points {
		point := p.Bytes()
		b = append(b, point[:]...)
	}
	return hashToScalar(b)
}

// Upholds reports whether a dispute shows that the dealer is guilty. from is the member that has published the dispute. If
// the dispute is malformed, or the share is right, the dealer is not guilty.
func (c *Ceremony) Upholds(from int, d Dispute) bool {
	holder, ok := c.memberOfSeat(d.Seat)
	if !ok || holder != from || int(d.Dealer) >= len(c.deals) || c.deals[d.Dealer] == nil || !c.members[from].joined {
		return false
	}
	common, err := curve.ParseG1(d.Common[:])
	if err != nil {
		return false
	}
	challenge, err := curve.ParseScalar(d.Challenge[:])
	if err != nil {
		return false
	}
	response, err := curve.ParseScalar(d.Response[:])
	if err != nil {
		return false
	}
	base, key := c.deals[d.Dealer].random, c.members[from].key
	first := curve.BaseG1(response).Sub(key.Mul(challenge))
	second := base.Mul(response).Sub(common.Mul(challenge))
	if c.hashToChallenge(int(d.Dealer), d.Seat, key, base, common, first, second) != challenge {
		return false
	}
	return !c.isShareRight(int(d.Dealer), d.Seat, common)
}
