package books

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/shard"
)

const (
	answerPart   = 10  // a node has this part of the hand-over's time to answer a complaint: one tenth
	complaintCap = 100 // most that complaints cost a node in an epoch, in basis points of its stake
)

// accusation is a complaint that a node has not handed a shard over. It exists since version 3.
type accusation struct {
	to     committee.NodeID // the node that complains
	height uint64
	time   uint64
	denied bool
}

// chargeLostShards charges both sides for shards that a node did not get. Since version 2, the other nodes together
// pay no more than the node that complains. Since version 3, the charge waits for the end of the epoch.
func (x *txExecution) chargeLostShards(m ledger.ReportSync) {
	if x.version >= 3 {
		for _, s := range m.Lost {
			x.accused.set(accused{x.handing.get(s), s}, accusation{to: m.Node, height: x.height, time: x.time})
		}
		return
	}
	from := map[committee.NodeID]uint64{}
	for _, s := range m.Lost {
		from[x.handing.get(s)]++
	}
	all := uint64(len(m.Lost))
	own, limit, paid := all*uint64(x.params.ReceiverPenalty), uint64(math.MaxUint64), uint64(0)
	if all > 0 && x.version >= 2 {
		paid = x.burnStake(m.Node, own, limit, x.epoch)
	}
	for _, id := range slices.SortedFunc(maps.Keys(from), committee.NodeID.Compare) {
		if x.version >= 2 {
			limit = mulDiv(paid, from[id], all)
		}
		x.burnStake(id, from[id]*uint64(x.params.SenderPenalty), limit, x.epoch)
	}
	if all > 0 && x.version < 2 {
		x.burnStake(m.Node, own, limit, x.epoch)
	}
}

// accused is a node, and a shard that it allegedly did not hand over.
type accused struct {
	node  committee.NodeID
	shard shard.Index
}

// applyDenial notes that a node denies complaints.
func (x *txExecution) applyDenial(m ledger.AnswerComplaints) ledger.Code {
	if c := firstRefusal(x.checkNodeAccount(m.Node), refuseUnless(m.Epoch == x.epoch, ledger.CodeWrongEpoch), refuseUnless(len(m.Shards) > 0, ledger.CodeBadShards)); c != ledger.CodeOK {
		return c
	}
	for _, s := range m.Shards {
		key := accused{m.Node, s}
		v := x.accused.get(key)
		if !x.accused.has(key) || v.denied {
			return ledger.CodeBadShards
		}
		v.denied = true
		x.accused.set(key, v)
	}
	return ledger.CodeOK
}

// decideComplaints decides the complaints of an epoch. A complaint counts as true if the node did not deny it in time, or if
// several members complain about most of the shards that the node had to hand over.
func (b *Books) decideComplaints() {
	had, all, by := map[committee.NodeID]int{}, map[committee.NodeID]int{}, map[committee.NodeID]map[committee.NodeID]bool{}
	for _, m := range b.committees[b.epoch] {
		for _, s := range m.shards {
			if from := b.shardHolder(b.epoch-1, s); b.epoch > 1 && from != m.id {
				had[from]++
			}
		}
	}
	for key, v := range b.accused.rows {
		all[key.node]++
		if by[key.node] == nil {
			by[key.node] = map[committee.NodeID]bool{}
		}
		by[key.node][v.to] = true
	}
	type pair struct{ to, from committee.NodeID }
	upheld, made, left := map[pair]uint64{}, map[committee.NodeID]uint64{}, map[committee.NodeID]uint64{}
	for key, v := range b.accused.rows {
		b.accused.drop(key)
		most := len(by[key.node]) > 1 && 2*all[key.node] > had[key.node]
		hadTime := b.height-v.height >= b.params.HandoverBlocks/answerPart && b.isOver(v.time, b.timeOf(b.params.HandoverBlocks)/answerPart)
		if !most && (v.denied || !hadTime) {
			continue
		}
		upheld[pair{v.to, key.node}]++
		made[v.to]++
		left[key.node] = mulDiv(b.funds.get(key.node).atRisk(b.liableFrom(key.node, b.epoch)), complaintCap, whole)
	}
	paid := map[committee.NodeID]uint64{}
	for _, p := range slices.SortedFunc(maps.Keys(upheld), func(x, y pair) int {
		return cmp.Or(x.to.Compare(y.to), x.from.Compare(y.from))
	}) {
		if _, ok := paid[p.to]; !ok {
			paid[p.to] = b.burnStake(p.to, b.capped(made[p.to]*uint64(b.params.ReceiverPenalty)), math.MaxUint64, b.epoch)
		}
		limit := min(mulDiv(paid[p.to], upheld[p], made[p.to]), left[p.from])
		left[p.from] -= b.burnStake(p.from, upheld[p]*uint64(b.params.SenderPenalty), limit, b.epoch)
	}
}
