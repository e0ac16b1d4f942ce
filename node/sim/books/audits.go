package books

import (
	"crypto/sha256"
	"encoding/binary"
	"math"
	"slices"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
)

const (
	saysNothing = 128  // the score of a member that somebody could not audit
	perfect     = 255  // the best score
	fullReward  = 9800 // basis points of the data: from here on a member gets its whole reward
	noReward    = 5000 // the same: up to here it gets nothing
	trial       = 8    // epochs in which scores change nothing, unless members vote for something else

	drawnLater = 10  // blocks after a report, it is drawn or not
	drawnOf    = 20  // one of this many reports is drawn
	showTime   = 100 // blocks that a member has to show what is drawn
	silentFine = 1   // basis points of its stake that a member pays otherwise
)

// saidRecord is what a member has reported in the running epoch.
type saidRecord struct {
	scores   string // one byte for each member; none if the report does not count
	height   uint64
	deadline uint64 // for what the member has to show; 0: nothing
	drawn    uint64 // when it was drawn, in ms since 1970
}

// drawReports draws reports. A member whose report is drawn has to show something. If it does not, its report does not count.
func (b *Books) drawReports(hash [32]byte) {
	for id, r := range b.said.rows {
		switch {
		case r.height+drawnLater == b.height:
			if b.isDrawn(id, hash) {
				r.deadline, r.drawn = b.height+showTime, b.time
				b.said.set(id, r)
			}
		case r.deadline != 0 && b.height > r.deadline && b.isOver(r.drawn, b.timeOf(showTime)):
			b.said.set(id, saidRecord{height: r.height})
			b.burnStake(id, silentFine, math.MaxUint64, b.epoch)
		}
	}
}

// isDrawn reports whether a block draws the report of a member.
func (b *Books) isDrawn(id committee.NodeID, hash [32]byte) bool {
	lot := sha256.Sum256(slices.Concat([]byte("floe/audit/1 draw"), hash[:], id[:]))
	return binary.BigEndian.Uint64(lot[:])%drawnOf == 0 && len(b.committees[b.epoch]) > 1
}

// dropLateReports makes the reports not count that are drawn and not shown at the end of an epoch, since version 6. The last block
// draws those that no other block has drawn.
func (b *Books) dropLateReports(hash [32]byte) {
	for id, r := range b.said.rows {
		if b.version >= 6 && (r.deadline != 0 || r.height+drawnLater > b.height && b.isDrawn(id, hash)) {
			b.said.set(id, saidRecord{height: r.height})
		}
	}
}

// noteShown notes that a member has shown what was drawn. The books do not check what it shows.
func (x *txExecution) noteShown(m ledger.ShowAudit) ledger.Code {
	r := x.said.get(m.Node)
	c := firstRefusal(x.checkNodeAccount(m.Node), refuseUnless(x.shardCountOf(x.epoch, m.Node) > 0, ledger.CodeNotMember), refuseUnless(m.Epoch == x.epoch, ledger.CodeWrongEpoch),
		refuseUnless(r.deadline != 0, ledger.CodeReported))
	if c == ledger.CodeOK {
		r.deadline = 0
		x.said.set(m.Node, r)
	}
	return c
}

// noteReport notes what a member says about the others. Reports exist since version 5.
func (x *txExecution) noteReport(node committee.NodeID, e committee.Epoch, scores []byte) ledger.Code {
	c := firstRefusal(x.checkNodeAccount(node), refuseUnless(x.shardCountOf(x.epoch, node) > 0, ledger.CodeNotMember), refuseUnless(e == x.epoch, ledger.CodeWrongEpoch),
		refuseUnless(x.phase == ledger.PhaseSelected && !x.reportsOver, ledger.CodeWrongTime), refuseUnless(len(scores) == len(x.committees[x.epoch]), ledger.CodeBadSize),
		refuseUnless(!x.said.has(node), ledger.CodeReported))
	if c == ledger.CodeOK {
		x.said.set(node, saidRecord{scores: string(scores), height: x.height})
	}
	return c
}

// packedPercents are the shares that four bits stand for. The sixteenth value says nothing about a member.
var packedPercents = []int{0, 10, 25, 40, 50, 60, 70, 80, 85, 90, 92, 94, 96, 98, 100}

// spreadScores gives each member a byte, of scores that have four bits since version 7. Each is the lowest score with at
// least its share. It returns nil if that is not possible.
func spreadScores(packed []byte, members int) (scores []byte) {
	for _, pair := range packed {
		for _, packed := range []byte{pair % 16, pair / 16} {
			score := saysNothing
			if int(packed) < len(packedPercents) {
				if score = (packedPercents[packed]*perfect + 99) / 100; score == saysNothing {
					score++
				}
			}
			scores = append(scores, byte(score))
		}
	}
	if len(scores) == members+1 && scores[members] == 0 {
		scores = scores[:members]
	}
	return scores
}

// judgeMembers decides how much of its reward each member gets, by what the others say. Each shard of a member has a vote. The
// vote in the middle decides, as long as more than a third of all shards say that little or less.
func (b *Books) judgeMembers() {
	b.forfeited = map[committee.NodeID]uint64{}
	if b.version < 5 {
		return
	}
	if b.params.AuditRewards == 0 {
		b.params.AuditRewards = uint32(b.epoch) + trial
	}
	members := b.committees[b.epoch]
	for i, m := range members {
		var votes []int
		for _, other := range members {
			if scores := b.said.get(other.id).scores; scores != "" && other.id != m.id && scores[i] != saysNothing {
				votes = append(votes, slices.Repeat([]int{int(scores[i])}, len(other.shards))...)
			}
		}
		slices.Sort(votes)
		at := max(len(votes)/2, int(b.params.Shards)/3) // counted from 0
		if at >= len(votes) {
			continue
		}
		has := votes[at] * whole / perfect
		if uint32(b.epoch) >= b.params.AuditRewards {
			b.forfeited[m.id] = whole - uint64(max(min(has, fullReward)-noReward, 0)*whole/(fullReward-noReward))
		}
		if has >= noReward {
			continue
		}
		if b.lost[m.id]+1 == b.epoch {
			b.burnStake(m.id, uint64(b.params.AuditPenalty), math.MaxUint64, b.epoch)
		}
		b.lost[m.id] = b.epoch
	}
	for id := range b.said.rows {
		b.said.drop(id)
	}
}
