package ledger

import (
	"bytes"
	"crypto/sha256"

	"github.com/floe-storage/floe/access/curve"
	"github.com/floe-storage/floe/access/keygen"
	"github.com/floe-storage/floe/committee"
)

const (
	// maxKeyDisputes is how many dealers a member can accuse at once. No more can lie if the key is safe.
	maxKeyDisputes = 10

	workKeyPoints = 3000 // the points of the network's key read and checked
	workKeyPoint  = 100  // as many bytes of a deal as a point has
	workDispute   = 8500 // a dispute judged
)

// JoinResharing makes a member of the next holders take part in the resharing of the network's key. The sender must
// control the node. Nodes send this and the next three messages by themselves.
type JoinResharing struct {
	Node                committee.NodeID
	Generation, Attempt uint32   // of the Resharing
	Key                 [48]byte // to receive shares; a keygen.Receiver has its secret
}

func (JoinResharing) kind() byte { return kindJoinResharing }

func (JoinResharing) sinceVersion() uint64 { return reshareVersion }

func (JoinResharing) work() uint64 { return workPlain }

func (m *JoinResharing) listFields(c *codec) {
	c.nodeID(&m.Node)
	c.u32(&m.Generation)
	c.u32(&m.Attempt)
	c.fixed(m.Key[:])
}

func (m JoinResharing) apply(x *execution) *Error {
	r, err := x.resharingAt(StepJoin, m.Generation, m.Attempt)
	if err != nil {
		return err
	}
	member, err := x.takeResharingStep(&r, m.Node)
	if err != nil {
		return err
	}
	x.state.Set(resharingKeyOf(resharingKey, r.Generation, member), m.Key[:])
	return nil
}

// resharingAt returns the running resharing if it is at a step of an attempt.
func (x *execution) resharingAt(step CeremonyStep, generation, attempt uint32) (Resharing, *Error) {
	r, err := ReadResharing(x.state)
	if err != nil {
		return r, refuse(CodeNotFound, "%v", err)
	}
	if r.Step != step || r.Generation != generation || r.Attempt != attempt {
		return r, refuse(CodeWrongStep, "attempt %d of the resharing for generation %d is at the step %q", r.Attempt, r.Generation, r.Step)
	}
	return r, nil
}

// takeResharingStep records that a new holder does its part of the present step. It returns the holder's place.
func (x *execution) takeResharingStep(r *Resharing, node committee.NodeID) (member int, refusal *Error) {
	if _, err := x.controlledNode(node); err != nil {
		return 0, err
	}
	for i := range r.Members {
		m := &r.Members[i]
		if m.Node != node {
			continue
		}
		if m.Next > r.Step || m.Next == StepJoin && r.Step != StepJoin {
			return 0, refuse(CodeWrongStep, "node %v has done this step, or has not joined", node)
		}
		m.Next = r.Step + 1
		x.setResharing(r)
		x.noteResharingStep(r, node)
		return i, nil
	}
	return 0, refuse(CodeNotMember, "node %v gets no seat of the network's key", node)
}

func (x *execution) noteResharingStep(r *Resharing, node committee.NodeID) {
	x.emit(CeremonyStepDone{Epoch: r.Epoch, Node: node, Attempt: r.Attempt, Step: uint8(r.Step)})
}

// DealResharing publishes what a former holder of the network's key deals to the next ones. The ledger refuses deals that
// are malformed, distribute another secret or, since version 8 of the rules, have no right proof. The sender must control the node.
type DealResharing struct {
	Node                committee.NodeID
	Generation, Attempt uint32
	Deals               []byte // by keygen.Ceremony.PassOn, one after the other: for as many seats as Resharing.DealtSeats says
}

func (DealResharing) kind() byte { return kindDealResharing }

func (DealResharing) sinceVersion() uint64 { return reshareVersion }

func (m DealResharing) work() uint64 {
	return workPlain + workKeyPoints + workKeyPoint*uint64(len(m.Deals)/curve.G2Size)
}

