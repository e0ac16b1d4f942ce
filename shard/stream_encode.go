package shard

import (
	"errors"
	"io"
	"runtime"

	"github.com/floe-storage/floe/shard/merkle"
	"github.com/floe-storage/floe/shard/rs"
)

// streamEncoder encodes a large blob from a reader into a storedMatrix. First it reads the blob, row
// by row, and computes the columns right of it. Then it expands and hashes all columns, group by
// group. A symbol that is too large for a core's cache is encoded in stripes.
type streamEncoder struct {
	*matrixEncoder // computes the trees

	cfg     StreamConfig
	size    uint64
	matrix  *storedMatrix
	stripe  int // bytes; the last one of a symbol may be shorter
	stripes int // in a symbol; 1 if a group has several columns
	hashing []stripeHasher
}

// stripeHasher hashes the cells of a group of columns, for one worker.
type stripeHasher struct {
	pieces *merkle.Pieces // nil if there is one stripe
	cells  [][]byte
}

const (
	// rowsSize is about how many bytes of the blob are read before they are encoded.
	rowsSize = 4 << 20
	// leastStripe makes the stripes of many shards large enough for a file.
	leastStripe = 4 << 10
)

// newStreamEncoder prepares to encode a blob. It asks cfg.Hold for memory only if keep is set.
func newStreamEncoder(p Params, size uint64, symbolSize int, cfg StreamConfig, keep bool) (*streamEncoder, error) {
	c, err := NewCodec(p)
	if err != nil {
		return nil, err
	}
	s := &streamEncoder{cfg: cfg, size: size, stripe: symbolSize}
	s.matrixEncoder = c.newMatrixEncoder(symbolSize, groupLen(p.n, symbolSize, mostColumns))
	if s.groupLen == 1 {
		s.stripe = min(symbolSize, max(batchSize/p.n, leastStripe)&^(merkle.Align-1))
	}
	s.stripes = (symbolSize + s.stripe - 1) / s.stripe
	row := uint64(p.Cols() * symbolSize)
	s.blank = int((size + row - 1) / row)
	s.hashing = make([]stripeHasher, len(c.workers))
	held := keep && cfg.Hold != nil && cfg.Hold(matrixSize(p, symbolSize))
	s.matrix, err = newStoredMatrix(s.grid, cfg, held, keep)
	return s, err
}

// run encodes the blob.
func (s *streamEncoder) run(r io.Reader) error {
	if err := s.readRows(r); err != nil {
		return err
	}
	failed := s.codec.failed[:s.groups]
	runParallel(s.groups, func(worker int, next func() (int, bool)) {
		w := &s.codec.workers[worker]
		w.prepare(s.matrixEncoder)
		for g, ok := next(); ok; g, ok = next() {
			if failed[g] = s.cfg.checkStopped(); failed[g] == nil {
				failed[g] = s.encodeGroup(w, &s.hashing[worker], g)
			}
		}
	})
	if err := firstError(failed); err != nil {
		return err
	}
	s.rowTrees()
	return nil
}

// metadata returns the metadata of the encoded blob.
func (s *streamEncoder) metadata() *Metadata {
	md := s.matrixEncoder.metadata()
	md.Size = s.size
	return md
}

// stripeAt returns the offset of stripe t in a symbol, and the stripe's size.
func (s *streamEncoder) stripeAt(t int) (off, size int) {
	off = t * s.stripe
	return off, min(s.stripe, s.symbolSize-off)
}

// readRows reads the blob and computes the columns right of it.
func (s *streamEncoder) readRows(r io.Reader) error {
	row := s.Cols() * s.symbolSize
	batch := max(1, min(rowsSize/row, s.blank))
	var buf []byte
	if s.matrix.blob.file != nil {
		buf = make([]byte, batch*row)
	}
	left := s.size
	for first := 0; first < s.blank; first += batch {
		if err := s.cfg.checkStopped(); err != nil {
			return err
		}
		count := min(batch, s.blank-first)
		at := int64(first) * int64(row)
		run := buf
		if run == nil {
			run = s.matrix.blob.memory[at:]
		}
		run = run[:count*row]
		n := int(min(left, uint64(len(run))))
		if _, err := io.ReadFull(r, run[:n]); err != nil {
			return readError(err)
		}
		clear(run[n:])
		left -= uint64(n)
		if buf != nil {
			if err := s.matrix.blob.write(run[:n], at); err != nil {
				return err
			}
		}
		if err := s.encodeRows(run, first, count); err != nil {
			return err
		}
	}
	s.matrix.clearRowsFrom(s.blank) // they are all padding
	return nil
}

// encodeRows computes the cells right of count rows of the blob, starting at row first. run has the
// rows.
func (s *streamEncoder) encodeRows(run []byte, first, count int) error {
	per := 1 // rows that are encoded together
	if s.stripes == 1 {
		per = s.symbolsPerBatch(count)
	}
	tasks := (count + per - 1) / per * s.stripes
	failed := make([]error, tasks)
	runParallel(tasks, func(worker int, next func() (int, bool)) {
		w := &s.codec.workers[worker]
		for t, ok := next(); ok; t, ok = next() {
			from := t / s.stripes * per
			failed[t] = s.encodeRowStripe(w, run, first, from, min(per, count-from), t%s.stripes)
		}
	})
	rs.StreamFence()
	return firstError(failed)
}

