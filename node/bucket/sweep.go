package bucket

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/shard"
)

// deletionsAtOnce is how many blobs one transaction deletes.
const deletionsAtOnce = 64

// survey reads all objects of the pool, and notes what uploads have left behind that nobody resumed.
func (c *cleaning) survey(ctx context.Context, now *bucketState) error {
	chain := c.bucket.session.Chain()
	_, blobs, err := listPool(ctx, chain, now.pool.ID)
	if err != nil {
		return err
	}
	objects, err := readPoolBlobs(ctx, chain, slices.Collect(maps.Keys(blobs)))
	if err != nil {
		return err
	}
	c.objects = byBlobID(objects)
	net, err := c.bucket.session.Network(ctx)
	if err != nil {
		return err
	}
	unmarked := map[committee.ObjectID]bool{}
	err = chain.View(ctx, func(r ledger.Reader, _ uint64) error {
		return ledger.AscendPoolLog(r, now.pool.ID, 0, func(b ledger.LoggedBlob) bool {
			unmarked[b.Object] = b.Touches == ledger.Marks{}
			return true
		})
	})
	for _, o := range objects {
		isUndescribed := !o.isCertified() || unmarked[o.object] && o.role != roleAnchor
		if isUndescribed && leastAge(net.Params, net.System, o.epoch) > tree.UploadTime {
			c.extra[o.blob] = true
		}
	}
	return err
}

// leastAge returns how long ago at least something has happened in an epoch.
func leastAge(p ledger.Params, sys ledger.System, epoch committee.Epoch) time.Duration {
	if epoch >= sys.Epoch {
		return 0
	}
	const most = 365 * 24 * 3600 * 1000 // ms
	between := min(uint64(sys.Epoch-epoch-1)*min(p.EpochDuration, most), most)
	return time.Duration(between)*time.Millisecond + time.Since(time.UnixMilli(int64(sys.EpochStart)))
}

// sweep deletes the blobs that nothing needs. It decides anew whenever another machine may have come to need one.
func (c *cleaning) sweep(ctx context.Context) error {
	for failures := 0; ; {
		now, err := c.bucket.refreshToChange(ctx)
		if err != nil {
			return err
		}
		// What was missing or not certified before this state may have been stored since, and may have parts.
		maps.DeleteFunc(c.objects, func(_ shard.BlobID, o *poolObject) bool { return !o.isCertified() })
		deleted := c.done.Blobs
		unneeded, err := c.findUnneeded(ctx, &now)
		if err == nil {
			err = c.deleteAll(ctx, &now, unneeded)
		}
		if err == nil {
			return c.bucket.Refresh(ctx)
		}
		if c.done.Blobs == deleted {
			failures++
		}
		if isOutrun := isStale(err) || isNotFound(err) || errors.Is(err, errCleaned); !isOutrun || failures == changeTries {
			return err
		}
		c.forgetObjects()
	}
}

// forgetObjects forgets which blobs the pool has, but for the copies for links, which it finds in no other way.
func (c *cleaning) forgetObjects() {
	for id, o := range c.objects {
		if o != nil && o.role == roleLink {
			c.links[id] = true
		}
	}
	c.objects = map[shard.BlobID]*poolObject{}
}

// findUnneeded returns the blobs that can be deleted, in an order that can be interrupted anywhere.
func (c *cleaning) findUnneeded(ctx context.Context, now *bucketState) ([]*poolObject, error) {
	candidates, err := c.listCandidates(ctx, now)
	if err != nil || len(candidates) == 0 {
		return nil, err
	}
	needed, err := c.listNeeded(ctx, now, candidates)
	if err != nil {
		return nil, err
	}
	var unneeded []*poolObject
	for _, id := range candidates {
		if o := c.objects[id]; o != nil && !needed[id] {
			unneeded, needed[id] = append(unneeded, o), true // once
		}
	}
	// A writer that finds a manifest relies on its parts, so these go last.
	isPart := func(o *poolObject) bool { return o.role == roleNone }
	parts := slices.DeleteFunc(slices.Clone(unneeded), func(o *poolObject) bool { return !isPart(o) })
	return append(slices.DeleteFunc(unneeded, isPart), parts...), nil
}

