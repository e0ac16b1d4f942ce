package custody

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/shard"
)

// lostOrders stands for the orders that a node had taken before it was started again. Its confirmations can still certify
// their blobs, and it no longer knows which these are. So it forgets no blob that such an order could call for. That saves a
// write to the disk for each order. The zero value spares nothing.
type lostOrders struct {
	// mu guards the fields below.
	mu     sync.Mutex
	expiry uint64          // height: none of the orders can be fulfilled later
	epoch  committee.Epoch // the confirmations are worth nothing in a later one
	spared map[shard.BlobID]bool
}

// NoteRestart tells the custody that the node may have confirmed blobs for orders before it was started. Call it before
// anything is forgotten.
func (c *Custody) NoteRestart(ctx context.Context) error {
	if c.isStoreEmpty() {
		return nil
	}
	return c.chain.Ledger.View(ctx, func(r ledger.Reader, height uint64) error {
		system, err := ledger.ReadSystem(r)
		if err != nil || !system.TakesOrders() {
			return err
		}
		l := c.lost
		l.mu.Lock()
		defer l.mu.Unlock()
		l.expiry, l.epoch, l.spared = height+ledger.MaxOrderLifetime, system.Epoch, map[shard.BlobID]bool{}
		return nil
	})
}

func (c *Custody) isStoreEmpty() bool {
	for range c.store.Blobs() { //nolint:errcheck // a store that cannot be listed may have blobs, too
		return false
	}
	return true
}

// spareBlob reports whether a lost order may still make an object of a blob, by the ledger at a height. If so, it notes the
// blob for takeSpared.
func (l *lostOrders) spareBlob(r ledger.Reader, height uint64, id shard.BlobID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if height >= l.expiry {
		return false
	}
	system, err := ledger.ReadSystem(r)
	if err == nil && (system.Epoch > l.epoch || ledger.WasDeleted(r, system.Epoch, id)) {
		return false
	}
	l.spared[id] = true
	return true
}

// takeSpared returns the blobs that were spared, once the lost orders have expired at a height.
func (l *lostOrders) takeSpared(height uint64) []shard.BlobID {
	l.mu.Lock()
	defer l.mu.Unlock()
	if height < l.expiry {
		return nil
	}
	ids := slices.Collect(maps.Keys(l.spared))
	clear(l.spared)
	return ids
}
