package tree

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func pathsOf(t *Tree) (paths []string) {
	for v := range t.WithPrefix("") {
		paths = append(paths, v.Path)
	}
	return paths
}

// listNaively does the same as List, one path after the other.
func listNaively(t *Tree, q Query) (names []string) {
	for _, path := range pathsOf(t) {
		rest, ok := strings.CutPrefix(path, q.Prefix)
		if !ok {
			continue
		}
		name := path
		if before, _, found := strings.Cut(rest, q.Delimiter); found && q.Delimiter != "" {
			name = q.Prefix + before + q.Delimiter
		}
		if name > q.After && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// names returns the names of all files and groups of a page, sorted.
func (p *Page) names() []string {
	names := slices.Clone(p.Groups)
	for _, v := range p.Files {
		names = append(names, v.Path)
	}
	slices.Sort(names)
	return names
}

func TestListAgainstNaive(t *testing.T) {
	t.Parallel()
	text := func(rng *rand.Rand, most int) string {
		b := make([]byte, rng.IntN(most+1))
		for i := range b {
			b[i] = "ab/é"[rng.IntN(3)]
		}
		return string(b)
	}
	pages := 0
	for seed := range uint64(3000) {
		rng := rand.New(rand.NewPCG(seed, 7))
		var r Record
		for range rng.IntN(30) {
			if path, err := CleanPath(text(rng, 7)); err == nil {
				r.Changes.Entries = append(r.Changes.Entries, Entry{Path: path})
			}
		}
		tree := New([]Record{r})
		q := Query{Prefix: text(rng, 2), Delimiter: []string{"", "/", "a", "ab"}[rng.IntN(4)], After: text(rng, 4)}
		want := listNaively(tree, q)
		whole := tree.List(q)
		if got := whole.names(); !slices.Equal(got, want) || whole.Next != "" {
			t.Fatalf("seed %d: %+v of %q: got %q, want %q", seed, q, pathsOf(tree), got, want)
		}
		q.Limit = 1 + rng.IntN(4)
		var got []string
		for {
			p := tree.List(q)
			got = append(got, p.names()...)
			if pages++; len(p.names()) > q.Limit || p.Next == "" {
				break
			}
			q.After = p.Next
		}
		if fmt.Sprint(got) != fmt.Sprint(want) {
			t.Fatalf("seed %d: in pages %+v of %q: got %q, want %q", seed, q, pathsOf(tree), got, want)
		}
	}
	if pages < 3000 {
		t.Errorf("only %d pages", pages)
	}
}
