package serving

import (
	"context"
	"errors"
	"iter"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/exchange"
	"github.com/floe-storage/floe/p2p/wire"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/store"
)

// syncBatch is how many slivers of a shard are looked up together on the disk and the ledger. Neither is held open
// while a peer reads.
const syncBatch = 256

// SyncShard implements [exchange.Handler]. A peer that holds shards, or is about to, gets what is here of any shard,
// as far as its blobs are certified and have not ended.
func (h *Handler) SyncShard(ctx context.Context, from p2p.PeerID, at shard.Index, first shard.BlobID, reserve exchange.Reserve) iter.Seq2[exchange.ShardSliver, error] {
	return func(yield func(exchange.ShardSliver, error) bool) {
		if err := h.checkTakesOver(ctx, from); err != nil {
			yield(exchange.ShardSliver{}, err)
			return
		}
		for next := (&store.SliverID{Blob: first}); next != nil; {
			found, after, err := h.store.Stretch(at, *next, syncBatch)
			if err == nil {
				found, err = h.filterAvailable(ctx, found)
			}
			if err != nil {
				yield(exchange.ShardSliver{}, err)
				return
			}
			next = after
			for _, id := range found {
				s, _, err := h.readSliver(ctx, id.Blob, at, id.Axis, reserve)
				if errors.Is(err, store.ErrNotFound) {
					continue // it was just removed
				}
				if !yield(exchange.ShardSliver{Blob: id.Blob, Sliver: s}, err) || err != nil {
					return
				}
			}
		}
	}
}

// filterAvailable leaves out slivers that need not be kept.
func (h *Handler) filterAvailable(ctx context.Context, found []store.SliverID) (wanted []store.SliverID, err error) {
	err = h.chain.Ledger.View(ctx, func(r ledger.Reader, _ uint64) error {
		for _, id := range found {
			s, err := ledger.ReadStatus(r, id.Blob)
			if err != nil {
				return err
			}
			if s.Available() {
				wanted = append(wanted, id)
			}
		}
		return nil
	})
	return wanted, err
}

// checkTakesOver refuses a peer that has no shards to take over.
func (h *Handler) checkTakesOver(ctx context.Context, from p2p.PeerID) error {
	return h.chain.Ledger.View(ctx, func(r ledger.Reader, _ uint64) error {
		ok, err := ledger.ReadTaker(r, from)
		if err == nil && !ok {
			err = wire.Errorf(wire.CodeWrongShard, "not a member")
		}
		return err
	})
}
