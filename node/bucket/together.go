package bucket

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/floe-storage/floe/committee"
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
	return b.putUploads(ctx, uploads, func(ctx context.Context, contents []*pendingContent, loose []tree.Entry) (uint64, error) {
		if countEntries(contents, loose) > tree.MaxEntries {
			return b.storeChange(ctx, contents, loose, progress)
		}
		w, err := b.newWriting(ctx)
		if err != nil {
			return 0, err
		}
		w.progress = progress
		err = w.storeTogether(ctx, contents, loose)
		b.rememberStored(w.stored)
		return w.cost, errors.Join(err, b.Refresh(ctx))
	})
}

func countEntries(contents []*pendingContent, loose []tree.Entry) int {
	n := len(loose)
	for _, c := range contents {
		n += len(c.entries)
	}
	return n
}

// splitForPacks divides contents among packs. Large ones get a blob of their own. There is at least one pack.
func (w *bucketWrite) splitForPacks(contents []*pendingContent) (large []*pendingContent, packs []quiltBatch) {
	most := min(int64(packBytes), int64(w.params.MaxBlobSize()/2))
	packs = []quiltBatch{{}}
	for _, c := range contents {
		w.all += c.size
		if c.size > most/2 {
			c.describedLater = true
			large = append(large, c)
			continue
		}
		last := &packs[len(packs)-1]
		if last.bytes+c.size > most {
			packs = append(packs, quiltBatch{})
			last = &packs[len(packs)-1]
		}
		last.contents = append(last.contents, c)
		last.bytes += c.size
	}
	return large, packs
}

// storeTogether stores contents, and at the end all entries with the last of them.
func (w *bucketWrite) storeTogether(ctx context.Context, contents []*pendingContent, loose []tree.Entry) error {
	large, packs := w.splitForPacks(contents)
	if len(large) > 0 {
		err := w.storeFiles(ctx, large, nil)
		w.bucket.giveRoom(w.room)
		w.room = 0
		if err != nil {
			return err
		}
	}
	entries := slices.Concat(loose, w.late)
	for i, pack := range packs {
		var own []tree.Entry
		if i == len(packs)-1 {
			own = entries
		}
		q, err := w.buildPack(pack, own, i == len(packs)-1)
		if err != nil {
			return err
		}
		r, err := w.storePack(ctx, q)
		if err != nil {
			return err
		}
		for k := range q.packed {
			q.packed[k].Content.Blob = r.BlobID
		}
		entries = append(entries, q.packed...)
	}
	return nil
}

// builtPack is a quilt in which all files share a patch.
type builtPack struct {
	quilt   *quilt.Quilt
	changes []byte       // not encrypted
	packed  []tree.Entry // of the files in it
	bytes   int64        // of the files
}

// buildPack reads files and puts them into a quilt. The quilt describes the entries and, if it is the last one, its own
// files.
func (w *bucketWrite) buildPack(g quiltBatch, entries []tree.Entry, last bool) (*builtPack, error) {
	p := &builtPack{bytes: g.bytes}
	data := make([]byte, 0, g.bytes)
	for _, c := range g.contents {
		plain, err := c.readAll()
		if err != nil {
			return nil, err
		}
		stored, err := w.encryptContent(plain)
		if err != nil {
			return nil, err
		}
		p.packed = append(p.packed, withPatchLocation(c.entries, formatPackLocation(int64(len(data))))...)
		data = append(data, stored...)
	}
	if last {
		entries = slices.Concat(entries, p.packed)
	}
	changes, err := newChanges(w.sequence, entries).AppendBinary(nil)
	if err != nil {
		return nil, err
	}
	sealed, err := w.encryptContent(changes)
	if err != nil {
		return nil, err
	}
	p.changes = changes
	sources := []quilt.Source{quilt.FromBytes(changesPatch, sealed)}
	if len(data) > 0 {
		sources = append(sources, quilt.FromBytes(packPatch, data))
	}
	p.quilt, err = quilt.New(w.params, sources)
	return p, err
}

