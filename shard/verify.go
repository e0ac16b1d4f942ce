package shard

import "runtime"

// VerifySliver checks a sliver against verified metadata. Its error is an
// *InvalidError with ErrAxis or ErrMetadata, or with the first that applies of
// ErrIndex, ErrSliverSize, ErrSymbolSize and ErrMismatch; or it is ErrParams.
func VerifySliver(p Params, md *Metadata, s *Sliver) error {
	return VerifySlivers(p, md, []Sliver{*s})[0]
}

// VerifySlivers checks many slivers of one blob at once, each as VerifySliver does.
// The result has one entry per sliver: nil if it is good.
//
// A Verifier does the same repeatedly with less garbage to collect.
func VerifySlivers(p Params, md *Metadata, slivers []Sliver) []error {
	return NewVerifier(p).Verify(md, slivers)
}

// Verifier verifies slivers of many blobs in a row and reuses its memory. It
// belongs to one goroutine at a time, but uses all cores itself. Per core, it holds
// some MiB.
type Verifier struct {
	params  Params
	grid    *grid                // of the last blob; nil before the first
	workers [][2]*sliverExpander // by worker and axis; nil until used
}

// NewVerifier returns a Verifier for networks with parameters p. If p is the zero
// Params, every verification fails with ErrParams.
func NewVerifier(p Params) *Verifier { return &Verifier{params: p} }

// Verify works like the function VerifySlivers.
func (v *Verifier) Verify(md *Metadata, slivers []Sliver) []error {
	errs := make([]error, len(slivers))
	if err := v.prepare(md); err != nil {
		for i := range errs {
			errs[i] = err
		}
		return errs
	}
	var byAxis [2][]int
	for i := range slivers {
		if errs[i] = v.grid.checkShape(&slivers[i]); errs[i] == nil {
			byAxis[slivers[i].Axis] = append(byAxis[slivers[i].Axis], i)
		}
	}
	for _, a := range []Axis{Primary, Secondary} {
		v.verifyHashes(md, a, slivers, byAxis[a], errs)
	}
	return errs
}

// prepare sets up the Verifier for the blob that md describes.
func (v *Verifier) prepare(md *Metadata) error {
	symbolSize, err := md.symbolSize(v.params)
	if err != nil {
		return err
	}
	if v.grid == nil {
		g, err := newGrid(v.params, symbolSize)
		if err != nil {
			return err
		}
		*v = *g.newGridVerifier()
	}
	v.grid.symbolSize = symbolSize
	return nil
}

// newGridVerifier returns a Verifier for blobs of the grid.
func (g *grid) newGridVerifier() *Verifier {
	return &Verifier{params: g.Params, grid: g, workers: make([][2]*sliverExpander, runtime.GOMAXPROCS(0))}
}

// checkShape checks everything about a sliver but its hash.
func (g *grid) checkShape(s *Sliver) error {
	switch {
	case !s.Axis.valid():
		return newInvalidError(ErrAxis, "%v", s)
	case int(s.Index) >= g.n:
		return newInvalidError(ErrIndex, "%v of %d", s, g.n)
	case len(s.Data) != g.SliverSize(s.Axis, g.symbolSize):
		return newInvalidError(ErrSliverSize, "%v of %d bytes, want %d",
			s, len(s.Data), g.SliverSize(s.Axis, g.symbolSize))
	case s.SymbolSize != g.symbolSize:
		return newInvalidError(ErrSymbolSize, "%v with symbols of %d bytes, want %d",
			s, s.SymbolSize, g.symbolSize)
	default:
		return nil
	}
}

// verifyHashes checks the hashes of the slivers listed in which, all of axis a.
func (v *Verifier) verifyHashes(md *Metadata, a Axis, slivers []Sliver, which []int, errs []error) {
	size := v.grid.symbolsPerBatch(len(which))
	tasks := (len(which) + size - 1) / size
	runParallel(tasks, func(worker int, next func() (int, bool)) {
		x := v.workers[worker][a]
		if x == nil {
			x = v.grid.newExpander(a)
			v.workers[worker][a] = x
		}
		defer x.releaseSlivers()
		batch, roots := make([][]byte, 0, size), make([]Hash, 0, size)
		for t, ok := next(); ok; t, ok = next() {
			part := which[t*size : min((t+1)*size, len(which))]
			batch = batch[:0]
			for _, i := range part {
				batch = append(batch, slivers[i].Data)
			}
			var err error
			roots, err = x.rootsOf(roots[:0], batch)
			for j, i := range part {
				switch {
				case err != nil:
					errs[i] = err
				case roots[j] != md.Hash(a, slivers[i].Index):
					errs[i] = newInvalidError(ErrMismatch, "%v", &slivers[i])
				}
			}
		}
	})
}
