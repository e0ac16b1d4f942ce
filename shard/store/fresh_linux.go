package store

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

const (
	// directStep is how many bytes are read at a time; they need the same amount of
	// memory.
	directStep = 1 << 20
	// largestPiece is the largest piece of a file that the system caches as a unit. It
	// drops such a piece as a whole or not at all.
	largestPiece = 2 << 20
)

// readFresh fills b with the bytes of a file from offset on, and reports whether they
// really come from the disk. The system may have them in its cache: a scrub that reads
// the cache sees what was written, not what is left of it.
func readFresh(f *os.File, b []byte, offset int64) (fromDisk bool, err error) {
	err = readDirect(f.Name(), b, offset)
	if err == nil || errors.Is(err, unix.EIO) {
		return true, err
	}
	// Not all file systems support direct reads.
	return readForgotten(f, b, offset)
}

// readDirect bypasses the system's cache: it reads whole pages into an aligned buffer.
func readDirect(path string, b []byte, offset int64) error {
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_DIRECT, 0)
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // read only
	first, end := wholePages(offset, len(b))
	buffer, err := unix.Mmap(-1, 0, int(min(end-first, directStep)), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return err
	}
	defer unix.Munmap(buffer) //nolint:errcheck // the buffer was mapped above
	for at := first; len(b) > 0; {
		n, err := unix.Pread(int(f.Fd()), buffer[:min(end-at, directStep)], at)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		skip := int(offset - at)
		if err != nil || n <= skip {
			return errors.Join(err, errCut)
		}
		copied := copy(b, buffer[skip:n])
		b, offset = b[copied:], offset+int64(copied)
		at += int64(n)
	}
	return nil
}

// errCut says that a file ends too early.
var errCut = errors.New("the file is shorter than it was")

// readForgotten asks the system to drop its cache of the file first. The system may
// ignore that.
func readForgotten(f *os.File, b []byte, offset int64) (fromDisk bool, err error) {
	from := offset &^ (largestPiece - 1)
	_ = unix.Fadvise(int(f.Fd()), from, offset+int64(len(b))+largestPiece-from, unix.FADV_DONTNEED) // only a hint
	fromDisk = !inMemory(f, offset, len(b))
	_, err = f.ReadAt(b, offset)
	return fromDisk, err
}

// inMemory reports whether the system caches any page of a part of a file. It returns
// true if the system cannot say, as before Linux 6.5.
func inMemory(f *os.File, offset int64, length int) bool {
	var pages unix.Cachestat_t
	first, end := wholePages(offset, length)
	part := unix.CachestatRange{Off: uint64(first), Len: uint64(end - first)}
	err := unix.Cachestat(uint(f.Fd()), &part, &pages, 0)
	return err != nil || pages.Cache > 0
}

// wholePages returns the bounds of the pages that cover a part of a file.
func wholePages(offset int64, length int) (first, end int64) {
	return offset &^ (pageSize - 1), (offset + int64(length) + pageSize - 1) &^ (pageSize - 1)
}
