package ledger

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/floe-storage/floe/access/keygen"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard/bcs"
)

const (
	// mostKeySeats is the most seats that share the network's key.
	mostKeySeats = 31
	// stepBlocks is how many blocks a step of the ceremony lasts at most, if enough members do their part.
	stepBlocks = 100

	ceremonyTag = "floe/ceremony/1"
)

// CeremonyStep is the step of a key ceremony that the ledger waits for.
type CeremonyStep uint8

// The steps, in order. Package access/keygen explains them.
const (
	StepJoin CeremonyStep = iota
	StepDeal
	StepCheck
	StepConfirm
	StepFinished
)

// String returns the name of the step.
func (s CeremonyStep) String() string {
	names := []string{"join", "deal", "check", "confirm", "finished"}
	if int(s) < len(names) {
		return names[s]
	}
	return "unknown"
}

// Ceremony is where the members of a committee make the network's key. A step ends when all members have done their part.
// After Deadline, it ends as soon as enough have.
type Ceremony struct {
	Attempt  uint32 // from 1 on
	Epoch    committee.Epoch
	Step     CeremonyStep
	Deadline uint64 // height
	Members  []CeremonyMember
}

// CeremonyMember is a member of a ceremony.
type CeremonyMember struct {
	Node      committee.NodeID
	Peer      [32]byte     // its network key
	Seats     uint16       // its shares of the key
	Next      CeremonyStep // the one after the last step that it has done
	Confirmed [32]byte     // hash of the key that it has confirmed; zero if none
}

func (c *Ceremony) listFields(k *codec) {
	k.u32(&c.Attempt)
	k.epoch(&c.Epoch)
	k.u8((*uint8)(&c.Step))
	k.u64(&c.Deadline)
	ceremonyMembers(k, &c.Members)
}

func ceremonyMembers(k *codec, v *[]CeremonyMember) {
	list(k, v, mostKeySeats, 32+32+2+1+32, func(k *codec, m *CeremonyMember) {
		k.fixed(m.Node[:])
		k.fixed(m.Peer[:])
		k.u16(&m.Seats)
		k.u8((*uint8)(&m.Next))
		k.fixed(m.Confirmed[:])
	})
}

// The kinds of records under keyCeremony.
const (
	ceremonyRecord   byte = iota
	ceremonyKey           // of a member, to receive shares
	ceremonyDeal          // of a member
	ceremonyCheck         // a member's disputes
	ceremonyFinished      // the network's key
)

func ceremonyKeyOf(kind byte, member int) []byte {
	return binary.BigEndian.AppendUint16([]byte{keyCeremony, kind}, uint16(member))
}

// CeremonyKey returns the state's key for the ceremony.
func CeremonyKey() []byte { return []byte{keyCeremony, ceremonyRecord} }

// ReadCeremony returns the running or the last ceremony as it is for a block of the given height. If there was none, the
// error is an *Error with CodeNotFound.
func ReadCeremony(r Reader, height uint64) (Ceremony, error) {
	c, err := readRecord[Ceremony](r, CeremonyKey(), "key ceremony")
	c.advance(height)
	return c, err
}

// Threshold returns how many seats are needed to use the key: more than two thirds, as for a quorum.
func (c *Ceremony) Threshold() int { return KeyThreshold(c.countSeats(StepJoin)) }

// KeyThreshold returns how many of the seats of the network's key are needed to use it.
func KeyThreshold(seats int) int { return 2*seats/3 + 1 }

// countSeats returns the number of seats of the members whose next step is at least this one.
func (c *Ceremony) countSeats(next CeremonyStep) int { return seatsFrom(c.Members, next) }

func seatsFrom(members []CeremonyMember, next CeremonyStep) int {
	seats := 0
	for _, m := range members {
		if m.Next >= next {
			seats += int(m.Seats)
		}
	}
	return seats
}

// isStepDone reports whether the present step is over for a block of the given height. The members that have not joined
// have no part in the later steps.
func (c *Ceremony) isStepDone(height uint64) bool {
	done := c.countSeats(c.Step + 1)
	return done >= c.Threshold() && (height > c.Deadline || done == c.countSeats(min(c.Step, StepDeal)))
}

