package tree

import (
	"time"

	"github.com/floe-storage/floe/shard"
)

// UploadTime is how long an upload may take, with its interruptions. Until then, a blob that nothing refers to may be
// waiting for its description.
const UploadTime = 7 * 24 * time.Hour

// Unneeded returns the records whose blobs can be deleted without changing the tree. No file uses their content, and
// their deletion does not bring an older entry back. It leaves out records with versions that were replaced after
// before, and records of uploads that may still be running. Delete the blobs in the order in which they are returned, so
// that an interruption changes nothing. It is for buckets without checkpoints, and returns nothing for others.
func (t *Tree) Unneeded(before time.Time) []Record {
	if t.fromCheckpoint {
		return nil
	}
	needed, described := map[shard.BlobID]bool{}, map[shard.BlobID]bool{}
	for latest := range t.histories() {
		replaced := false
		for h := latest; h != nil; h = h.earlier {
			content := h.location().Blob
			described[h.record.Blob], described[content] = true, true
			if h.entry.Kind != Removed && !replaced {
				needed[h.record.Blob], needed[content] = true, true
			}
			replaced = h.record.Changes.Time.Before(before)
		}
	}
	for t.keepRemovals(needed, before) {
		continue
	}
	var out []Record
	for _, r := range t.sortedRecords() {
		mayBeUploading := !described[r.Blob] && (time.Since(r.Changes.Time) < UploadTime || !r.Changes.Time.Before(before))
		if !needed[r.Blob] && !mayBeUploading {
			out = append(out, *r)
		}
	}
	return out
}

// keepRemovals marks the records of removals that are recent, or that hide an entry of a needed record. It reports whether
// it has marked any.
func (t *Tree) keepRemovals(needed map[shard.BlobID]bool, before time.Time) (marked bool) {
	for latest := range t.histories() {
		if latest.entry.Kind != Removed || needed[latest.record.Blob] {
			continue
		}
		keep := !latest.record.Changes.Time.Before(before)
		for h := latest.earlier; h != nil && !keep; h = h.earlier {
			keep = needed[h.record.Blob] && h.entry.Kind != Removed
		}
		if keep {
			needed[latest.record.Blob], marked = true, true
		}
	}
	return marked
}
