package tree

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floe-storage/floe/shard"
)

func TestCleanPath(t *testing.T) {
	t.Parallel()
	tests := []struct{ text, want, fault string }{
		{"a.txt", "a.txt", ""},
		{"2026/Übung 1/ß.txt", "2026/Übung 1/ß.txt", ""},
		{"Cafe\u0301", "Cafe\u0301", ""}, // as macOS writes it
		{"12:30.log", "12:30.log", ""},
		{"...", "...", ""},
		{".floe2/a", ".floe2/a", ""},
		{strings.Repeat("x", 1024), strings.Repeat("x", 1024), ""},
		{"", "", "is empty"},
		{strings.Repeat("x", 1025), "", "1025 bytes"},
		{"/etc/passwd", "", "begins with a slash"},
		{"a//b", "", "an empty part"},
		{"a/", "", "an empty part"},
		{"../a", "", "is .."},
		{"a/../../b", "", "is .."},
		{"a/.", "", "is ."},
		{"a\x00b", "", "control character"},
		{"a\nb", "", "control character"},
		{"a\xffb", "", "UTF-8"},
		{".floe/changes", "", "the bucket's own"},
	}
	for _, tt := range tests {
		got, err := CleanPath(tt.text)
		if got != tt.want || (err == nil) != (tt.fault == "") || err != nil && (!errors.Is(err, ErrPath) || !strings.Contains(err.Error(), tt.fault)) {
			t.Errorf("%.40q: got %.40q, %v; want %.40q, %s", tt.text, got, err, tt.want, tt.fault)
		}
	}
}

func sample() *Changes {
	return &Changes{Sequence: 7, Time: time.Unix(1, 2), Entries: []Entry{
		{Path: "b", Kind: File, Size: 3, Modified: time.Unix(5, 6), Executable: true, Type: "text/plain", Properties: []Property{{"k", "v"}}, Hash: [32]byte{1}, Content: Location{shard.BlobID{2}, "f1"}},
		{Path: "c", Kind: Link, Modified: time.Unix(7, 8), Target: "b"},
		{Path: "a", Kind: Removed},
	}}
}

