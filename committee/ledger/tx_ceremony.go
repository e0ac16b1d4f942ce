package ledger

import (
	"bytes"
	"crypto/sha256"

	"github.com/floe-storage/floe/access/keygen"
	"github.com/floe-storage/floe/committee"
)

// JoinCeremony makes a node take part in the ceremony for the network's key. If none is running, a new one begins with
// the members of the running committee. The sender must control the node, and the node must be a member with seats. Nodes
// send this by themselves once the ledger has a policy.
type JoinCeremony struct {
	Node committee.NodeID
	Key  [48]byte // to receive shares; a keygen.Receiver has its secret
}

func (JoinCeremony) kind() byte { return kindJoinCeremony }

func (JoinCeremony) sinceVersion() uint64 { return accessVersion }

func (JoinCeremony) work() uint64 { return workPlain + workMembers }

func (m *JoinCeremony) listFields(c *codec) {
	c.nodeID(&m.Node)
	c.fixed(m.Key[:])
}

func (m JoinCeremony) apply(x *execution) *Error {
	if !AnyPolicy(x.state) {
		return refuse(CodeWrongStep, "no policy needs a key yet")
	}
	c, err := ReadCeremony(x.state, x.height)
	if fault := ignoreNotFound(err); fault != nil {
		return refuseDamaged(fault)
	}
	if err != nil || c.Failed(x.height) {
		c = x.beginCeremony(c.Attempt + 1)
	}
	return x.takeStep(&c, StepJoin, m.Node, c.Attempt, func(member int) *Error {
		x.state.Set(ceremonyKeyOf(ceremonyKey, member), m.Key[:])
		return nil
	})
}

// beginCeremony returns a ceremony of the running committee, and removes what is left of an earlier one.
func (x *execution) beginCeremony(attempt uint32) Ceremony {
	x.deleteAll([]byte{keyCeremony}, []byte{keyCeremony, ceremonyFinished + 1})
	if x.version >= nextKeyVersion {
		x.state.Set([]byte{keyCeremony, ceremonyProven}, []byte{1})
	}
	return Ceremony{
		Attempt: attempt, Epoch: x.system.Epoch, Deadline: x.height + stepBlocks, Members: assignKeySeats(x.assignmentOf(x.system.Epoch)),
	}
}

// assignKeySeats distributes the seats of the network's key among the members of a committee, by their shards.
func assignKeySeats(a assignment) []CeremonyMember {
	weights := make([]committee.Weighted, len(a.Members))
	for i, m := range a.Members {
		weights[i] = committee.Weighted{ID: m.ID, Stake: uint64(len(m.Shards))}
	}
	seats := mostKeySeats
	if len(a.Members) < mostKeySeats {
		seats -= mostKeySeats % len(a.Members) // so that equal members get equally many
	}
	counts, _ := committee.Apportion(weights, seats) // every member has a shard
	var out []CeremonyMember
	for i, m := range a.Members {
		if counts[i] > 0 {
			out = append(out, CeremonyMember{Node: m.ID, Peer: m.NetworkKey, Seats: uint16(counts[i])})
		}
	}
	return out
}

// takeStep lets a member do its part of a step, and writes the ceremony.
func (x *execution) takeStep(c *Ceremony, step CeremonyStep, node committee.NodeID, attempt uint32, do func(member int) *Error) *Error {
	if _, err := x.controlledNode(node); err != nil {
		return err
	}
	if c.Step != step || c.Attempt != attempt {
		return refuse(CodeWrongStep, "attempt %d of the key ceremony is at the step %q", c.Attempt, c.Step)
	}
	for i := range c.Members {
		m := &c.Members[i]
		if m.Node != node {
			continue
		}
		if m.Next > step || m.Next == StepJoin && step != StepJoin {
			return refuse(CodeWrongStep, "node %v has done this step, or has not joined", node)
		}
		if err := do(i); err != nil {
			return err
		}
		m.Next = step + 1
		c.advance(x.height)
		x.state.Set(CeremonyKey(), encode(*c))
		x.emit(CeremonyStepDone{Epoch: c.Epoch, Node: node, Attempt: c.Attempt, Step: uint8(step)})
		return nil
	}
	return refuse(CodeNotMember, "node %v has no seat in the key ceremony", node)
}

// DealShares publishes what a member of the key ceremony deals to the others. Since version 8 of the rules, a deal has a
// proof, and counts as missing if that is wrong. The sender must control the node.
type DealShares struct {
	Node    committee.NodeID
	Attempt uint32
	Deal    []byte // by keygen.Ceremony.Deal
}

func (DealShares) kind() byte { return kindDealShares }

func (DealShares) sinceVersion() uint64 { return accessVersion }

func (DealShares) work() uint64 { return workPlain }

func (m *DealShares) listFields(c *codec) {
	c.nodeID(&m.Node)
	c.u32(&m.Attempt)
	c.bytes(&m.Deal, keygen.DealSize(mostKeySeats, mostKeySeats))
}

