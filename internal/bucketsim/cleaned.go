package bucketsim

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/shard"
)

// storedContent is a content at a place.
type storedContent struct {
	at   tree.Location
	hash [32]byte
}

// drawClean cleans up to now, or up to the beginning of a recent step.
func (s *simulation) drawClean() *operation {
	before := time.Now()
	if len(s.running) > 0 {
		before = s.running[0].began // the model has to see a version before it can go
	}
	if s.chance(35) {
		before = pick(s, s.stepTimes)
	}
	return s.newClean(bucket.CleanOptions{Before: before, Released: s.isExact() && s.chance(10)})
}

func (s *simulation) newClean(opt bucket.CleanOptions) *operation {
	op := &operation{kind: "clean", change: change{cleansBefore: opt.Before}, isLegacy: true, repacksReleased: opt.Released}
	op.detail = fmt.Sprintf("what was replaced %v ago, released: %t", time.Since(opt.Before).Round(time.Millisecond), opt.Released)
	op.call = func(ctx context.Context, b *bucket.Bucket) error {
		_, err := b.CleanWith(ctx, opt)
		return err
	}
	known := s.model.height
	op.verify = func(ctx context.Context) error {
		if !op.exact {
			return nil
		}
		if v := s.model.findReplaced(opt.Before, known); v != nil {
			return violation(ruleKept, "%s is still there", describe(&v.Version))
		}
		if op.interrupted || op.harmed || len(s.running) > 1 {
			return nil
		}
		if err := s.auditFreed(opt.Released); err != nil {
			return err
		}
		return s.auditEndedLinks(ctx, opt.Released)
	}
	return op
}

// auditFreed checks that no blob is left in which a dropped content was seen, and that the pool has no free room to speak of.
func (s *simulation) auditFreed(released bool) error {
	state, _ := s.net.chain.head()
	for place, seenAt := range s.places {
		isReleased := seenAt <= s.signedAt && place.at.Patch != ""
		if s.model.hasContent(place.hash) || isReleased && !released {
			continue
		}
		delete(s.places, place)
		if isClaimed(state, place.at.Blob) && !s.contents[place.hash].isAbandoned {
			return violation(ruleKept, "content %x is dropped, and can still be read from blob %v, patch %q", place.hash[:4], place.at.Blob, place.at.Patch)
		}
	}
	pool, _, err := s.readPool()
	if err != nil {
		return err
	}
	const roomUnit = 1 << 20
	if pool.Size-pool.Used >= roomUnit {
		return violation(ruleKept, "the pool has %d bytes, and uses %d", pool.Size, pool.Used)
	}
	return nil
}

// auditLeaks waits until no upload can be running any more, and cleans. Then each blob of the pool must have a purpose.
func (s *simulation) auditLeaks(ctx context.Context) error {
	if err := s.idleFor(ctx, tree.UploadTime+epochLength+day); err != nil {
		return err
	}
	op := s.newClean(bucket.CleanOptions{Before: time.Now(), Released: true})
	op.isAlone = true
	if err := s.perform(ctx, s.idleMachine(), op); err != nil {
		return err
	}
	state, _ := s.net.chain.head()
	blobs, err := poolBlobs(state, s.pool)
	if err != nil {
		return err
	}
	allowed := 3 // the anchor, the checkpoint, and one record that is not worth another checkpoint
	for v := range s.audited.Tree().WithPrefix("") {
		if v.Kind != tree.File {
			continue
		}
		c, err := s.audited.Content(ctx, v)
		if err != nil {
			return violation(ruleUnreadable, "%s: %v", describe(&v), err)
		}
		allowed += s.contents[v.Hash].links
		blobs = slices.DeleteFunc(blobs, func(b pooledBlob) bool { return slices.Contains(c.Blobs(), b.BlobID) })
	}
	if len(blobs) > allowed {
		return violation(ruleKept, "long after the last upload, the pool has %d blobs that no file needs: %v", len(blobs), blobs)
	}
	return nil
}

// pooledBlob is a blob of a pool, with the role that its attributes name.
type pooledBlob struct {
	ledger.Blob

	role string
}

// String describes the blob.
func (b pooledBlob) String() string {
	return fmt.Sprintf("(%q, %d bytes, height %d)", b.role, b.Size, b.Point.Height)
}

// poolBlobs returns the blobs of a pool, certified or not.
func poolBlobs(state ledger.Reader, pool committee.ObjectID) ([]pooledBlob, error) {
	var objects []committee.ObjectID
	err := ledger.AscendPool(state, pool, shard.BlobID{}, func(_ shard.BlobID, object committee.ObjectID) bool {
		objects = append(objects, object)
		return true
	})
	if err != nil {
		return nil, err
	}
	blobs := make([]pooledBlob, len(objects))
	for i, object := range objects {
		if blobs[i].Blob, err = ledger.ReadBlob(state, object); err != nil {
			return nil, err
		}
		attributes, err := ledger.ReadAttributes(state, object)
		if err != nil {
			return nil, err
		}
		for _, a := range attributes {
			if a.Key == roleKey {
				blobs[i].role = a.Value
			}
		}
	}
	return blobs, nil
}
