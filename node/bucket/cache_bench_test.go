package bucket

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/shard"
)

// BenchmarkOpenCached reads a cache with 100,000 files in 1,500 quilts and builds the tree.
func BenchmarkOpenCached(b *testing.B) {
	const files, each = 100_000, 67
	path := filepath.Join(b.TempDir(), "cache")
	var members []*poolBlob
	for i := 0; i < files; i += each {
		var entries []tree.Entry
		for k := i; k < min(i+each, files); k++ {
			entries = append(entries, tree.Entry{
				Path: fmt.Sprintf("folder %03d/file %06d.txt", k/500, k), Size: 100, Modified: time.Unix(int64(k), 0), Type: "text/plain; charset=utf-8",
				Hash: [32]byte{byte(k), byte(k >> 8), byte(k >> 16)}, Content: tree.Location{Patch: fmt.Sprint(k - i + 1)},
			})
		}
		data, err := (&tree.Changes{Sequence: uint64(i), Entries: entries}).AppendBinary(nil)
		if err != nil {
			b.Fatal(err)
		}
		id := committee.ObjectID{byte(i), byte(i >> 8), byte(i >> 16)}
		members = append(members, &poolBlob{blob: shard.BlobID(id), object: id, height: uint64(i), role: roleChanges, data: data, plain: true})
	}
	saveCache(path, members)
	about := &bucketDescription{name: "photos"}
	for b.Loop() {
		known, _ := loadCache(path)
		if len(known) != len(members) {
			b.Fatalf("got %d members, want %d", len(known), len(members))
		}
		r := bucketRead{now: bucketState{about: about}}
		records, err := r.decodeRecords(b.Context(), slices.Collect(maps.Values(known)))
		if t := tree.New(records); err != nil || t.Len() != files {
			b.Fatalf("got %d files, want %d", t.Len(), files)
		}
	}
}
