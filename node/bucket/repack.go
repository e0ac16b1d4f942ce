package bucket

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/quilt"
)

// keptContent is a content in a quilt, with the versions of the next checkpoint that have it.
type keptContent struct {
	versions []*tree.Entry
	size     int64 // as it is stored, about
}

// usedQuilt is a quilt that the next checkpoint still needs.
type usedQuilt struct {
	object   *poolObject
	contents map[string]*keptContent // by patch
	bytes    int64
}

// repack copies what the next checkpoint needs of wasteful quilts into new ones, and gives its versions the new locations.
// It returns the new blobs. The bytes stay as they are, so their keys do, too.
func (c *cleaning) repack(ctx context.Context, w *bucketWrite, next *tree.Checkpoint) (packs []shard.BlobID, err error) {
	chosen := c.chooseQuilts(w, c.listQuilts(w, next))
	c.done.Repacked = len(chosen)
	for _, contents := range w.groupKept(chosen) {
		id, err := w.storeCopies(ctx, contents)
		if err != nil {
			return nil, err
		}
		packs, c.extra[id] = append(packs, id), true // if the checkpoint fails, nothing needs it
	}
	return packs, nil
}

// listQuilts returns the quilts with contents of a checkpoint, the oldest first.
func (c *cleaning) listQuilts(w *bucketWrite, next *tree.Checkpoint) []*usedQuilt {
	quilts := map[shard.BlobID]*usedQuilt{}
	for x := range next.Files() {
		object := c.objects[x.Content.Blob]
		if x.Content.Patch == "" || !object.isCertified() {
			continue
		}
		q := quilts[object.blob]
		if q == nil {
			q = &usedQuilt{object: object, contents: map[string]*keptContent{}}
			quilts[object.blob] = q
		}
		kept := q.contents[x.Content.Patch]
		if kept == nil {
			kept = &keptContent{size: w.storedSize(x.Size)}
			q.contents[x.Content.Patch] = kept
			q.bytes += kept.size
		}
		kept.versions = append(kept.versions, x)
	}
	return slices.SortedFunc(maps.Values(quilts), func(a, b *usedQuilt) int {
		return cmp.Or(cmp.Compare(a.object.height, b.object.height), bytes.Compare(a.object.blob[:], b.object.blob[:]))
	})
}

// chooseQuilts returns the quilts to repack: those that must go, and those that are mostly waste if that saves room.
func (c *cleaning) chooseQuilts(w *bucketWrite, quilts []*usedQuilt) []*usedQuilt {
	var chosen []*usedQuilt
	isForced, room, least := false, uint64(0), w.packRoom(0)
	c.done.Skipped = 0
	for _, q := range quilts {
		isReleased := q.object.contents < 0
		if isReleased && !c.Released {
			c.done.Skipped++
			continue
		}
		mustGo := isReleased || c.isAsked && len(q.contents) < q.object.contents
		if mustGo || q.object.encoded > 2*(w.packRoom(q.bytes)-least) {
			chosen, isForced, room = append(chosen, q), isForced || mustGo, room+q.object.encoded
		}
	}
	after := least / 2 // it is not worth it for less
	for _, contents := range w.groupKept(chosen) {
		after += w.packRoom(sumOfSizes(contents))
	}
	if !isForced && after >= room {
		return nil
	}
	return chosen
}

func sumOfSizes(contents []*keptContent) (sum int64) {
	for _, c := range contents {
		sum += c.size
	}
	return sum
}

// packRoom returns about how many encoded bytes a pack with so many bytes of contents takes.
func (w *bucketWrite) packRoom(size int64) uint64 {
	const changes = 512 // bytes
	nothing := bytes.NewReader(nil)
	total := uint64(size) + changes
	if q, err := quilt.New(w.params, []quilt.Source{
		{Identifier: changesPatch, Data: nothing, Size: changes}, {Identifier: packPatch, Data: nothing, Size: size},
	}); err == nil {
		total = uint64(q.Size())
	}
	room, _ := encodedSize(w.params, total) // no quilt has too many parts
	return room
}

// groupKept divides the contents of quilts among new packs.
func (w *bucketWrite) groupKept(quilts []*usedQuilt) (packs [][]*keptContent) {
	most, filled := min(quiltBytes, w.packLimit()), int64(0)
	for _, q := range quilts {
		for _, patch := range slices.Sorted(maps.Keys(q.contents)) {
			kept := q.contents[patch]
			if len(packs) == 0 || filled+kept.size > most {
				packs, filled = append(packs, nil), 0
			}
			packs[len(packs)-1] = append(packs[len(packs)-1], kept)
			filled += kept.size
		}
	}
	return packs
}

// storeCopies stores contents in a new pack, and gives their versions the new locations.
func (w *bucketWrite) storeCopies(ctx context.Context, contents []*keptContent) (shard.BlobID, error) {
	copies := make([]bytes.Buffer, len(contents))
	group, reading := errgroup.WithContext(ctx)
	group.SetLimit(fetchesAtOnce)
	for i, kept := range contents {
		group.Go(func() error {
			x := kept.versions[0]
			stored, err := w.bucket.openStored(reading, x)
			if err == nil {
				_, err = stored.writeAll(reading, &copies[i], shard.CheckDefault)
			}
			if err != nil {
				return contentError(x.Path, err)
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return shard.BlobID{}, fmt.Errorf("repack: %w", err)
	}
	data, patches := make([]byte, 0, sumOfSizes(contents)), make([]string, len(contents))
	for i := range copies {
		patches[i] = w.about.formatPackLocation(len(data), copies[i].Len())
		data = append(data, copies[i].Bytes()...)
	}
	q, err := w.buildPack(data, countDistinct(patches), nil)
	if err != nil {
		return shard.BlobID{}, err
	}
	r, err := w.storePack(ctx, q)
	if err != nil {
		return shard.BlobID{}, err
	}
	for i, kept := range contents {
		for _, x := range kept.versions {
			x.Content = tree.Location{Blob: r.BlobID, Patch: patches[i]}
		}
	}
	return r.BlobID, nil
}

// countDistinct counts the different texts among those in which equal ones are neighbors, as empty contents are.
func countDistinct(texts []string) int { return len(slices.Compact(slices.Clone(texts))) }
