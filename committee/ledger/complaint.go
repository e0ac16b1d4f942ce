package ledger

import (
	"encoding/binary"
	"slices"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard"
)

const (
	// complaintCap is the most that complaints can cost a node in one epoch, in basis points of its stake.
	complaintCap = 100
	// answerPart sets how much time a node has at least to answer a complaint:
	// that part of the hand-over's blocks and time.
	answerPart = 10
)

// Complaint says that a member did not get a shard that it had to take over in the running epoch.
type Complaint struct {
	Move
	Height uint64 // at which it was made
	Denied bool   // the former holder says that it was ready to hand the shard over
}

// complaint is the value under complaintKey. The key has the rest.
type complaint struct {
	To     committee.NodeID
	Height uint64
	Denied bool
}

func (v *complaint) listFields(c *codec) {
	c.fixed(v.To[:])
	c.u64(&v.Height)
	c.bool(&v.Denied)
}

func complaintKey(from committee.NodeID, s shard.Index) []byte {
	key := moveKey(from, s)
	key[1] = handoverComplaint
	return key
}

// ReadComplaints returns the complaints of the running epoch, sorted by accused node and shard.
func ReadComplaints(r Reader) ([]Complaint, error) {
	var out []Complaint
	err := ascendPrefix(r, []byte{keyHandover, handoverComplaint}, func(key, value []byte) error {
		v, err := parseRecord[complaint](value, "complaint")
		out = append(out, Complaint{
			Move{shard.Index(binary.BigEndian.Uint16(key[34:])), committee.NodeID(key[2:34]), v.To}, v.Height, v.Denied,
		})
		return err
	})
	return out, err
}

// AnswerComplaints denies complaints against a node. It says that the node was ready to hand over the shards
// that their new holders report as lost. Then neither side pays, unless two or more members complain about more
// than half of the shards that the node had to hand over. A complaint that is not answered by the end of the
// epoch counts as true, unless it came too late to be answered. Only the node's account may send it.
type AnswerComplaints struct {
	Node   committee.NodeID
	Epoch  committee.Epoch // the running one
	Shards []shard.Index   // ascending; each must have a complaint that is not answered yet
}

func (AnswerComplaints) kind() byte { return kindAnswer }

func (AnswerComplaints) sinceVersion() uint64 { return complaintVersion }

func (m AnswerComplaints) work() uint64 { return workPlain + workPlain*uint64(len(m.Shards)) }

func (m *AnswerComplaints) listFields(c *codec) {
	c.nodeID(&m.Node)
	c.epoch(&m.Epoch)
	shardList(c, &m.Shards)
}

func (m AnswerComplaints) apply(x *execution) *Error {
	n, err := x.controlledNode(m.Node)
	if err != nil {
		return err
	}
	if err := x.ofThisEpoch(m.Epoch); err != nil {
		return err
	}
	if len(m.Shards) == 0 {
		return refuse(CodeBadShards, "no shard")
	}
	for i, s := range m.Shards {
		key := complaintKey(n.ID, s)
		if x.state.Get(key) == nil || i > 0 && m.Shards[i-1] >= s {
			return refuse(CodeBadShards, "shard %d is out of order, or nobody complains that node %v did not hand it over", s, n.ID)
		}
		v, fault := readRecord[complaint](x.state, key, "complaint")
		if fault != nil {
			return refuseDamaged(fault)
		}
		if v.Denied {
			return refuse(CodeBadShards, "the complaint of shard %d is answered", s)
		}
		v.Denied = true
		x.state.Set(key, encode(v))
	}
	x.emit(ComplaintsAnswered{Epoch: m.Epoch, Node: n.ID, Shards: m.Shards})
	return nil
}

// ComplaintsAnswered says that a node denied complaints about shards.
type ComplaintsAnswered struct {
	Epoch  committee.Epoch
	Node   committee.NodeID
	Shards []shard.Index
}

func (ComplaintsAnswered) kind() string { return "complaints_answered" }

func (v *ComplaintsAnswered) listFields(c *codec) {
	c.epoch(&v.Epoch)
	c.nodeID(&v.Node)
	shardList(c, &v.Shards)
}

