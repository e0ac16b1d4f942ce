package bucket

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/klauspost/compress/zstd"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/shard"
)

// The blob of a checkpoint has a [tree.Checkpoint], compressed with Zstandard and then encrypted like changes.

// readCheckpoint loads the latest checkpoint, unless the bucket has it already. Without it, the tree would lack files, so a
// checkpoint that cannot be read is an error.
func (r *bucketRead) readCheckpoint(ctx context.Context) error {
	b, id := r.bucket, r.listing.checkpoint.Object
	if id == r.now.checkpoint.object {
		return nil
	}
	if id.IsZero() {
		return errors.New("its checkpoint was deleted, but not by cleaning")
	}
	m, err := r.fetchCheckpoint(ctx, id)
	if err != nil {
		return err
	}
	c, err := decodeCheckpoint(m.data, r.indexLeft())
	if err == nil && c.Height != r.listing.base {
		err = fmt.Errorf("%w: it is pinned with another height", tree.ErrMalformed)
	}
	if err != nil {
		return fmt.Errorf("checkpoint %v: %w", m.blob, err)
	}
	if !m.cached {
		saveCache(b.checkpointCache(), []*poolBlob{m})
	}
	m.data, m.plain = nil, false // the tree has all of it now
	r.now.checkpoint = loadedCheckpoint{object: id, blob: m.blob, height: c.Height, spare: c.Spare, tree: c.Tree()}
	return nil
}

// fetchCheckpoint returns the blob of a checkpoint, with its data decrypted.
func (r *bucketRead) fetchCheckpoint(ctx context.Context, id committee.ObjectID) (*poolBlob, error) {
	b := r.bucket
	m := b.members[id]
	if m == nil || m.height <= r.listing.base { // it would hide the changes that follow
		return nil, fmt.Errorf("%w: checkpoint %v claims heights after its own", tree.ErrMalformed, id)
	}
	if m.plain && m.data != nil {
		return m, nil
	}
	if known, _ := loadCache(b.checkpointCache()); known[id] != nil {
		return known[id], nil
	}
	f, err := b.session.OpenFile(ctx, m.blob)
	if err != nil {
		return nil, b.explainFetch(ctx, m, err)
	}
	if f.Size() > r.indexLeft() {
		return nil, ErrTooLarge
	}
	var sealed bytes.Buffer
	if _, err := f.WriteTo(ctx, &sealed, shard.CheckDefault); err != nil {
		return nil, b.explainFetch(ctx, m, err)
	}
	data, err := r.now.about.decrypt(sealed.Bytes())
	if err != nil {
		return nil, fmt.Errorf("checkpoint %v: %w", m.blob, err)
	}
	return &poolBlob{blob: m.blob, object: id, height: m.height, role: roleCheckpoint, data: data, plain: true}, nil
}

// decodeCheckpoint reads a compressed checkpoint. most limits its bytes; signatures are not counted, which take a quarter.
func decodeCheckpoint(compressed []byte, most int64) (*tree.Checkpoint, error) {
	limit := uint64(min(max(most, 1)*2, maxIndex))
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(limit))
	if err != nil {
		return nil, err
	}
	defer d.Close()
	data, err := d.DecodeAll(compressed, nil)
	if errors.Is(err, zstd.ErrDecoderSizeExceeded) || errors.Is(err, zstd.ErrWindowSizeExceeded) {
		return nil, ErrTooLarge
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", tree.ErrMalformed, err)
	}
	return tree.ParseCheckpoint(data)
}

// encodeCheckpoint returns a checkpoint compressed, once it has seen that readers get the same from it.
func encodeCheckpoint(c *tree.Checkpoint) ([]byte, error) {
	data, err := c.AppendBinary(nil)
	if err != nil {
		return nil, err
	}
	const window = 1 << 20
	e, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(window))
	if err != nil {
		return nil, err
	}
	compressed := e.EncodeAll(data, nil)
	if err := e.Close(); err != nil {
		return nil, err
	}
	read, err := decodeCheckpoint(compressed, maxIndex)
	if err != nil {
		return nil, fmt.Errorf("readers would refuse the checkpoint: %w", err)
	}
	again, err := read.AppendBinary(make([]byte, 0, len(data)))
	if err != nil || !bytes.Equal(again, data) {
		return nil, errors.Join(errors.New("readers would misread the checkpoint"), err)
	}
	return compressed, nil
}

// storeCheckpoint stores a checkpoint of the state that the write began with. packs are new blobs that it refers to. The
// error is errStale if another checkpoint has come first.
func (w *bucketWrite) storeCheckpoint(ctx context.Context, c *tree.Checkpoint, packs []shard.BlobID) error {
	data, err := encodeCheckpoint(c)
	if err != nil {
		return err
	}
	sealed, err := w.encryptContent(data)
	if err != nil {
		return err
	}
	g := &blobGuard{write: w, needs: packs, pin: checkpointPin(c.Height), inParts: uint64(len(sealed)) > w.params.MaxBlobSize()}
	g.touches.Add(checkpointMark)
	g.depends.Add(checkpointMark)
	g.check = func(now *bucketState) error {
		if now.checkpoint.object != w.state.checkpoint.object {
			return errStale
		}
		return nil
	}
	r, err := w.storeBytes(ctx, sealed, g, roleCheckpoint.attribute())
	if err != nil {
		return fmt.Errorf("store a checkpoint: %w", err)
	}
	w.bucket.rememberStored(newMember(r.Blob, roleCheckpoint, data))
	return nil
}

// storeBytes stores bytes as a file of the pool, and buys the room for it.
func (w *bucketWrite) storeBytes(ctx context.Context, data []byte, g *blobGuard, attributes ...ledger.Attribute) (*client.FileResult, error) {
	need, err := encodedSize(w.params, uint64(len(data)))
	if err != nil {
		return nil, err
	}
	for try := 1; ; try++ {
		var r *client.FileResult
		cost, err := w.bucket.makeRoom(ctx, need)
		w.cost += cost
		if err == nil {
			r, err = w.bucket.session.StoreFile(ctx, bytes.NewReader(data), int64(len(data)), w.fileOptions(g, attributes...))
		}
		w.bucket.giveRoom(need)
		if err == nil {
			w.cost += r.Cost
		}
		if !isRoomTaken(err) || try == roomTries {
			return r, err
		}
	}
}
