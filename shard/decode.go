package shard

import (
	"errors"
	"fmt"
	"slices"

	"github.com/floe-storage/floe/shard/rs"
)

// Check selects how Decode checks that a blob was encoded consistently. For a
// consistent blob, every choice of slivers gives the same bytes.
type Check uint8

const (
	// CheckDefault expands every decoded row that was not itself among the slivers
	// used, and compares its root with the metadata. As long as readers use primary
	// slivers, this is enough: all of them get the same blob, or all get an error.
	CheckDefault Check = iota
	// CheckSkip trusts the encoder.
	CheckSkip
	// CheckStrict encodes the blob again and compares the blob ID.
	CheckStrict
)

// Decode returns the blob, which belongs to the caller. slivers must be verified;
// they may be of either axis and in any order. Decode needs Rows distinct primary
// or Cols distinct secondary slivers, and prefers the primary ones. It ignores
// repeated and further slivers.
//
// Its error is ErrNotEnough; an *InvalidError if a sliver has the wrong shape or
// the metadata does not fit p; an *InconsistentBlobError if check c finds that the
// blob was encoded wrongly; or ErrParams.
func Decode(p Params, md *Metadata, slivers []Sliver, c Check) ([]byte, error) {
	g, err := gridOf(p, md)
	if err != nil {
		return nil, err
	}
	if c > CheckStrict {
		return nil, fmt.Errorf("shard: unknown check %d", c)
	}
	used, err := g.chooseSlivers(slivers)
	if err != nil {
		return nil, err
	}
	matrix := make([]byte, p.Rows()*p.Cols()*g.symbolSize)
	if used[0].Axis == Primary {
		err = g.decodeRows(matrix, used)
	} else {
		err = g.decodeCols(matrix, used)
	}
	if err != nil {
		return nil, err
	}
	blob := matrix[:md.Size:md.Size]
	switch c {
	case CheckSkip:
	case CheckDefault:
		// The blob ends at its size; the padding must be zero.
		clear(matrix[md.Size:])
		err = g.checkRows(md, matrix, used)
	case CheckStrict:
		err = checkByEncoding(p, md, blob)
	}
	if err != nil {
		return nil, err
	}
	return blob, nil
}

// DecodePieces is like Decode, but returns the blob in pieces that follow each other.
// If the slivers include all rows of the blob itself, the pieces are their data, and
// nothing is copied.
func DecodePieces(p Params, md *Metadata, slivers []Sliver, c Check) ([][]byte, error) {
	g, err := gridOf(p, md)
	if err != nil {
		return nil, err
	}
	if rows := g.ownRows(slivers); rows != nil && c < CheckStrict { // verified rows need no other check
		var pieces [][]byte
		for left := md.Size; left > 0; rows = rows[1:] {
			size := min(left, uint64(len(rows[0])))
			pieces, left = append(pieces, rows[0][:size]), left-size
		}
		return pieces, nil
	}
	blob, err := Decode(p, md, slivers, c)
	if err != nil {
		return nil, err
	}
	return [][]byte{blob}, nil
}

// ownRows returns the data of primary slivers 0 … Rows-1. It returns nil if one of them
// is missing, or if any sliver has the wrong shape.
func (g *grid) ownRows(slivers []Sliver) [][]byte {
	rows := make([][]byte, g.Rows())
	for i := range slivers {
		s := &slivers[i]
		if g.checkShape(s) != nil {
			return nil
		}
		if s.Axis == Primary && int(s.Index) < len(rows) {
			rows[s.Index] = s.Data
		}
	}
	if slices.ContainsFunc(rows, func(row []byte) bool { return row == nil }) {
		return nil
	}
	return rows
}

// chooseSlivers returns the slivers to decode from: distinct slivers of one axis,
// exactly as many as needed.
func (g *grid) chooseSlivers(slivers []Sliver) ([]Sliver, error) {
	var chosen [2][]Sliver
	var seen [2][]bool
	for a := range seen {
		seen[a] = make([]bool, g.n)
	}
	for i := range slivers {
		s := &slivers[i]
		if err := g.checkShape(s); err != nil {
			return nil, err
		}
		if !seen[s.Axis][s.Index] && len(chosen[s.Axis]) < g.Threshold(s.Axis) {
			seen[s.Axis][s.Index] = true
			chosen[s.Axis] = append(chosen[s.Axis], *s)
		}
	}
	for _, a := range []Axis{Primary, Secondary} {
		if len(chosen[a]) == g.Threshold(a) {
			return chosen[a], nil
		}
	}
	return nil, fmt.Errorf("%w: %d primary and %d secondary slivers, need %d or %d", ErrNotEnough,
		len(chosen[Primary]), len(chosen[Secondary]), g.Threshold(Primary), g.Threshold(Secondary))
}

// decoderAcross prepares the decoder whose known symbols are the used slivers.
func (g *grid) decoderAcross(used []Sliver) (*rs.Decoder, error) {
	known := make([]int, len(used))
	for i := range used {
		known[i] = int(used[i].Index)
	}
	return g.codes[used[0].Axis.Other()].Decoder(known)
}

