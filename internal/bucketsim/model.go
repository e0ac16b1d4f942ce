package bucketsim

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/floe-storage/floe/node/bucket/tree"
)

// model is what the bucket must have. It knows nothing of blobs, records or checkpoints.
type model struct {
	paths    map[string][]*version // the oldest first
	settings map[string]string     // readers, retention and renewal; "" stands for a missing key
	height   uint64                // of the ledger at the last audit
}

// version is a version of a path, as it was first seen.
type version struct {
	tree.Version

	id [16]byte
	// replaced is when later versions were written. The two times differ if writers have overtaken each other.
	replacedFirst, replacedLast time.Time
	// hidden says that cleaning has deleted its content. If a public bucket gets the same blob again, the version is back.
	hidden bool
}

// change is what an operation may do to the model.
type change struct {
	began        time.Time
	writes       map[string]*write // by path
	settings     map[string]string
	cleansBefore time.Time // versions that were replaced earlier may go
	exact        bool      // they go for good, and whole
}

// write is one path's part of a change.
type write struct {
	entry     tree.Entry // not set for the target of a move
	movedFrom string     // the path whose file it gets; "": it is no target of a move
	condition func(present *version) bool

	landed, replaced *version // the version that it has made, and the one before; nil: none
	wasSo            bool     // at some moment of the operation, the path already had entry
	wasRefusable     bool     // at some moment of the operation, the condition did not hold
}

func newModel() *model { return &model{paths: map[string][]*version{}, settings: map[string]string{}} }

// present returns the file or link at a path, or nil.
func (m *model) present(path string) *version { return presentIn(m.paths[path]) }

func presentIn(history []*version) *version {
	if len(history) == 0 || history[len(history)-1].Kind == tree.Removed {
		return nil
	}
	return history[len(history)-1]
}

// files returns the present files and links by path.
func (m *model) files() map[string]*version {
	files := map[string]*version{}
	for path := range m.paths {
		if v := m.present(path); v != nil {
			files[path] = v
		}
	}
	return files
}

// versions returns all versions that a reader can see, ordered by path and age.
func (m *model) versions() (all []*version) {
	for _, path := range slices.Sorted(maps.Keys(m.paths)) {
		all = append(all, m.paths[path]...)
	}
	return slices.DeleteFunc(all, func(v *version) bool { return v.hidden })
}

// versionsSince returns the last version that a path had at a height, and all later ones.
func (m *model) versionsSince(path string, height uint64) []*version {
	history := m.paths[path]
	for len(history) > 1 && history[1].Height <= height {
		history = history[1:]
	}
	return history
}

// keeps reports whether a reader can still see a version.
func (m *model) keeps(v *tree.Version) bool {
	return slices.ContainsFunc(m.paths[v.Path], func(k *version) bool { return k.id == v.ID() && !k.hidden })
}

// hasContent reports whether any version has a content.
func (m *model) hasContent(hash [32]byte) bool {
	return slices.ContainsFunc(m.versions(), func(v *version) bool { return v.Hash == hash })
}

// findReplaced returns a version that was replaced before a time and up to a height, or nil.
func (m *model) findReplaced(before time.Time, height uint64) *version {
	for _, history := range m.paths {
		for i, v := range history[:max(len(history)-1, 0)] {
			if next := history[i+1]; !v.hidden && v.replacedLast.Before(before) && next.Written.Before(before) && next.Height <= height {
				return v
			}
		}
	}
	return nil
}

// sameFile reports whether two entries are equal but for their paths and locations.
func sameFile(a, b *tree.Entry) bool {
	if a.Kind == tree.Removed || b.Kind == tree.Removed {
		return a.Kind == b.Kind
	}
	return a.Kind == b.Kind && a.Size == b.Size && a.Hash == b.Hash && a.Target == b.Target && a.Type == b.Type &&
		a.Executable == b.Executable && a.Modified.Equal(b.Modified) && slices.Equal(a.Properties, b.Properties)
}

