package bucket

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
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
	if err := b.requireUncontested(ctx); err != nil {
		return err
	}
	for {
		_, blobs, err := listPool(ctx, b.session.Chain(), b.Pool().ID)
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
func (b *Bucket) deleteBlobs(ctx context.Context, blobs map[committee.ObjectID]shard.BlobID, guard ...ledger.Message) (done bool, err error) {
	now := b.snapshot()
	last := len(blobs) <= deletionsAtOnce
	messages := guard
	for object := range blobs { // the anchor and the checkpoint go last: without them, nobody would find the rest
		isRoot := object == now.anchor.object || object == now.checkpoint.object
		if len(messages) < len(guard)+deletionsAtOnce && (!isRoot || last) {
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
		err = errors.Join(removeCache(b.cache), removeCache(b.checkpointCache()))
	}
	return last, err
}

// DestroyEmpty is [Bucket.Destroy] for a bucket without files. If it has some, also from another machine a moment ago,
// the bucket stays and the error is [ErrNotEmpty].
func (b *Bucket) DestroyEmpty(ctx context.Context) error {
	b.writing.Lock()
	defer b.writing.Unlock()
	if err := b.requireUncontested(ctx); err != nil {
		return err
	}
	for began, isCleaned := time.Now(), false; ; {
		_, blobs, err := listPool(ctx, b.session.Chain(), b.Pool().ID)
		if err != nil {
			return err
		}
		objects, err := readPoolBlobs(ctx, b.session.Chain(), slices.Collect(maps.Keys(blobs)))
		if err != nil {
			return err
		}
		if err := b.Refresh(ctx); err != nil {
			return err
		}
		now := b.snapshot()
		if now.tree.Len() > 0 {
			return fmt.Errorf("bucket %s: %w", b.Name(), ErrNotEmpty)
		}
		isUploading := slices.ContainsFunc(objects, func(o *poolObject) bool { return !o.isCertified() })
		if isUploading && time.Since(began) < uploadWait {
			select { // the files of another machine may come with these blobs
			case <-time.After(uploadPause):
				continue
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		if len(blobs) > deletionsAtOnce && now.hasCheckpoints() && !isCleaned {
			if _, err := b.clean(ctx, cleanPlan{CleanOptions: CleanOptions{Before: time.Now().Add(time.Hour)}}); err != nil {
				return err
			}
			isCleaned = true // so that an interruption brings no removed file back
			continue
		}
		if done, err := b.deleteBlobs(ctx, blobs, now.guardAll()...); done || err != nil && !isStale(err) {
			return err
		}
	}
}

// guardAll returns the message that refuses a transaction if any file has changed since the state, if the ledger knows one.
func (s *bucketState) guardAll() []ledger.Message {
	if !s.logged {
		return nil
	}
	guard := ledger.GuardPool{Pool: s.pool.ID, Since: s.height}
	for mark := range uint16(pathMarks) {
		guard.Depends.Add(mark)
	}
	return []ledger.Message{guard}
}