// advance goes on to the next step if the present one is over. The time for the next step begins with the height.
func (c *Ceremony) advance(height uint64) {
	if c.Step < StepConfirm && len(c.Members) > 0 && c.isStepDone(height) {
		c.Step++
		c.Deadline = height + stepBlocks
	}
}

// Failed reports whether the ceremony has not made a key in time. Then a new one begins when a member joins it.
func (c *Ceremony) Failed(height uint64) bool { return c.Step != StepFinished && height > c.Deadline }

// session returns what tells this ceremony from all others.
func (c *Ceremony) session(chainID string, key uint32) [32]byte {
	var e bcs.Encoder
	e.String(ceremonyTag)
	e.String(chainID)
	e.U32(c.Attempt)
	return sessionOfKey(&e, key)
}

// sessionOfKey adds the number of a key to what names a session, and returns the hash.
func sessionOfKey(e *bcs.Encoder, key uint32) [32]byte {
	if key > 1 {
		e.U32(key)
	}
	return sha256.Sum256(e.Data())
}

// ReadBoard returns what the members of a ceremony have published.
func ReadBoard(r Reader, c Ceremony) (*keygen.Board, error) {
	params, err := ReadParams(r)
	if err != nil {
		return nil, err
	}
	b := &keygen.Board{Session: c.session(params.ChainID, ReadKeyNumber(r)), Threshold: c.Threshold(), Unproven: !isCeremonyProven(r)}
	for i, m := range c.Members {
		member := keygen.Member{Seats: int(m.Seats), Key: r.Get(ceremonyKeyOf(ceremonyKey, i)), Deal: r.Get(ceremonyKeyOf(ceremonyDeal, i))}
		if found := r.Get(ceremonyKeyOf(ceremonyCheck, i)); found != nil {
			disputes, err := parseRecord[disputeRecord](found, "disputes")
			if err != nil {
				return nil, err
			}
			member.Disputes = disputes.List
		}
		member.Key, member.Deal = slices.Clone(member.Key), slices.Clone(member.Deal) // the reader may reuse them
		b.Members = append(b.Members, member)
	}
	return b, nil
}

// disputeRecord is what a member has found wrong.
type disputeRecord struct{ List []keygen.Dispute }

func (d *disputeRecord) listFields(c *codec) { disputeList(c, &d.List) }

func disputeList(c *codec, v *[]keygen.Dispute) {
	const size = 2 + 2 + 48 + 32 + 32
	list(c, v, mostKeySeats, size, func(c *codec, d *keygen.Dispute) {
		c.u16(&d.Dealer)
		c.u16(&d.Seat)
		c.fixed(d.Common[:])
		c.fixed(d.Challenge[:])
		c.fixed(d.Response[:])
	})
}

// NetworkKey is the key for which the ledger's policies decide. Each holder has some seats, numbered from 1 on across all
// holders, and each seat a share of the secret.
type NetworkKey struct {
	Epoch   committee.Epoch // in which it was made
	Points  []byte          // an ibe.NetworkKey
	Holders []KeyHolder
}

// KeyHolder is a node that has shares of the network's key.
type KeyHolder struct {
	Node   committee.NodeID
	Peer   [32]byte // its network key
	Seats  uint16
	Active bool // it has confirmed that its shares are right
}

func (k *NetworkKey) listFields(c *codec) {
	c.epoch(&k.Epoch)
	c.bytes(&k.Points, keygen.KeySize(mostKeySeats))
	list(c, &k.Holders, mostKeySeats, 32+32+2+1, func(c *codec, h *KeyHolder) {
		c.fixed(h.Node[:])
		c.fixed(h.Peer[:])
		c.u16(&h.Seats)
		c.bool(&h.Active)
	})
}

// NetworkKeyKey returns the state's key for the network's key.
func NetworkKeyKey() []byte { return []byte{keyCeremony, ceremonyFinished} }

// ReadNetworkKey returns the network's key. If there is none yet, the error is an *Error with CodeNotFound. Nodes make
// the key once the ledger has a policy.
func ReadNetworkKey(r Reader) (NetworkKey, error) {
	return readRecord[NetworkKey](r, NetworkKeyKey(), "key of the network")
}
