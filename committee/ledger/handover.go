package ledger

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard"
)

// Move is a shard that changes hands when an epoch begins.
type Move struct {
	Shard    shard.Index
	From, To committee.NodeID
}

// ReadMoves returns the shards that change hands when an epoch begins, in ascending order. The epoch may be a
// past one, the running one, or the next one if its committee is chosen. If there is no such epoch, the error
// is an *Error with CodeNotFound.
func ReadMoves(r Reader, e committee.Epoch) ([]Move, error) {
	after, err := readAssignment(r, e)
	if err != nil || e == firstEpoch {
		return nil, err
	}
	before, err := readAssignment(r, e-1)
	if err != nil {
		return nil, err
	}
	return movesBetween(before, after), nil
}

// movesBetween returns the shards that change hands between two assignments, by shard.
func movesBetween(before, after assignment) []Move {
	if before.Since == after.Since {
		return nil
	}
	var from []Move
	for _, m := range before.Members {
		for _, s := range m.Shards {
			from = append(from, Move{Shard: s, From: m.ID})
		}
	}
	slices.SortFunc(from, func(a, b Move) int { return int(a.Shard) - int(b.Shard) })
	var out []Move
	for _, m := range after.Members {
		for _, s := range m.Shards {
			if mv := from[s]; mv.From != m.ID { // before has every shard once
				mv.To = m.ID
				out = append(out, mv)
			}
		}
	}
	slices.SortFunc(out, func(a, b Move) int { return int(a.Shard) - int(b.Shard) })
	return out
}

// Duty is what a node still has to do for the hand-over of the running epoch.
type Duty struct {
	Epoch    committee.Epoch
	Deadline uint64        // height from which on unreported shards count against the node; 0 if nothing is open
	Until    uint64        // ms since 1970: they do not count before this time either; 0 before version 8 of the rules
	Take     []shard.Index // gained with the epoch and not reported by the node yet
	Give     []shard.Index // lost with the epoch and not reported by the new holders yet
	// Keep are the shards lost with the epoch that did not reach their new holders: reported as not handed
	// over, or not reported in time. The node has to keep them until the epoch ends, because nobody else may
	// have them.
	Keep []shard.Index
}

// ReadDuty returns what a node has to take over and report, and what it has to hand over.
func ReadDuty(r Reader, id committee.NodeID) (Duty, error) {
	sys, err := ReadSystem(r)
	if err != nil {
		return Duty{}, err
	}
	d := Duty{Epoch: sys.Epoch, Deadline: sys.Deadline}
	if sys.Deadline != 0 && sys.Version() >= timedVersion {
		params, err := ReadParams(r)
		if err != nil {
			return Duty{}, err
		}
		d.Until = sys.EpochStart + params.HandoverTime()
	}
	for _, m := range movesOf(r, handoverMissed) {
		if m.From == id {
			d.Keep = append(d.Keep, m.Shard)
		}
	}
	for _, m := range openMoves(r) {
		if m.To == id {
			d.Take = append(d.Take, m.Shard)
		}
		if m.From == id {
			d.Give = append(d.Give, m.Shard)
		}
	}
	slices.Sort(d.Take)
	return d, nil
}

// openMoves returns the moves that are not reported yet, sorted by former holder and shard.
func openMoves(r Reader) []Move { return movesOf(r, handoverMove) }

// movesOf returns the moves that are recorded as one kind, sorted by former holder and shard.
func movesOf(r Reader, kind byte) []Move {
	var out []Move
	r.Ascend([]byte{keyHandover, kind}, []byte{keyHandover, kind + 1}, func(key, value []byte) bool {
		const size = 2 + 32 + 2
		if len(key) == size && len(value) == len(committee.NodeID{}) {
			out = append(out, Move{
				From: committee.NodeID(key[2:34]), Shard: shard.Index(binary.BigEndian.Uint16(key[34:])), To: committee.NodeID(value),
			})
		}
		return true
	})
	return out
}

// The kinds of records under keyHandover.
const (
	handoverMove byte = iota
	handoverPunished
	handoverMissed // a move of the running epoch that ended without the shard
	handoverComplaint
)

func moveKey(from committee.NodeID, s shard.Index) []byte {
	return binary.BigEndian.AppendUint16(append([]byte{keyHandover, handoverMove}, from[:]...), uint16(s))
}

func missedKey(m Move) []byte {
	key := moveKey(m.From, m.Shard)
	key[1] = handoverMissed
	return key
}

// owesShards reports whether a node still has shards to hand over.
func owesShards(r Reader, id committee.NodeID) bool {
	return moveUnder(r, append([]byte{keyHandover, handoverMove}, id[:]...))
}

// moveUnder reports whether there is an open move whose key has the given prefix.
func moveUnder(r Reader, prefix []byte) bool {
	found := false
	r.Ascend(prefix, nil, func(key, _ []byte) bool {
		found = bytes.HasPrefix(key, prefix)
		return false
	})
	return found
}

// openHandover records which shards change hands with the running epoch. A member that gains none already holds
// what it should. Shards that the last hand-over missed need not be kept any more.
func (x *execution) openHandover(before, after assignment) {
	for _, m := range movesOf(x.state, handoverMissed) {
		x.state.Delete(missedKey(m))
	}
	open := movesBetween(before, after)
	for _, m := range open {
		x.state.Set(moveKey(m.From, m.Shard), m.To[:])
	}
	sys := x.system
	for _, m := range after.Members {
		if !slices.ContainsFunc(open, func(v Move) bool { return v.To == m.ID }) {
			sys.Synced += uint16(len(m.Shards))
		}
	}
	if len(open) > 0 {
		sys.Deadline = x.height + x.params.HandoverBlocks
	}
	x.setSystem(sys)
}

// closeHandover ends the hand-over at its deadline. A member that has not reported by then pays for each shard
// as much as a node that did not hand it over, up to handoverCap. So silence is never cheaper than a complaint. The
// former holders keep these shards, too.
func (x *execution) closeHandover() {
	open := openMoves(x.state)
	slices.SortStableFunc(open, func(a, b Move) int { return a.To.Compare(b.To) })
	for len(open) > 0 {
		to := open[0].To
		n := 1
		for n < len(open) && open[n].To == to {
			n++
		}
		shards := make([]shard.Index, n)
		for i, m := range open[:n] {
			x.state.Delete(moveKey(m.From, m.Shard))
			x.state.Set(missedKey(m), m.To[:])
			shards[i] = m.Shard
		}
		slices.Sort(shards)
		x.emit(ShardsUnreported{Epoch: x.system.Epoch, Node: to, Shards: shards})
		x.penalize(to, FaultReceiver, x.handoverRate(uint64(n), x.params.SenderPenalty))
		open = open[n:]
	}
	x.handedOver()
}

// handedOver records that nothing is left to hand over.
func (x *execution) handedOver() {
	sys := x.system
	sys.Deadline = 0
	x.setSystem(sys)
	x.releaseServed()
}
