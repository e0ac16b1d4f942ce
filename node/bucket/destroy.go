package bucket

import (
	"context"
	"fmt"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/shard"
)

const (
	uploadWait  = 10 * time.Second // for blobs that are being uploaded, before they count as left over
	uploadPause = 500 * time.Millisecond
)

// Destroy deletes the bucket with all its files and earlier versions. The account gets back the rest of the balance,
// and the rest of the paid time as storage that it can use for other blobs.
func (b *Bucket) Destroy(ctx context.Context) error {
	b.writing.Lock()
	defer b.writing.Unlock()
	for {
		_, blobs, err := listPool(ctx, b.session.Ledger, b.Pool().ID)
		if err != nil {
			return err
		}
		if done, err := b.deleteBlobs(ctx, blobs); done || err != nil {
			return err
		}
	}
}

// deleteBlobs deletes some blobs of the bucket. If these are all, it also deletes the pool and returns true. The ledger
// refuses that as a whole if the pool has got another blob meanwhile; then the result is false.
func (b *Bucket) deleteBlobs(ctx context.Context, blobs map[committee.ObjectID]shard.BlobID) (done bool, err error) {
	b.mu.Lock()
	anchor := b.anchor.object
	b.mu.Unlock()
	last := len(blobs) <= deletionsAtOnce
	var messages []ledger.Message
	for object := range blobs { // the anchor goes last: without it, nobody would find the rest
		if len(messages) < deletionsAtOnce && (object != anchor || last) {
			messages = append(messages, ledger.DeleteBlob{Blob: ledger.Object(object)})
		}
	}
	if last {
		messages = append(messages, ledger.DestroyPool{Pool: ledger.Object(b.Pool().ID)})
	}
	_, err = b.session.Wallet.Send(ctx, messages...)
	if refusedWith(err, ledger.CodePoolNotEmpty) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("delete bucket %s: %w", b.Name(), err)
	}
	if last {
		b.forgetEnd()
		err = removeCache(b.cache)
	}
	return last, err
}

// DestroyEmpty is [Bucket.Destroy] for a bucket without files. If it has some, also from another machine a moment ago,
// the bucket stays and the error is [ErrNotEmpty].
func (b *Bucket) DestroyEmpty(ctx context.Context) error {
	b.writing.Lock()
	defer b.writing.Unlock()
	for began := time.Now(); ; {
		_, blobs, err := listPool(ctx, b.session.Ledger, b.Pool().ID)
		if err != nil {
			return err
		}
		if err := b.Refresh(ctx); err != nil {
			return err
		}
		if b.Tree().Len() > 0 {
			return fmt.Errorf("bucket %s: %w", b.Name(), ErrNotEmpty)
		}
		if b.isUploading(blobs) && time.Since(began) < uploadWait {
			select { // the files of another machine may come with these blobs
			case <-time.After(uploadPause):
				continue
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		if done, err := b.deleteBlobs(ctx, blobs); done || err != nil {
			return err
		}
	}
}

// isUploading reports whether some blobs of the pool are not certified yet.
func (b *Bucket) isUploading(blobs map[committee.ObjectID]shard.BlobID) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for id := range blobs {
		if b.members[id] == nil {
			return true
		}
	}
	return false
}
