package shard

import (
	"github.com/floe-storage/floe/shard/merkle"
	"github.com/floe-storage/floe/shard/rs"
)

// laneBuffer is reusable memory for lanes.
type laneBuffer struct {
	memory []byte
	list   [][]byte
}

// take returns count lanes of size bytes with arbitrary contents. They are valid
// until the next call.
func (b *laneBuffer) take(count, size int) [][]byte {
	if cap(b.memory) < count*size {
		b.memory = make([]byte, count*size)
	}
	b.list = b.list[:0]
	for i := range count {
		b.list = append(b.list, b.memory[i*size:(i+1)*size:(i+1)*size])
	}
	return b.list
}

// leafHasher hashes symbols into a list of leaf hashes, many at a time. It reads
// symbols in place or collects them in its own buffer.
type leafHasher struct {
	symbolSize int
	short      []Hash   // leaf hashes of all symbols of two bytes, or nil
	dst        []Hash   // for the leaf hashes still to come
	waiting    [][]byte // single symbols
	runs       [][]byte // symbols side by side, a multiple of eight each
	inRuns     int      // symbols in runs
	stage      []byte
	staged     int
}

const (
	// waitingMost is how many symbols wait to be hashed together.
	waitingMost = 64
	// stageSize is about how many bytes may wait in the buffer.
	stageSize = 128 << 10
)

// start prepares to hash the symbols of a grid into dst.
func (h *leafHasher) start(g *grid, dst []Hash) {
	h.symbolSize, h.dst, h.staged = g.symbolSize, dst, 0
	h.short = nil
	if g.symbolSize == 2 {
		h.short = merkle.ShortLeavesFor(len(dst))
	}
	if h.waiting == nil {
		h.waiting = make([][]byte, 0, waitingMost)
	}
	size := max(16, min(waitingMost, stageSize/g.symbolSize)) * g.symbolSize
	if cap(h.stage) < size {
		h.stage = make([]byte, size)
	}
	h.stage = h.stage[:size]
}

// add takes the next symbols, side by side. They must not change before flush. add
// delays the hashing: bytes that were just written are in the cache by then.
func (h *leafHasher) add(run []byte) {
	ss := h.symbolSize
	if h.short != nil {
		for i := 0; i+2 <= len(run); i += 2 {
			h.dst[i/2] = h.short[int(run[i])|int(run[i+1])<<8]
		}
		h.dst = h.dst[len(run)/2:]
		return
	}
	if count := len(run) / ss &^ (merkle.MaxLanes - 1); count > 0 {
		if len(h.waiting) > 0 {
			h.flush()
		}
		h.runs = append(h.runs, run[:count*ss])
		h.inRuns += count
		if h.inRuns >= waitingMost {
			h.flush()
		}
		run = run[count*ss:]
	}
	for len(run) > 0 {
		if len(h.runs) > 0 || len(h.waiting) == waitingMost {
			h.flush()
		}
		h.waiting = append(h.waiting, run[:ss:ss])
		run = run[ss:]
	}
}

// stagingRoom returns memory for the next count symbols, at most 16. The caller
// fills it and passes it to add before any other call.
func (h *leafHasher) stagingRoom(count int) []byte {
	size := count * h.symbolSize
	if h.staged+size > len(h.stage) {
		h.flush()
		h.staged = 0
	}
	room := h.stage[h.staged : h.staged+size]
	h.staged += size
	return room
}

// flush hashes the waiting symbols. Either runs or single symbols wait, never both.
func (h *leafHasher) flush() {
	for _, run := range h.runs {
		count := len(run) / h.symbolSize
		merkle.LeavesInRun(h.dst[:count], run, h.symbolSize)
		h.dst = h.dst[count:]
	}
	merkle.Leaves(h.dst, h.waiting)
	h.dst = h.dst[len(h.waiting):]
	h.runs, h.inRuns, h.waiting = h.runs[:0], 0, h.waiting[:0]
}

// sliverExpander computes all n symbols of a batch of slivers of one axis.
type sliverExpander struct {
	*grid

	axis           Axis
	slivers        [][]byte
	layout         rs.Layout
	source, parity [][]byte // lanes
	plain          bool     // parity lanes are only symbols side by side
	cells          [][]byte // of one large sliver
	inPlace        inPlaceCoder
	buffer         laneBuffer
	work           rs.Work
	hasher         leafHasher
	hashes         []Hash
	pieces         *merkle.Pieces // of one large sliver
}

func (g *grid) newExpander(a Axis) *sliverExpander { return &sliverExpander{grid: g, axis: a} }