func (m DealShares) apply(x *execution) *Error {
	c, err := ReadCeremony(x.state, x.height)
	if err != nil {
		return refuse(CodeNotFound, "%v", err)
	}
	return x.takeStep(&c, StepDeal, m.Node, m.Attempt, func(member int) *Error {
		empty := keygen.Board{Threshold: c.Threshold(), Members: []keygen.Member{{Seats: c.countSeats(StepJoin)}}, Unproven: !isCeremonyProven(x.state)}
		if want := empty.DealSize(); len(m.Deal) != want {
			return refuse(CodeBadSize, "a deal of %d bytes, want %d", len(m.Deal), want)
		}
		x.state.Set(ceremonyKeyOf(ceremonyDeal, member), m.Deal)
		return nil
	})
}

// CheckShares says that a member of the key ceremony has checked its shares, and accuses the dealers whose shares are
// wrong. All nodes judge the accusations alike. Since version 6 of the rules, [AccuseDealers] does so instead, and here
// Disputes must be empty. The sender must control the node.
type CheckShares struct {
	Node     committee.NodeID
	Attempt  uint32
	Disputes []keygen.Dispute
}

func (CheckShares) kind() byte { return kindCheckShares }

func (CheckShares) sinceVersion() uint64 { return accessVersion }

func (CheckShares) work() uint64 { return workPlain }

func (m *CheckShares) listFields(c *codec) {
	c.nodeID(&m.Node)
	c.u32(&m.Attempt)
	disputeList(c, &m.Disputes)
}

func (m CheckShares) apply(x *execution) *Error {
	c, err := ReadCeremony(x.state, x.height)
	if err != nil {
		return refuse(CodeNotFound, "%v", err)
	}
	if x.version >= disputeVersion && len(m.Disputes) > 0 {
		return refuse(CodeBadDeal, "disputes need the message AccuseDealers now")
	}
	return x.takeStep(&c, StepCheck, m.Node, m.Attempt, func(member int) *Error {
		x.state.Set(ceremonyKeyOf(ceremonyCheck, member), encode(disputeRecord{m.Disputes}))
		return nil
	})
}

// ConfirmKey says which key follows from the ceremony, and that the member's shares of it are right. The key becomes the
// network's as soon as members with more than two thirds of the seats have confirmed the same one. The others can still
// confirm it. The sender must control the node.
type ConfirmKey struct {
	Node    committee.NodeID
	Attempt uint32
	Points  []byte // an ibe.NetworkKey
}

func (ConfirmKey) kind() byte { return kindConfirmKey }

func (ConfirmKey) sinceVersion() uint64 { return accessVersion }

func (ConfirmKey) work() uint64 { return workPlain }

func (m *ConfirmKey) listFields(c *codec) {
	c.nodeID(&m.Node)
	c.u32(&m.Attempt)
	c.bytes(&m.Points, keygen.KeySize(mostKeySeats))
}

func (m ConfirmKey) apply(x *execution) *Error {
	c, err := ReadCeremony(x.state, x.height)
	if err != nil {
		return refuse(CodeNotFound, "%v", err)
	}
	if want := keygen.KeySize(c.Threshold()); len(m.Points) != want {
		return refuse(CodeBadSize, "a key of %d bytes, want %d", len(m.Points), want)
	}
	if c.Step == StepFinished {
		return x.confirmLate(&c, m)
	}
	hash := sha256.Sum256(m.Points)
	return x.takeStep(&c, StepConfirm, m.Node, m.Attempt, func(member int) *Error {
		c.Members[member].Confirmed = hash
		x.finishCeremony(&c, hash, m.Points)
		return nil
	})
}

// finishCeremony writes the network's key if enough members have confirmed it.
func (x *execution) finishCeremony(c *Ceremony, hash [32]byte, points []byte) {
	k := NetworkKey{Epoch: x.system.Epoch, Points: points}
	seats := 0
	for _, m := range c.Members {
		agrees := m.Confirmed == hash
		if agrees {
			seats += int(m.Seats)
		}
		k.Holders = append(k.Holders, KeyHolder{Node: m.Node, Peer: m.Peer, Seats: m.Seats, Active: agrees})
	}
	if seats < c.Threshold() {
		return
	}
	c.Step = StepFinished
	x.state.Set(NetworkKeyKey(), encode(k))
	x.emit(NetworkKeyMade{Epoch: k.Epoch, Key: hash})
}

// confirmLate makes a member active that confirms the network's key after it was made.
func (x *execution) confirmLate(c *Ceremony, m ConfirmKey) *Error {
	if c.Attempt != m.Attempt {
		m.Points = nil // which belong to another key
	}
	return x.confirmHolder(m.Node, m.Points)
}

// confirmHolder makes a holder of the network's key active.
func (x *execution) confirmHolder(node committee.NodeID, points []byte) *Error {
	if _, err := x.controlledNode(node); err != nil {
		return err
	}
	k, err := ReadNetworkKey(x.state)
	if err != nil {
		return refuseDamaged(err)
	}
	for i := range k.Holders {
		h := &k.Holders[i]
		if h.Node != node {
			continue
		}
		if h.Active || !bytes.Equal(k.Points, points) {
			return refuse(CodeWrongStep, "node %v has confirmed the key, or this is another key", node)
		}
		h.Active = true
		x.state.Set(NetworkKeyKey(), encode(k))
		return nil
	}
	return refuse(CodeNotMember, "node %v has no seat of the network's key", node)
}
