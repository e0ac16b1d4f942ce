package ledger

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/access/keygen"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard/bcs"
)

const resharingTag = "floe/resharing/1"

// Resharing is how the holders of the network's key pass it on to the members of a later committee. The key stays the
// same, and the new holders get new shares of it. A step ends when everybody has done its part. After Deadline, it ends if
// enough have; otherwise, the next attempt begins. StepFinished lasts until Epoch begins. Then the new holders take over.
type Resharing struct {
	Generation uint32 // of the new holders; the nodes that have made the key are the first
	Attempt    uint32 // from 1 on
	Epoch      committee.Epoch
	Step       CeremonyStep
	Deadline   uint64 // height
	Needed     uint16 // seats of former holders that must deal
	Former     []FormerHolder
	Members    []CeremonyMember // the new holders
	Points     []byte           // an ibe.NetworkKey, once enough members have confirmed it
}

// FormerHolder is a node that passes its shares of the network's key on.
type FormerHolder struct {
	Node  committee.NodeID
	Seats uint16
	State FormerState
}

// FormerState says what a former holder has done for the new ones.
type FormerState uint8

const (
	// FormerExpected means that the holder has not dealt yet.
	FormerExpected FormerState = iota
	// FormerInactive means that the holder has no shares that it could deal.
	FormerInactive
	// FormerDealt means that the holder has dealt, and nobody has shown that a share is wrong.
	FormerDealt
	// FormerLied means that a member has shown that the holder has dealt a wrong share.
	FormerLied
)

func (r *Resharing) listFields(c *codec) {
	c.u32(&r.Generation)
	c.u32(&r.Attempt)
	c.epoch(&r.Epoch)
	c.u8((*uint8)(&r.Step))
	c.u64(&r.Deadline)
	c.u16(&r.Needed)
	list(c, &r.Former, mostKeySeats, 32+2+1, func(c *codec, f *FormerHolder) {
		c.fixed(f.Node[:])
		c.u16(&f.Seats)
		c.u8((*uint8)(&f.State))
	})
	ceremonyMembers(c, &r.Members)
	c.bytes(&r.Points, keygen.KeySize(mostKeySeats))
}

// Threshold returns how many seats of the new holders will be needed to use the key.
func (r *Resharing) Threshold() int { return KeyThreshold(seatsFrom(r.Members, StepJoin)) }

// formerSeats returns the number of seats of the former holders in some states.
func (r *Resharing) formerSeats(states ...FormerState) int {
	seats := 0
	for _, f := range r.Former {
		if slices.Contains(states, f.State) {
			seats += int(f.Seats)
		}
	}
	return seats
}

// DealtSeats returns how many of a former holder's seats deal: all of them, or as many as are needed in all.
func (r *Resharing) DealtSeats(f FormerHolder) int { return int(min(f.Seats, r.Needed)) }

// FirstSeat returns the first seat of a former holder.
func (r *Resharing) FirstSeat(former int) uint16 {
	seat := uint16(1)
	for _, f := range r.Former[:former] {
		seat += f.Seats
	}
	return seat
}

// FormerOf returns the former holder of a seat, or -1.
func (r *Resharing) FormerOf(seat int) int {
	for i, f := range r.Former {
		if first := int(r.FirstSeat(i)); seat >= first && seat < first+int(f.Seats) {
			return i
		}
	}
	return -1
}

// isStepDone reports whether the present step is over for a block of the given height.
func (r *Resharing) isStepDone(height uint64) bool {
	late, dealt := height > r.Deadline, r.formerSeats(FormerDealt)
	joined := seatsFrom(r.Members, StepDeal)
	switch r.Step {
	case StepJoin:
		return joined == seatsFrom(r.Members, StepJoin) || late && joined >= r.Threshold()
	case StepDeal:
		return dealt >= int(r.Needed) && (late || r.formerSeats(FormerExpected) == 0)
	case StepCheck:
		return dealt >= int(r.Needed) && (late || seatsFrom(r.Members, StepConfirm) == joined)
	case StepConfirm:
		return len(r.Points) > 0 && (late || seatsFrom(r.Members, StepFinished) == joined)
	default:
		return false
	}
}

// session returns what tells this ceremony from all others.
func (r *Resharing) session(chainID string, key uint32) [32]byte {
	var e bcs.Encoder
	e.String(resharingTag)
	e.String(chainID)
	e.U32(r.Generation)
	e.U32(r.Attempt)
	return sessionOfKey(&e, key)
}

