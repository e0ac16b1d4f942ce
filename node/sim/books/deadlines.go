package books

// handoverCap is the most that a member pays for its own part in a hand-over, in basis points of its stake.
const handoverCap = 100

// timeOf returns how many ms a deadline of some blocks lasts at least.
func (b *Books) timeOf(blocks uint64) uint64 {
	return min(min(blocks, b.params.EpochDuration)*b.params.EmptyBlockInterval(), b.params.EpochDuration)
}

// isOver reports whether the time of a deadline is over. Before version 8, only blocks count.
func (b *Books) isOver(began, lasts uint64) bool { return b.version < 8 || b.time >= began+lasts }

// capped returns what a member pays of a penalty for its part in a hand-over.
func (b *Books) capped(rate uint64) uint64 {
	if b.version < 8 {
		return rate
	}
	return min(rate, handoverCap)
}
