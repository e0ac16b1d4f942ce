package tree

import (
	"cmp"
	"io/fs"
	"iter"
	"path"
	"slices"
	"time"
)

// At returns the tree as it was at a height, as far as its versions have not been dropped since.
func (t *Tree) At(height uint64) *Tree {
	records := slices.DeleteFunc(t.sortedRecords(), func(r *Record) bool { return r.Height > height })
	return emptyTree(t.fromCheckpoint).apply(records)
}

// Cleaned returns the height from which on [Tree.At] lacks nothing. Versions that were replaced up to it may have been dropped.
func (t *Tree) Cleaned() uint64 {
	if t.fromCheckpoint || t.records == nil {
		return t.cleaned
	}
	sequences := map[uint64]bool{}
	for l := t.records; l != nil; l = l.earlier {
		if sequence := l.record.Changes.Sequence; sequence > 0 {
			sequences[sequence] = true
		}
	}
	if uint64(len(sequences)) < t.sequence { // a blob was deleted, and nothing says which changes have replaced it
		return t.records.record.Height
	}
	return 0
}

// AllVersions yields the versions that can still be read, in the order of their paths, the latest of each path first.
func (t *Tree) AllVersions() iter.Seq[Version] {
	return func(yield func(Version) bool) {
		for latest := range t.histories() {
			for h := latest; h != nil; h = h.earlier {
				if t.hasContent(h) && !yield(h.version()) {
					return
				}
			}
		}
	}
}

// Change is what one block of the ledger has changed.
type Change struct {
	Height         uint64
	Time           time.Time // by the clock of the writer
	Files, Removed int       // paths that were written and removed
}

// History returns the changes that can still be read, the latest first.
func (t *Tree) History() (all []Change) {
	for _, r := range slices.Backward(t.sortedRecords()) { // the latest comes last
		if len(all) == 0 || all[len(all)-1].Height != r.Height {
			all = append(all, Change{Height: r.Height, Time: r.Changes.Time})
		}
		c := &all[len(all)-1]
		for i := range r.Changes.Entries {
			switch x := &r.Changes.Entries[i]; {
			case x.isOfFolder(), x.IsAmendment():
			case x.Kind == Removed:
				c.Removed++
			default:
				c.Files++
			}
		}
	}
	return slices.DeleteFunc(all, func(c Change) bool { return c.Files+c.Removed == 0 })
}

// Differences returns the entries that make the files and links of a tree like an earlier one's, in the order of their paths.
func (t *Tree) Differences(earlier *Tree) []Entry {
	var out []Entry
	for v := range earlier.WithPrefix("") {
		if now, ok := t.Lookup(v.Path); !ok || !now.Equal(&v.Entry) {
			out = append(out, v.Entry)
		}
	}
	for v := range t.WithPrefix("") {
		if _, ok := earlier.Lookup(v.Path); !ok {
			out = append(out, Entry{Path: v.Path, Kind: Removed})
		}
	}
	slices.SortFunc(out, func(a, b Entry) int { return cmp.Compare(a.Path, b.Path) })
	return out
}

// ResolveTarget returns the path in the bucket to which a link leads. It is "" if the link leads out of the bucket.
func (x *Entry) ResolveTarget() string {
	at := path.Join(path.Dir(x.Path), x.Target)
	if path.IsAbs(x.Target) || !fs.ValidPath(at) {
		return ""
	}
	return at
}