// encodeRowStripe encodes one stripe of count rows, starting at row from of run. Row first of the
// blob is at the start of run.
func (s *streamEncoder) encodeRowStripe(w *colWorker, run []byte, first, from, count, stripe int) error {
	ss, cols := s.symbolSize, s.Cols()
	off, size := s.stripeAt(stripe)
	layout := rs.NewLayout(size, count)
	lanes := w.buffer.take(s.n, layout.Len())
	for c := range cols {
		for i := range count {
			cell := run[((from+i)*cols+c)*ss+off:][:size]
			if count == 1 && layout.Plain() {
				lanes[c] = cell
			} else {
				layout.Put(lanes[c], i, cell)
			}
		}
	}
	if err := s.codes[Primary].Encode(lanes[:cols], lanes[cols:], &w.work); err != nil {
		return err
	}
	w.run = resize(w.run, count*size)
	for j, cells := range lanes[cols:] {
		if !layout.Plain() {
			layout.GetRun(w.run, cells)
			cells = w.run
		}
		if err := s.matrix.right.write(cells, int64(j*s.Rows()+first+from)*int64(ss)+int64(off)); err != nil {
			return err
		}
	}
	return nil
}

// encodeGroup expands and hashes group g of columns, and stores the cells below the blob.
func (s *streamEncoder) encodeGroup(w *colWorker, h *stripeHasher, g int) error {
	first := g * s.groupLen
	count := min(s.groupLen, s.n-first)
	leaves := w.leaves[:s.n*count]
	for t := range s.stripes {
		if err := s.encodeStripe(w, h, leaves, first, count, t); err != nil {
			return err
		}
	}
	rs.StreamFence()
	s.groupTrees(w, g, first, count)
	return nil
}

// encodeStripe expands one stripe of count columns, starting at column first. With the last stripe,
// it sets the leaf hashes.
func (s *streamEncoder) encodeStripe(w *colWorker, h *stripeHasher, leaves []Hash, first, count, stripe int) error {
	rows := s.Rows()
	off, size := s.stripeAt(stripe)
	layout := rs.NewLayout(size, count)
	lanes := w.buffer.take(s.n, layout.Len())
	h.cells = h.cells[:0]
	if !layout.Plain() {
		w.block = resize(w.block, s.n*count*size)
	}
	for r := range s.n {
		room := lanes[r]
		if !layout.Plain() {
			room = w.block[r*count*size : (r+1)*count*size]
		}
		if r < rows {
			run, err := s.matrix.readCells(room, r, first, count, off, size)
			if err != nil {
				return err
			}
			if room = run; layout.Plain() {
				lanes[r] = run
			} else {
				layout.PutRun(lanes[r], run)
			}
		}
		for i := range count {
			h.cells = append(h.cells, room[i*size:(i+1)*size])
		}
	}
	if err := s.codes[Secondary].Encode(lanes[:rows], lanes[rows:], &w.work); err != nil {
		return err
	}
	if !layout.Plain() {
		for r := rows; r < s.n; r++ {
			layout.GetRun(w.block[r*count*size:(r+1)*count*size], lanes[r])
		}
	}
	s.hashStripe(h, leaves, off, stripe == s.stripes-1)
	return s.storeBelow(h.cells[rows*count:], first, count, off, size)
}

// hashStripe hashes the cells of a stripe, which starts at byte off of each symbol.
func (s *streamEncoder) hashStripe(h *stripeHasher, leaves []Hash, off int, last bool) {
	if s.stripes == 1 {
		merkle.Leaves(leaves, h.cells)
		return
	}
	if h.pieces == nil {
		h.pieces = merkle.NewPieces(s.n)
	}
	if last {
		h.pieces.Finish(leaves, 0, off, h.cells)
	} else {
		h.pieces.Write(0, off, h.cells)
	}
}

// storeBelow stores the cells of rows Rows … n-1 that are in columns of the blob. cells has count
// cells of each row, side by side in memory.
func (s *streamEncoder) storeBelow(cells [][]byte, first, count, off, size int) error {
	cols := s.Cols()
	inBlob := min(count, cols-first)
	if inBlob <= 0 || s.matrix.below.isAbsent() {
		return nil
	}
	for r := range s.n - s.Rows() {
		run := cells[r*count][: inBlob*size : inBlob*size]
		if err := s.matrix.below.write(run, int64(r*cols+first)*int64(s.symbolSize)+int64(off)); err != nil {
			return err
		}
	}
	return nil
}

// encodeLarge encodes a blob that is too large to be encoded at once. The matrix is nil if keep is
// false.
func encodeLarge(p Params, r io.Reader, size uint64, symbolSize int, cfg StreamConfig, keep bool) (*Metadata, *storedMatrix, error) {
	s, err := newStreamEncoder(p, size, symbolSize, cfg, keep)
	if err != nil {
		return nil, nil, err
	}
	if err = s.run(r); err != nil || !keep {
		err = errors.Join(err, s.matrix.close())
		s.matrix = nil
	}
	if err != nil {
		return nil, nil, err
	}
	md, m := s.metadata(), s.matrix
	if m != nil && m.blob.file != nil {
		// Encoding used much memory. Without this, the heap would first double before the next
		// garbage collection.
		runtime.GC()
	}
	return md, m, nil
}
