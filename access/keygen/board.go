package keygen

import (
	"errors"
	"fmt"

	"github.com/floe-storage/floe/access/curve"
	"github.com/floe-storage/floe/access/ibe"
)

// MaxSeats is the most seats of a ceremony.
const MaxSeats = 100

var (
	// ErrBoard says that a ceremony cannot be as the caller describes it.
	ErrBoard = errors.New("keygen: invalid ceremony")
	// ErrNoKey says that no key follows from what was published: too few members have dealt rightly.
	ErrNoKey = errors.New("keygen: no key follows from what was dealt")
	// ErrUnproven says that a member has a wrong share, and must not dispute it because the deal has no proof.
	ErrUnproven = errors.New("keygen: a share is wrong, and a dispute against a deal without proof could open honest shares")
)

// Board is all that has been published in a ceremony. Everybody has the same.
type Board struct {
	Session   [32]byte // tells ceremonies apart
	Threshold int      // number of shares that give the secret
	Members   []Member
	Former    *Former // nil: the members make a new key
	Unproven  bool    // deals have no proofs, as under older rules of the ledger
}

// Member is a member with what it has published. What is malformed counts as missing.
type Member struct {
	Seats    int
	Key      []byte // to receive shares; nil if it has not joined
	Deal     []byte // nil if it has not dealt, or if former holders deal
	Disputes []Dispute
}

// Former is a key whose holders pass it on to the members. Their seats are the dealers: dealer 0 is seat 1.
type Former struct {
	Key   ibe.NetworkKey
	Deals [][]byte // by seat; nil if the seat has not dealt
}

// Seats returns the number of all seats.
func (b *Board) Seats() int {
	seats := 0
	for _, m := range b.Members {
		seats += m.Seats
	}
	return seats
}

// DealSize returns the size of a deal on this board in bytes.
func (b *Board) DealSize() int {
	if b.Unproven {
		return DealSize(b.Threshold, b.Seats())
	}
	return DealSize(b.Threshold, b.Seats()) + dealProofSize
}

// DealSize returns the size of a deal without its proof in bytes.
func DealSize(threshold, seats int) int {
	return threshold*curve.G2Size + curve.G1Size + seats*curve.ScalarSize
}

// KeySize returns the size of an ibe.NetworkKey in bytes.
func KeySize(threshold int) int { return threshold * curve.G2Size }

func (b *Board) checkBounds() error {
	seats := 0
	for _, m := range b.Members {
		if m.Seats < 0 || m.Seats > MaxSeats {
			return fmt.Errorf("%w: a member with %d seats", ErrBoard, m.Seats)
		}
		if seats += m.Seats; seats > MaxSeats {
			return fmt.Errorf("%w: more than %d seats", ErrBoard, MaxSeats)
		}
	}
	if b.Former != nil && len(b.Former.Deals) > MaxSeats {
		return fmt.Errorf("%w: %d former seats", ErrBoard, len(b.Former.Deals))
	}
	if b.Threshold < 1 || b.Threshold > seats || b.Threshold > ibe.MaxThreshold {
		return fmt.Errorf("%w: a threshold of %d for %d seats", ErrBoard, b.Threshold, seats)
	}
	return nil
}

// Ceremony is a board whose messages are parsed.
type Ceremony struct {
	board   *Board
	members []parsedMember
	deals   []*openDeal // by dealer: the members, or the seats of the former holders; nil if there is none
}

// parsedMember has what is well-formed of a member's messages.
type parsedMember struct {
	first  uint16   // its first seat
	seats  uint16   // their number
	joined bool     // key is set
	key    curve.G1 // receives shares
}

// Read parses the messages on a board. The only error is [ErrBoard]: malformed messages of members count as missing.
func Read(b *Board) (*Ceremony, error) {
	if err := b.checkBounds(); err != nil {
		return nil, err
	}
	c := &Ceremony{board: b}
	next := uint16(1)
	for i, m := range b.Members {
		p := parsedMember{first: next, seats: uint16(m.Seats)}
		next += p.seats
		if key, err := curve.ParseG1(m.Key); err == nil {
			p.joined, p.key = true, key
		}
		c.members = append(c.members, p)
		if b.Former == nil {
			var deal *openDeal
			if p.joined {
				deal = b.parseDeal(i, m.Deal)
			}
			c.deals = append(c.deals, deal)
		}
	}
	if b.Former != nil {
		c.deals = b.parseFormerDeals()
	}
	return c, nil
}

// memberOfSeat returns the member that has a seat.
func (c *Ceremony) memberOfSeat(seat uint16) (member int, ok bool) {
	for i, m := range c.members {
		if seat >= m.first && seat < m.first+m.seats {
			return i, true
		}
	}
	return 0, false
}
