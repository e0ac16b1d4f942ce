package ledger

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/access/keygen"
	"github.com/floe-storage/floe/committee"
)

const (
	workShareProof = 12_000 // the points of the network's key, and of up to 31 seats

	// urgentLosses is how often in an epoch a node gets new shares at once. After that, it waits for the next committee.
	urgentLosses = 3
)

// ForKey is a holder's message about one of the network's keys. Without it, such a message is about the current key. Nodes
// send it by themselves once a key was retired.
type ForKey struct {
	Number  uint32
	Message Message // a step of a ceremony or resharing, ShowShares or ReportLostShares
}

func (ForKey) kind() byte { return kindForKey }

func (ForKey) sinceVersion() uint64 { return nextKeyVersion }

func (m ForKey) work() uint64 { return workPlain + m.Message.work() }

func (m *ForKey) listFields(c *codec) {
	c.u32(&m.Number)
	if c.out != nil {
		encodeMessage(c.out, m.Message)
		return
	}
	switch kind := c.in.U8(); kind {
	case kindJoinCeremony, kindDealShares, kindCheckShares, kindAccuseDealers, kindConfirmKey,
		kindJoinResharing, kindDealResharing, kindCheckResharing, kindConfirmResharing, kindShowShares, kindReportLostShares:
		k, _ := messageCodec(kind)
		m.Message = k.read(c)
	default:
		c.in.Fail("message that is not about a key")
	}
}

func (m ForKey) apply(x *execution) (refusal *Error) {
	current := ReadKeyNumber(x.state)
	if m.Number == 0 || m.Number > current {
		return refuse(CodeNotFound, "the network has no key %d", m.Number)
	}
	if m.Number == current {
		return m.Message.apply(x)
	}
	x.underKey(m.Number, func() { refusal = m.Message.apply(x) })
	return refusal
}

// ShowShares shows that a holder of the network's key has its shares. The ledger calls for that every six hours. A holder
// that lets a call pass does not count until it shows them. The sender must control the node. Nodes send this by themselves.
type ShowShares struct {
	Node       committee.NodeID
	Generation uint32
	Proof      keygen.ShareProof // for the occasion that ReadShareOccasion returns
}

func (ShowShares) kind() byte { return kindShowShares }

func (ShowShares) sinceVersion() uint64 { return nextKeyVersion }

func (ShowShares) work() uint64 { return workPlain + workShareProof }

func (m *ShowShares) listFields(c *codec) {
	c.nodeID(&m.Node)
	c.u32(&m.Generation)
	c.fixed(m.Proof[:])
}

func (m ShowShares) apply(x *execution) *Error {
	k, refusal := x.setHolderState(m.Node, m.Generation, HolderShown)
	if refusal != nil {
		return refusal
	}
	points, err := ibe.ParseNetworkKey(k.Points)
	if err != nil {
		return refuseDamaged(err)
	}
	occasion, err := ReadShareOccasion(x.state, m.Node)
	panicIfDamaged(err)
	first, seats, _ := seatsOfHolder(k, m.Node)
	if !m.Proof.Shows(points, occasion, uint16(first), uint16(seats)) { //nolint:gosec // at most mostKeySeats
		return refuse(CodeBadDeal, "the proof is not of the node's shares, or of another call")
	}
	return nil
}

// setHolderState records what a present holder says about its shares. It returns the key.
func (x *execution) setHolderState(node committee.NodeID, generation uint32, state HolderState) (NetworkKey, *Error) {
	if _, err := x.controlledNode(node); err != nil {
		return NetworkKey{}, err
	}
	c := x.rollCall()
	t, err := ReadKeyTerm(x.state)
	if err != nil || t.Generation != generation || c.Holders == nil {
		return NetworkKey{}, refuse(CodeWrongStep, "the ledger does not call the holders of generation %d", generation)
	}
	k, err := ReadNetworkKey(x.state)
	panicIfDamaged(err)
	place := slices.IndexFunc(k.Holders, func(h KeyHolder) bool { return h.Node == node })
	if place < 0 {
		return k, refuse(CodeNotMember, "node %v has no seat of the network's key", node)
	}
	if c.Holders[place] == state {
		return k, refuse(CodeWrongStep, "node %v has said that before", node)
	}
	if state == HolderLost && x.countLoss(node) <= urgentLosses {
		c.Urgent = true
	}
	c.Holders[place] = state
	x.state.Set(rollCallKey(), encode(c))
	x.emit(KeyHolderAnswered{Epoch: x.system.Epoch, Node: node, Number: ReadKeyNumber(x.state), Lost: state == HolderLost})
	if active := state == HolderShown; k.Holders[place].Active != active {
		k.Holders[place].Active = active
		x.state.Set(NetworkKeyKey(), encode(k))
	}
	return k, nil
}

