package tree

import (
	"cmp"
	"iter"
	"slices"
)

// IsAmendment reports whether the entry is about versions of its path, and is no version itself.
func (x *Entry) IsAmendment() bool { return x.Kind == Drop || x.Kind == Note }

// amend applies a [Drop] or a [Note]. Trees share histories, so it copies the versions down to the last one that is named.
func (t *Tree) amend(by *history) {
	item, ok := t.all.Get(pathItem{path: by.entry.Path})
	if !ok {
		return
	}
	wanted := map[[16]byte]bool{}
	for _, id := range by.entry.Amends {
		wanted[id] = true
	}
	var kept, dropped []*history
	rest := item.latest
	for ; rest != nil && len(wanted) > 0; rest = rest.earlier {
		id, h := rest.version().ID(), *rest
		isNamed := wanted[id]
		delete(wanted, id)
		if isNamed && by.entry.Kind == Drop {
			dropped = append(dropped, rest)
			continue
		}
		if isNamed {
			h.note = by
		}
		kept = append(kept, &h)
	}
	for _, h := range slices.Backward(kept) {
		h.earlier, rest = rest, h
	}
	if len(dropped) > 0 && dropped[0] == item.latest {
		t.countContent(item.latest, -1, by.record.Changes.Time)
		t.countRestored(rest)
	}
	for _, h := range dropped {
		t.countDropped(h, by)
	}
	t.setLatest(item.path, rest)
}

// setLatest replaces the history of a path; nil: it has no version any more.
func (t *Tree) setLatest(path string, latest *history) {
	item := pathItem{path, latest}
	t.all.Delete(item)
	t.present.Delete(item)
	if latest == nil {
		return
	}
	t.all.ReplaceOrInsert(item)
	if latest.entry.Kind != Removed {
		t.present.ReplaceOrInsert(item)
	}
}

// countRestored counts an earlier version that is the latest again; nil: there is none.
func (t *Tree) countRestored(h *history) {
	if h == nil || h.entry.Kind != File {
		return
	}
	t.countContent(h, +1, h.record.Changes.Time)
	c, _ := t.contents.Get(storedContent{hash: h.entry.Hash})
	c.versions-- // it is no new one
	t.contents.ReplaceOrInsert(c)
}

// countDropped takes a version that is not present out of the usage. Its content is still stored until the next checkpoint.
func (t *Tree) countDropped(h, by *history) {
	t.usage.Versions--
	t.lastDrop = by.record.Height
	if t.usage.FirstDropped.IsZero() {
		t.usage.FirstDropped = by.record.Changes.Time
	}
	if h.entry.Kind != File {
		return
	}
	t.dropped = &history{entry: h.entry, record: h.record, earlier: t.dropped}
	c, _ := t.contents.Get(storedContent{hash: h.entry.Hash})
	c.versions--
	if c.versions > 0 {
		t.contents.ReplaceOrInsert(c)
		return
	}
	t.contents.Delete(c)
	t.usage.Earlier -= c.file.entry.Size
	t.usage.Dropped += c.file.entry.Size
}

// Latest returns the latest version of a path, which may be its removal. It returns false if the path has none.
func (t *Tree) Latest(path string) (Version, bool) {
	h := cmp.Or(latestIn(t.present, path), latestIn(t.all, path))
	if h == nil {
		return Version{}, false
	}
	return h.version(), true
}

// AllLatest yields the latest version of each path that has or had a file or a link, in order.
func (t *Tree) AllLatest() iter.Seq[Version] {
	return func(yield func(Version) bool) {
		for h := range t.histories() {
			if !h.entry.isOfFolder() && !yield(h.version()) {
				return
			}
		}
	}
}
