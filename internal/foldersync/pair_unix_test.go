//go:build unix

package foldersync

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// side is a folder that is synced with a fakeBucket.
type side struct {
	Config

	t       *testing.T
	machine *fakeMachine
}

func newSide(t *testing.T, b *fakeBucket, direction Direction, files map[string]string) *side {
	t.Helper()
	s := &side{Config{Dir: t.TempDir(), StateDir: t.TempDir(), Direction: direction}, t, &fakeMachine{fakeBucket: b}}
	for path, content := range files {
		s.write(path, content)
	}
	return s
}

func (s *side) name(path string) string { return filepath.Join(s.Dir, path) }

func (s *side) write(path, content string) {
	s.t.Helper()
	must(s.t, os.MkdirAll(filepath.Dir(s.name(path)), 0o755))
	must(s.t, os.WriteFile(s.name(path), []byte(content), 0o644))
}

func (s *side) try() (Report, error) {
	s.t.Helper()
	p, err := openPair(s.Config, s.machine, [32]byte{})
	must(s.t, err)
	return p.Run(s.t.Context())
}

func (s *side) sync() Report {
	s.t.Helper()
	r, err := s.try()
	must(s.t, err)
	return r
}

// expect checks the contents of all files, and the targets of all links.
func (s *side) expect(want map[string]string) {
	s.t.Helper()
	got := map[string]string{}
	must(s.t, filepath.WalkDir(s.Dir, func(name string, e fs.DirEntry, err error) error {
		path := conflictMark.ReplaceAllString(strings.TrimPrefix(name, s.Dir+"/"), " (conflict)")
		if err != nil || e.IsDir() {
			return err
		}
		if target, err := os.Readlink(name); err == nil {
			got[path] = "→ " + target
			return nil
		}
		content, err := os.ReadFile(name)
		got[path] = string(content)
		return err
	}))
	if !maps.Equal(got, want) {
		s.t.Errorf("the folder has %q, want %q", got, want)
	}
}

func (b *fakeBucket) put(path, content string) {
	b.record(tree.Entry{Path: path, Modified: time.Unix(1e9, 0)}, []byte(content))
}

func TestDownloadGoesOn(t *testing.T) {
	t.Parallel()
	content := strings.Repeat("0123456789", 1000)
	for damage, want := range map[string]int{"": len(content), "damaged": 2 * len(content)} {
		b := newFakeBucket()
		b.put("film", content)
		s := newSide(t, b, Down, nil)
		s.machine.fails = func(bool) error { return map[bool]error{true: client.ErrUnavailable}[b.fetched > 0] }
		if r := s.sync(); !r.IsUnavailable {
			t.Fatalf("during an outage: %+v", r)
		}
		parts, _ := filepath.Glob(s.name(partPrefix + "*"))
		if len(parts) != 1 {
			t.Fatalf("incomplete files: %q", parts)
		}
		if damage != "" {
			must(t, os.WriteFile(parts[0], []byte(strings.Repeat("x", len(content)/2)), 0o600))
		}
		s.machine.fails = nil
		s.sync()
		s.expect(map[string]string{"film": content})
		if b.fetched != int64(want) {
			t.Errorf("%s: %d bytes were fetched, want %d", damage, b.fetched, want)
		}
	}
}

func TestNothingIsWrittenThroughLinks(t *testing.T) {
	t.Parallel()
	b := newFakeBucket()
	outside := newSide(t, b, Down, map[string]string{"secret": "mine"})
	b.put("local/secret", "theirs")
	b.put("inner/file", "theirs")
	b.put("file", "theirs")
	b.record(tree.Entry{Path: "stored", Kind: tree.Link, Target: outside.Dir}, nil)
	b.put("stored/secret", "theirs")
	s := newSide(t, b, Down, map[string]string{"kept/file": "mine"})
	must(t, errors.Join(os.Symlink(outside.Dir, s.name("local")), os.Symlink("kept", s.name("inner")), os.Symlink(outside.name("secret"), s.name("file"))))
	s.sync()
	s.sync()
	outside.expect(map[string]string{"secret": "mine"})
	for path, want := range map[string]string{"kept/file": "mine", "local/secret": "theirs", "inner/file": "theirs", "file": "theirs"} {
		if got, err := os.ReadFile(s.name(path)); string(got) != want {
			t.Errorf("%s: %q, %v; want %q", path, got, err, want)
		}
	}
}

