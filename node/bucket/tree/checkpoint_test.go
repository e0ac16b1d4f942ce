package tree

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/floe-storage/floe/shard"
)

func keepAll(shard.BlobID) bool { return true }

// orderedRecords returns random records in the order of their heights, each an hour after the one before.
func orderedRecords(rng *rand.Rand) []Record {
	records := randomRecords(rng, 1+rng.IntN(20))
	for i := range records {
		r := &records[i]
		r.Height, r.Changes.Time, r.Changes.Writer = uint64(i+1), time.Unix(int64(i)*3600, 0), [32]byte{byte(rng.IntN(2))}
		for k := range r.Changes.Entries {
			if x := &r.Changes.Entries[k]; x.Kind == File {
				x.Hash = [32]byte{byte(rng.IntN(8))}
				x.Size = int64(x.Hash[0])
			}
		}
		slices.SortFunc(r.Changes.Entries, func(a, b Entry) int { return cmp.Compare(a.Path, b.Path) })
	}
	return records
}

// versionsOf describes all versions of a tree that were not replaced before a time.
func versionsOf(t *Tree, before time.Time) (all []string) {
	for _, path := range []string{"a", "b", "c", "d", "e", "f"} {
		versions := t.Versions(path)
		for i, v := range versions {
			isDropped := i > 0 && versions[i-1].Written.Before(before) || v.Kind == Removed && i == 0 && v.Written.Before(before)
			if !isDropped {
				all = append(all, fmt.Sprint(v.Path, v.ID(), v.Height, v.Content))
			}
		}
	}
	return all
}

// A checkpoint at any height, with the records after it, is the same tree, less what was replaced before its time.
func TestCheckpointStandsForItsRecords(t *testing.T) {
	t.Parallel()
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 2))
		records := orderedRecords(rng)
		n := rng.IntN(len(records) + 1)
		before := time.Unix(int64(rng.IntN(n+1))*3600, 0)
		c := New(slices.Clone(records[:n])).Checkpoint(before, keepAll)
		c.Height = uint64(n)
		b, err := c.AppendBinary(nil)
		if err == nil {
			c, err = ParseCheckpoint(b)
		}
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if got, want := versionsOf(c.Tree(), time.Time{}), versionsOf(New(slices.Clone(records[:n])), before); !slices.Equal(got, want) {
			t.Fatalf("seed %d: got versions %v, want %v", seed, got, want)
		}
		got, whole := c.Tree().With(slices.Clone(records[n:])), New(records)
		if !maps.Equal(contents(got), contents(whole)) || got.Sequence() != whole.Sequence() {
			t.Fatalf("seed %d: got %v, want %v", seed, contents(got), contents(whole))
		}
	}
}

func TestWithLeavesTheEarlierTreeAlone(t *testing.T) {
	t.Parallel()
	for seed := range uint64(100) {
		records := orderedRecords(rand.New(rand.NewPCG(seed, 3)))
		trees := []*Tree{New(nil)}
		for i := range records {
			trees = append(trees, trees[i].With(records[i:i+1]))
		}
		for i, tree := range trees {
			if got, want := contents(tree), naive(records[:i]); !maps.Equal(got, want) {
				t.Fatalf("seed %d: after %d records: got %v, want %v", seed, i, got, want)
			}
		}
	}
}

func TestUsageCountsEachContentOnce(t *testing.T) {
	t.Parallel()
	for seed := range uint64(100) {
		tree := New(orderedRecords(rand.New(rand.NewPCG(seed, 4))))
		var files, present, earlier int64
		isPresent := map[[32]byte]bool{}
		for _, hash := range tree.Contents() {
			isPresent[hash] = false
		}
		for v := range tree.WithPrefix("") {
			files, isPresent[v.Hash] = files+v.Size, true
		}
		for hash, is := range isPresent {
			if is {
				present += int64(hash[0])
			} else {
				earlier += int64(hash[0])
			}
		}
		if got := tree.Usage(); got.Files != files || got.Present != present || got.Earlier != earlier {
			t.Fatalf("seed %d: got %+v, want %d, %d and %d", seed, got, files, present, earlier)
		}
	}
}

func TestBlobOfARunningUploadIsNeeded(t *testing.T) {
	t.Parallel()
	for age, want := range map[time.Duration]int{0: 0, UploadTime - time.Hour: 0, UploadTime + time.Hour: 1} {
		tree := New([]Record{{Blob: shard.BlobID{1}, Height: 1, Changes: Changes{Time: time.Now().Add(-age)}}})
		if got := len(tree.Unneeded(time.Now().Add(time.Hour))); got != want {
			t.Errorf("after %v: got %d unneeded blobs, want %d", age, got, want)
		}
	}
}

func FuzzParseCheckpoint(f *testing.F) {
	c := New([]Record{{Height: 1, Changes: *sample()}, {Height: 2, Changes: *signedSample()}}).Checkpoint(time.Time{}, keepAll)
	c.Height, c.Spare = 2, []shard.BlobID{{3}}
	b, _ := c.AppendBinary(nil)
	f.Add(b)
	f.Add(b[:len(b)-1])
	f.Fuzz(func(t *testing.T, b []byte) {
		c, err := ParseCheckpoint(b)
		if errors.Is(err, ErrMalformed) {
			return
		}
		again, _ := c.AppendBinary(nil)
		if !slices.Equal(again, b) {
			t.Errorf("got %x, want %x", again, b)
		}
		c.Tree()
	})
}