func TestChangesRoundTrip(t *testing.T) {
	t.Parallel()
	want := sample()
	for i := range want.Entries {
		want.Entries[i].Normalized = true
	}
	b, err := want.AppendBinary(nil)
	if err != nil {
		t.Fatal(err)
	}
	got, err := ParseChanges(b)
	if err != nil {
		t.Fatal(err)
	}
	if fmt.Sprintf("%+v", got) != fmt.Sprintf("%+v", want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	for n := range b {
		if _, err := ParseChanges(b[:n]); !errors.Is(err, ErrMalformed) {
			t.Errorf("%d of %d bytes: got %v, want %v", n, len(b), err, ErrMalformed)
		}
	}
}

func FuzzParseChanges(f *testing.F) {
	b, _ := sample().AppendBinary(nil)
	f.Add(b)
	f.Fuzz(func(t *testing.T, b []byte) {
		c, err := ParseChanges(b)
		if err != nil {
			return
		}
		for i := range c.Entries {
			if err := c.Entries[i].Check(); err != nil && c.Entries[i].Target != "" {
				t.Errorf("read an entry that cannot be written: %v", err)
			}
		}
		again, err := c.AppendBinary(nil)
		if err != nil || !bytes.Equal(again, b) {
			t.Errorf("got %x (%v), want %x", again, err, b)
		}
	})
}

// randomRecords returns random changes of a few paths, as if by several writers.
func randomRecords(rng *rand.Rand, count int) []Record {
	var records []Record
	for i := range count {
		r := Record{Blob: shard.BlobID{byte(i + 1)}, Height: uint64(rng.IntN(count)), Changes: Changes{Sequence: uint64(rng.IntN(5)), Time: time.Unix(int64(i), 0)}}
		for _, p := range rng.Perm(6)[:1+rng.IntN(3)] {
			x := Entry{Path: string(rune('a' + p)), Kind: File, Hash: [32]byte{byte(i), byte(p)}}
			switch rng.IntN(5) {
			case 0, 1:
				x = Entry{Path: x.Path, Kind: Removed}
			case 2:
				x = Entry{Path: x.Path, Kind: Link, Target: "t"}
			case 3:
				if i > 0 { // another name for a content that is already there
					x.Content.Blob = shard.BlobID{byte(1 + rng.IntN(i))}
				}
			}
			r.Changes.Entries = append(r.Changes.Entries, x)
		}
		records = append(records, r)
	}
	return records
}

// naive returns the files of a tree by applying the records one after the other.
func naive(records []Record) map[string]string {
	records = slices.Clone(records)
	slices.SortFunc(records, func(x, y Record) int { return x.compareOrder(&y) })
	files := map[string]string{}
	for _, r := range records {
		for _, x := range r.Changes.Entries {
			if x.Kind == File && x.Content.Blob == (shard.BlobID{}) {
				x.Content.Blob = r.Blob
			}
			files[x.Path] = fmt.Sprint(x.Kind, x.Hash, x.Content, x.Target)
			if x.Kind == Removed {
				delete(files, x.Path)
			}
		}
	}
	return files
}

func contents(t *Tree) map[string]string {
	files := map[string]string{}
	for v := range t.WithPrefix("") {
		files[v.Path] = fmt.Sprint(v.Kind, v.Hash, v.Content, v.Target)
	}
	return files
}

// The order in which records are read does not change the tree. Deleting what the tree does not need changes nothing,
// even if it is interrupted at any point, and keeps every content that a file uses.
func TestTreeOfRandomHistories(t *testing.T) {
	t.Parallel()
	dropped := 0
	for seed := range uint64(2000) {
		rng := rand.New(rand.NewPCG(seed, 1))
		records := randomRecords(rng, 1+rng.IntN(20))
		want := naive(records)
		rng.Shuffle(len(records), func(i, j int) { records[i], records[j] = records[j], records[i] })
		tree := New(slices.Clone(records))
		if got := contents(tree); !maps.Equal(got, want) {
			t.Fatalf("seed %d: got %v, want %v", seed, got, want)
		}
		left := records
		for _, r := range tree.Unneeded(time.Unix(1000, 0)) {
			dropped++
			left = slices.DeleteFunc(slices.Clone(left), func(o Record) bool { return o.Blob == r.Blob })
			if got := naive(left); !maps.Equal(got, want) {
				t.Fatalf("seed %d: without blob %v: got %v, want %v", seed, r.Blob, got, want)
			}
		}
		there := map[shard.BlobID]bool{}
		for _, r := range left {
			there[r.Blob] = true
		}
		for v := range tree.WithPrefix("") {
			if v.Kind == File && !there[v.Content.Blob] {
				t.Fatalf("seed %d: the content of %s was dropped", seed, v.Path)
			}
		}
		for _, r := range tree.Unneeded(time.Unix(-1, 0)) {
			if slices.ContainsFunc(r.Changes.Entries, func(x Entry) bool { return x.Kind != Removed }) {
				t.Fatalf("seed %d: an earlier version is not needed though it was replaced a moment ago", seed)
			}
		}
	}
	if dropped == 0 {
		t.Fatal("nothing was ever dropped")
	}
}

func TestWithPrefix(t *testing.T) {
	t.Parallel()
	tree := New([]Record{{Changes: Changes{Entries: []Entry{{Path: "a"}, {Path: "a/b"}, {Path: "a/c"}, {Path: "ab"}, {Path: "b"}}}}})
	var got []string
	for v := range tree.WithPrefix("a/") {
		got = append(got, v.Path)
	}
	if want := []string{"a/b", "a/c"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestStoredSince(t *testing.T) {
	t.Parallel()
	at := func(hour int) time.Time { return time.Unix(int64(hour)*3600, 0) }
	record := func(hour int, entries ...Entry) Record {
		return Record{Blob: shard.BlobID{byte(hour)}, Height: uint64(hour), Changes: Changes{Time: at(hour), Entries: entries}}
	}
	file := func(path string, hash byte) Entry { return Entry{Path: path, Size: 1, Hash: [32]byte{hash}} }
	made := New([]Record{
		record(1, file("a", 1), file("b", 2), file("c", 3), file("d", 1)),
		record(5, file("a", 4), Entry{Path: "b", Kind: Removed}),
		record(7, Entry{Path: "d", Kind: Removed}),
	})
	for _, tt := range []struct {
		hash  byte
		since int
		want  string // path
	}{
		{1, 0, "d"},
		{1, 7, "d"},
		{1, 8, ""}, // it was longer at d than at a
		{2, 5, "b"},
		{2, 6, ""},
		{3, 100, "c"},
		{4, 100, "a"}, // still there
		{5, 0, ""},
	} {
		v, ok := made.StoredSince([32]byte{tt.hash}, 1, at(tt.since))
		if v.Path != tt.want || ok != (tt.want != "") {
			t.Errorf("content %d since hour %d: got %q, want %q", tt.hash, tt.since, v.Path, tt.want)
		}
	}
}
