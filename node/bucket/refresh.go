package bucket

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"time"

	"filippo.io/age"
	"golang.org/x/sync/errgroup"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/keyclient"
)

var (
	// errNoAnchor says that a pool has no anchor, so it is not a bucket.
	errNoAnchor = errors.New("bucket: the pool has no anchor")
	// errCleaned says that a blob was deleted after the pool was listed.
	errCleaned = fmt.Errorf("%w: the bucket is being cleaned", client.ErrUnavailable)
)

// readTries is how often a reader begins again because a blob has gone meanwhile.
const readTries = 20

// Refresh reads the changes that others have made. It fetches only new blobs.
func (b *Bucket) Refresh(ctx context.Context) error {
	if err := b.read(ctx, readFiles); err != nil {
		return fmt.Errorf("bucket: %w", err)
	}
	return nil
}

// read brings the bucket up to date. If it fails, the bucket stays as it was.
func (b *Bucket) read(ctx context.Context, depth readDepth) error {
	if err := b.reading.Acquire(ctx, 1); err != nil {
		return err
	}
	defer b.reading.Release(1)
	for try := 1; ; try++ {
		r := bucketRead{bucket: b, was: b.snapshot(), depth: depth}
		if err := r.run(ctx); !errors.Is(err, errCleaned) || try == readTries {
			return err
		}
	}
}

// bucketRead is one attempt to bring a bucket up to date.
type bucketRead struct {
	bucket   *Bucket
	depth    readDepth
	was, now bucketState
	listing  poolListing
	blobs    []*poolBlob // the certified ones of the listing
}

