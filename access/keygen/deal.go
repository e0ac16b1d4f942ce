package keygen

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/floe-storage/floe/access/curve"
)

const dealTag = "floe/deal/1\x00"

// Receiver is the secret of a member for one ceremony. With it and the board, anybody can compute the member's shares.
type Receiver struct{ secret curve.Scalar }

// NewReceiver returns a fresh secret. Errors come from random only.
func NewReceiver(random io.Reader) (Receiver, error) {
	e, err := curve.RandomScalar(random)
	return Receiver{e}, err
}

// ParseReceiver reads what [Receiver.Bytes] returns.
func ParseReceiver(b []byte) (Receiver, error) {
	e, err := curve.ParseScalar(b)
	if err == nil && e.IsZero() {
		err = fmt.Errorf("%w: it is 0", curve.ErrScalar)
	}
	return Receiver{e}, err
}

// Bytes returns the secret.
func (r Receiver) Bytes() [curve.ScalarSize]byte { return r.secret.Bytes() }

// Key returns the receiving key, which the member publishes.
func (r Receiver) Key() [curve.G1Size]byte { return curve.BaseG1(r.secret).Bytes() }

// openDeal is a deal whose points are parsed.
type openDeal struct {
	points []curve.G2 // the hidden polynomial, with the constant point first
	random curve.G1   // D
	shares []byte     // encrypted
}

// parseDeal returns nil if the bytes are no deal of this dealer.
func (b *Board) parseDeal(dealer int, deal []byte) *openDeal {
	if len(deal) != b.DealSize() {
		return nil
	}
	size := DealSize(b.Threshold, b.Seats())
	d, deal, proof := &openDeal{}, deal[:size], deal[size:]
	for range b.Threshold {
		p, err := curve.ParseG2(deal[:curve.G2Size])
		if err != nil {
			return nil
		}
		d.points, deal = append(d.points, p), deal[curve.G2Size:]
	}
	var err error
	if d.random, err = curve.ParseG1(deal[:curve.G1Size]); err != nil {
		return nil
	}
	if !b.Unproven && !d.isProven(proof, b.Session, dealer) {
		return nil
	}
	d.shares = deal[curve.G1Size:]
	return d
}

// Deal returns the deal that a member publishes. It keeps no secret of it: if the deal gets lost, make another one.
// Errors come from random only.
func (c *Ceremony) Deal(random io.Reader, dealer int) ([]byte, error) {
	secret, err := curve.RandomScalar(random)
	if err != nil {
		return nil, err
	}
	return c.dealSecret(random, dealer, secret)
}

// dealSecret returns a deal that distributes a secret.
func (c *Ceremony) dealSecret(random io.Reader, dealer int, secret curve.Scalar) ([]byte, error) {
	coefficients := make([]curve.Scalar, c.board.Threshold)
	out := make([]byte, 0, c.board.DealSize())
	for i := range coefficients {
		s := secret
		if i > 0 {
			var err error
			if s, err = curve.RandomScalar(random); err != nil {
				return nil, err
			}
		}
		point := curve.BaseG2(s).Bytes()
		coefficients[i], out = s, append(out, point[:]...)
	}
	d, err := curve.RandomScalar(random)
	if err != nil {
		return nil, err
	}
	point := curve.BaseG1(d).Bytes()
	out = append(out, point[:]...)
	for _, m := range c.members {
		if !m.joined {
			out = append(out, make([]byte, int(m.seats)*curve.ScalarSize)...)
			continue
		}
		common := m.key.Mul(d)
		for seat := m.first; seat < m.first+m.seats; seat++ {
			share := evaluatePolynomial(coefficients, seat).Bytes()
			out = append(out, c.maskShare(share[:], dealer, seat, common)...)
		}
	}
	if c.board.Unproven {
		return out, nil
	}
	proof, err := proveDeal(random, c.board.Session, dealer, d, secret)
	return append(out, proof...), err
}

// evaluatePolynomial returns the value of a polynomial at a seat.
func evaluatePolynomial(coefficients []curve.Scalar, seat uint16) curve.Scalar {
	x, value := curve.NewScalar(uint64(seat)), curve.Scalar{}
	for i := len(coefficients) - 1; i >= 0; i-- {
		value = value.Mul(x).Add(coefficients[i])
	}
	return value
}

// maskShare encrypts or decrypts a share. common is the point that only the dealer and the seat's member can compute.
func (c *Ceremony) maskShare(share []byte, dealer int, seat uint16, common curve.G1) []byte {
	b := append([]byte(dealTag), c.board.Session[:]...)
	b = binary.LittleEndian.AppendUint16(b, uint16(dealer))
	b = binary.LittleEndian.AppendUint16(b, seat)
	point := common.Bytes()
	mask := sha256.Sum256(append(b, point[:]...))
	subtle.XORBytes(mask[:], mask[:], share)
	return mask[:]
}

// decryptShare decrypts a seat's share of a deal. The error is [curve.ErrScalar] if it is not even a number.
func (c *Ceremony) decryptShare(dealer int, seat uint16, common curve.G1) (curve.Scalar, error) {
	at := int(seat-1) * curve.ScalarSize
	return curve.ParseScalar(c.maskShare(c.deals[dealer].shares[at:at+curve.ScalarSize], dealer, seat, common))
}

// isShareRight reports whether a seat's share of a deal is on the deal's polynomial.
func (c *Ceremony) isShareRight(dealer int, seat uint16, common curve.G1) bool {
	share, err := c.decryptShare(dealer, seat, common)
	return err == nil && curve.BaseG2(share) == curve.EvaluateG2(c.deals[dealer].points, seat)
}