// KeyTerm says which generation of holders serves the network's key, and since when.
type KeyTerm struct {
	Generation uint32
	Epoch      committee.Epoch
	Height     uint64 // of its first block; 0 for the first generation
	Time       uint64 // of that block, in ms since 1970
}

func (t *KeyTerm) listFields(c *codec) {
	c.u32(&t.Generation)
	c.epoch(&t.Epoch)
	c.u64(&t.Height)
	c.u64(&t.Time)
}

// These are more kinds of records under keyCeremony.
const (
	resharingRunning  byte = iota + ceremonyFinished + 1
	resharingFinished      // of a generation
	resharingKey           // of a member, to receive shares
	resharingDeal          // of a seat
	keyTermRecord
	keyOfGeneration // the network's key with the holders of a past generation
	keyRulesRecord
	keyLieRecord // of a node
)

func generationKey(kind byte, generation uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte{keyCeremony, kind}, generation)
}

// resharingKeyOf returns the state's key for what the nth member or seat has published.
func resharingKeyOf(kind byte, generation uint32, n int) []byte {
	return binary.BigEndian.AppendUint16(generationKey(kind, generation), uint16(n))
}

// ReadKeyTerm returns which generation of holders serves the network's key. If there is no key, the error is an *Error
// with CodeNotFound.
func ReadKeyTerm(r Reader) (KeyTerm, error) {
	if r.Get([]byte{keyCeremony, keyTermRecord}) != nil {
		return readRecord[KeyTerm](r, []byte{keyCeremony, keyTermRecord}, "term of the key's holders")
	}
	k, err := ReadNetworkKey(r)
	return KeyTerm{Generation: 1, Epoch: k.Epoch}, err
}

// ReadResharing returns how the holders of the network's key are passing it on. If they are not, the error is an *Error
// with CodeNotFound.
func ReadResharing(r Reader) (Resharing, error) {
	return readRecord[Resharing](r, []byte{keyCeremony, resharingRunning}, "resharing of the network's key")
}

// ReadPastResharing returns how a generation has got its shares. The state has it for the present and the last generation,
// but not for the first one, which has made the key in a [Ceremony]. Otherwise, the error is an *Error with CodeNotFound.
func ReadPastResharing(r Reader, generation uint32) (Resharing, error) {
	return readRecord[Resharing](r, generationKey(resharingFinished, generation), "resharing of the network's key")
}

// ReadKeyOf returns the network's key with the holders of a generation: the present one, or the last one while the state
// has it. Otherwise, the error is an *Error with CodeNotFound.
func ReadKeyOf(r Reader, generation uint32) (NetworkKey, error) {
	t, err := ReadKeyTerm(r)
	if err != nil {
		return NetworkKey{}, err
	}
	if t.Generation == generation {
		return ReadNetworkKey(r)
	}
	return readRecord[NetworkKey](r, generationKey(keyOfGeneration, generation), "generation of the key's holders")
}

// ReadResharingBoard returns what former holders and members have published.
func ReadResharingBoard(r Reader, s Resharing) (*keygen.Board, error) {
	b, err := newResharingBoard(r, s)
	if err != nil {
		return nil, err
	}
	for i := range b.Members {
		b.Members[i].Key = bytes.Clone(r.Get(resharingKeyOf(resharingKey, s.Generation, i)))
	}
	for i := range b.Former.Deals {
		b.Former.Deals[i] = bytes.Clone(r.Get(resharingKeyOf(resharingDeal, s.Generation, i)))
	}
	return b, nil
}

// newResharingBoard returns a board on which nobody has published anything.
func newResharingBoard(r Reader, s Resharing) (*keygen.Board, error) {
	params, err := ReadParams(r)
	if err != nil {
		return nil, err
	}
	k, err := ReadKeyOf(r, s.Generation-1)
	if err != nil {
		return nil, err
	}
	former := &keygen.Former{}
	if former.Key, err = ibe.ParseNetworkKey(k.Points); err != nil {
		return nil, err
	}
	for _, f := range s.Former {
		former.Deals = append(former.Deals, make([][]byte, f.Seats)...)
	}
	b := &keygen.Board{
		Session: s.session(params.ChainID, ReadKeyNumber(r)), Threshold: s.Threshold(), Former: former,
		Unproven: !isResharingProven(r, s.Generation),
	}
	for _, m := range s.Members {
		b.Members = append(b.Members, keygen.Member{Seats: int(m.Seats)})
	}
	return b, nil
}
