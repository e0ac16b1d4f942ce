package s3

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/floe-storage/floe/node/bucket/tree"
)

// Each key has a path of its own, from which it follows.
func TestKeys(t *testing.T) {
	t.Parallel()
	pieces := []string{"a", "b/", "/", "//", "%", "%2E", "%25", ".", "..", "%0A", "\n", ".floe", "ü", "2", "5", "%/", " "}
	seen := map[string]string{}
	rng := rand.New(rand.NewPCG(3, 4))
	stored := 0
	for range 100_000 {
		var b strings.Builder
		for range 1 + rng.IntN(6) {
			b.WriteString(pieces[rng.IntN(len(pieces))])
		}
		key := b.String()
		path, err := pathOf(key)
		if err != nil {
			continue
		}
		stored++
		if clean, err := tree.CleanPath(path); err != nil || clean != path {
			t.Fatalf("%q has path %q: %v", key, path, err)
		}
		if other, ok := seen[path]; ok && other != key {
			t.Fatalf("%q and %q have the same path %q", key, other, path)
		}
		seen[path] = key
		if got := keyOf(tree.Entry{Path: path}); got != key {
			t.Fatalf("%q has path %q, which stands for %q", key, path, got)
		}
	}
	if stored < 10_000 {
		t.Errorf("only %d keys could be stored", stored)
	}
}

func TestRefusedKeys(t *testing.T) {
	t.Parallel()
	for _, key := range []string{
		".", "..", "./", "/.", "//", "../", "/..", "../x", "a/../../x", "a/..", "\xff", strings.Repeat("x", 1025),
	} {
		if path, err := pathOf(key); err == nil {
			t.Errorf("%.20q has path %q, want an error", key, path)
		}
	}
	for key, want := range map[string]string{
		"a/b.txt": "a/b.txt", "100%": "100%", "folder/": "folder/%", ".floe/x": "%2Efloe/x", "a/../b": "a/%2E%2E/b", "a%2Fb": "a%2Fb",
	} {
		if path, err := pathOf(key); err != nil || path != want {
			t.Errorf("%q: got path %q, %v, want %q", key, path, err, want)
		}
	}
}

// macOS writes accents as letters of their own. The key stays as it was sent, also if the bucket normalizes its path.
func TestAccents(t *testing.T) {
	t.Parallel()
	const sent, usual = "U\u0308bung", "\u00dcbung"
	x, err := newEntry(sent, nil)
	if err != nil || x.Path != sent || keyOf(x) != sent {
		t.Errorf("got path %q and key %q, %v", x.Path, keyOf(x), err)
	}
	x.Path, x.Normalized = usual, true
	if got := keyOf(x); got != sent {
		t.Errorf("normalized: got key %q", got)
	}
	x.Path = "renamed"
	if got := keyOf(x); got != "renamed" {
		t.Errorf("after a renaming: got key %q", got)
	}
}

func TestSizesOfParts(t *testing.T) {
	t.Parallel()
	for want, sizes := range map[string][]int64{"": nil, "5": {5}, "3*8 1": {8, 8, 8, 1}, "1 2 2*3 0": {1, 2, 3, 3, 0}} {
		text, all := formatSizes(sizes), int64(0)
		for _, n := range sizes {
			all += n
		}
		got := parseSizes(text, all)
		if text != want || formatSizes(got) != want || len(got) != len(sizes) {
			t.Errorf("%v: got %q and %v", sizes, text, got)
		}
	}
	for _, text := range []string{"9", "x", "-1", "99999999999*0", "3*-1", "1*", "*"} {
		if got := parseSizes(text, 8); got != nil {
			t.Errorf("%q: got %v", text, got)
		}
	}
}

func TestAccess(t *testing.T) {
	t.Parallel()
	for _, id := range []string{"laptop", "laptop_read", "a-b_until-2027-01-31", "x_read_until-2027-01-31_in-my.photos-2"} {
		a, err := ParseAccess(id)
		if err != nil || a.ID() != id {
			t.Errorf("%s: got %+v, %v", id, a, err)
		}
	}
	for _, id := range []string{
		"", "_read", "laptop_", "laptop_write", "laptop_read_read", "laptop_in-photos_read", "laptop_until-2027-02-31", "Laptop", "a b", "x_in-A",
	} {
		if a, err := ParseAccess(id); err == nil {
			t.Errorf("%q: got %+v, want an error", id, a)
		}
	}
}
