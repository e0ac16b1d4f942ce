package tree

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/floe-storage/floe/shard"
)

// plainVersion is a version in the plain model, which is a list for each path with the latest first.
type plainVersion struct {
	id      [16]byte
	kind    Kind
	content byte // also its size
	note    string
}

type plainTree map[string][]plainVersion

// change adds a random entry for a path to changes, and applies it.
func (m plainTree) change(rng *rand.Rand, c *Changes, path string) {
	x, old := Entry{Path: path, Kind: []Kind{File, File, File, Removed, Drop, Drop, Note}[rng.IntN(7)]}, m[path]
	pick := func() [16]byte {
		if i := rng.IntN(len(old) + 1); i < len(old) {
			return old[i].id
		}
		return [16]byte{1} // of no version
	}
	switch x.Kind {
	case Drop:
		x.Amends = [][16]byte{pick(), pick()}
		m[path] = slices.DeleteFunc(old, func(v plainVersion) bool { return slices.Contains(x.Amends, v.id) })
	case Note:
		x.Amends, x.Properties = [][16]byte{pick()}, []Property{{"k", fmt.Sprint(c.Sequence)}}
		if i := slices.IndexFunc(old, func(v plainVersion) bool { return v.id == x.Amends[0] }); i >= 0 {
			old[i].note = x.Properties[0].Value
		}
	default:
		if x.Kind == File {
			x.Hash, x.Modified = [32]byte{byte(1 + rng.IntN(5))}, time.Unix(0, 0)
			x.Size = int64(x.Hash[0])
		}
		id := Version{Entry: x, Written: c.Time, Writer: c.Writer, Sequence: c.Sequence}.ID()
		m[path] = slices.Insert(old, 0, plainVersion{id: id, kind: x.Kind, content: x.Hash[0]})
	}
	c.Entries = append(c.Entries, x)
}

func (m plainTree) describe() string {
	var usage Usage
	var present []string
	isPresent := map[byte]bool{}
	for _, path := range slices.Sorted(maps.Keys(m)) {
		for i, v := range m[path] {
			usage.Versions++
			isPresent[v.content] = isPresent[v.content] || i == 0
			if i == 0 && v.kind == File {
				usage.Files, present = usage.Files+int64(v.content), append(present, path)
			}
		}
	}
	for content, ok := range isPresent {
		if ok {
			usage.Present += int64(content)
		} else {
			usage.Earlier += int64(content)
		}
	}
	return fmt.Sprint(m["a"], m["b"], m["c"], present, len(present), usage.Files, usage.Present, usage.Earlier, usage.Versions)
}

func describeTree(t *Tree) string {
	m := plainTree{}
	for latest := range t.AllLatest() {
		for _, v := range t.Versions(latest.Path) {
			plain := plainVersion{id: v.ID(), kind: v.Kind, content: v.Hash[0]}
			if v.Note != nil {
				plain.note = v.Note.Properties[0].Value
			}
			m[v.Path] = append(m[v.Path], plain)
		}
	}
	var present []string
	for v := range t.WithPrefix("") {
		present = append(present, v.Path)
	}
	usage := t.Usage()
	return fmt.Sprint(m["a"], m["b"], m["c"], present, t.Len(), usage.Files, usage.Present, usage.Earlier, usage.Versions)
}

func mustReread[T any](t *testing.T, encode func([]byte) ([]byte, error), parse func([]byte) (*T, error)) *T {
	t.Helper()
	b, err := encode(nil)
	if err != nil {
		t.Fatal(err)
	}
	read, err := parse(b)
	if err != nil {
		t.Fatal(err)
	}
	return read
}

func TestAmendmentsFollowAPlainModel(t *testing.T) {
	t.Parallel()
	for seed := range uint64(200) {
		rng, model, now := rand.New(rand.NewPCG(seed, 9)), plainTree{}, New(nil)
		for step := range uint64(40) {
			before, was := now, model.describe()
			c := &Changes{Sequence: now.Sequence(), Time: time.Unix(int64(step+1), 0), Writer: [32]byte{1}}
			for _, i := range rng.Perm(3)[:1+rng.IntN(3)] {
				model.change(rng, c, "abc"[i:i+1])
			}
			now = now.With([]Record{{Blob: shard.BlobID{byte(step + 1)}, Height: step + 1, Changes: *mustReread(t, c.AppendBinary, ParseChanges)}})
			if rng.IntN(6) == 0 {
				checkpoint := now.Checkpoint(time.Time{}, keepAll)
				checkpoint.Height = step + 1
				now = mustReread(t, checkpoint.AppendBinary, ParseCheckpoint).Tree()
			}
			if got, want := describeTree(now), model.describe(); got != want {
				t.Fatalf("seed %d, step %d:\ngot  %s\nwant %s", seed, step, got, want)
			}
			if describeTree(before) != was {
				t.Fatalf("seed %d, step %d: the earlier tree has changed", seed, step)
			}
		}
	}
}

// Cleaning finds the spare blobs among the contents that a tree has and its checkpoint lacks.
func TestDroppedContentIsKnownUntilTheCheckpoint(t *testing.T) {
	t.Parallel()
	changes := func(n uint64, x Entry) []Record {
		return []Record{{Blob: shard.BlobID{byte(n)}, Height: n, Changes: Changes{Sequence: n, Time: time.Unix(int64(n), 0), Writer: [32]byte{1}, Entries: []Entry{x}}}}
	}
	now := New(changes(1, Entry{Path: "a", Size: 7})).Checkpoint(time.Time{}, keepAll).Tree()
	v, _ := now.Lookup("a")
	now = now.With(changes(2, Entry{Path: "a", Kind: Drop, Amends: [][16]byte{v.ID()}}))
	if got := maps.Collect(now.Contents()); len(got) != 1 || now.Usage().Dropped != 7 {
		t.Errorf("after the drop: contents %v, usage %+v", got, now.Usage())
	}
	if c := now.Checkpoint(time.Time{}, keepAll); len(c.Records) != 0 || c.Cleaned != 2 {
		t.Errorf("the checkpoint has %v, and is whole from %d on", c.Records, c.Cleaned)
	}
}
