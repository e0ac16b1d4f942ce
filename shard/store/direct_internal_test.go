package store

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// Writes past the cache leave the same file as plain ones, wherever they begin and end.
func TestUncachedWrites(t *testing.T) {
	t.Parallel()
	f, err := os.Create(filepath.Join(t.TempDir(), "file"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	random := rand.NewChaCha8([32]byte{})
	var want []byte
	for _, sizes := range [][]int{
		{directWriteStep},                  // whole pages only
		{directLeast, 1},                   // a tail
		{0, 9, directLeast, 0},             // a head and a tail
		{pageSize - 10},                    // too short; it ends a page
		{5, 4, 2 * directWriteStep, 1},     // several steps
		{directLeast + pageSize - 10},      // a head only
		slices.Repeat([]int{9, 5000}, 300), // many parts in a step
	} {
		var parts [][]byte
		for _, size := range sizes {
			parts = append(parts, make([]byte, size))
			random.Read(parts[len(parts)-1])
		}
		if err := writePartsUncached(f, int64(len(want)), parts); err != nil {
			t.Fatal(err)
		}
		want = append(want, slices.Concat(parts...)...)
		if got, err := os.ReadFile(f.Name()); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("after parts of %v bytes: got %d bytes that differ from the %d written, %v", sizes, len(got), len(want), err)
		}
	}
}
