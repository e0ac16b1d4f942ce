package foldersync

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/floe-storage/floe/internal/synctrial"
	"github.com/floe-storage/floe/node/bucket/tree"
)

var plannedHistories = flag.Uint64("plans", 3000, "number of random histories for the planner alone")

// mapWorld has folders and a bucket as maps, and carries plans out on them.
type mapWorld struct {
	modes   []synctrial.Mode
	folders []map[string]item
	bases   []map[string]base
	bucket  map[string]item // the paths of folders end with a slash
	copies  int
}

func newMapWorld(modes []synctrial.Mode) *mapWorld {
	w := &mapWorld{modes: modes, bucket: map[string]item{}}
	for range modes {
		w.folders, w.bases = append(w.folders, map[string]item{"": {kind: folder}}), append(w.bases, map[string]base{})
	}
	return w
}

func isAtOrBelow(path, folder string) bool {
	return strings.HasPrefix(path, folder) && (len(path) == len(folder) || path[len(folder)] == '/')
}

// moveAll moves a path with all below it; to "" removes it.
func moveAll(f map[string]item, from, to string) {
	for _, path := range slices.Collect(maps.Keys(f)) {
		if isAtOrBelow(path, from) {
			if to != "" {
				f[to+path[len(from):]] = f[path]
			}
			delete(f, path)
		}
	}
}

func (w *mapWorld) Change(s synctrial.Step) (written, destroyed []int) {
	f, before := w.folders[s.Machine], w.List(s.Machine)
	if strings.Contains(s.Path+s.To, synctrial.Excluded) {
		return nil, nil
	}
	now := item{kind: folder, modified: instant{seconds: int64(s.Number)}, mode: tree.ModeOf(0o755)}
	makeFolders := func(path string) {
		for ; path != ""; path = parentOf(path) {
			if f[path].kind != folder {
				f[path] = now
			}
		}
	}
	leaf := item{kind: file, size: int64(s.Number), modified: now.modified, mode: tree.ModeOf(0o644), hash: [32]byte{1, byte(s.Number), byte(s.Number >> 8)}}
	switch old := f[s.Path]; s.Act {
	case synctrial.MakeDir:
		makeFolders(s.Path)
	case synctrial.Remove:
		moveAll(f, s.Path, "")
	case synctrial.Move:
		if old.kind != absent && !isAtOrBelow(s.To, s.Path) && !isAtOrBelow(s.Path, s.To) {
			moveAll(f, s.To, "")
			makeFolders(parentOf(s.To))
			moveAll(f, s.Path, s.To)
		}
	case synctrial.Chmod:
		if old.kind != absent {
			old.mode = tree.ModeOf(0o600) + tree.Mode(s.Number%3)
			f[s.Path] = old
		}
	default:
		if s.Act == synctrial.Link {
			leaf.kind = link
		}
		moveAll(f, s.Path, "")
		makeFolders(parentOf(s.Path))
		f[s.Path] = leaf
	}
	return synctrial.Differences(before, w.List(s.Machine), s.Number)
}

func (w *mapWorld) List(machine int) map[string]synctrial.Entry {
	all := make(map[string]synctrial.Entry, len(w.folders[machine]))
	for path, i := range w.folders[machine] {
		e := synctrial.Entry{Content: -1, Rest: string([]byte{byte(i.kind), byte(i.mode), byte(i.modified.seconds), byte(i.modified.seconds >> 8)})}
		if i.isLeaf() {
			e.Content = int(i.size)
		}
		all[path] = e
	}
	return all
}

// nodesOf puts the three trees of a machine over each other, as a pass does.
func (w *mapWorld) nodesOf(s synctrial.Step) nodes {
	all := nodes{}
	for path, i := range w.folders[s.Machine] {
		isHidden := s.Act == synctrial.Unreadable && w.folders[s.Machine][s.Path].kind == folder && isAtOrBelow(path, s.Path)
		if isHidden {
			all.at(s.Path).local = item{kind: unknown}
		} else if !strings.HasPrefix(path, RemovedFolder) {
			all.at(path).local = i
		}
	}
	for path, b := range w.bases[s.Machine] {
		all.at(path).base = b
	}
	all.at("").remote = item{kind: folder, isImplied: true}
	for path := range w.bucket {
		for path = parentOf(path); path != ""; path = parentOf(path) {
			all.at(path).remote = item{kind: folder, isImplied: true}
		}
	}
	for _, path := range slices.Sorted(maps.Keys(w.bucket)) {
		if i := w.bucket[path]; i.kind == folder {
			all.at(strings.TrimSuffix(path, "/")).remote = i
		}
	}
	for _, path := range slices.Backward(slices.Sorted(maps.Keys(w.bucket))) {
		if i := w.bucket[path]; i.isLeaf() {
			all.at(path).showLeaf(i, false)
		}
	}
	return all
}

