package shard

import (
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/floe-storage/floe/shard/rs"
)

// batchSize is about how many bytes the n lanes of a batch take together. It is
// small enough for a core's cache.
const batchSize = 1 << 20

// laneSize is the largest useful lane. At this size, the overhead of a call of the
// code no longer matters.
const laneSize = 8 << 10

const (
	// symbolWork is what a symbol costs besides its bytes, counted in bytes: its share of a tree.
	symbolWork = 128
	// oneCoreWork is up to how many bytes one core is done before it could wake another.
	oneCoreWork = 32 << 10
)

// grid holds the shape of a blob's matrix and the codes that expand it.
type grid struct {
	Params

	symbolSize int
	codes      [2]*rs.Code // by the axis of the slivers that the code expands
}

// newGrid prepares the codes. The caller gets symbolSize from p.SymbolSize.
func newGrid(p Params, symbolSize int) (*grid, error) {
	g := &grid{Params: p, symbolSize: symbolSize}
	for _, a := range []Axis{Primary, Secondary} {
		k := p.SourceSymbols(a)
		code, err := rs.New(k, p.n-k)
		if err != nil {
			return nil, err
		}
		g.codes[a] = code
	}
	return g, nil
}

// gridOf prepares the codes for the blob that md describes.
func gridOf(p Params, md *Metadata) (*grid, error) {
	symbolSize, err := md.symbolSize(p)
	if err != nil {
		return nil, err
	}
	return newGrid(p, symbolSize)
}

// symbolsPerBatch returns how many of total symbols to put side by side. The result
// is small enough that all n lanes fit a core's cache and that every core has work,
// unless there is very little.
func (g *grid) symbolsPerBatch(total int) int {
	workers := runtime.GOMAXPROCS(0)
	if total*g.n*(g.symbolSize+symbolWork) < oneCoreWork {
		workers = 1
	}
	size := min(laneSize, max(batchSize/g.n, 256))
	return max(1, min(size/g.symbolSize, (total+workers-1)/workers))
}

// runParallel calls start on several goroutines, at most one per core and one per
// task. start gets the number of its worker, 0 … GOMAXPROCS-1, and takes tasks from
// next until none are left. runParallel returns when all workers have ended.
func runParallel(tasks int, start func(worker int, next func() (int, bool))) {
	workers := min(runtime.GOMAXPROCS(0), tasks)
	if workers <= 1 {
		taken := 0
		start(0, func() (int, bool) {
			taken++
			return taken - 1, taken <= tasks
		})
		return
	}
	var taken atomic.Int64
	next := func() (int, bool) {
		i := int(taken.Add(1)) - 1
		return i, i < tasks
	}
	var wg sync.WaitGroup
	for w := range workers {
		wg.Go(func() { start(w, next) })
	}
	wg.Wait()
}

// makeLanes returns count lanes of size bytes in one allocation.
func makeLanes(count, size int) [][]byte {
	buf := make([]byte, count*size)
	list := make([][]byte, count)
	for i := range list {
		list[i] = buf[i*size : (i+1)*size : (i+1)*size]
	}
	return list
}
