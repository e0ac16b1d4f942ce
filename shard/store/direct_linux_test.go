package store_test

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/store"
)

// Slivers that are rarely read stay out of the system's cache, and read like the others.
func TestRarelyReadSlivers(t *testing.T) {
	t.Parallel()
	const size = 4 << 20
	dir := onDisk(t)
	s, err := store.Open(dir, store.Config{RarelyRead: func(a shard.Axis, _ shard.SliverIndex) bool { return a == shard.Primary }})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	items := append(pair(1, 0, size), pair(1, 1, 2000)...)
	if err := s.PutBlob(t.Context(), blobID(1), metadata(100), items); err != nil {
		t.Fatal(err)
	}
	if cached, known := cachedBytes(t, filepath.Join(dir, "segments", "00000000.seg")); known && cached >= size {
		t.Errorf("the system caches %d bytes; the slivers that are read often have about %d", cached, size/2)
	}
	for _, want := range items {
		got, giveBack, err := s.LendSliver(blobID(1), want.Shard, want.Sliver.Axis)
		if err != nil || !same(got, want.Sliver) {
			t.Errorf("%v: got other bytes, or %v", &want.Sliver, err)
		}
		giveBack()
	}
}

// cachedBytes returns how many bytes of a file the system caches, if it tells that and can bypass its cache.
func cachedBytes(t *testing.T, path string) (bytes int, known bool) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_DIRECT, 0)
	if err != nil {
		t.Log(err)
		return 0, false
	}
	defer f.Close()
	var system unix.Statfs_t
	if err := unix.Fstatfs(int(f.Fd()), &system); err != nil || system.Type != unix.EXT4_SUPER_MAGIC && system.Type != unix.XFS_SUPER_MAGIC {
		return 0, false // others may cache all the same
	}
	var pages unix.Cachestat_t
	err = unix.Cachestat(uint(f.Fd()), &unix.CachestatRange{}, &pages, 0)
	return int(pages.Cache) * os.Getpagesize(), err == nil
}
