package bucket

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/durable"
	"github.com/floe-storage/floe/shard/bcs"
)

// The cache of a bucket is two files that can be deleted at any time: one for the checkpoint, and one for the other blobs.
// They say what blobs contain. Only the ledger says which blobs the bucket has.
//
//	03 ‖ (bytes member ‖ u32 CRC-32 of the member)…
//	member  32 bytes blob ID ‖ 32 bytes object ID ‖ u64 height ‖ u64 encoded size ‖ u8 role ‖ data
//
// The files hold changes unencrypted, so only the user may read them.
const (
	cacheFormat = 3
	maxIndex    = 1<<32 - 1<<20 // bytes of a checkpoint, and of the changes after it
)

// cacheFile returns the path of a pool's cache, or "" if there is no cache.
func (c Config) cacheFile(chain string, pool committee.ObjectID) string {
	if c.CacheDir == "" {
		return ""
	}
	return filepath.Join(c.CacheDir, fmt.Sprintf("%s-%x", filepath.Base(chain), pool[:16]))
}

// checkpointCache returns the path at which the bucket keeps its checkpoint, or "" if there is no cache.
func (b *Bucket) checkpointCache() string {
	if b.cache == "" {
		return ""
	}
	return b.cache + "-checkpoint"
}

// loadCache reads a cache up to its first damage. isWhole says that there was none, so that more can be appended.
func loadCache(path string) (known map[committee.ObjectID]*poolBlob, isWhole bool) {
	known = map[committee.ObjectID]*poolBlob{}
	if info, err := os.Stat(path); err != nil || info.Size() > maxIndex {
		return known, false
	}
	b, err := os.ReadFile(path)
	file := bcs.NewDecoder(b)
	if err != nil || file.U8() != cacheFormat {
		return known, false
	}
	for file.Remaining() > 0 {
		member := file.Bytes(file.Remaining())
		if file.U32() != crc32.ChecksumIEEE(member) || file.Err() != nil {
			return known, false
		}
		d, m := bcs.NewDecoder(member), &poolBlob{plain: true, cached: true}
		d.Fixed(m.blob[:])
		d.Fixed(m.object[:])
		m.height, m.encoded = d.U64(), d.U64()
		m.role = blobRole(d.Variant(int(roles)))
		m.data = bytes.Clone(d.Rest())
		if d.Err() != nil {
			return known, false
		}
		known[m.object] = m
	}
	return known, true
}

// encodeMembers appends the blobs that need no more fetching or decrypting.
func encodeMembers(file *bcs.Encoder, members []*poolBlob, again bool) {
	for _, m := range members {
		isUnderstood := m.plain || m.role == roleNone || m.role == roleLink
		if !isUnderstood || m.cached && !again {
			continue
		}
		e := bcs.NewEncoder(nil)
		e.Fixed(m.blob[:])
		e.Fixed(m.object[:])
		e.U64(m.height)
		e.U64(m.encoded)
		e.U8(uint8(m.role))
		e.Fixed(m.data)
		file.Bytes(e.Data())
		file.U32(crc32.ChecksumIEEE(e.Data()))
		m.cached = true
	}
}

// saveCache replaces a cache, and reports whether it has. A bucket works without its cache.
func saveCache(path string, members []*poolBlob) bool {
	if path == "" {
		return true
	}
	e := bcs.NewEncoder([]byte{cacheFormat})
	encodeMembers(e, members, true)
	return os.MkdirAll(filepath.Dir(path), 0o700) == nil && durable.WriteFile(path, e.Data(), 0o600) == nil
}

// appendToCache adds the members that a cache does not have yet, and reports whether it has.
func appendToCache(path string, members []*poolBlob) bool {
	if path == "" {
		return true
	}
	e := bcs.NewEncoder(nil)
	encodeMembers(e, members, false)
	if e.Len() == 0 {
		return true
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return false
	}
	_, err = f.Write(e.Data())
	return errors.Join(err, f.Close()) == nil
}

// removeCache deletes a file if it exists. "" stands for no file.
func removeCache(path string) error {
	if path == "" {
		return nil
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
