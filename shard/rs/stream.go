package rs

import (
	"runtime"
	"unsafe"
)

// canStream says that the machine has code for copies that bypass the caches. It needs AVX2.
var canStream = runtime.GOARCH == "amd64" && machine != byLibrary

// StreamCopy copies src to dst, which has the same length. Where the machine can,
// it bypasses the caches: use it for large data that nobody reads soon. Call
// StreamFence before another goroutine reads dst.
func StreamCopy(dst, src []byte) {
	const little = 4 * blockSize
	if !canStream || len(src) < little {
		copy(dst, src)
		return
	}
	head := int(-uintptr(unsafe.Pointer(unsafe.SliceData(dst))) & (blockSize - 1))
	end := head + Whole(len(src)-head)
	copy(dst[:head], src)
	streamLines(&dst[head], &src[head], (end-head)/blockSize)
	copy(dst[end:], src[end:])
}

// StreamFence makes what StreamCopy wrote visible before any later write.
func StreamFence() {
	if canStream {
		streamFence()
	}
}
