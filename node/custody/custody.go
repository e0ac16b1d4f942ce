package custody

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/store"
)

const (
	// RegistrationWait is how long an upload may wait for this node to see the blob's registration.
	RegistrationWait = 5 * time.Second
	// releaseStep is how many slivers of a shard that is no longer ours are deleted at a time. Nothing can be stored
	// meanwhile.
	releaseStep = 64
	// forgetStep is how many blobs are deleted at a time. Nothing can be stored meanwhile.
	forgetStep = 64
	// lookStep is how many blobs are looked up on the ledger at a time.
	lookStep = 256
	// deadShare and deadFloor say when to reclaim room although nothing was forgotten: when more than a tenth of the
	// disk is dead. Emptying a segment pays from a fifth on, see [store.Stats].
	deadShare = 10
	deadFloor = 16 << 20
)

var (
	// ErrNoClaim says that the ledger has no living claim of that kind to a blob.
	ErrNoClaim = errors.New("custody: the ledger knows no such claim")
	// ErrUnwanted says that a blob has ended, or was never certified.
	ErrUnwanted = errors.New("custody: the blob has ended")
)

// Custody decides what the node stores and what it forgets.
type Custody struct {
	chain  *Chain
	store  *store.Store
	orders *orderBook
	lost   *lostOrders

	// claims is read-locked while something is stored or confirmed, and write-locked while a blob is forgotten. See
	// Hold.
	claims    sync.RWMutex
	forgotten atomic.Bool // something was forgotten since room was last reclaimed
}

// New returns the custody of the blobs in s. chain and s must outlive it.
func New(chain *Chain, s *store.Store) *Custody {
	return &Custody{chain: chain, store: s, orders: newOrderBook(), lost: &lostOrders{}}
}

// Await waits until this node has seen the registration or the order that calls for a blob. A writer knows of a
// registration a moment before all the nodes do, and sends an order at the same time as the blob. The error is
// [ErrNoClaim] if that takes longer than [RegistrationWait].
func (c *Custody) Await(ctx context.Context, id shard.BlobID, p committee.Persistence) error {
	waiting, cancel := context.WithTimeout(ctx, RegistrationWait)
	defer cancel()
	for {
		ordered := c.orders.nextArrival()
		found, err := c.readClaim(waiting, id, p)
		if found.lives || err != nil {
			return err
		}
		if err := c.awaitNews(waiting, found.height, ordered); err != nil {
			if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
				return ErrNoClaim
			}
			return err
		}
	}
}

// awaitNews waits for a block after the given height, or until ordered is closed.
func (c *Custody) awaitNews(ctx context.Context, height uint64, ordered <-chan struct{}) error {
	block := make(chan error, 1)
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() { block <- c.chain.Ledger.WaitHeight(waiting, height+1) }() // ends with this call
	select {
	case err := <-block:
		return err
	case <-ordered:
		return nil
	}
}

// readClaim returns whether a blob has to be kept with the given persistence, because of the ledger or an order.
func (c *Custody) readClaim(ctx context.Context, id shard.BlobID, p committee.Persistence) (blobClaim, error) {
	found, err := c.chain.readClaim(ctx, id, p)
	if err == nil && !found.lives && !found.refused && p.Deletable {
		size, ordered := c.orders.orderedSize(id, p.Object)
		found.lives = ordered && !c.hasOtherSize(id, size)
	}
	return found, err
}

// Hold keeps a blob from being forgotten until the caller calls release. It returns [ErrNoClaim] if there is no
// living claim to the blob with the given persistence. epoch is the ledger's. Call Hold before storing or confirming
// anything.
func (c *Custody) Hold(ctx context.Context, id shard.BlobID, p committee.Persistence) (epoch committee.Epoch, release func(), err error) {
	c.claims.RLock()
	found, err := c.readClaim(ctx, id, p)
	if err == nil && !found.lives {
		err = ErrNoClaim
	}
	if err != nil {
		c.claims.RUnlock()
		return 0, nil, err
	}
	return found.epoch, c.claims.RUnlock, nil
}

// HoldWanted is Hold for a blob that the ledger has certified, whatever its persistence. Its error is [ErrUnwanted].
func (c *Custody) HoldWanted(id shard.BlobID) (release func(), err error) {
	c.claims.RLock()
	if !c.chain.Wanted(id) {
		c.claims.RUnlock()
		return nil, ErrUnwanted
	}
	return c.claims.RUnlock, nil
}

