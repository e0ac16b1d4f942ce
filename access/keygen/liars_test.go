package keygen

import (
	"errors"
	"flag"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/floe-storage/floe/access/curve"
	"github.com/floe-storage/floe/access/ibe"
)

var histories = flag.Int("histories", 8, "how many seeded ceremonies and resharings run with liars")

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// game is a ceremony in which some members lie. If the key is passed on, former seat n belongs to the member of seat n.
type game struct {
	source    *rand.ChaCha8
	dice      *rand.Rand
	board     *Board
	receivers []Receiver
	lies      []bool         // by member
	owners    []int          // the member behind each dealer
	secrets   []curve.Scalar // by dealer
	factors   []curve.Scalar // with which liars have hidden the points that they borrowed
}

// newGame returns a ceremony that all members have joined. The liars have fewer than a third of the seats.
func newGame(seed uint64, passOn bool) *game {
	g := &game{source: rand.NewChaCha8([32]byte{byte(seed), byte(seed >> 8), byte(seed >> 16)})}
	g.dice, g.board, g.factors = rand.New(g.source), &Board{Session: [32]byte{byte(seed)}}, []curve.Scalar{curve.NewScalar(1)}
	for range 4 + g.dice.IntN(4) {
		r := must(NewReceiver(g.source))
		key := r.Key()
		g.receivers, g.board.Members = append(g.receivers, r), append(g.board.Members, Member{Seats: 1 + g.dice.IntN(4)/3, Key: key[:]})
	}
	g.board.Threshold = 2*g.board.Seats()/3 + 1
	g.lies = make([]bool, len(g.receivers))
	spare := g.board.Seats() - g.board.Threshold
	for _, i := range g.dice.Perm(len(g.lies)) {
		if seats := g.board.Members[i].Seats; seats <= spare {
			g.lies[i], spare = true, spare-seats
		}
	}
	if !passOn {
		for i := range g.lies {
			g.owners, g.secrets = append(g.owners, i), append(g.secrets, g.scalar())
		}
		return g
	}
	coefficients, points := make([]curve.Scalar, g.board.Threshold), make([]curve.G2, g.board.Threshold)
	for i := range points {
		coefficients[i] = g.scalar()
		points[i] = curve.BaseG2(coefficients[i])
	}
	g.board.Former = &Former{Key: must(ibe.NewNetworkKey(points)), Deals: make([][]byte, g.board.Seats())}
	for i, m := range g.board.Members {
		for range m.Seats {
			g.owners, g.secrets = append(g.owners, i), append(g.secrets, evaluatePolynomial(coefficients, uint16(len(g.owners)+1)))
		}
	}
	return g
}

func (g *game) scalar() curve.Scalar { return must(curve.RandomScalar(g.source)) }

func (g *game) dealOf(dealer int) *[]byte {
	if g.board.Former != nil {
		return &g.board.Former.Deals[dealer]
	}
	return &g.board.Members[dealer].Deal
}

// deal lets everybody deal. It returns the honest dealers.
func (g *game) deal() (honest []int) {
	c := must(Read(g.board))
	for dealer, owner := range g.owners {
		*g.dealOf(dealer) = must(c.dealSecret(g.source, dealer, g.secrets[dealer]))
		if !g.lies[owner] {
			honest = append(honest, dealer)
		}
	}
	return honest
}

// borrow puts a multiple of another deal's point D into a deal.
func (g *game) borrow(deal, from []byte) {
	at, factor := g.board.Threshold*curve.G2Size, g.scalar()
	point := must(curve.ParseG1(from[at : at+curve.G1Size])).Mul(factor).Bytes()
	copy(deal[at:], point[:])
	g.factors = append(g.factors, factor)
}

// spoil changes the deal of a liar.
func (g *game) spoil(dealer, victim int) {
	deal, other := g.dealOf(dealer), *g.dealOf(victim)
	random := g.board.Threshold * curve.G2Size
	switch g.dice.IntN(6) {
	case 0:
		g.borrow(*deal, other)
	case 1: // the point with its proof
		copy((*deal)[random:], other[random:])
	case 2:
		*deal = slices.Clone(other)
	case 3:
		(*deal)[random+curve.G1Size+g.dice.IntN(g.board.Seats()*curve.ScalarSize)] ^= 1
	case 4:
		*deal = nil
	default: // it deals rightly, and lies later
	}
}

// check lets the honest members check their shares, and the liars accuse honest dealers with right proofs.
func (g *game) check(c *Ceremony, honest []int) {
	for i := range g.board.Members {
		m := &g.board.Members[i]
		if !g.lies[i] {
			m.Disputes = must(c.Check(g.source, i, g.receivers[i]))
		} else if g.dice.IntN(2) == 0 {
			m.Disputes = []Dispute{must(c.newDispute(g.source, honest[g.dice.IntN(len(honest))], c.members[i].first, g.receivers[i]))}
		}
	}
}

