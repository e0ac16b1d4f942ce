package foldersync

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
	"testing"

	"github.com/floe-storage/floe/node/bucket/tree"
)

func (b *fakeBucket) has(path string) bool {
	_, ok := b.tree.Lookup(path)
	return ok
}

func (s *side) expectMode(path string, want fs.FileMode) {
	s.t.Helper()
	info, err := os.Stat(s.name(path))
	must(s.t, err)
	if got := info.Mode().Perm(); got != want {
		s.t.Errorf("%q has mode %o, want %o", path, got, want)
	}
}

func TestRestoredFileStays(t *testing.T) {
	t.Parallel()
	b := newFakeBucket()
	s := newSide(t, b, Both, map[string]string{"kept": "1", "lost": "2"})
	s.sync()
	before := b.tree
	must(t, os.Remove(s.name("lost")))
	s.sync()
	s.Direction, s.At = Down, before
	s.sync()
	s.Direction, s.At = Both, nil
	s.sync()
	s.expect(map[string]string{"kept": "1", "lost": "2"})
}

func TestKeysAreStoredOnlyForTheirOwner(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		direction          Direction
		isShared, isStored bool
	}{{Up, false, true}, {Up, true, false}, {Both, false, false}} {
		b := newFakeBucket()
		b.isShared = c.isShared
		s := newSide(t, b, c.direction, map[string]string{"floe/key": "secret", "letter": "1"})
		s.KeysDir = s.name("floe")
		if r := s.sync(); b.has("floe/key") != c.isStored || (r.SkippedKeys == "") != c.isStored || !b.has("letter") {
			t.Errorf("%+v: %+v", c, r)
		}
	}
}

func TestKeysAreNeitherRemovedNorPlanted(t *testing.T) {
	t.Parallel()
	for _, isForeign := range []bool{false, true} {
		b := newFakeBucket()
		b.isForeign = isForeign
		b.put("floe/other", "planted")
		b.put("letter", "1")
		s := newSide(t, b, Down, map[string]string{"floe/key": "secret"})
		s.KeysDir, s.Delete = s.name("floe"), !isForeign
		s.sync()
		s.expect(map[string]string{"floe/key": "secret", "letter": "1"})
	}
}

func TestTopFolderStaysPrivate(t *testing.T) {
	t.Parallel()
	b := newFakeBucket()
	open, private := newSide(t, b, Up, map[string]string{"a": "1"}), newSide(t, b, Down, nil)
	open.Prefix, private.Prefix = "p", "p"
	must(t, os.Chmod(open.Dir, 0o755))
	must(t, os.Chmod(private.Dir, 0o700))
	open.sync()
	private.sync()
	private.expectMode("", 0o700)
}

func TestStrangerGivesNobodyTheRightToWrite(t *testing.T) {
	t.Parallel()
	b := newFakeBucket()
	b.isForeign = true
	b.record(tree.Entry{Path: "bin/", Kind: tree.Folder, Mode: tree.ModeOf(0o777)}, nil)
	b.record(tree.Entry{Path: "bin/tool", Mode: tree.ModeOf(0o777), Executable: true}, []byte("1"))
	s := newSide(t, b, Down, nil)
	s.sync()
	s.expectMode("bin", 0o755)
	s.expectMode("bin/tool", 0o755)
}

// mountDisk mounts an empty file system in the folder, and returns what takes it away.
func (s *side) mountDisk(path string) (unmount func()) {
	s.t.Helper()
	must(s.t, os.MkdirAll(s.name(path), 0o755))
	if err := syscall.Mount("none", s.name(path), "tmpfs", 0, ""); err != nil {
		s.t.Skipf("this user cannot mount: %v", err)
	}
	unmount = func() { _ = syscall.Unmount(s.name(path), syscall.MNT_DETACH) }
	s.t.Cleanup(unmount)
	return unmount
}

func TestMissingDiskRemovesNothing(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"", "disk"} {
		b := newFakeBucket()
		s := newSide(t, b, Both, map[string]string{"a": "1", "b": "2"})
		unmount, photo := s.mountDisk(path), joinPath(path, "photo")
		s.write(photo, "3")
		s.sync()
		unmount()
		if r, err := s.try(); !b.has(photo) || len(r.LeftOut) == 0 && !errors.Is(err, ErrUnmounted) {
			t.Errorf("without the disk at %q: %+v, %v", path, r, err)
		}
		s.Force = true
		if s.sync(); b.has(photo) {
			t.Errorf("without the disk at %q, Force has removed nothing", path)
		}
	}
}

func TestListingEndsWithItsDisk(t *testing.T) {
	t.Parallel()
	s := newSide(t, newFakeBucket(), Both, nil)
	unmount := s.mountDisk("")
	l, err := readListing(s.Dir, false)
	must(t, err)
	wasOf := l.isOf(s.Dir)
	unmount()
	if !wasOf || l.isOf(s.Dir) {
		t.Errorf("it counts with the disk: %v, and without: %v", wasOf, l.isOf(s.Dir))
	}
}

func TestForgottenPairRemovesNothing(t *testing.T) {
	t.Parallel()
	s := newSide(t, newFakeBucket(), Both, map[string]string{"a": "1", "b": "2"})
	s.sync()
	must(t, os.Remove(s.name("b")))
	p, err := openPair(s.Config, s.machine, [32]byte{})
	must(t, err)
	must(t, p.Forget())
	s.sync()
	s.expect(map[string]string{"a": "1", "b": "2"})
}