// Forget deletes the blobs among ids that have no living claim, or are known to be useless. It deletes forgetStep
// blobs at a time. Between its look at the claims and the deletion, nothing of them is stored or confirmed.
func (c *Custody) Forget(ctx context.Context, ids ...shard.BlobID) error {
	for some := range slices.Chunk(ids, forgetStep) {
		if err := c.forgetSome(ctx, some); err != nil {
			return err
		}
	}
	return nil
}

func (c *Custody) forgetSome(ctx context.Context, ids []shard.BlobID) error {
	c.claims.Lock()
	defer c.claims.Unlock()
	gone, err := c.endedBlobs(ctx, ids)
	if err != nil || len(gone) == 0 {
		return err
	}
	c.forgotten.Store(true)
	faults := make([]error, len(gone))
	var deleting sync.WaitGroup
	for i, id := range gone {
		deleting.Go(func() { faults[i] = c.store.DeleteBlob(ctx, id) }) // concurrent deletions share one sync
	}
	deleting.Wait()
	return errors.Join(faults...)
}

// endedBlobs returns the blobs among ids that have ended by the ledger, and that no order calls for.
func (c *Custody) endedBlobs(ctx context.Context, ids []shard.BlobID) (gone []shard.BlobID, err error) {
	err = c.chain.Ledger.View(ctx, func(r ledger.Reader, height uint64) error {
		for _, id := range ids {
			s, err := ledger.ReadStatus(r, id)
			if err != nil {
				return err
			}
			awaited := s.Kind == ledger.StatusNone && (c.isOrdered(id) || c.lost.spareBlob(r, height, id))
			if s.Gone() && !awaited {
				gone = append(gone, id)
			}
		}
		return nil
	})
	return gone, err
}

// ForgetEnded forgets everything here without a living claim. Storing and confirming wait only while something is
// deleted.
func (c *Custody) ForgetEnded(ctx context.Context) error {
	look := func(ids []shard.BlobID) error {
		gone, err := c.endedBlobs(ctx, ids)
		if err != nil {
			return err
		}
		return c.Forget(ctx, gone...)
	}
	var some []shard.BlobID
	for id, err := range c.store.Blobs() {
		if err = errors.Join(err, ctx.Err()); err == nil {
			if some = append(some, id); len(some) < lookStep {
				continue
			}
			err = look(some)
			some = some[:0]
		}
		if err != nil {
			return fmt.Errorf("look for blobs that have ended: %w", err)
		}
	}
	if err := look(some); err != nil {
		return fmt.Errorf("look for blobs that have ended: %w", err)
	}
	return nil
}

// Release deletes what is here of a shard, unless self has to keep it.
func (c *Custody) Release(ctx context.Context, self committee.NodeID, s shard.Index) error {
	for {
		if done, err := c.releaseSome(ctx, self, s); done || err != nil {
			return err
		}
	}
}

// releaseSome deletes a few slivers of a shard that need not be kept. It reports whether nothing is left to delete.
// Nothing is stored between its look at the ledger and the deletion.
func (c *Custody) releaseSome(ctx context.Context, self committee.NodeID, s shard.Index) (done bool, err error) {
	some, _, err := c.store.Stretch(s, store.SliverID{}, releaseStep)
	if err != nil || len(some) == 0 {
		return true, errors.Join(err, ctx.Err())
	}
	c.claims.Lock()
	defer c.claims.Unlock()
	var kept []shard.Index
	if err := c.chain.Ledger.View(ctx, func(r ledger.Reader, _ uint64) (err error) {
		kept, err = ledger.ReadKept(r, self)
		return err
	}); err != nil || slices.Contains(kept, s) {
		return true, err
	}
	c.forgotten.Store(true)
	return false, c.store.DeleteSlivers(ctx, some, len(kept) == 0) // a node without shards needs no metadata
}

// Forgotten reports whether something was forgotten since Reclaim.
func (c *Custody) Forgotten() bool { return c.forgotten.Load() }

// Reclaim gives dead room back to the disk, and returns how many files it has emptied. It does so if something was
// forgotten, or if much of the disk is dead for another reason, such as a crash. After an error the caller may try
// again.
func (c *Custody) Reclaim(ctx context.Context) (files int, err error) {
	s, err := c.store.Stats()
	if err != nil {
		return 0, err
	}
	if !c.forgotten.Swap(false) && s.DeadBytes < deadFloor+s.DiskBytes/deadShare {
		return 0, nil
	}
	if files, err = c.store.Reclaim(ctx); err != nil {
		c.forgotten.Store(true)
	}
	return files, err
}