func TestLongestNamesAndFarTimes(t *testing.T) {
	t.Parallel()
	b, name := newFakeBucket(), strings.Repeat("é", maxName/2)
	up := newSide(t, b, Up, map[string]string{name: "theirs", "past": "", "future": ""})
	must(t, errors.Join(os.Chtimes(up.name("past"), time.Time{}, time.Unix(-1e9, 7)), os.Chtimes(up.name("future"), time.Time{}, time.Unix(9e9, 7))))
	up.sync()
	down := newSide(t, b, Down, map[string]string{name: "mine"})
	r := down.sync()
	if len(r.Conflicts) != 1 || len(r.LeftOut) > 0 {
		t.Fatalf("report: %+v", r)
	}
	down.expect(map[string]string{name: "theirs", "past": "", "future": "", conflictMark.ReplaceAllString(r.Conflicts[0], " (conflict)"): "mine"})
	for _, path := range []string{"past", "future"} {
		was, err1 := os.Stat(up.name(path))
		is, err2 := os.Stat(down.name(path))
		must(t, errors.Join(err1, err2))
		if !is.ModTime().Equal(was.ModTime()) {
			t.Errorf("%s: time %v, want %v", path, is.ModTime(), was.ModTime())
		}
	}
}

func TestBucketOfFormat1KeepsLocalNames(t *testing.T) {
	t.Parallel()
	b := newFakeBucket()
	b.isOld = true
	files := map[string]string{"cafe\u0301/menu\u0308": "tea"}
	s := newSide(t, b, Both, files)
	must(t, os.Mkdir(s.name("empty"), 0o755))
	if r := s.sync(); r.Stored != 1 || r.LostFolders != 1 {
		t.Errorf("first run: %+v", r)
	}
	s.Delete = true
	for _, s.Direction = range []Direction{Both, Up, Down} {
		if r := s.sync(); r.Changed() || len(r.LeftOut) > 0 {
			t.Errorf("direction %d: %+v", s.Direction, r)
		}
		s.expect(files)
	}
}

func TestOtherFilesAreLeftOutByName(t *testing.T) {
	t.Parallel()
	b := newFakeBucket()
	s := newSide(t, b, Up, map[string]string{"good": "1", "line\nbreak": "2"})
	must(t, syscall.Mkfifo(s.name("pipe"), 0o600))
	r := s.sync()
	var left []string
	for _, l := range r.LeftOut {
		left = append(left, l.Path)
	}
	if _, ok := b.tree.Lookup("good"); !ok || !slices.Equal(left, []string{"line\nbreak", "pipe"}) {
		t.Errorf("report: %+v", r)
	}
}

func TestManyRemovalsNeedForce(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		direction     Direction
		all, removed  int
		isMoved, asks bool
	}{
		{Up, 1, 1, false, true},
		{Up, 20, 19, false, false},
		{Both, 1, 1, false, true},
		{Both, 10, 9, false, false},
		{Both, 20, 10, false, false},
		{Both, 20, 11, false, true},
		{Both, 20, 20, true, false},
	} {
		s := newSide(t, newFakeBucket(), c.direction, nil)
		s.Delete = true
		for i := range c.all {
			s.write(fmt.Sprint(i), fmt.Sprint(i))
		}
		s.sync()
		for i := range c.removed {
			must(t, os.Remove(s.name(fmt.Sprint(i))))
			if c.isMoved {
				s.write(fmt.Sprint("moved/", i), fmt.Sprint(i))
			}
		}
		height := s.machine.height
		_, err := s.try()
		if _, asks := errors.AsType[*RemovalError](err); asks != c.asks || asks == (s.machine.height > height) {
			t.Errorf("%+v: %v", c, err)
		}
		s.Force = true
		s.sync()
		if _, isThere := s.machine.tree.Lookup("0"); isThere {
			t.Errorf("%+v: the file is there after a forced run", c)
		}
	}
}

func TestDamagedMemoryDestroysNothing(t *testing.T) {
	t.Parallel()
	s := newSide(t, newFakeBucket(), Both, map[string]string{"a": "1", "b": "2"})
	s.sync()
	names, _ := filepath.Glob(filepath.Join(s.StateDir, "*"))
	for _, name := range names {
		data, err := os.ReadFile(name)
		must(t, err)
		must(t, os.WriteFile(name, data[:len(data)/2], 0o600))
	}
	must(t, os.Remove(s.name("a")))
	s.write("b", "3")
	s.sync()
	s.expect(map[string]string{"a": "1", "b": "2", "b (conflict)": "3"})
}

func TestWatchStoresWhatIsSaved(t *testing.T) {
	t.Parallel()
	s := newSide(t, newFakeBucket(), Up, map[string]string{"first": "1"})
	s.Delete = true
	p, err := openPair(s.Config, s.machine, [32]byte{})
	must(t, err)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	steps := []struct{ awaited, next string }{{"first", "new/deep/second"}, {"new/deep/second", "new/deep/third"}, {"new/deep/third", ""}}
	must(t, p.Watch(ctx, func(_ Report, err error) {
		must(t, err)
		if _, ok := s.machine.tree.Lookup(steps[0].awaited); !ok {
			return
		}
		if steps[0].next == "" {
			stop()
			return
		}
		s.write(steps[0].next, "2")
		steps = steps[1:]
	}))
}
