package bucket

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/shard"
)

// Cleaning has four steps. Readers see the same files after each of them, so it can stop anywhere.
//
//	repack      copies what is still needed from wasteful quilts into new ones
//	checkpoint  publishes the tree without the dropped versions, with the new locations, and with the blobs that are spare
//	sweep       deletes spare blobs, unless a writer has referred to one meanwhile
//	shrink      gives up the free room
//
// A bucket without checkpoints can only sweep whole blobs, and shrink.

// CleanOptions says what cleaning deletes.
type CleanOptions struct {
	// Before is the time before which a version must have been replaced or removed.
	Before time.Time
	// Released repacks the quilts of format 1, too. Links to the small files in them then stop working.
	Released bool
}

// Cleaned says what cleaning has done.
type Cleaned struct {
	Blobs    int    // deleted
	Repacked int    // of these, quilts whose other files were moved
	Freed    uint64 // encoded bytes of room that the bucket has given up
	// Skipped counts quilts of format 1 that were not repacked, and may hold files that are no longer needed.
	Skipped int
}

// Clean is [Bucket.CleanWith] for a time. It returns how many blobs it has deleted.
func (b *Bucket) Clean(ctx context.Context, before time.Time) (int, error) {
	done, err := b.CleanWith(ctx, CleanOptions{Before: before})
	return done.Blobs, err
}

// CleanWith deletes earlier versions and removed files for good, and gives up the room that they took. The result counts
// even with an error. Other machines may write, read and clean at the same time.
//
// In a bucket of format 1, or before version 8 of the ledger's rules, it deletes only blobs in which nothing is needed. Before
// version 8, another machine may also refer to a content that was replaced in the last 12 hours while it is deleted.
func (b *Bucket) CleanWith(ctx context.Context, opt CleanOptions) (Cleaned, error) {
	return b.clean(ctx, cleanPlan{CleanOptions: opt, isAsked: true})
}

// Repacks reports whether cleaning can repack the bucket's quilts: it has format 2, and the ledger's rules have version 8.
func (b *Bucket) Repacks() bool {
	now := b.snapshot()
	return now.hasCheckpoints()
}

// cleanPlan says how thoroughly to clean.
type cleanPlan struct {
	CleanOptions

	isAsked        bool // by a user: no quilt keeps a dropped content, and all free room goes
	onlyCheckpoint bool // it does not look at the blobs that earlier checkpoints cover
}

// cleaning is one run of cleaning a bucket.
type cleaning struct {
	cleanPlan

	bucket *Bucket
	done   Cleaned
	// extra are blobs to delete, unless a file needs them, which no checkpoint lists as spare.
	extra   map[shard.BlobID]bool
	links   map[shard.BlobID]bool        // copies for links that it has seen
	objects map[shard.BlobID]*poolObject // what it knows of the pool's blobs; nil for one that the pool does not have
	parts   map[shard.BlobID][]shard.BlobID
}

func (b *Bucket) clean(ctx context.Context, plan cleanPlan) (Cleaned, error) {
	c := &cleaning{cleanPlan: plan, bucket: b, extra: map[shard.BlobID]bool{}, links: map[shard.BlobID]bool{}, parts: map[shard.BlobID][]shard.BlobID{}}
	if err := c.run(ctx); err != nil {
		return c.done, fmt.Errorf("clean bucket %s: %w", b.Name(), err)
	}
	return c.done, nil
}

func (c *cleaning) run(ctx context.Context) error {
	b := c.bucket
	if !b.snapshot().logged { // nothing else keeps this machine's writers apart from it
		b.writing.Lock()
		defer b.writing.Unlock()
	}
	for try := 1; ; try++ {
		err := c.rewrite(ctx)
		if err == nil {
			break
		}
		if !isStale(err) || try == changeTries {
			return err
		}
	}
	if err := c.sweep(ctx); err != nil || c.onlyCheckpoint {
		return err
	}
	least := uint64(0)
	if !c.isAsked {
		const slack = 16 // a part of the room that the next changes will soon use
		least = max(4*roomUnit, b.Pool().Used/slack)
	}
	var err error
	c.done.Freed, err = b.shrink(ctx, least)
	return err
}