// wholeRecords returns the records that a bucket without checkpoints does not need, the oldest first.
func (c *cleaning) wholeRecords(now *bucketState) []tree.Record {
	if now.hasCheckpoints() {
		return nil
	}
	return now.tree.Unneeded(c.Before)
}

// listCandidates returns the blobs that may have become unneeded.
func (c *cleaning) listCandidates(ctx context.Context, now *bucketState) ([]shard.BlobID, error) {
	var blobs []shard.BlobID
	for _, r := range c.wholeRecords(now) {
		blobs = append(blobs, r.Blob)
	}
	if err := c.lookUp(ctx, slices.Concat(now.checkpoint.spare, slices.Collect(maps.Keys(c.links)))); err != nil {
		return nil, err
	}
	for _, id := range now.checkpoint.spare {
		if o := c.objects[id]; o.isCertified() && o.height <= now.checkpoint.height { // else it was stored again
			blobs = append(blobs, id)
		}
	}
	for id, o := range c.objects {
		if o != nil && o.role == roleLink && o.height <= now.height {
			blobs = append(blobs, id)
		}
	}
	all, err := c.withParts(ctx, slices.AppendSeq(blobs, maps.Keys(c.extra)))
	for _, id := range all {
		for _, part := range c.parts[id] {
			c.extra[part] = true // its manifest may be gone when the sweep decides anew
		}
	}
	return all, err
}

// listNeeded returns the blobs that the bucket needs, as far as they may be among the candidates.
func (c *cleaning) listNeeded(ctx context.Context, now *bucketState, candidates []shard.BlobID) (map[shard.BlobID]bool, error) {
	needed, dropped := map[shard.BlobID]bool{now.anchor.blob: true, now.checkpoint.blob: true}, map[shard.BlobID]bool{}
	for _, r := range c.wholeRecords(now) {
		dropped[r.Blob] = true
	}
	for l := now.tail.records; l != nil; l = l.rest {
		needed[l.blob] = !dropped[l.blob]
	}
	hasRole := func(role blobRole) bool {
		return slices.ContainsFunc(candidates, func(id shard.BlobID) bool { return c.objects[id] != nil && c.objects[id].role == role })
	}
	hasLinks, tags := hasRole(roleLink), map[string]bool{}
	for id, hash := range now.tree.Contents() {
		needed[id] = !dropped[id]
		if hasLinks && !dropped[id] {
			tags[now.about.linkTag(hash)] = true
		}
	}
	for _, id := range candidates {
		if o := c.objects[id]; o != nil && o.role == roleLink && tags[o.link] {
			needed[id] = true
		}
	}
	maps.DeleteFunc(needed, func(_ shard.BlobID, isNeeded bool) bool { return !isNeeded })
	// Without encryption, a whole file and a part of another one are the same blob if they have the same bytes.
	if mayHaveParts := hasRole(roleNone) || now.about.isPublic() && hasRole(roleFile); !mayHaveParts {
		return needed, nil
	}
	all, err := c.withParts(ctx, slices.Collect(maps.Keys(needed)))
	for _, id := range all {
		needed[id] = true
	}
	return needed, err
}

// deleteAll deletes blobs that were unneeded in a state. The ledger refuses that if a later blob refers to one of them.
func (c *cleaning) deleteAll(ctx context.Context, now *bucketState, unneeded []*poolObject) error {
	b := c.bucket
	for some := range slices.Chunk(unneeded, deletionsAtOnce) {
		var messages []ledger.Message
		guard := ledger.GuardPool{Pool: now.pool.ID, Since: now.height}
		guard.Depends.Add(checkpointMark)
		for _, o := range some {
			guard.Depends.Add(blobMark(o.blob))
			messages = append(messages, ledger.DeleteBlob{Blob: ledger.Object(o.object)})
		}
		if now.logged {
			messages = slices.Insert(messages, 0, ledger.Message(guard))
		}
		if _, err := b.session.Wallet.Send(ctx, messages...); err != nil {
			return err
		}
		c.done.Blobs += len(some)
	}
	return nil
}