// expand takes slivers of the right size and computes their parity. The slivers must
// not change before the last call of copySymbol or leafHashes.
func (x *sliverExpander) expand(slivers [][]byte) error {
	k := x.SourceSymbols(x.axis)
	x.slivers = slivers
	if len(slivers) == 1 && x.symbolSize >= inPlaceSize {
		x.plain, x.parity = true, x.buffer.take(x.n-k, x.symbolSize)
		x.cells = cutCells(x.cells, slivers[0], x.symbolSize)
		return x.inPlace.expandSymbols(x.codes[x.axis], x.cells, x.parity, &x.work)
	}
	x.layout = rs.NewLayout(x.symbolSize, len(slivers))
	x.plain = x.layout.Plain()
	all := x.buffer.take(x.n, x.layout.Len())
	x.source, x.parity = all[:k], all[k:]
	for i, lane := range x.source {
		at := i * x.symbolSize
		for j, s := range slivers {
			x.layout.Put(lane, j, s[at:at+x.symbolSize])
		}
	}
	return x.codes[x.axis].Encode(x.source, x.parity, &x.work)
}

// copySymbol copies symbol i, 0 … n-1, of sliver j of the batch to dst.
func (x *sliverExpander) copySymbol(dst []byte, j, i int) {
	ss := x.symbolSize
	switch k := x.SourceSymbols(x.axis); {
	case i < k:
		copy(dst[:ss], x.slivers[j][i*ss:])
	case x.plain:
		copy(dst[:ss], x.parity[i-k][j*ss:])
	default:
		x.layout.Get(dst, x.parity[i-k], j)
	}
}

// leafHashes returns the leaf hashes of sliver j of the batch. They are valid until
// the next call.
func (x *sliverExpander) leafHashes(j int) []Hash {
	ss := x.symbolSize
	if x.hashes == nil {
		x.hashes = make([]Hash, x.n)
	}
	x.hasher.start(x.grid, x.hashes)
	x.hasher.add(x.slivers[j])
	for _, lane := range x.parity {
		if x.plain {
			x.hasher.add(lane[j*ss : (j+1)*ss])
			continue
		}
		room := x.hasher.stagingRoom(1)
		x.layout.Get(room, lane, j)
		x.hasher.add(room)
	}
	x.hasher.flush()
	return x.hashes
}

// releaseSlivers drops all references to the slivers, so that the collector can free
// them before the expander.
func (x *sliverExpander) releaseSlivers() {
	x.slivers = nil
	for _, list := range [][][]byte{x.cells, x.inPlace.wholes, x.hasher.runs, x.hasher.waiting} {
		clear(list[:cap(list)])
	}
	x.work.Forget()
}

// sliverRoot returns the root of sliver j of the batch.
func (x *sliverExpander) sliverRoot(j int) Hash {
	var h merkle.Hasher
	return h.Root(x.leafHashes(j))
}

// rootInPieces returns the root of one sliver with large symbols. It expands a piece of every symbol at a
// time, so that the parity is still in the core's own cache when it is hashed.
func (x *sliverExpander) rootInPieces(sliver []byte) (Hash, error) {
	if x.pieces == nil {
		x.pieces = merkle.NewPieces(x.n)
	}
	x.hashes = resize(x.hashes, x.n)
	k, ss := x.SourceSymbols(x.axis), x.symbolSize
	step := pieceSize(x.n)
	for off := 0; off < ss; off += step {
		size := min(step, ss-off)
		x.cells = x.cells[:0]
		for i := range k {
			x.cells = append(x.cells, sliver[i*ss+off:][:size])
		}
		x.cells = append(x.cells, x.buffer.take(x.n-k, size)...)
		if err := x.inPlace.expandSymbols(x.codes[x.axis], x.cells[:k], x.cells[k:], &x.work); err != nil {
			return Hash{}, err
		}
		if off+size < ss {
			x.pieces.Write(0, off, x.cells)
		} else {
			x.pieces.Finish(x.hashes, 0, off, x.cells)
		}
	}
	var h merkle.Hasher
	return h.Root(x.hashes), nil
}

// rootsOf appends the roots of slivers of the right size to roots.
func (x *sliverExpander) rootsOf(roots []Hash, slivers [][]byte) ([]Hash, error) {
	if len(slivers) == 1 && x.symbolSize >= inPlaceSize {
		root, err := x.rootInPieces(slivers[0])
		return append(roots, root), err
	}
	if err := x.expand(slivers); err != nil {
		return nil, err
	}
	for j := range slivers {
		roots = append(roots, x.sliverRoot(j))
	}
	return roots, nil
}