// opensShare reports whether the liars can decrypt a share that an honest dealer has sent to an honest member. They try
// each published point with each factor that they know. If none opens, they have only their own shares of each honest
// polynomial, and these are fewer than its degree.
func (g *game) opensShare(c *Ceremony, honest []int) bool {
	for i, m := range g.board.Members {
		for _, d := range m.Disputes {
			for _, factor := range g.factors {
				if g.lies[i] {
					break
				}
				common := must(curve.ParseG1(d.Common[:])).Mul(factor.Inverse())
				if slices.ContainsFunc(honest, func(dealer int) bool { return c.isShareRight(dealer, d.Seat, common) }) {
					return true
				}
			}
		}
	}
	return false
}

// The liars borrow points, copy deals, send wrong shares, accuse the honest or are silent. -histories 1000 runs many.
func TestLiarsNeitherStopTheKeyNorLearnAnHonestShare(t *testing.T) {
	t.Parallel()
	for seed := range uint64(*histories) {
		g := newGame(seed, seed%2 == 1)
		honest := g.deal()
		for dealer, owner := range g.owners {
			if g.lies[owner] {
				g.spoil(dealer, honest[g.dice.IntN(len(honest))])
			}
		}
		c := must(Read(g.board))
		g.check(c, honest)
		if g.opensShare(c, honest) {
			t.Errorf("seed %d: a dispute opens an honest share", seed)
		}
		o, err := c.Outcome()
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if f := g.board.Former; f != nil && f.Key.Public() != o.Key.Public() {
			t.Errorf("seed %d: the key has changed", seed)
		}
		for i, lies := range g.lies {
			if lies {
				continue
			}
			if _, err := c.Shares(o, i, g.receivers[i]); err != nil || slices.Contains(o.False, i) {
				t.Errorf("seed %d: honest member %d has no shares (%v), or is among the false accusers %v", seed, i, err, o.False)
			}
		}
	}
}

// borrowedGame returns a ceremony in which the last dealer has borrowed the point of the first. Member 1 is honest.
func borrowedGame(unproven bool) (g *game, c *Ceremony, liar int) {
	g = newGame(1, false)
	g.board.Unproven, g.lies[1], liar = unproven, false, len(g.owners)-1
	g.deal()
	g.borrow(*g.dealOf(liar), *g.dealOf(0))
	return g, must(Read(g.board)), liar
}

func TestDealWithBorrowedPointCountsAsMissing(t *testing.T) {
	t.Parallel()
	if _, c, liar := borrowedGame(false); c.HasDealt(liar) || !c.HasDealt(0) {
		t.Errorf("the liar has dealt: %t, its victim: %t", c.HasDealt(liar), c.HasDealt(0))
	}
}

func TestNobodyDisputesADealWithoutProof(t *testing.T) {
	t.Parallel()
	g, c, _ := borrowedGame(true)
	if found, err := c.Check(g.source, 1, g.receivers[1]); len(found) > 0 || !errors.Is(err, ErrUnproven) {
		t.Errorf("got %d disputes and %v, want ErrUnproven", len(found), err)
	}
}

func TestDisputeAgainstADealWithoutProofOpensAnHonestShare(t *testing.T) {
	t.Parallel()
	g, c, liar := borrowedGame(true)
	g.board.Members[1].Disputes = []Dispute{must(c.newDispute(g.source, liar, c.members[1].first, g.receivers[1]))}
	if !g.opensShare(c, []int{0}) {
		t.Error("the liars of these tests do not find the share")
	}
}

// A dealer that subtracts the secrets of the others from one of its choice would know the key.
func TestDealOfAnUnknownSecretCountsAsMissing(t *testing.T) {
	t.Parallel()
	g := newGame(1, false)
	g.deal()
	honest := must(curve.ParseG2((*g.dealOf(0))[:curve.G2Size]))
	chosen := curve.BaseG2(g.scalar()).Add(honest.Mul(curve.Scalar{}.Sub(curve.NewScalar(1)))).Bytes()
	copy(*g.dealOf(1), chosen[:])
	if must(Read(g.board)).HasDealt(1) {
		t.Error("the deal counts")
	}
}

func TestDealCountsOnlyInItsSession(t *testing.T) {
	t.Parallel()
	g := newGame(1, false)
	g.deal()
	g.board.Session[31]++
	if must(Read(g.board)).HasDealt(0) {
		t.Error("the deal counts")
	}
}

func TestShareProofNeedsAllSharesAndItsOccasion(t *testing.T) {
	t.Parallel()
	g := newGame(1, true)
	key, occasion := g.board.Former.Key, [32]byte{1}
	shares := []ibe.Share{{Seat: 2, Secret: g.secrets[1]}, {Seat: 3, Secret: g.secrets[2]}}
	right := must(ProveShares(g.source, occasion, shares))
	for name, tt := range map[string]struct{ got, want bool }{
		"right":            {right.Shows(key, occasion, 2, 2), true},
		"another occasion": {right.Shows(key, [32]byte{2}, 2, 2), false},
		"other seats":      {right.Shows(key, occasion, 1, 2), false},
		"no seats":         {right.Shows(key, occasion, 2, 0), false},
		"a missing share":  {must(ProveShares(g.source, occasion, shares[:1])).Shows(key, occasion, 2, 2), false},
		"zeros":            {ShareProof{}.Shows(key, occasion, 2, 2), false},
	} {
		if tt.got != tt.want {
			t.Errorf("%s: got %t", name, tt.got)
		}
	}
}