func (r *bucketRead) run(ctx context.Context) (err error) {
	b, began := r.bucket, time.Now()
	if r.listing, err = listNews(ctx, b.session.Chain(), &r.was, r.depth); err != nil {
		return err
	}
	l := &r.listing
	if l.height < r.was.height && r.was.tree != nil { // the peer is behind
		return nil
	}
	r.now = r.was
	r.now.height, r.now.readAt, r.now.logged, r.now.pool, r.now.history = l.height, began, l.logged, l.pool, l.history
	r.now.pins = l.pins
	if r.blobs, err = b.resolveObjects(ctx, l.blobs, l.height); err != nil {
		return err
	}
	if err := r.readAnchor(ctx); err != nil {
		return err
	}
	if r.depth == readFiles {
		if err := r.readTree(ctx); err != nil {
			return err
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.noIdleRoom = b.noIdleRoom && r.now.pool.Size >= r.was.pool.Size
	b.bucketState = r.now
	return nil
}

// resolveObjects returns the blobs of objects that were certified at a height. It asks the ledger about those that it does
// not know.
func (b *Bucket) resolveObjects(ctx context.Context, objects map[committee.ObjectID]uint64, height uint64) ([]*poolBlob, error) {
	b.mu.Lock()
	for _, m := range b.stored {
		if b.members[m.object] == nil {
			b.members[m.object] = m
		}
	}
	b.stored = nil
	b.mu.Unlock()
	var unknown []committee.ObjectID
	for id := range objects {
		if b.members[id] == nil {
			unknown = append(unknown, id)
		}
	}
	found, err := readPoolBlobs(ctx, b.session.Chain(), unknown)
	if err != nil {
		return nil, err
	}
	for _, m := range found {
		if m.height > 0 {
			b.members[m.object] = &m.poolBlob
		}
	}
	if len(found) < len(unknown) {
		return nil, errCleaned
	}
	blobs := make([]*poolBlob, 0, len(objects))
	for id, number := range objects {
		if m := b.members[id]; m != nil && m.height <= height {
			m.number = number
			blobs = append(blobs, m)
		}
	}
	return blobs, nil
}

// readAnchor reads the pinned anchor, or else the one that was certified last. If it cannot read that one, which another
// program may have written, it tries the one before.
func (r *bucketRead) readAnchor(ctx context.Context) error {
	b, anchors := r.bucket, r.listAnchors()
	isOwn := b.session.Wallet != nil && b.session.Wallet.Address() == r.now.pool.Owner
	fault := errNoAnchor
	for _, m := range anchors {
		if r.depth == readOwnAnchor && m.height <= r.now.history.Received {
			return ErrHandedOver
		}
		if r.was.anchor != nil && m.object == r.was.anchor.object {
			return nil
		}
		if err := b.fetchMissingData(ctx, []*poolBlob{m}, maxDescription); err != nil {
			return err
		}
		about, err := readAnchor(m.data, b.identity, b.policyOf)
		if err == nil {
			m.plain = true // the cache keeps it encrypted, but it needs no more decoding
			r.now.anchor, r.now.about = m, about
			b.cfg.Anchors.keepAnchor(r.now.pool.ID, m)
			return nil
		}
		if !isUnreadable(err) {
			return err
		}
		if errors.Is(fault, errNoAnchor) {
			fault = err
		}
		if r.now.pinned || errors.Is(err, errNotShared) && !isOwn {
			break // an older anchor no longer counts: the owner may have stopped sharing the bucket
		}
	}
	return fault
}

// listAnchors returns the anchors in the order in which to try them.
func (r *bucketRead) listAnchors() []*poolBlob {
	anchors := slices.DeleteFunc(slices.Clone(r.blobs), func(m *poolBlob) bool { return m.role != roleAnchor })
	if r.listing.onlyNew {
		for _, id := range r.was.anchors {
			if m := r.bucket.members[id]; m != nil && !slices.Contains(anchors, m) {
				anchors = append(anchors, m)
			}
		}
	}
	slices.SortFunc(anchors, func(x, y *poolBlob) int {
		return cmp.Or(cmp.Compare(y.height, x.height), bytes.Compare(y.object[:], x.object[:]))
	})
	pinned := slices.IndexFunc(anchors, func(m *poolBlob) bool { return m.object == r.listing.anchor.Object })
	r.now.pinned, r.now.anchors = pinned >= 0, nil
	if r.now.pinned {
		anchors[0], anchors[pinned] = anchors[pinned], anchors[0]
	}
	for _, m := range anchors {
		r.now.anchors = append(r.now.anchors, m.object)
	}
	return anchors
}

// readTree applies the new records. If others have gone, it builds the tree anew from the checkpoint.
func (r *bucketRead) readTree(ctx context.Context) error {
	b := r.bucket
	if r.now.about.isNewer {
		return tree.ErrNewer
	}
	if err := r.readCheckpoint(ctx); err != nil {
		return err
	}
	tail := slices.DeleteFunc(slices.Clone(r.blobs), func(m *poolBlob) bool { return m.height <= r.now.checkpoint.height || m.role == roleAnchor })
	fresh := slices.DeleteFunc(slices.Clone(tail), func(m *poolBlob) bool { return m.height <= r.was.height })
	isSameBase := r.was.tree != nil && r.now.checkpoint.object == r.was.checkpoint.object && r.now.anchor.object == r.was.anchor.object
	if !r.listing.onlyNew && (!isSameBase || len(tail)-len(fresh) != r.was.tail.blobs) {
		fresh = tail
		r.now.tree, r.now.tail, r.now.sealed = cmp.Or(r.now.checkpoint.tree, tree.New(nil)), tailCount{}, nil
	}
	if err := b.fetchMissingData(ctx, fresh, r.indexLeft()); err != nil {
		return err
	}
	records, err := r.decodeRecords(ctx, fresh)
	if err != nil {
		return err
	}
	r.now.tree = r.now.tree.With(records)
	r.updateCache(append(fresh, r.now.anchor))
	return nil
}

// indexLeft returns how many more bytes may be read to list the bucket's files.
func (r *bucketRead) indexLeft() int64 {
	b := r.bucket
	isOwn := b.session.Wallet != nil && b.session.Wallet.Address() == r.now.pool.Owner
	if b.cfg.MaxIndex <= 0 || isOwn {
		return maxIndex
	}
	left := b.cfg.MaxIndex
	for _, m := range b.members {
		left -= int64(len(m.data))
	}
	return left
}

// decodeRecords returns the records in blobs. It leaves out a blob that is malformed, which does not affect other files.
func (r *bucketRead) decodeRecords(ctx context.Context, blobs []*poolBlob) ([]tree.Record, error) {
	faults := make([]error, len(blobs))
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i, m := range blobs {
		if m.hasChanges() && m.changes == nil {
			group.Go(func() error {
				faults[i] = m.decodeChanges(r.now.about)
				return nil
			})
		}
	}
	_ = group.Wait() // the functions store their errors in faults
	records := make([]tree.Record, 0, len(blobs))
	for i, m := range blobs {
		_, isSealed := errors.AsType[*age.NoIdentityMatchError](faults[i])
		switch {
		case errors.Is(faults[i], tree.ErrNewer) && r.now.about.isSigned(), !isSealed && errors.Is(faults[i], keyclient.ErrUnavailable):
			return nil, fmt.Errorf("blob %v: %w", m.blob, faults[i])
		case faults[i] != nil:
			r.bucket.cfg.Logger.WarnContext(ctx, "left out a blob of a bucket that cannot be understood", "blob", m.blob, "err", faults[i])
		case m.changes != nil:
			records = append(records, tree.Record{Blob: m.blob, Object: m.object, Height: m.height, Number: m.number, Encoded: m.encoded, Changes: *m.changes})
		}
		if isSealed {
			r.now.sealed = append(slices.Clip(r.now.sealed), m.blob)
		}
		r.now.tail.add(m)
	}
	return records, ctx.Err()
}

// updateCache forgets the blobs that are gone, and adds fresh ones to the cache file.
func (r *bucketRead) updateCache(fresh []*poolBlob) {
	b, known := r.bucket, len(r.bucket.members)
	if !r.listing.onlyNew {
		maps.DeleteFunc(b.members, func(id committee.ObjectID, m *poolBlob) bool {
			_, isListed := r.listing.blobs[id]
			isCovered := m.height <= r.now.checkpoint.height && m.role != roleAnchor
			return m.height <= r.now.height && (!isListed || isCovered)
		})
	}
	if len(b.members) < known || !b.cacheIsWhole {
		b.cacheIsWhole = saveCache(b.cache, slices.Collect(maps.Values(b.members)))
		return
	}
	b.cacheIsWhole = appendToCache(b.cache, fresh)
}