// countLoss returns how often a node has lost shares of the key in this epoch, with this time.
func (x *execution) countLoss(node committee.NodeID) uint32 {
	key := append(generationKey(keyLossRecord, ReadKeyNumber(x.state)), node[:]...)
	epoch, count := binary.BigEndian.AppendUint32(nil, uint32(x.system.Epoch)), uint32(1)
	if before, ok := bytes.CutPrefix(x.state.Get(key), epoch); ok {
		count += binary.BigEndian.Uint32(before)
	}
	x.state.Set(key, binary.BigEndian.AppendUint32(epoch, count))
	return count
}

// ReportLostShares says that a holder of the network's key has no shares. If the others have enough, they pass the key on to
// the running committee at once; a node gets that three times in an epoch. If they have not, the key is retired, and the
// members make the next one. The sender must control the node. Nodes send this by themselves.
type ReportLostShares struct {
	Node       committee.NodeID
	Generation uint32
}

func (ReportLostShares) kind() byte { return kindReportLostShares }

func (ReportLostShares) sinceVersion() uint64 { return nextKeyVersion }

func (ReportLostShares) work() uint64 { return 2 * workPlain }

func (m *ReportLostShares) listFields(c *codec) {
	c.nodeID(&m.Node)
	c.u32(&m.Generation)
}

func (m ReportLostShares) apply(x *execution) *Error {
	if _, err := x.setHolderState(m.Node, m.Generation, HolderLost); err != nil {
		return err
	}
	r, err := ReadResharing(x.state)
	panicIfDamaged(ignoreNotFound(err))
	for i, f := range r.Former {
		if f.Node == m.Node && f.State == FormerExpected {
			r.Former[i].State = FormerInactive
			x.setResharing(&r)
		}
	}
	return nil
}

// VoteNextKey votes, with the weight of a node's shards, to retire the network's key. Once a quorum has voted for that in
// one epoch, the members make the next key. The retired key still opens its files. The sender must control the node, which
// must be in the running committee.
type VoteNextKey struct {
	Node   committee.NodeID
	Number uint32 // of the current key
}

func (VoteNextKey) kind() byte { return kindVoteNextKey }

func (VoteNextKey) sinceVersion() uint64 { return nextKeyVersion }

func (VoteNextKey) work() uint64 { return workPlain + 2*workMembers }

func (m *VoteNextKey) listFields(c *codec) {
	c.nodeID(&m.Node)
	c.u32(&m.Number)
}

func (m VoteNextKey) apply(x *execution) *Error {
	if _, err := x.controlledMember(m.Node); err != nil {
		return err
	}
	if x.state.Get(NetworkKeyKey()) == nil || m.Number != ReadKeyNumber(x.state) {
		return refuse(CodeNotFound, "key %d is not the network's current key", m.Number)
	}
	key, epoch := append([]byte{keyCeremony, nextKeyVote}, m.Node[:]...), binary.BigEndian.AppendUint32(nil, uint32(x.system.Epoch))
	if bytes.Equal(x.state.Get(key), epoch) {
		return refuse(CodeAlreadyVoted, "node %v has voted for that", m.Node)
	}
	x.state.Set(key, epoch)
	var weight committee.Weight
	x.state.Ascend([]byte{keyCeremony, nextKeyVote}, []byte{keyCeremony, nextKeyVote + 1}, func(key, value []byte) bool {
		if voter := x.committee.Member(committee.NodeID(key[2:])); voter != nil && bytes.Equal(value, epoch) {
			weight += voter.Weight()
		}
		return true
	})
	x.emit(NextKeyVoted{Epoch: x.system.Epoch, Node: m.Node, Weight: uint16(weight)})
	if committee.Quorum(weight, x.committee.Shards()) {
		x.retireKey(true)
	}
	return nil
}
