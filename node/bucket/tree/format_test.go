package tree

import (
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/internal/signedtext"
	"github.com/floe-storage/floe/shard"
)

var samplePool = committee.ObjectID{9}

// signedSample returns changes of format 2 with an entry of each kind.
func signedSample() *Changes {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	c := &Changes{Sequence: 7, Time: time.Unix(1, 2), Writer: [32]byte(key.Public().(ed25519.PublicKey)), Entries: []Entry{
		{Path: "a", Kind: Removed, Normalized: true},
		{
			Path: "b", Size: 3, Modified: time.Unix(1<<40, 6), Type: "t", Properties: []Property{{"k", "v"}}, Hash: [32]byte{1}, Mode: ModeOf(0o640),
			Content: Location{shard.BlobID{2}, "f"}, Extras: []Extra{{2, "\xff"}},
		},
		{Path: "cafe\u0301", Kind: Link, Modified: time.Unix(-1<<40, 8), Target: "b"},
		{Path: "d/", Kind: Folder, Modified: time.Unix(9, 0), Mode: ModeOf(0)},
	}}
	for i := range c.Entries {
		x := &c.Entries[i]
		x.Signature = [64]byte(ed25519.Sign(key, []byte(signedtext.Tag+c.Statement(samplePool, x))))
	}
	return c
}

func mustEncode(t *testing.T, c *Changes) []byte {
	t.Helper()
	b, err := c.AppendBinary(nil)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestSignedChangesRoundTrip(t *testing.T) {
	t.Parallel()
	b := mustEncode(t, signedSample())
	if got, err := ParseChanges(b); err != nil || !reflect.DeepEqual(got, signedSample()) {
		t.Errorf("got %+v, %v", got, err)
	}
	for n := range b {
		if _, err := ParseChanges(b[:n]); !errors.Is(err, ErrMalformed) || errors.Is(err, ErrNewer) {
			t.Errorf("%d of %d bytes: got %v, want %v", n, len(b), err, ErrMalformed)
		}
	}
}

func TestVersionIDsNeverChange(t *testing.T) {
	t.Parallel()
	for want, c := range map[string]*Changes{
		"39642d29ccd714b468198e65c1c3e047": sample(), "ffec0f307366bc789c04a4539a663d8a": signedSample(),
	} {
		v, _ := New([]Record{{Changes: *c}}).Lookup("b")
		if id := v.ID(); hex.EncodeToString(id[:]) != want {
			t.Errorf("got %x, want %s", id, want)
		}
	}
}

func TestWhatALaterProgramHasWrittenIsRefused(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*Changes) []byte{
		"format":     func(c *Changes) []byte { return append([]byte{3}, mustEncode(t, c)[1:]...) },
		"kind":       func(c *Changes) []byte { c.Entries[0].Kind = 200; return mustEncode(t, c) },
		"an odd tag": func(c *Changes) []byte { c.Entries[1].Extras[0].Tag = 3; return mustEncode(t, c) },
	} {
		if _, err := ParseChanges(change(signedSample())); !errors.Is(err, ErrNewer) {
			t.Errorf("%s: got %v, want %v", name, err, ErrNewer)
		}
	}
}

func TestSignatureCoversAllButTheLocation(t *testing.T) {
	t.Parallel()
	signed, _ := New([]Record{{Changes: *signedSample()}}).Lookup("b")
	if signed.Verify(committee.ObjectID{8}) {
		t.Error("it verifies for another bucket")
	}
	for name, change := range map[string]func(*Version){
		"location": func(v *Version) { v.Content = Location{Patch: "other"} },
		"path":     func(v *Version) { v.Path = "c" },
		"hash":     func(v *Version) { v.Hash[0]++ },
		"mode":     func(v *Version) { v.Mode++ },
		"extras":   func(v *Version) { v.Extras = nil },
		"time":     func(v *Version) { v.Written = v.Written.Add(1) },
		"writer":   func(v *Version) { v.Writer[0]++ },
	} {
		v := signed
		change(&v)
		if want := name == "location"; v.Verify(samplePool) != want || (v.ID() == signed.ID()) != want {
			t.Errorf("another %s: verifies %t, same ID %t", name, v.Verify(samplePool), v.ID() == signed.ID())
		}
	}
}

func TestOnlyNormalizedEntriesAnswerToBothForms(t *testing.T) {
	t.Parallel()
	tree := New([]Record{{Changes: Changes{Entries: []Entry{{Path: "new\u00e9"}, {Path: "old\u00e9", Normalized: true}}}}})
	for path, want := range map[string]bool{"new\u00e9": true, "newe\u0301": false, "old\u00e9": true, "olde\u0301": true} {
		if _, ok := tree.Lookup(path); ok != want || (len(tree.Versions(path)) == 1) != want {
			t.Errorf("%+q: got %t, want %t", path, ok, want)
		}
	}
}

func TestFind(t *testing.T) {
	t.Parallel()
	const joined, apart = "\u00e9", "e\u0301"
	tree := New([]Record{{Changes: Changes{Entries: []Entry{
		{Path: apart + "/" + joined}, {Path: "both/" + apart}, {Path: "both/" + joined}, {Path: "gone" + apart, Kind: Removed},
	}}}})
	for path, want := range map[string]string{
		joined + "/" + apart: apart + "/" + joined, joined + "/new" + joined: apart + "/new" + joined,
		"both/" + apart: "both/" + apart, "both/" + joined: "both/" + joined, "gone" + joined: "gone" + apart, "": "",
	} {
		if got := tree.Find(path); got != want {
			t.Errorf("%+q: got %+q, want %+q", path, got, want)
		}
	}
}

func TestEmptyFolderIsAChildAndNoFile(t *testing.T) {
	t.Parallel()
	tree := New([]Record{{Changes: Changes{Entries: []Entry{{Path: "a/empty/", Kind: Folder}, {Path: "gone/", Kind: Removed}}}}})
	children, _ := tree.Children("")
	_, isThere := tree.Children("a/empty")
	if want := []Child{{Name: "a", Folder: true}}; !reflect.DeepEqual(children, want) || !isThere || tree.Len() != 0 {
		t.Errorf("got children %+v, the folder %t, and %d files", children, isThere, tree.Len())
	}
}
