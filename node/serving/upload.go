package serving

import (
	"context"
	"errors"
	"iter"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/node/custody"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/exchange"
	"github.com/floe-storage/floe/p2p/wire"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/store"
)

// Upload implements [exchange.Handler]. It keeps what arrived before a fault.
func (h *Handler) Upload(ctx context.Context, from p2p.PeerID, up exchange.UploadHeader, md *shard.Metadata, slivers iter.Seq2[shard.Sliver, error]) (exchange.UploadResult, error) {
	var result exchange.UploadResult
	if err := h.custody.Await(ctx, up.Blob, up.Persistence); err != nil {
		return result, claimError(err)
	}
	defer h.arrivals.begin(up.Blob)()
	b := sliverBatch{handler: h, blob: up.Blob, persistence: up.Persistence}
	if err := b.takeMetadata(ctx, md); err != nil {
		return result, err
	}
	for s, err := range slivers {
		if err == nil {
			err = b.addSliver(ctx, s)
		}
		if err != nil {
			return result, errors.Join(err, b.flush(ctx))
		}
	}
	if err := b.flush(ctx); err != nil {
		return result, err
	}
	result.Stored = b.stored
	h.cfg.Stored(up.Blob, b.pairs)
	if up.Confirm {
		c, err := h.signConfirmation(ctx, up.Blob, up.Persistence)
		if err != nil {
			return result, err
		}
		result.Confirmation = &c
	}
	return result, nil
}

// takeMetadata finds the blob's metadata, verified: in the store, or else as the writer sent it.
func (b *sliverBatch) takeMetadata(ctx context.Context, sent *shard.Metadata) error {
	h := b.handler
	md, err := h.store.Metadata(b.blob)
	switch {
	case err == nil:
		b.md = md
		return claimError(h.custody.CheckOrderedSize(b.blob, b.persistence, md.Size))
	case sent == nil && errors.Is(err, store.ErrNotFound):
		return wire.Errorf(wire.CodeNotFound, "metadata of blob %v", b.blob)
	case sent == nil:
		return err
	}
	if err := sent.Verify(h.params, b.blob); err != nil {
		return err
	}
	if err := h.custody.CheckOrderedSize(b.blob, b.persistence, sent.Size); err != nil {
		return claimError(err)
	}
	b.md, b.unsaved = sent, sent
	if sent.Size <= smallBlob {
		b.fresh = errors.Is(err, store.ErrNotFound)
		return nil
	}
	return b.storeSlivers(ctx, nil)
}

// claimError converts custody's errors about a claim into the wire's.
func claimError(err error) error {
	if errors.Is(err, custody.ErrNoClaim) {
		return errNotRegistered
	}
	if errors.Is(err, custody.ErrOrder) {
		return wire.Errorf(wire.CodeInvalid, "the order names another size than the blob has")
	}
	return err
}

// storeError converts the error of a full disk into the wire's, so that a writer tries again later.
func (h *Handler) storeError(err error) error {
	if errors.Is(err, store.ErrFull) {
		h.log.Warn("disk full: refusing a write", "err", err)
		return wire.DiskFull()
	}
	return err
}

// sliverBatch collects slivers of an upload before they are stored.
type sliverBatch struct {
	handler     *Handler
	blob        shard.BlobID
	persistence committee.Persistence
	md          *shard.Metadata
	unsaved     *shard.Metadata // md, until it is stored
	fresh       bool            // the node had nothing of the blob
	waiting     []shard.Sliver
	shards      []shard.Index // of waiting
	size        int           // bytes waiting
	stored      int
	pairs       []shard.PairIndex
}

// addSliver adds a sliver that the writer sent.
func (b *sliverBatch) addSliver(ctx context.Context, s shard.Sliver) error {
	h := b.handler
	pair := h.params.PairOfSliver(s.Axis, s.Index)
	at := h.params.ShardOf(b.blob, pair)
	if h.chain.Committee().Holder(at).ID != h.cfg.Self {
		return wire.Errorf(wire.CodeWrongShard, "shard %d is not held by this node", at)
	}
	b.pairs = append(b.pairs, pair)
	if !b.fresh {
		has, err := h.store.Has(b.blob, at, s.Axis)
		if err != nil {
			return err
		}
		if has {
			b.stored++
			h.recycleSlivers(s)
			return nil
		}
	}
	b.waiting, b.shards = append(b.waiting, s), append(b.shards, at)
	b.size += len(s.Data)
	if h.gathered.addAndCheckFull(len(s.Data), b.size) {
		return b.flush(ctx)
	}
	return nil
}

// flush verifies and stores the waiting slivers, and empties the batch. If some are bad, it still stores the good
// ones, and returns the error of a bad one.
func (b *sliverBatch) flush(ctx context.Context) error {
	waiting, shards := b.waiting, b.shards
	defer b.handler.gathered.remove(b.size)
	defer b.handler.recycleSlivers(waiting...)
	b.waiting, b.shards, b.size = nil, nil, 0
	var bad error
	var items []shard.StoredSliver
	if len(waiting) > 0 {
		errs, err := b.handler.verifySlivers(ctx, b.md, waiting)
		if err != nil {
			return err
		}
		for i, err := range errs {
			if err != nil {
				bad = err
				continue
			}
			items = append(items, shard.StoredSliver{Shard: shards[i], Sliver: waiting[i]})
		}
	}
	if len(items) == 0 && b.unsaved == nil {
		return bad
	}
	if err := b.storeSlivers(ctx, items); err != nil {
		return err
	}
	b.stored += len(items)
	return bad
}

// storeSlivers stores verified slivers, with the metadata if that is not stored yet.
func (b *sliverBatch) storeSlivers(ctx context.Context, items []shard.StoredSliver) error {
	h := b.handler
	_, release, err := h.custody.Hold(ctx, b.blob, b.persistence)
	if err != nil {
		return claimError(err)
	}
	defer release()
	if err := h.storeError(h.store.PutBlob(ctx, b.blob, b.unsaved, items)); err != nil {
		return err
	}
	b.unsaved, b.fresh = nil, false
	return nil
}

// recycleSlivers gives up the memory of uploaded slivers.
func (h *Handler) recycleSlivers(slivers ...shard.Sliver) {
	if h.cfg.Recycle == nil {
		return
	}
	for _, s := range slivers {
		h.cfg.Recycle(s.Data)
	}
}

// verifySlivers returns the fault of each sliver of a blob, nil for a good one.
func (h *Handler) verifySlivers(ctx context.Context, md *shard.Metadata, slivers []shard.Sliver) ([]error, error) {
	if err := h.verifying.waitForSlot(ctx); err != nil {
		return nil, err
	}
	defer h.verifying.giveBack()
	check, ok := h.checks.Get().(*shard.Verifier)
	if !ok {
		check = shard.NewVerifier(h.params)
	}
	defer h.checks.Put(check)
	return check.Verify(md, slivers), nil
}
