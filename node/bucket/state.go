package bucket

import (
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/shard"
)

// bucketState is a bucket as it was at one height of the ledger. What it points to does not change.
type bucketState struct {
	height  uint64
	readAt  time.Time
	logged  bool // the ledger has a log of the pool, and guards transactions
	pool    ledger.Pool
	history ledger.PoolHistory
	pins    int // how many blobs of the pool are pinned

	about  *bucketDescription
	anchor *poolBlob
	// anchors has the objects of the anchor and of older ones that were not deleted.
	anchors []committee.ObjectID
	pinned  bool // readers find the anchor without listing the pool

	tree       *tree.Tree // nil: not read yet
	checkpoint loadedCheckpoint
	tail       tailCount
	sealed     []shard.BlobID // blobs with changes that none of the keys opens
}

// loadedCheckpoint is the latest checkpoint of a bucket. The zero value stands for none.
type loadedCheckpoint struct {
	object committee.ObjectID
	blob   shard.BlobID
	height uint64 // up to which it has the records
	spare  []shard.BlobID
	tree   *tree.Tree
}

// tailCount is what a new reader must read besides the checkpoint.
type tailCount struct {
	blobs, entries int
	// records are the blobs that have entries, in any order.
	records *blobList
}

type blobList struct {
	blob shard.BlobID
	rest *blobList
}

func (t *tailCount) add(m *poolBlob) {
	t.blobs++
	if m.changes != nil && len(m.changes.Entries) > 0 {
		t.entries += len(m.changes.Entries)
		t.records = &blobList{m.blob, t.records}
	}
}

// snapshot returns the bucket as of the last [Bucket.Refresh].
func (b *Bucket) snapshot() bucketState {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.bucketState
}

// hasCheckpoints reports whether cleaning may repack blobs and write checkpoints. That needs readers who know format 2,
// and a ledger that keeps writers and cleaners apart.
func (s *bucketState) hasCheckpoints() bool { return s.logged && s.about.isSigned() }
