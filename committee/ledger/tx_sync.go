package ledger

import (
	"math"
	"slices"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard"
)

// ReportSync reports that a member holds the shards that it gained with the running epoch. Lost lists the
// shards that their former holders did not hand over, and that the member has recovered from other nodes.
//
// Each lost shard is a complaint. If it counts as true when the epoch ends, see AnswerComplaints, both sides
// pay. The member pays Params.ReceiverPenalty for the shard, so that it does not complain lightly. The former
// holder pays Params.SenderPenalty, but no more than the member, and for all complaints of an epoch at most 1 %
// of its stake. Before version 3 of the rules both paid at once, and under version 1 the former holder could
// pay more than the member. Since version 8 the member pays at most 1 % of its stake, too.
//
// The former holder keeps the shards until the end of the epoch all the same, because what could not be
// recovered yet may be nowhere else. A member that gained no shard has nothing to report. A member that reports
// after the deadline cannot complain any more. Only the node's account may send it, once in an epoch.
// walrus-ledger.md §2.6
type ReportSync struct {
	Node  committee.NodeID
	Epoch committee.Epoch // the running one
	Lost  []shard.Index   // ascending
}

func (ReportSync) kind() byte { return kindReportSync }

func (m ReportSync) work() uint64 { return workPlain + 3*workMembers + workPool*uint64(len(m.Lost)) }

func (m *ReportSync) listFields(c *codec) {
	c.nodeID(&m.Node)
	c.epoch(&m.Epoch)
	shardList(c, &m.Lost)
}

func (m ReportSync) apply(x *execution) *Error {
	n, err := x.controlledNode(m.Node)
	if err != nil {
		return err
	}
	if m.Epoch != x.system.Epoch {
		return refuse(CodeWrongEpoch, "a report for epoch %d in epoch %d", m.Epoch, x.system.Epoch)
	}
	after := x.assignmentOf(m.Epoch)
	at := after.indexOf(n.ID)
	if at < 0 {
		return refuse(CodeNotMember, "node %v is not in the committee of epoch %d", n.ID, m.Epoch)
	}
	gained := x.gainedMoves(n.ID, after)
	if len(gained) == 0 || n.Synced == m.Epoch {
		return refuse(CodeReported, "node %v has gained no shard with epoch %d, or has reported", n.ID, m.Epoch)
	}
	var lost []Move
	for _, s := range m.Lost {
		i := slices.IndexFunc(gained, func(v Move) bool { return v.Shard == s })
		if i < 0 || x.state.Get(moveKey(gained[i].From, s)) == nil || len(lost) > 0 && lost[len(lost)-1].Shard >= s {
			return refuse(CodeBadShards, "shard %d is out of order or not to be taken over by node %v", s, n.ID)
		}
		lost = append(lost, gained[i])
	}
	n.Synced = m.Epoch
	x.setNode(n)
	shards := make([]shard.Index, len(gained))
	for i, v := range gained {
		shards[i] = v.Shard
	}
	x.emit(ShardsReceived{Epoch: m.Epoch, Node: n.ID, Shards: shards, Lost: m.Lost})
	x.chargeComplaint(n.ID, lost) // first: leaving stake is at risk only while the moves are open
	for _, v := range gained {
		x.state.Delete(moveKey(v.From, v.Shard))
		x.state.Delete(missedKey(v)) // reported after the deadline
	}
	for _, v := range lost {
		x.state.Set(missedKey(v), v.To[:])
	}
	sys := x.system
	if sys.Deadline != 0 {
		sys.Synced += uint16(len(after.Members[at].Shards))
	}
	x.setSystem(sys)
	if sys.Deadline != 0 && !moveUnder(x.state, []byte{keyHandover, handoverMove}) {
		x.handedOver()
	}
	return nil
}

// gainedMoves returns the shards that a member has gained with the running epoch.
func (x *execution) gainedMoves(id committee.NodeID, after assignment) []Move {
	if x.system.Epoch == firstEpoch {
		return nil
	}
	all := movesBetween(x.assignmentOf(x.system.Epoch-1), after)
	return slices.DeleteFunc(all, func(m Move) bool { return m.To != id })
}

// chargeComplaint charges for shards that a member did not get. Nobody can prove such a loss. So since version
// 2 of the rules, the nodes that should have handed the shards over lose together no more than the member that
// complains: burning the money of others costs as much of one's own. Since version 3, nobody pays before the
// epoch ends, see judgeComplaints.
func (x *execution) chargeComplaint(to committee.NodeID, lost []Move) {
	if len(lost) == 0 {
		return
	}
	if x.version >= complaintVersion {
		x.noteComplaints(lost)
		return
	}
	rate := uint64(len(lost)) * uint64(x.params.ReceiverPenalty)
	alike := x.version >= alikeVersion
	count, paid := uint64(len(lost)), uint64(0)
	if alike {
		paid = x.penalize(to, FaultReceiver, rate)
	}
	slices.SortStableFunc(lost, func(a, b Move) int { return a.From.Compare(b.From) })
	for len(lost) > 0 {
		from := lost[0].From
		n := 1
		for n < len(lost) && lost[n].From == from {
			n++
		}
		limit := uint64(math.MaxUint64)
		if alike {
			limit = mulDiv(paid, uint64(n), count)
		}
		x.penalizeUpTo(from, FaultSender, uint64(n)*uint64(x.params.SenderPenalty), limit, x.system.Epoch)
		lost = lost[n:]
	}
	if !alike {
		x.penalize(to, FaultReceiver, rate)
	}
}