// rewrite repacks quilts and writes a checkpoint, if the bucket can have one and that gains anything.
func (c *cleaning) rewrite(ctx context.Context) error {
	b := c.bucket
	now, err := b.refreshToChange(ctx)
	if err != nil {
		return err
	}
	if c.Released && !now.about.isSigned() {
		return ErrUnsigned
	}
	c.objects = map[shard.BlobID]*poolObject{}
	if !c.onlyCheckpoint {
		if err := c.survey(ctx, &now); err != nil {
			return err
		}
	}
	if !now.hasCheckpoints() {
		return nil
	}
	if len(now.sealed) > 0 {
		return fmt.Errorf("none of its keys opens blob %v, so it is not known which files that has; floe blob delete removes it", now.sealed[0])
	}
	if !now.pinned {
		return c.pinAnchor(ctx, &now)
	}
	next := now.tree.Checkpoint(c.Before, func(id shard.BlobID) bool { return c.onlyCheckpoint || c.objects[id].isCertified() })
	next.Height = now.height
	w, err := b.newWrite(ctx, now)
	if err != nil {
		return err
	}
	var packs []shard.BlobID
	if !c.onlyCheckpoint {
		if packs, err = c.repack(ctx, w, next); err != nil {
			return c.staleIfOutrun(ctx, &now, err)
		}
	}
	if next.Spare, err = c.findSpare(ctx, &now, next); err != nil {
		return c.staleIfOutrun(ctx, &now, err)
	}
	if !c.isWorthWriting(&now, next, packs) {
		return nil
	}
	return w.storeCheckpoint(ctx, next, packs)
}

// staleIfOutrun returns errStale if another cleaner may be the reason for an error.
func (c *cleaning) staleIfOutrun(ctx context.Context, was *bucketState, err error) error {
	if errors.Is(err, errCleaned) || c.bucket.Refresh(ctx) == nil && c.bucket.snapshot().history.Deleted > was.height {
		return errors.Join(err, errStale)
	}
	return err
}

// pinAnchor stores the anchor again, so that readers find it without listing the pool. It returns errStale then.
func (c *cleaning) pinAnchor(ctx context.Context, now *bucketState) error {
	if _, err := c.bucket.writeAnchor(ctx, now, now.about); err != nil && !isNotFound(err) {
		return err
	}
	return errStale
}

// isWorthWriting reports whether a checkpoint drops or moves anything, or replaces more blobs than it adds.
func (c *cleaning) isWorthWriting(now *bucketState, next *tree.Checkpoint, packs []shard.BlobID) bool {
	versions, usage := 0, now.tree.Usage()
	for i := range next.Records {
		for _, x := range next.Records[i].Changes.Entries {
			if !x.IsAmendment() {
				versions++
			}
		}
	}
	gained := len(next.Spare) - len(slices.DeleteFunc(slices.Clone(now.checkpoint.spare), func(id shard.BlobID) bool { return !c.objects[id].isCertified() }))
	return versions < usage.Versions || !usage.FirstDropped.IsZero() || len(packs) > 0 || gained > 1 || c.bucket.isCheckpointDue(now)
}

// findSpare returns the blobs that the bucket has needed until now, and no longer needs with the next checkpoint. Parts come
// after their manifests.
func (c *cleaning) findSpare(ctx context.Context, now *bucketState, next *tree.Checkpoint) ([]shard.BlobID, error) {
	spare := map[shard.BlobID]bool{now.checkpoint.blob: true}
	for _, id := range now.checkpoint.spare {
		spare[id] = true
	}
	for l := now.tail.records; l != nil; l = l.rest {
		spare[l.blob] = true
	}
	for id := range now.tree.Contents() {
		spare[id] = true
	}
	for x := range next.Files() {
		delete(spare, x.Content.Blob)
	}
	delete(spare, shard.BlobID{})
	return c.withParts(ctx, slices.Collect(maps.Keys(spare)))
}

// lookUp makes sure that c.objects knows blobs.
func (c *cleaning) lookUp(ctx context.Context, blobs []shard.BlobID) error {
	unknown := slices.DeleteFunc(slices.Clone(blobs), func(id shard.BlobID) bool {
		_, isKnown := c.objects[id]
		return isKnown
	})
	found, err := findObjects(ctx, c.bucket.session.Chain(), c.bucket.Pool().ID, unknown)
	if err != nil {
		return err
	}
	for _, id := range unknown {
		c.objects[id] = found[id]
	}
	return nil
}

// withParts leaves out the blobs that the pool does not have, and adds the parts of the manifests among them.
func (c *cleaning) withParts(ctx context.Context, blobs []shard.BlobID) ([]shard.BlobID, error) {
	if err := c.lookUp(ctx, blobs); err != nil {
		return nil, err
	}
	blobs = slices.DeleteFunc(slices.Clone(blobs), func(id shard.BlobID) bool { return c.objects[id] == nil })
	var parts []shard.BlobID
	for _, id := range blobs {
		if o := c.objects[id]; o.isManifest && c.parts[id] == nil {
			f, err := c.bucket.session.OpenFile(ctx, id)
			if err != nil {
				return nil, c.bucket.explainFetch(ctx, &o.poolBlob, err)
			}
			if m := f.Manifest(); m != nil {
				c.parts[id] = m.Parts
			}
		}
		parts = append(parts, c.parts[id]...)
	}
	return append(blobs, parts...), c.lookUp(ctx, parts)
}
