// Package spill keeps bodies that are too large for memory in files, within one budget.
//
// # How it works
//
// A [Space] is a directory with a budget. A [File] takes from the budget as it grows, and gives
// back when it is closed. It has no name, so nothing is left behind however the process ends.
// (Systems that cannot create files without a name create one and remove its name at once.) Files
// that need names, such as uploads that outlive a request, take from the same budget with
// [Space.Reserve].
//
// # Concurrency
//
// A Space is safe for concurrent use, a File is not.
package spill

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"syscall"

	"github.com/floe-storage/floe/buffers"
)

// ErrFull says that the budget, or the disk, has no room now.
var ErrFull = errors.New("spill: no room")

// grain is what a file takes from the budget at a time, in bytes.
const grain = 1 << 20

// fillStep is how many bytes Fill writes at a time.
const fillStep = 256 << 10

// Space is a directory with a budget.
type Space struct {
	dir   string
	limit int64

	mu   sync.Mutex // mu guards the field below.
	used int64
}

// Open returns a space of limit bytes in a directory, which it creates if it is missing.
func Open(dir string, limit int64) (*Space, error) {
	if limit <= 0 {
		return nil, fmt.Errorf("spill: a limit of %d bytes", limit)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("open spill directory: %w", err)
	}
	return &Space{dir: dir, limit: limit}, nil
}

// Reserve takes n bytes of the budget. If there are not so many, it takes none and returns
// [ErrFull].
func (s *Space) Reserve(n int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n < 0 || n > s.limit-s.used {
		return fmt.Errorf("%w: %d bytes of %d are taken", ErrFull, s.used, s.limit)
	}
	s.used += n
	return nil
}

// Release gives back what Reserve has taken.
func (s *Space) Release(n int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.used -= n
}

// Limit returns how many bytes may be taken.
func (s *Space) Limit() int64 { return s.limit }

// Used returns how many bytes are taken.
func (s *Space) Used() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.used
}

// New returns an empty file. The caller must close it.
func (s *Space) New() (*File, error) {
	f, err := openUnnamed(s.dir)
	if err != nil {
		return nil, fmt.Errorf("new spill file: %w", OrFull(err))
	}
	return &File{space: s, file: f}, nil
}

// createAndUnlink creates a file and removes its name.
func createAndUnlink(dir string) (*os.File, error) {
	f, err := os.CreateTemp(dir, "floe-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// File is content in a temporary file. It is first written to its end, then read.
type File struct {
	space    *Space
	file     *os.File
	size     int64
	reserved int64
}

// Write implements [io.Writer]; it fails with [ErrFull].
func (f *File) Write(b []byte) (int, error) {
	if need := f.size + int64(len(b)) - f.reserved; need > 0 {
		need = max(need, min(grain, f.space.limit))
		if err := f.space.Reserve(need); err != nil {
			return 0, err
		}
		f.reserved += need
	}
	n, err := f.file.Write(b)
	f.size += int64(n)
	return n, OrFull(err)
}

// Fill writes everything that r has. It writes large pieces, which the system caches with much less
// work than those that arrive from a network.
func (f *File) Fill(r io.Reader) error {
	piece := buffers.Take(fillStep)
	defer buffers.Recycle(piece)
	for {
		n, fault := 0, error(nil)
		for n < len(piece) && fault == nil {
			var more int
			more, fault = r.Read(piece[n:])
			n += more
		}
		if fault != nil && fault != io.EOF { //nolint:errorlint // readers return io.EOF itself
			return fault
		}
		if _, err := f.Write(piece[:n]); err != nil || fault != nil {
			return err
		}
	}
}

// Size returns how many bytes were written.
func (f *File) Size() int64 { return f.size }

// Reader reads the file from its start. It also implements [io.ReaderAt] and [io.Seeker], and can
// be used until the file is closed.
func (f *File) Reader() *io.SectionReader { return io.NewSectionReader(f.file, 0, f.size) }

// Close removes the file. It may be called again.
func (f *File) Close() error {
	if f.file == nil {
		return nil
	}
	err := f.file.Close()
	f.space.Release(f.reserved)
	f.file, f.reserved, f.size = nil, 0, 0
	return err
}

// OrFull adds [ErrFull] to the error of a disk without room.
func OrFull(err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return fmt.Errorf("%w: %w", ErrFull, err)
	}
	return err
}