func (w *mapWorld) directionOf(machine int) Direction {
	return map[synctrial.Mode]Direction{synctrial.Up: Up, synctrial.Down: Down, synctrial.Both: Both}[w.modes[machine]]
}

func (w *mapWorld) Run(s synctrial.Step, _ func(synctrial.Step)) (bool, error) {
	if s.Act == synctrial.Forget {
		clear(w.bases[s.Machine])
		return false, nil
	}
	p := makePlan(w.nodesOf(s)[""], rules{direction: w.directionOf(s.Machine), deletes: true, keepsFolders: true})
	bases, done := w.bases[s.Machine], p.operations
	if s.Act == synctrial.Killed {
		bases = map[string]base{}
	}
	if s.Act == synctrial.Killed || s.Act == synctrial.Outage {
		done = done[:min(len(done), s.Number%4)]
	}
	for _, n := range p.forgotten {
		delete(bases, n.path)
	}
	for _, n := range p.agreed {
		bases[n.path] = base{n.local, n.remote}
	}
	for _, op := range done {
		if op.from != nil {
			delete(w.folders[s.Machine], op.from.path)
			delete(bases, op.from.path)
		}
	}
	for _, op := range done {
		if err := w.apply(op, w.folders[s.Machine], bases, len(done) == len(p.operations)); err != nil {
			return false, fmt.Errorf("%v of %s: %w", op.action, op.node.path, err)
		}
	}
	return len(done) > 0, nil
}

func (w *mapWorld) apply(op operation, f map[string]item, bases map[string]base, isWhole bool) error {
	n, key := op.node, op.node.path
	if op.subject().kind == folder {
		key += "/"
	}
	w.copies++
	copied := fmt.Sprintf("%s (conflict 2000-01-01 000000 %d)", n.path, w.copies)
	switch op.action {
	case SetAside:
		moveAll(f, n.path, copied)
	case Discard:
		moveAll(f, n.path, RemovedFolder+strings.ReplaceAll(copied, "/", "-"))
	case Remove:
		for path := range f {
			if path != n.path && isAtOrBelow(path, n.path) && isWhole {
				return fmt.Errorf("it still has %s", path)
			} else if path != n.path && isAtOrBelow(path, n.path) {
				return nil // a move that was to come
			}
		}
		delete(f, n.path)
	case MakeFolder, Move, Write, SetMetadata:
		if f[n.path] != op.was || f[parentOf(n.path)].kind != folder {
			return map[bool]error{true: fmt.Errorf("the folder has %+v there", f[n.path])}[isWhole]
		}
		f[n.path] = n.remote
		bases[n.path] = base{n.remote, n.remote}
		return nil
	case Store:
		w.bucket[key] = n.local
		bases[n.path] = base{n.local, n.local}
		return nil
	case Unstore:
		delete(w.bucket, key)
		if n.local.kind != absent {
			return nil
		}
	case Untangle:
		w.bucket[copied] = w.bucket[n.path]
		delete(w.bucket, n.path)
		return nil
	}
	delete(bases, n.path)
	return nil
}

// go test ./internal/foldersync -run TestPlanner -plans 1000000 runs a million.
func TestPlannerOnRandomHistories(t *testing.T) {
	t.Parallel()
	check := func(h synctrial.History) error { return synctrial.Check(h, newMapWorld(h.Modes)) }
	for seed := range *plannedHistories {
		if h := synctrial.Random(seed, 20); check(h) != nil {
			h = synctrial.Shrink(h, func(h synctrial.History) bool { return check(h) != nil })
			t.Fatalf("seed %d: %v\n%v", seed, check(h), h)
		}
	}
}