// storePack stores a quilt. The transaction that registers it also buys the room for it.
func (w *bucketWrite) storePack(ctx context.Context, p *builtPack) (*client.StoreResult, error) {
	b := w.bucket
	need, err := encodedSize(w.params, uint64(p.quilt.Size()))
	if err != nil {
		return nil, err
	}
	for try := 1; ; try++ {
		before, price, err := b.claimRoom(ctx, need)
		var r *client.StoreResult
		if err == nil {
			opt := w.quiltOptions()
			opt.Before = before
			r, err = storeOne(ctx, b.session, client.Item{Content: p.quilt.Stream(), Size: p.quilt.Size()}, opt)
		}
		b.giveRoom(need)
		if (isRoomTaken(err) || refusedWith(err, ledger.CodeNotAdjacent)) && try < roomTries {
			continue // another machine has used the room or extended the pool meanwhile
		}
		if err != nil {
			return nil, fmt.Errorf("store the files of bucket %s: %w", b.Name(), err)
		}
		w.recordStored(r, r.Cost+price, 0, p.bytes, roleChanges, p.changes)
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
	return b.planRoom(ctx, all)
}

// storeOne stores blobs that share their transactions, and returns the result of the last one.
func storeOne(ctx context.Context, s *client.Session, item client.Item, opt client.StoreOptions) (r *client.StoreResult, err error) {
	for o := range s.StoreMany(ctx, slices.Values([]client.Item{item}), opt) {
		r, err = o.Result, o.Err
	}
	return r, err
}

// CreateWith makes a bucket that has files from the beginning. Up to 32 MiB of them need no more transactions than the
// files alone.
func CreateWith(ctx context.Context, s *client.Session, name string, opt CreateOptions, cfg Config, uploads []Upload, progress func(done, all int64)) (*Bucket, *Result, error) {
	b, err := describeNew(ctx, s, name, opt, cfg)
	if err != nil {
		return nil, nil, err
	}
	var pool committee.ObjectID
	result, err := b.putUploads(ctx, uploads, func(ctx context.Context, contents []*pendingContent, loose []tree.Entry) (cost uint64, err error) {
		w, err := b.newWriting(ctx)
		if err != nil {
			return 0, err
		}
		w.progress = progress
		large, packs := w.splitForPacks(contents)
		if len(large) > 0 || len(packs) > 1 || countEntries(contents, loose) > tree.MaxEntries {
			return 0, errManyBlobs
		}
		pool, err = w.storeWithAnchor(ctx, packs[0], loose, opt)
		return w.cost, err
	})
	if errors.Is(err, errManyBlobs) || err == nil && result.Files == 0 {
		made, err := Create(ctx, s, name, opt, cfg)
		if err != nil {
			return nil, nil, err
		}
		result, err = made.PutTogether(ctx, uploads, progress)
		return made, result, err
	}
	if err != nil {
		return nil, result, err
	}
	made, err := settleName(ctx, s, name, pool, cfg)
	return made, result, err
}

// errManyBlobs says that files do not fit into one blob.
var errManyBlobs = errors.New("bucket: the files need several blobs")

// storeWithAnchor makes the pool of a new bucket with its anchor and its first files. It returns the pool.
func (w *bucketWrite) storeWithAnchor(ctx context.Context, g quiltBatch, loose []tree.Entry, opt CreateOptions) (pool committee.ObjectID, err error) {
	b := w.bucket
	anchor, err := b.encodeAnchor(ctx, w.about)
	if err != nil {
		return pool, err
	}
	p, err := w.buildPack(g, loose, true)
	if err != nil {
		return pool, err
	}
	need := uint64(0)
	for _, size := range []int64{int64(len(anchor)), p.quilt.Size()} {
		encoded, err := encodedSize(w.params, uint64(size))
		if err != nil {
			return pool, err
		}
		need += encoded
	}
	need = (need + roomUnit - 1) / roomUnit * roomUnit
	net, err := b.session.Network(ctx)
	if err != nil {
		return pool, err
	}
	messages, epochs, err := b.planPool(net, need, opt)
	if err != nil {
		return pool, err
	}
	price, err := net.Params.StorageCost(need, epochs)
	if err != nil {
		return pool, err
	}
	store := w.storeOptions(roleNone)
	store.Attributes, store.Epochs = nil, epochs
	store.Before = messages
	items := []client.Item{
		{Content: bytes.NewReader(anchor), Size: int64(len(anchor)), More: &client.ItemOptions{Attributes: w.storeOptions(roleAnchor).Attributes}},
		{Content: p.quilt.Stream(), Size: p.quilt.Size(), More: &client.ItemOptions{Attributes: w.quiltOptions().Attributes}},
	}
	w.cost = price
	for o := range b.session.StoreMany(ctx, slices.Values(items), store) {
		if o.Err != nil {
			err = errors.Join(err, o.Err)
			continue
		}
		w.cost += o.Result.Cost
		pool = o.Result.Blob.Pool
	}
	if err != nil {
		return pool, fmt.Errorf("make bucket %s: %w", w.about.name, err)
	}
	if w.progress != nil {
		w.progress(w.all, w.all)
	}
	return pool, nil
}