func describe(v *tree.Version) string {
	switch v.Kind {
	case tree.File:
		return fmt.Sprintf("file %.40q of height %d (%d bytes, %x)", v.Path, v.Height, v.Size, v.Hash[:4])
	case tree.Link:
		return fmt.Sprintf("link %.40q of height %d", v.Path, v.Height)
	default:
		return fmt.Sprintf("removal of %.40q at height %d", v.Path, v.Height)
	}
}

// advance compares the versions of a path that a reader sees, the oldest first, with the model. Each difference must be
// the work of one of the running changes. advance takes it into the model, and returns the new versions.
func (m *model) advance(path string, seen []tree.Version, running []*change) ([]*version, error) {
	known := 0
	for known < len(seen) && seen[known].Height <= m.height {
		known++
	}
	before := m.paths[path]
	var added []*version
	for _, v := range seen[known:] {
		next := &version{Version: v, id: v.ID()}
		if err := attribute(next, presentIn(m.paths[path]), running); err != nil {
			return nil, err
		}
		m.add(path, next)
		added = append(added, next)
	}
	kept, err := keepSeen(before, seen[:known], running)
	if err != nil {
		return nil, err
	}
	wasRemoved := len(added) == 0 && presentIn(before) == nil
	if wasRemoved && known > 0 && seen[known-1].Kind != tree.Removed {
		return nil, violation(ruleSwapped, "%s was removed, and is back", describe(&seen[known-1]))
	}
	m.paths[path] = append(kept, added...)
	return added, nil
}

func (m *model) add(path string, next *version) {
	for _, v := range m.paths[path] {
		if v.replacedFirst.IsZero() || next.Written.Before(v.replacedFirst) {
			v.replacedFirst = next.Written
		}
		if v.replacedLast.IsZero() {
			v.replacedLast = next.Written
		}
	}
	m.paths[path] = append(slices.Clip(m.paths[path]), next)
}

// attribute finds the write that has made a new version. If two changes want the same, its time tells them apart.
func attribute(next, replaced *version, running []*change) error {
	for _, isMoved := range []bool{false, true} {
		for _, c := range slices.Backward(running) {
			w := c.writes[next.Path]
			if w == nil || w.landed != nil || (w.movedFrom != "") != isMoved || next.Written.Before(c.began) {
				continue
			}
			if isMoved && next.Kind == tree.Removed || !isMoved && !sameFile(&w.entry, &next.Entry) {
				continue
			}
			w.landed, w.replaced = next, replaced
			if w.condition != nil && !w.condition(replaced) {
				return violation(ruleCondition, "%s was stored although its condition did not hold", describe(&next.Version))
			}
			if next.Written.After(time.Now()) {
				return violation(ruleChanged, "%s says that it was written at %v", describe(&next.Version), next.Written)
			}
			return nil
		}
	}
	return violation(ruleSwapped, "nobody has written %s, or it was written twice", describe(&next.Version))
}