func (m *DealResharing) listFields(c *codec) {
	c.nodeID(&m.Node)
	c.u32(&m.Generation)
	c.u32(&m.Attempt)
	c.bytes(&m.Deals, MaxTxSize)
}

func (m DealResharing) apply(x *execution) *Error {
	r, refusal := x.resharingAt(StepDeal, m.Generation, m.Attempt)
	if refusal != nil {
		return refusal
	}
	if _, err := x.controlledNode(m.Node); err != nil {
		return err
	}
	for i := range r.Former {
		f := &r.Former[i]
		if f.Node != m.Node {
			continue
		}
		if f.State != FormerExpected {
			return refuse(CodeWrongStep, "node %v has dealt, or has no shares that count", m.Node)
		}
		if err := x.storeDeals(&r, i, m.Deals); err != nil {
			return err
		}
		f.State = FormerDealt
		x.setResharing(&r)
		x.noteResharingStep(&r, m.Node)
		return nil
	}
	return refuse(CodeNotMember, "node %v has no seat of the network's key", m.Node)
}

// storeDeals checks and stores the deals of a former holder.
func (x *execution) storeDeals(r *Resharing, former int, deals []byte) *Error {
	board, err := newResharingBoard(x.state, *r)
	panicIfDamaged(err)
	count, size := r.DealtSeats(r.Former[former]), board.DealSize()
	if len(deals) != count*size {
		return refuse(CodeBadSize, "deals of %d bytes, want %d", len(deals), count*size)
	}
	first := int(r.FirstSeat(former)) - 1
	for i := range count {
		board.Former.Deals[first+i] = deals[i*size : (i+1)*size]
	}
	read, err := keygen.Read(board)
	panicIfDamaged(err)
	for i := first; i < first+count; i++ {
		if !read.HasDealt(i) {
			return refuse(CodeBadDeal, "the deal of seat %d is malformed, or distributes something else than its share", i+1)
		}
		x.state.Set(resharingKeyOf(resharingDeal, r.Generation, i), board.Former.Deals[i])
	}
	return nil
}

// CheckResharing says that a next holder of the network's key has checked its shares, and accuses the former holders whose
// shares are wrong. The ledger judges that at once: a liar has no part in the resharing any more, and loses a part of its
// stake. Whoever accuses wrongly loses as much. The sender must control the node.
type CheckResharing struct {
	Node                committee.NodeID
	Generation, Attempt uint32
	Disputes            []keygen.Dispute // at most 10, and one for each former holder is enough
}

func (CheckResharing) kind() byte { return kindCheckResharing }

func (CheckResharing) sinceVersion() uint64 { return reshareVersion }

func (m CheckResharing) work() uint64 { return workPlain + workDispute*uint64(len(m.Disputes)) }

func (m *CheckResharing) listFields(c *codec) {
	c.nodeID(&m.Node)
	c.u32(&m.Generation)
	c.u32(&m.Attempt)
	disputeList(c, &m.Disputes)
}

func (m CheckResharing) apply(x *execution) *Error {
	if len(m.Disputes) > maxKeyDisputes {
		return refuse(CodeBadSize, "%d disputes, at most %d", len(m.Disputes), maxKeyDisputes)
	}
	r, err := x.resharingAt(StepCheck, m.Generation, m.Attempt)
	if err != nil {
		return err
	}
	member, err := x.takeResharingStep(&r, m.Node)
	if err != nil {
		return err
	}
	for _, d := range m.Disputes {
		if !x.judgeDispute(&r, member, d) {
			x.penalizeKeyFault(m.Node)
			break
		}
	}
	x.setResharing(&r)
	return nil
}

