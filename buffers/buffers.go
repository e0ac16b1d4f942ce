// Package buffers keeps large byte slices for reuse within a process.
//
// New memory costs a page fault for each 4 KiB, which takes longer than to encrypt and send these bytes. So code that
// moves slivers takes its buffers here, and recycles them.
//
// Recycling is optional: a buffer that nobody recycles is ordinary garbage. So is a recycled buffer
// that nobody takes before the garbage collector runs. Reuse therefore never makes a process need more memory.
//
// Any goroutine may call any function.
package buffers

import (
	"math/bits"
	"slices"
	"sync"
	"unsafe"
	"weak"
)

const (
	// Least is the size from which buffers are reused. Go allocates smaller ones fast enough.
	Least = 64 << 10
	// stepBits says into how many capacities each power of two is divided. With 16 of them, a buffer wastes less than
	// a sixteenth.
	stepBits = 4
)

// pools has a pool for each capacity.
var pools [bits.UintSize << stepBits]bufferPool

// bufferPool has recycled buffers of one capacity. A [sync.Pool] would keep a buffer for the processor that has recycled
// it, and the others would allocate new ones.
type bufferPool struct {
	mu     sync.Mutex           // mu guards the field below.
	starts []weak.Pointer[byte] // the most recent last
}

// pop returns the first byte of the most recent buffer, or nil.
func (p *bufferPool) pop() (start *byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for start == nil && len(p.starts) > 0 {
		last := len(p.starts) - 1
		start, p.starts = p.starts[last].Value(), p.starts[:last]
	}
	return start
}

// push adds a buffer. Before the list grows, it forgets the buffers that are gone.
func (p *bufferPool) push(start *byte) {
	pointer := weak.Make(start)
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.starts) == cap(p.starts) {
		p.starts = slices.DeleteFunc(p.starts, func(w weak.Pointer[byte]) bool { return w.Value() == nil })
	}
	p.starts = append(p.starts, pointer)
}

// roundUp returns the least capacity for size bytes, and the pool for it. size must be at least Least.
func roundUp(size int) (capacity int, pool *bufferPool) {
	shift := bits.Len(uint(size-1)) - 1 - stepBits
	steps := (size-1)>>shift + 1
	return steps << shift, &pools[shift<<stepBits+steps]
}

// Take returns size bytes with arbitrary contents. They may come from other users' blobs, so the caller must
// overwrite all that it shows to anybody.
func Take(size int) []byte {
	if b, ok := TakeRecycled(size); ok {
		return b
	}
	if size < Least {
		return make([]byte, size)
	}
	capacity, _ := roundUp(size)
	return make([]byte, size, capacity)
}

// TakeRecycled is like [Take], but allocates nothing. It reports whether there was a buffer.
func TakeRecycled(size int) ([]byte, bool) {
	if size < Least {
		return nil, false
	}
	capacity, pool := roundUp(size)
	start := pool.pop()
	if start == nil {
		return nil, false
	}
	return unsafe.Slice(start, capacity)[:size], true
}

// Recycle offers a buffer for reuse. Go must have allocated it, the caller must own all of its capacity, and nobody may use
// it afterwards. Recycle ignores buffers with a capacity that [Take] does not return.
func Recycle(b []byte) {
	if cap(b) < Least {
		return
	}
	if capacity, pool := roundUp(cap(b)); capacity == cap(b) {
		pool.push(unsafe.SliceData(b))
	}
}
