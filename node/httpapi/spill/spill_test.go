package spill_test

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"testing/iotest"

	"github.com/floe-storage/floe/node/httpapi/spill"
)

func open(t *testing.T, dir string, limit int64) *spill.Space {
	t.Helper()
	s, err := spill.Open(dir, limit)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func file(t *testing.T, s *spill.Space) *spill.File {
	t.Helper()
	f, err := s.New()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() }) // it may be closed
	return f
}

func TestFile(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "made", "anew")
	s := open(t, dir, 10<<20)
	f := file(t, s)
	want := bytes.Repeat([]byte("0123456789"), 300_000)
	if n, err := io.Copy(f, bytes.NewReader(want)); err != nil || n != int64(len(want)) {
		t.Fatalf("wrote %d, %v", n, err)
	}
	if f.Size() != int64(len(want)) {
		t.Errorf("got size %d, want %d", f.Size(), len(want))
	}
	for range 2 { // it can be read again
		if got, err := io.ReadAll(f.Reader()); err != nil || !bytes.Equal(got, want) {
			t.Errorf("got %d other bytes, %v", len(got), err)
		}
	}
	if names, err := os.ReadDir(dir); err != nil || len(names) != 0 {
		t.Errorf("a crash would leave %v, %v", names, err)
	}
	if used := s.Used(); used < int64(len(want)) || used > int64(len(want))+1<<20 {
		t.Errorf("used %d, want about %d", used, len(want))
	}
	if err := errors.Join(f.Close(), f.Close()); err != nil || s.Used() != 0 {
		t.Errorf("closed: %v, used %d", err, s.Used())
	}
}

func TestBudget(t *testing.T) {
	t.Parallel()
	s := open(t, t.TempDir(), 1000)
	f := file(t, s)
	if _, err := f.Write(make([]byte, 1001)); !errors.Is(err, spill.ErrFull) {
		t.Errorf("over the budget: got %v, want ErrFull", err)
	}
	if _, err := f.Write(make([]byte, 1000)); err != nil {
		t.Errorf("the whole budget: got %v", err)
	}
	g := file(t, s)
	if _, err := g.Write([]byte{1}); !errors.Is(err, spill.ErrFull) {
		t.Errorf("nothing left: got %v, want ErrFull", err)
	}
	if err := s.Reserve(1); !errors.Is(err, spill.ErrFull) {
		t.Errorf("nothing left to reserve: got %v, want ErrFull", err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	if err := s.Reserve(1000); err != nil {
		t.Errorf("given back: got %v", err)
	}
	s.Release(1000)
	for _, n := range []int64{-1, 1001, 1<<63 - 1} {
		if err := s.Reserve(n); !errors.Is(err, spill.ErrFull) {
			t.Errorf("reserve %d: got %v, want ErrFull", n, err)
		}
	}
	if _, err := g.Write([]byte{1}); err != nil {
		t.Errorf("room again: got %v", err)
	}
}

func TestOpenRefuses(t *testing.T) {
	t.Parallel()
	if _, err := spill.Open(t.TempDir(), 0); err == nil {
		t.Error("no budget: got no error")
	}
	taken := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(taken, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := spill.Open(taken, 1); err == nil {
		t.Error("a file in the way: got no error")
	}
}

func TestFill(t *testing.T) {
	t.Parallel()
	const limit = 1 << 20
	content := bytes.Repeat([]byte("0123456"), limit)
	for _, tt := range []struct {
		name string
		r    io.Reader
		size int
		err  error
	}{
		{"empty", bytes.NewReader(nil), 0, nil},
		{"in small reads", iotest.HalfReader(bytes.NewReader(content[:limit])), limit, nil},
		{"with the end in the last read", iotest.DataErrReader(bytes.NewReader(content[:300_000])), 300_000, nil},
		{"too large", bytes.NewReader(content[:limit+1]), 0, spill.ErrFull},
		{"cut off", io.MultiReader(bytes.NewReader(content[:10]), iotest.ErrReader(io.ErrUnexpectedEOF)), 0, io.ErrUnexpectedEOF},
	} {
		f := file(t, open(t, t.TempDir(), limit))
		if err := f.Fill(tt.r); !errors.Is(err, tt.err) {
			t.Errorf("%s: got %v, want %v", tt.name, err, tt.err)
		}
		if got, err := io.ReadAll(f.Reader()); tt.err == nil && (err != nil || !bytes.Equal(got, content[:tt.size])) {
			t.Errorf("%s: got %d bytes, %v, want %d", tt.name, len(got), err, tt.size)
		}
	}
}