// decodeRows fills the matrix from rows. A batch is a range of columns.
func (g *grid) decodeRows(matrix []byte, used []Sliver) error {
	rowSize := g.Cols() * g.symbolSize
	for i := range used {
		if int(used[i].Index) < g.Rows() {
			copy(matrix[int(used[i].Index)*rowSize:], used[i].Data)
		}
	}
	dec, err := g.decoderAcross(used)
	if err != nil {
		return err
	}
	return g.decodeBatches(dec, g.Cols(), func(l *decodeLanes, first, count int) error {
		from, to := first*g.symbolSize, (first+count)*g.symbolSize
		if len(dec.Missing()) == 0 {
			return nil
		}
		for i := range used {
			l.layout.PutRun(l.in[i], used[i].Data[from:to])
		}
		if err := dec.Decode(l.in, l.out, &l.work); err != nil {
			return err
		}
		for i, r := range dec.Missing() {
			l.layout.GetRun(matrix[r*rowSize+from:r*rowSize+to], l.out[i])
		}
		return nil
	})
}

// decodeCols fills the matrix from columns. A batch is a range of rows.
func (g *grid) decodeCols(matrix []byte, used []Sliver) error {
	ss, cols := g.symbolSize, g.Cols()
	dec, err := g.decoderAcross(used)
	if err != nil {
		return err
	}
	return g.decodeBatches(dec, g.Rows(), func(l *decodeLanes, first, count int) error {
		if len(dec.Missing()) > 0 {
			for i := range used {
				l.layout.PutRun(l.in[i], used[i].Data[first*ss:(first+count)*ss])
			}
			if err := dec.Decode(l.in, l.out, &l.work); err != nil {
				return err
			}
		}
		for r := first; r < first+count; r++ {
			for i := range used {
				if c := int(used[i].Index); c < cols {
					copy(matrix[(r*cols+c)*ss:], used[i].Data[r*ss:(r+1)*ss])
				}
			}
			for i, c := range dec.Missing() {
				at := (r*cols + c) * ss
				l.layout.Get(matrix[at:at+ss], l.out[i], r-first)
			}
		}
		return nil
	})
}

// decodeLanes is the scratch memory of one worker that decodes batches.
type decodeLanes struct {
	layout  rs.Layout
	in, out [][]byte
	work    rs.Work
	run     []byte // symbols of one lane, when slivers are in files
	rows    []byte // rows of the matrix, when slivers are in files
}

// decodeBatches splits 0 … total-1 into batches and calls do for each, on all
// cores. It does so even if nothing is missing, because do also copies the known
// symbols.
func (g *grid) decodeBatches(dec *rs.Decoder, total int, do func(l *decodeLanes, first, count int) error) error {
	batch := g.symbolsPerBatch(total)
	failed := make([]error, (total+batch-1)/batch)
	runParallel(len(failed), func(_ int, next func() (int, bool)) {
		size := rs.NewLayout(g.symbolSize, batch).Len()
		l := &decodeLanes{in: makeLanes(dec.Known(), size), out: makeLanes(len(dec.Missing()), size)}
		for t, ok := next(); ok; t, ok = next() {
			first := t * batch
			count := min(batch, total-first)
			l.layout = rs.NewLayout(g.symbolSize, count)
			for _, list := range [][][]byte{l.in, l.out} {
				for i := range list {
					list[i] = list[i][:l.layout.Len()]
				}
			}
			failed[t] = do(l, first, count)
		}
	})
	return firstError(failed)
}

// checkRows compares the rows of the matrix with the metadata. It skips rows that
// are among the slivers used, because the caller has verified exactly those. [ENC]
// config.rs skips more rows, and so can miss a fault.
func (g *grid) checkRows(md *Metadata, matrix []byte, used []Sliver) error {
	verified := make([]bool, g.n)
	for i := range used {
		if used[i].Axis == Primary {
			verified[used[i].Index] = true
		}
	}
	rowSize := g.Cols() * g.symbolSize
	var rows []Sliver
	var which []int
	for r := range g.Rows() {
		if !verified[r] {
			which = append(which, len(rows))
			rows = append(rows, Sliver{Primary, SliverIndex(r), g.symbolSize, matrix[r*rowSize : (r+1)*rowSize]})
		}
	}
	errs := make([]error, len(rows))
	g.newGridVerifier().verifyHashes(md, Primary, rows, which, errs)
	for i, err := range errs {
		if errors.Is(err, ErrMismatch) {
			return &InconsistentBlobError{Blob: md.ID(), Check: CheckDefault, Row: rows[i].Index}
		}
	}
	return firstError(errs)
}

// checkByEncoding encodes the decoded blob again and compares the blob IDs.
func checkByEncoding(p Params, md *Metadata, blob []byte) error {
	again, err := ComputeMetadata(p, blob)
	if err != nil {
		return err
	}
	if id := md.ID(); again.ID() != id {
		return &InconsistentBlobError{Blob: id, Check: CheckStrict}
	}
	return nil
}