// judgeDispute excludes and punishes a former holder if a dispute shows that it has lied. It returns false if the dispute
// is wrong.
func (x *execution) judgeDispute(r *Resharing, member int, d keygen.Dispute) bool {
	former := r.FormerOf(int(d.Dealer) + 1)
	if former < 0 {
		return false
	}
	if r.Former[former].State == FormerLied {
		return true // another member has shown it
	}
	board, err := newResharingBoard(x.state, *r)
	panicIfDamaged(err)
	board.Members[member].Key = x.state.Get(resharingKeyOf(resharingKey, r.Generation, member))
	board.Former.Deals[d.Dealer] = x.state.Get(resharingKeyOf(resharingDeal, r.Generation, int(d.Dealer)))
	read, err := keygen.Read(board)
	panicIfDamaged(err)
	if !read.Upholds(member, d) {
		return false
	}
	f := &r.Former[former]
	f.State = FormerLied
	first := int(r.FirstSeat(former)) - 1
	for seat := first; seat < first+r.DealtSeats(*f); seat++ {
		x.state.Delete(resharingKeyOf(resharingDeal, r.Generation, seat))
	}
	x.penalizeKeyFault(f.Node)
	return true
}

// ConfirmResharing says which points follow from the resharing of the network's key, and that the member's shares are
// right. The new holders take over once members with more than two thirds of the seats have confirmed the same points, but
// not before their epoch. The others can still confirm them. The sender must control the node.
type ConfirmResharing struct {
	Node                committee.NodeID
	Generation, Attempt uint32
	Points              []byte // an ibe.NetworkKey, with the public key that the network has
}

func (ConfirmResharing) kind() byte { return kindConfirmResharing }

func (ConfirmResharing) sinceVersion() uint64 { return reshareVersion }

func (ConfirmResharing) work() uint64 { return workPlain }

func (m *ConfirmResharing) listFields(c *codec) {
	c.nodeID(&m.Node)
	c.u32(&m.Generation)
	c.u32(&m.Attempt)
	c.bytes(&m.Points, keygen.KeySize(mostKeySeats))
}

func (m ConfirmResharing) apply(x *execution) *Error {
	if t, err := ReadKeyTerm(x.state); err == nil && t.Generation == m.Generation {
		return x.confirmHolder(m.Node, m.Points)
	}
	step := StepConfirm
	if r, err := ReadResharing(x.state); err == nil && r.Step == StepFinished { // the new holders wait for their epoch
		step = StepFinished
	}
	r, refusal := x.resharingAt(step, m.Generation, m.Attempt)
	if refusal != nil {
		return refusal
	}
	if refusal := x.checkPoints(&r, m.Points); refusal != nil {
		return refusal
	}
	r.Step = StepConfirm
	member, refusal := x.takeResharingStep(&r, m.Node)
	if refusal != nil {
		return refusal
	}
	r.Step = step
	r.Members[member].Confirmed = sha256.Sum256(m.Points)
	if len(r.Points) == 0 && r.confirmedSeats(m.Points) >= r.Threshold() {
		r.Points = m.Points
	}
	x.setResharing(&r)
	return nil
}

// checkPoints refuses points that do not belong to the network's key.
func (x *execution) checkPoints(r *Resharing, points []byte) *Error {
	if want := keygen.KeySize(r.Threshold()); len(points) != want {
		return refuse(CodeBadSize, "a key of %d bytes, want %d", len(points), want)
	}
	k, err := ReadNetworkKey(x.state)
	if err != nil {
		return refuseDamaged(err)
	}
	if !bytes.Equal(points[:curve.G2Size], k.Points[:curve.G2Size]) {
		return refuse(CodeBadDeal, "the network has another key")
	}
	return nil
}

// confirmedSeats returns the number of seats whose holders have confirmed the points.
func (r *Resharing) confirmedSeats(points []byte) int {
	seats := 0
	for _, h := range (&Resharing{Members: r.Members, Points: points}).newHolders() {
		if h.Active {
			seats += int(h.Seats)
		}
	}
	return seats
}

// newHolders returns the new holders. Those that have confirmed the points are active.
func (r *Resharing) newHolders() []KeyHolder {
	out, hash := make([]KeyHolder, len(r.Members)), sha256.Sum256(r.Points)
	for i, m := range r.Members {
		out[i] = KeyHolder{Node: m.Node, Peer: m.Peer, Seats: m.Seats, Active: m.Confirmed == hash}
	}
	return out
}
