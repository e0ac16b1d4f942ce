package bucket

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/shard"
)

func TestParseAt(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 3, 10, 12, 0, 0, 0, time.FixedZone("", 3600))
	for text, want := range map[string]string{
		"2h": "2026-03-10T09:00:00Z", "3d": "2026-03-07T11:00:00Z", "2026-03-01": "2026-02-28T23:00:00Z",
		"2026-03-01 14:30": "2026-03-01T13:30:00Z", "2026-03-01T14:30:05Z": "2026-03-01T14:30:05Z",
	} {
		if _, got, err := parseAt(text, now); err != nil || got.UTC().Format(time.RFC3339) != want {
			t.Errorf("%s: got %v, %v; want %s", text, got, err, want)
		}
	}
	for _, text := range []string{"", "0", "-2h", "yesterday", "2026-03-11", "2026-13-01"} {
		if _, _, err := parseAt(text, now); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}

func TestWrongClocksDoLittleHarm(t *testing.T) {
	t.Parallel()
	const moment = 35 // the changes are made at 10, 20, …
	for name, c := range map[string]struct {
		claimed []int64
		pruned  uint64 // heights whose headers are gone
		want    int
		certain bool
	}{
		"all lie, and the ledger knows":     {[]int64{99, 99, 99, 1, 1, 1}, 0, 3, true},
		"the ledger knows the last earlier": {[]int64{10, 20, 30, 1, 1, 1}, 2, 3, true},
		"the ledger knows the first later":  {[]int64{10, 20, 30, 1, 1, 1}, 3, 3, false},
		"honest clocks":                     {[]int64{10, 20, 30, 40, 50, 60}, 6, 3, false},
		"a later one is backdated":          {[]int64{10, 20, 30, 40, 5, 60}, 6, 3, false},
		"an early one is far ahead":         {[]int64{9999, 20, 30, 40, 50, 60}, 6, 3, false},
	} {
		var changes []loggedChange
		for i, claimed := range c.claimed {
			changes = append(changes, loggedChange{Height: uint64(i + 1), Written: time.Unix(claimed, 0)})
		}
		got, certain := countUntil(changes, time.Unix(moment, 0), func(height uint64) (time.Time, bool) {
			return time.Unix(int64(height)*10, 0), height > c.pruned
		})
		if got != c.want || certain != c.certain {
			t.Errorf("%s: got %d, %v; want %d, %v", name, got, certain, c.want, c.certain)
		}
	}
}

// randomHistory returns a change for each height from 1 on.
func randomHistory(rng *rand.Rand) (records []tree.Record) {
	for height := range uint64(2 + rng.IntN(10)) {
		r := tree.Record{Blob: shard.BlobID{byte(height + 1)}, Height: height + 1}
		r.Changes.Sequence, r.Changes.Time = r.Height, time.Unix(int64(r.Height), 0)
		for _, path := range []string{"a", "d", "d/", "d/x", "d/y", "dd"} {
			x := tree.Entry{Path: path, Kind: tree.Kind(rng.IntN(3)), Modified: r.Changes.Time, Hash: [32]byte{byte(rng.IntN(5))}}
			if path == "d/" && x.Kind != tree.Removed {
				x.Kind = tree.Folder
			}
			if rng.IntN(3) == 0 {
				r.Changes.Entries = append(r.Changes.Entries, x)
			}
		}
		records = append(records, r)
	}
	return records
}

func stateOf(t *tree.Tree) map[string]string {
	state := map[string]string{}
	for _, v := range entriesAt(t, bucketPath{}) {
		state[v.Path] = fmt.Sprint(v.Kind, v.Modified.Unix(), v.Hash[0])
	}
	return state
}

// After cleaning, a rollback may leave a path alone. It never removes one that was there then, and is exact if it says so.
func TestRollbackOfRandomHistories(t *testing.T) {
	t.Parallel()
	for seed := range uint64(2000) {
		rng := rand.New(rand.NewPCG(seed, 1))
		records := randomHistory(rng)
		height, cleanedAt := uint64(1+rng.IntN(len(records))), time.Unix(int64(rng.IntN(len(records)+2)), 0)
		whole := tree.New(records)
		now := whole.Checkpoint(cleanedAt, func(shard.BlobID) bool { return true }).Tree()
		place := []bucketPath{{}, {path: "d"}, {path: "d", folder: true}}[rng.IntN(3)]
		plan := planRollback(now, place, height)
		got, want, then := stateOf(now), stateOf(now), stateOf(whole.At(height))
		for _, v := range plan.restore {
			got[v.Path] = fmt.Sprint(v.Kind, v.Modified.Unix(), v.Hash[0])
		}
		for _, path := range plan.remove {
			delete(got, path)
			if then[path] != "" {
				t.Fatalf("seed %d: removes %s, which was there", seed, path)
			}
		}
		maps.DeleteFunc(want, func(path, _ string) bool { return place.covers(path) })
		maps.DeleteFunc(then, func(path, _ string) bool { return !place.covers(path) })
		maps.Copy(want, then)
		if height >= now.Cleaned() && (!maps.Equal(got, want) || len(plan.lost) > 0) {
			t.Fatalf("seed %d: got %v and lost %v, want %v", seed, got, plan.lost, want)
		}
	}
}

func TestDeletedHasTheLastVersions(t *testing.T) {
	t.Parallel()
	var records []tree.Record
	for i, x := range []tree.Entry{
		{Path: "a", Size: 1}, {Path: "a", Size: 2}, {Path: "a", Kind: tree.Removed}, {Path: "b"}, {Path: "b", Kind: tree.Removed}, {Path: "b"},
	} {
		records = append(records, tree.Record{Height: uint64(i), Changes: tree.Changes{Entries: []tree.Entry{x}}})
	}
	got := slices.Collect(deletedFrom(tree.New(records)).WithPrefix(""))
	if len(got) != 1 || got[0].Path != "a" || got[0].Size != 2 {
		t.Errorf("got %+v, want a with 2 bytes", got)
	}
}