// keepSeen returns the part of a history that is left. seen must be that part, and the running changes must allow the rest
// to go.
func keepSeen(history []*version, seen []tree.Version, running []*change) (kept []*version, err error) {
	for i, v := range history {
		isTwin := func(later *version) bool { return later.Height == v.Height && later.id == seen[0].ID() }
		if len(seen) > 0 && seen[0].Height == v.Height && sameFile(&seen[0].Entry, &v.Entry) && !slices.ContainsFunc(history[i+1:], isTwin) {
			if s := &seen[0]; s.Path != v.Path || s.ID() != v.id || !s.Written.Equal(v.Written) || s.Writer != v.Writer {
				return nil, violation(ruleChanged, "%s has another path, ID, time or writer now", describe(s))
			}
			v.hidden = false
			kept, seen = append(kept, v), seen[1:]
			continue
		}
		hidesNothing := v.Kind == tree.Removed && !slices.ContainsFunc(kept, func(k *version) bool { return !k.hidden && k.Kind != tree.Removed })
		cleaner := slices.IndexFunc(running, func(c *change) bool {
			isOld := !v.replacedFirst.IsZero() && v.replacedFirst.Before(c.cleansBefore)
			isNeedless := v.Kind == tree.Removed && !c.cleansBefore.IsZero() && (hidesNothing || !c.exact)
			return isOld || isNeedless
		})
		if cleaner < 0 && !v.hidden {
			return nil, violation(ruleLost, "%s is gone", describe(&v.Version))
		}
		if v.hidden || v.Kind == tree.File && !running[cleaner].exact {
			v.hidden = true
			kept = append(kept, v)
		}
	}
	if len(seen) > 0 {
		return nil, violation(ruleSwapped, "%s is not in the model, or not at this place", describe(&seen[0]))
	}
	if len(kept) > 0 && kept[len(kept)-1].hidden && presentIn(history) == nil {
		kept = append(kept, history[len(history)-1]) // without its removal, a hidden version would count as present
		kept[len(kept)-1].hidden = true
	}
	return kept, nil
}

// advanceSettings is advance for the settings.
func (m *model) advanceSettings(seen map[string]string, running []*change) error {
	for _, settings := range []map[string]string{seen, m.settings} {
		for key := range settings {
			isWanted := slices.ContainsFunc(running, func(c *change) bool {
				value, ok := c.settings[key]
				return ok && value == seen[key]
			})
			if seen[key] != m.settings[key] && !isWanted {
				return violation(ruleSetting, "%s was %q and is %q, which nobody has asked for", key, m.settings[key], seen[key])
			}
		}
	}
	m.settings = seen
	return nil
}

// notePresent lets a running change know the present state.
func (c *change) notePresent(m *model) {
	for path, w := range c.writes {
		now := m.present(path)
		want := &w.entry
		if source := m.present(w.movedFrom); source != nil {
			want = &source.Entry
		}
		isSo := now == nil && want.Kind == tree.Removed || now != nil && sameFile(&now.Entry, want)
		w.wasSo = w.wasSo || isSo
		w.wasRefusable = w.wasRefusable || w.landed == nil && w.condition != nil && !w.condition(now)
	}
}

// checkMoves checks that each move has happened as a whole or not at all, and has moved the file that it has removed. It
// need not write a target that has that file already.
func (c *change) checkMoves(m *model, since uint64) error {
	for to, target := range c.writes {
		from, source := target.movedFrom, c.writes[target.movedFrom]
		hasSource := func(v *version) bool { return source.replaced != nil && sameFile(&v.Entry, &source.replaced.Entry) }
		switch {
		case source == nil, source.landed == nil && target.landed == nil, source.landed != nil && source.landed.Height <= since:
		case source.landed != nil && target.landed == nil && slices.ContainsFunc(m.versionsSince(to, since), hasSource):
		case source.landed == nil || target.landed == nil:
			return violation(ruleLost, "half of the move from %.40q to %.40q has happened", from, to)
		case source.replaced == nil:
			return violation(ruleSwapped, "a move has brought back the removed %.40q as %s", from, describe(&target.landed.Version))
		case !sameFile(&source.replaced.Entry, &target.landed.Entry):
			return violation(ruleLost, "a move has removed %s, and made %s", describe(&source.replaced.Version), describe(&target.landed.Version))
		}
	}
	return nil
}

// checkAcknowledged checks that all of a change has happened.
func (c *change) checkAcknowledged() error {
	for _, path := range slices.Sorted(maps.Keys(c.writes)) {
		if w := c.writes[path]; w.landed == nil && !w.wasSo {
			return violation(ruleLost, "the change of %.40q was acknowledged, and no reader sees it", path)
		}
	}
	return nil
}

// hasLanded reports whether any write of the change has happened.
func (c *change) hasLanded() bool {
	for _, w := range c.writes {
		if w.landed != nil {
			return true
		}
	}
	return false
}
