package bucket

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/shard/quilt"
)

// packBytes is how many bytes of files share a patch at most. They are in memory while they are stored.
const packBytes = 32 << 20

// PutTogether is [Bucket.Put] for files that change at once for readers, such as a website. Small files share one blob,
// and up to 32 MiB need two transactions, whatever their number. The last blob describes all files, so readers see the
// old ones until it is certified.
func (b *Bucket) PutTogether(ctx context.Context, uploads []Upload, progress func(done, all int64)) (*Result, error) {
	return b.putUploads(ctx, uploads, progress, (*bucketWrite).storeTogether)
}

// packLimit returns how many bytes of contents fit into a pack, with room for their encryption.
func (w *bucketWrite) packLimit() int64 {
	const others = 2 // columns for the index and the changes
	columns := uint64(w.params.Cols())
	return int64(min(packBytes, w.params.MaxBlobSize()/2, w.params.MaxBlobSize()/columns*(columns-others)*7/8))
}

// splitForPacks divides contents among packs. Large ones get a blob of their own. There is at least one pack.
func (w *bucketWrite) splitForPacks(contents []*pendingContent) (large []*pendingContent, packs []quiltBatch) {
	most, filled := w.packLimit(), int64(0)
	packs = []quiltBatch{{}}
	for _, c := range contents {
		w.all += c.size
		if c.size > most/2 {
			c.describedLater = true
			large = append(large, c)
			continue
		}
		last := &packs[len(packs)-1]
		if filled+w.storedSize(c.size) > most {
			packs = append(packs, quiltBatch{})
			last, filled = &packs[len(packs)-1], 0
		}
		filled += w.storedSize(c.size)
		last.contents = append(last.contents, c)
		last.bytes += c.size
	}
	return large, packs
}

// storeTogether stores contents, and at the end all entries with the last of them. If they are too many for that, they get
// blobs of their own.
func (w *bucketWrite) storeTogether(ctx context.Context, contents []*pendingContent, loose []tree.Entry) error {
	large, packs := w.splitForPacks(contents)
	if len(large) > 0 {
		err := w.storeFiles(ctx, large, nil)
		w.end()
		if err != nil {
			return err
		}
	}
	w.late = append(w.late, loose...)
	for i, pack := range packs {
		data, packed, err := w.packContents(pack)
		if err != nil {
			return err
		}
		if i == len(packs)-1 {
			q, err := w.buildPack(data, len(pack.contents), slices.Concat(w.late, packed))
			if err == nil {
				q.bytes = pack.bytes
				_, err = w.storePack(ctx, q)
			}
			if !errors.Is(err, quilt.ErrTooLarge) {
				return err
			}
		}
		if len(packed) == 0 {
			continue
		}
		q, err := w.buildPack(data, len(pack.contents), nil)
		if err != nil {
			return err
		}
		q.bytes, q.late = pack.bytes, packed
		if _, err := w.storePack(ctx, q); err != nil {
			return err
		}
	}
	return w.storeEntries(ctx, w.late)
}

// packContents reads contents and returns them as they are stored, one behind the other, with their entries.
func (w *bucketWrite) packContents(g quiltBatch) (data []byte, entries []tree.Entry, err error) {
	data = make([]byte, 0, g.bytes)
	for _, c := range g.contents {
		stored, err := w.readSealed(c)
		if err != nil {
			return nil, nil, err
		}
		entries = append(entries, withPatchLocation(c.entries, w.about.formatPackLocation(len(data), len(stored)))...)
		data = append(data, stored...)
	}
	return data, entries, nil
}

// buildPack returns a quilt with entries, in which a number of contents share a patch.
func (w *bucketWrite) buildPack(data []byte, contents int, entries []tree.Entry) (*builtQuilt, error) {
	changes, err := w.sealChanges(entries, true)
	if err != nil {
		return nil, err
	}
	sources := []quilt.Source{quilt.FromBytes(changesPatch, changes.sealed)}
	if contents > 0 && len(data) > 0 {
		sources = append(sources, quilt.FromBytes(packPatch, data))
	} else if contents > 0 {
		sources = append(sources, quilt.FromBytes(packPatch, []byte{0})) // for empty files of a public bucket
	}
	q, err := quilt.New(w.params, sources)
	return &builtQuilt{quilt: q, changes: changes, contents: contents}, err
}

// storePack stores a quilt. The transaction that registers it also buys the room for it.
func (w *bucketWrite) storePack(ctx context.Context, q *builtQuilt) (*client.StoreResult, error) {
	b := w.bucket
	need, err := encodedSize(w.params, uint64(q.quilt.Size()))
	if err != nil {
		return nil, err
	}
	for try := 1; ; try++ {
		before, price, err := b.claimRoom(ctx, need)
		var r *client.StoreResult
		if err == nil {
			opt := w.storeOptions()
			opt.Before = before
			r, err = storeOne(ctx, b.session, w.itemOf(q), opt)
		}
		b.giveRoom(need)
		if (isRoomTaken(err) || refusedWith(err, ledger.CodeNotAdjacent)) && try < roomTries {
			continue // another machine has used the room or extended the pool meanwhile
		}
		if err != nil {
			return nil, fmt.Errorf("store the files of bucket %s: %w", b.Name(), err)
		}
		w.recordStored(storedBlob{StoreResult: r, role: roleChanges, changes: &q.changes, late: q.late, bytes: q.bytes, cost: r.Cost + price})
		return r, nil
	}
}

// claimRoom returns the messages that buy the room for need encoded bytes, and their price. The caller must call giveRoom
// in the end, even after an error.
func (b *Bucket) claimRoom(ctx context.Context, need uint64) (messages []ledger.Message, price uint64, err error) {
	b.mu.Lock()
	b.taken += need
	all := b.taken
	b.mu.Unlock()
	if !b.mayHaveIdleRoom() {
		return b.planRoom(ctx, all)
	}
	b.buying.Lock()
	defer b.buying.Unlock()
	return b.planMoreRoom(ctx, all)
}

// storeOne stores one item.
func storeOne(ctx context.Context, s *client.Session, item client.Item, opt client.StoreOptions) (r *client.StoreResult, err error) {
	for o := range s.StoreMany(ctx, slices.Values([]client.Item{item}), opt) {
		r, err = o.Result, o.Err
	}
	return r, err
}
