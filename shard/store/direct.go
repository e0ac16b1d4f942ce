package store

import (
	"errors"
	"os"
	"syscall"
	"unsafe"

	"github.com/floe-storage/floe/buffers"
)

const (
	pageSize = 4 << 10 // the system's cache, and reads and writes that bypass it, work in pages
	// directLeast is how many bytes must be written together to bypass the cache. For fewer, waiting for the disk
	// takes longer than caching them.
	directLeast = 512 << 10
	// directWriteStep is how many bytes go to the disk at a time when they bypass the cache. Each
	// step waits for the disk, so small ones would be slow on disks that are far away or rotate.
	directWriteStep = 4 << 20
)

// writeParts writes parts one after the other, from offset on.
func writeParts(f *os.File, offset int64, parts [][]byte) error {
	for _, p := range parts {
		if _, err := f.WriteAt(p, offset); err != nil {
			return err
		}
		offset += int64(len(p))
	}
	return nil
}

// writePartsUncached is writeParts for bytes that nobody is likely to read soon. Where the file system allows it, whole
// pages go straight to the disk. That takes less processor time, and leaves the system's cache to what readers want. The
// caller must still sync f.
func writePartsUncached(f *os.File, offset int64, parts [][]byte) error {
	size := 0
	for _, p := range parts {
		size += len(p)
	}
	if size < directLeast {
		return writeParts(f, offset, parts)
	}
	direct, err := openDirect(f.Name())
	if err != nil {
		return writeParts(f, offset, parts)
	}
	err = writeWholePages(f, direct, offset, size, partsReader{parts: parts})
	if errors.Is(err, syscall.EINVAL) { // this disk needs another alignment
		err = writeParts(f, offset, parts)
	}
	return errors.Join(err, direct.Close())
}

// writeWholePages writes size bytes from offset on: whole pages to direct, and the bytes before and after them to cached.
// Both are the same file.
func writeWholePages(cached, direct *os.File, offset int64, size int, from partsReader) error {
	memory := buffers.Take(min(size, directWriteStep) + pageSize)
	defer buffers.Recycle(memory)
	aligned := memory[-uintptr(unsafe.Pointer(unsafe.SliceData(memory)))%pageSize:]
	for size > 0 {
		to, n := direct, min(size&^(pageSize-1), directWriteStep)
		if head := int(offset % pageSize); head > 0 || n == 0 {
			to, n = cached, min(size, pageSize-head)
		}
		from.fill(aligned[:n])
		if _, err := to.WriteAt(aligned[:n], offset); err != nil {
			return err
		}
		offset, size = offset+int64(n), size-n
	}
	return nil
}

// partsReader reads several slices as one.
type partsReader struct {
	parts [][]byte
	at    int // in the first part
}

// fill copies the next bytes to b. There must be enough.
func (r *partsReader) fill(b []byte) {
	for len(b) > 0 {
		n := copy(b, r.parts[0][r.at:])
		if b, r.at = b[n:], r.at+n; r.at == len(r.parts[0]) {
			r.parts, r.at = r.parts[1:], 0
		}
	}
}
