package ledger

// timedVersion is the version of the rules since which a deadline that costs stake needs both blocks and time to pass,
// and a hand-over costs a node at most handoverCap. Anybody can make blocks come fifty times as fast as on an idle chain,
// so blocks alone are no clock. Time alone would also pass while the chain stands still.
const timedVersion = 8

// handoverCap is the most that a node pays in an epoch for shards that it does not report or complains about, in basis
// points of its stake.
const handoverCap = 100

// idleTime returns the time that belongs to a deadline of some blocks, in ms: as long as they take on an idle chain, but
// no longer than an epoch.
func (p Params) idleTime(blocks uint64) uint64 {
	interval := p.EmptyBlockInterval()
	if blocks > p.EpochDuration/interval {
		return p.EpochDuration
	}
	return blocks * interval
}

// HandoverTime returns how long a hand-over may take, however fast blocks come, in ms. It holds since version 8 of the
// rules.
func (p Params) HandoverTime() uint64 { return p.idleTime(p.HandoverBlocks) }

// hasPassed reports whether a span of time has passed since a moment, as far as the rules ask for that. Both are in ms.
func (x *execution) hasPassed(since, span uint64) bool {
	return x.version < timedVersion || x.time >= since+span
}

// isHandoverOverdue reports whether shards are still being handed over, and the deadline for that has come.
func (x *execution) isHandoverOverdue() bool {
	return x.system.Deadline != 0 && x.height >= x.system.Deadline && x.hasPassed(x.system.EpochStart, x.params.HandoverTime())
}

// hadTimeToAnswer reports whether the accused node has had enough time to answer a complaint.
func (x *execution) hadTimeToAnswer(c Complaint) bool {
	return x.hasPassed(readNote(x.state, noteComplained, c.To), x.params.HandoverTime()/answerPart)
}

// handoverRate returns what a node pays for a number of shards, in basis points of its stake.
func (x *execution) handoverRate(shards uint64, each uint16) uint64 {
	if x.version < timedVersion {
		return shards * uint64(each)
	}
	return min(shards*uint64(each), handoverCap)
}
