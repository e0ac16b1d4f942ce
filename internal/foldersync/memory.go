package foldersync

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/floe-storage/floe/durable"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/shard/bcs"
	"github.com/floe-storage/floe/shard/store"
)

// The memory of a pair is a file that can be deleted at any time:
//
//	01 ‖ u64 height ‖ ULEB count ‖ (text path ‖ item ‖ item)… ‖ u32 CRC-32 of all before
//	item  u8 kind ‖ 4 bool ‖ u16 mode ‖ u64 size ‖ i64 seconds ‖ u32 nanoseconds ‖ 32 bytes hash ‖ i64 changed ‖ u64 inode
const (
	memoryFormat = 1
	itemSize     = 1 + 4 + 2 + 8 + 8 + 4 + 32 + 8 + 8
	lockPause    = 100 * time.Millisecond
)

// memory is the bases of a pair.
type memory struct {
	file   string // "": it lasts as long as the process
	loaded fs.FileInfo
	height uint64 // of the ledger, up to which the bases know the bucket
	bases  map[string]base
	dirty  bool
}

// newMemory returns the memory of a folder and a prefix of the bucket in a pool. It is not read yet.
func newMemory(stateDir, dir string, pool [32]byte, prefix string) *memory {
	m := &memory{bases: map[string]base{}}
	if stateDir != "" {
		name := sha256.Sum256(fmt.Appendf(nil, "%q %x %q", dir, pool, prefix))
		m.file = filepath.Join(stateDir, fmt.Sprintf("%x", name[:16]))
	}
	return m
}

// lock waits until no other process is in a pass over the pair, and reads what they have saved.
func (m *memory) lock(ctx context.Context) (unlock func() error, err error) {
	if m.file == "" {
		return func() error { return nil }, nil
	}
	if err := os.MkdirAll(filepath.Dir(m.file), 0o700); err != nil {
		return nil, err
	}
	for {
		unlock, err = store.LockFile(m.file + ".lock")
		if err == nil {
			m.load()
		}
		if !errors.Is(err, store.ErrLocked) {
			return unlock, err
		}
		select {
		case <-time.After(lockPause):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// load reads the file, unless the memory has it already. One that is missing or damaged has no bases.
func (m *memory) load() {
	info, err := os.Stat(m.file)
	if err == nil && m.loaded != nil && os.SameFile(info, m.loaded) && info.ModTime().Equal(m.loaded.ModTime()) {
		return
	}
	if err != nil && m.loaded == nil {
		return // it has never been saved
	}
	m.loaded, m.height, m.bases, m.dirty = info, 0, map[string]base{}, false
	b, _ := os.ReadFile(m.file)
	body := b[:max(len(b)-crc32.Size, 0)]
	d := bcs.NewDecoder(body)
	if bcs.NewDecoder(b[len(body):]).U32() != crc32.ChecksumIEEE(body) || d.U8() != memoryFormat {
		return
	}
	height, count := d.U64(), d.Count(len(body), 2*itemSize)
	bases := make(map[string]base, count)
	for range count {
		path := d.String(tree.MaxPath)
		bases[path] = base{decodeItem(d), decodeItem(d)}
	}
	if d.Finish() == nil {
		m.height, m.bases = height, bases
	}
}

func (m *memory) agree(path string, b base) { m.bases[path], m.dirty = b, true }

func (m *memory) forget(path string) {
	if _, ok := m.bases[path]; ok {
		delete(m.bases, path)
		m.dirty = true
	}
}

// save writes the bases, which know the bucket up to a height, if they have changed.
func (m *memory) save(height uint64) error {
	if !m.dirty {
		return nil
	}
	m.height = height
	if m.file == "" {
		return nil
	}
	e := bcs.NewEncoder(make([]byte, 0, len(m.bases)*(2*itemSize+64)))
	e.U8(memoryFormat)
	e.U64(height)
	e.Count(len(m.bases))
	for path, b := range m.bases {
		e.String(path)
		b.local.encode(e)
		b.remote.encode(e)
	}
	e.U32(crc32.ChecksumIEEE(e.Data()))
	err := durable.WriteFile(m.file, e.Data(), 0o600)
	if err == nil {
		m.loaded, err = os.Stat(m.file)
	}
	m.dirty = err != nil
	return err
}

func (i *item) encode(e *bcs.Encoder) {
	e.U8(uint8(i.kind))
	e.Bool(i.executable)
	e.Bool(i.isImplied)
	e.Bool(i.isRacy)
	e.Bool(i.isMounted)
	e.U16(uint16(i.mode))
	e.U64(uint64(i.size))
	e.U64(uint64(i.modified.seconds))
	e.U32(uint32(i.modified.nanoseconds))
	e.Fixed(i.hash[:])
	e.U64(uint64(i.stamp.changed))
	e.U64(i.stamp.inode)
}

func decodeItem(d *bcs.Decoder) (i item) {
	i.kind, i.executable, i.isImplied, i.isRacy, i.isMounted = itemKind(d.Variant(int(unknown))), d.Bool(), d.Bool(), d.Bool(), d.Bool()
	i.mode, i.size, i.modified = tree.Mode(d.U16()), int64(d.U64()), instant{int64(d.U64()), int32(d.U32())}
	d.Fixed(i.hash[:])
	i.stamp = stamp{int64(d.U64()), d.U64()}
	return i
}