// noteComplaints records the shards that a member reports as lost. Who pays is decided at the end of the epoch.
func (x *execution) noteComplaints(lost []Move) {
	for _, v := range lost {
		x.state.Set(complaintKey(v.From, v.Shard), encode(complaint{To: v.To, Height: x.height}))
	}
	if x.version >= timedVersion {
		writeNote(x.state, noteComplained, lost[0].To, x.time)
	}
}

// judgeComplaints decides the complaints of the running epoch, just before the next one begins.
func (x *execution) judgeComplaints(before, after assignment) {
	if x.version < complaintVersion {
		return
	}
	all, err := ReadComplaints(x.state)
	panicIfDamaged(err)
	if len(all) == 0 {
		return
	}
	given := movesBetween(before, after)
	var upheld []Complaint
	for rest := all; len(rest) > 0; {
		n := countSameNode(rest, func(c Complaint) committee.NodeID { return c.From })
		upheld = append(upheld, x.upheldComplaints(rest[:n], given)...)
		rest = rest[n:]
	}
	for _, c := range all {
		x.state.Delete(complaintKey(c.From, c.Shard))
	}
	x.chargeComplaints(upheld)
}

// upheldComplaints returns the complaints against one node that count as true: those that it had time to answer and did
// not deny. If several members complain about more than half of the shards that it had to hand over, all their
// complaints count.
func (x *execution) upheldComplaints(of []Complaint, given []Move) []Complaint {
	had := 0
	for _, m := range given {
		if m.From == of[0].From {
			had++
		}
	}
	several := slices.ContainsFunc(of, func(c Complaint) bool { return c.To != of[0].To })
	if several && 2*len(of) > had {
		return of
	}
	return slices.DeleteFunc(slices.Clone(of), func(c Complaint) bool {
		return c.Denied || x.height-c.Height < x.params.HandoverBlocks/answerPart || !x.hadTimeToAnswer(c)
	})
}

// chargeComplaints makes both sides of each upheld complaint pay. The member that complains pays first. The
// nodes that it accuses pay together no more than that, and each pays at most complaintCap of its stake in an
// epoch.
func (x *execution) chargeComplaints(upheld []Complaint) {
	type accused struct {
		id   committee.NodeID
		left uint64 // FROST that it may still lose
	}
	var all []accused
	for _, c := range upheld { // by From
		if len(all) == 0 || all[len(all)-1].id != c.From {
			all = append(all, accused{c.From, mulDiv(x.atRisk(c.From), complaintCap, wholeRate)})
		}
	}
	slices.SortStableFunc(upheld, func(a, b Complaint) int { return a.To.Compare(b.To) })
	for len(upheld) > 0 {
		of := upheld[:countSameNode(upheld, func(c Complaint) committee.NodeID { return c.To })]
		upheld = upheld[len(of):]
		count := uint64(len(of))
		paid := x.penalize(of[0].To, FaultReceiver, x.handoverRate(count, x.params.ReceiverPenalty))
		for len(of) > 0 {
			n := countSameNode(of, func(c Complaint) committee.NodeID { return c.From })
			at := slices.IndexFunc(all, func(a accused) bool { return a.id == of[0].From })
			limit := min(mulDiv(paid, uint64(n), count), all[at].left)
			all[at].left -= x.penalizeUpTo(of[0].From, FaultSender, uint64(n)*uint64(x.params.SenderPenalty), limit, x.system.Epoch)
			of = of[n:]
		}
	}
}

// countSameNode returns how many complaints at the start of the list are about the same node.
func countSameNode(list []Complaint, node func(Complaint) committee.NodeID) int {
	n := 1
	for n < len(list) && node(list[n]) == node(list[0]) {
		n++
	}
	return n
}

// atRisk returns the FROST from which a penalty for the running epoch's hand-over would be taken.
func (x *execution) atRisk(id committee.NodeID) uint64 {
	p, err := ReadStakePool(x.state, id)
	if panicIfDamaged(ignoreNotFound(err)); err != nil {
		return 0 // it has left
	}
	m := x.stakeMoment(id)
	m.Held = max(m.Held, x.system.Epoch)
	sum, err := p.AtRisk(x.stakeBook(id), m)
	panicIfDamaged(err)
	return sum
}
