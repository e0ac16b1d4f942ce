package upkeep

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/p2p/tracing"
	"github.com/floe-storage/floe/repair"
	"github.com/floe-storage/floe/shard"
)

const (
	// repairPatience bounds one wait for repairs, so that the node notices the next epoch meanwhile.
	repairPatience = 5 * time.Second
	// reportRetry is how long to wait after a failed report before trying again.
	reportRetry = 2 * time.Second
)

// TakeOver moves the node's new shards here at the start of each epoch. It has the slivers repaired that did not
// arrive, and reports to the ledger when the node holds everything, until ctx ends. The node's account sends the
// reports.
func (k *Keeper) TakeOver(ctx context.Context) error {
	wallet := ledgerrpc.NewWallet(k.chain.Ledger, k.cfg.Account)
	var watching sync.WaitGroup
	defer watching.Wait()
	watching.Go(func() { k.watchDeadlines(ctx, wallet) })
	for {
		var again <-chan time.Time
		err := k.takeShards(ctx)
		if err == nil {
			err = k.reportShards(ctx, wallet)
		}
		if err != nil && ctx.Err() == nil {
			k.log.WarnContext(ctx, "shards are not taken over yet", "err", err)
			again = time.After(reportRetry)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-again:
		case <-k.turned:
		}
	}
}

// takeShards moves the shards here that the node gained with the running epoch, and then looks for lost slivers,
// unless this was already done in this epoch. Until the shards have been moved, even after an error, the repairer
// does not touch them. What it restored would hide that the former holders did not hand them over.
func (k *Keeper) takeShards(ctx context.Context) error {
	t, err := readTakeoverPlan(ctx, k.chain.Ledger, k.self)
	if err != nil || t.epoch == k.scanned || t.epoch != k.chain.Committee().Epoch() { // Turn will follow for a later epoch
		return err
	}
	k.expectShards(t)
	var lost []shard.Index
	if len(t.moves) > 0 {
		if lost, err = k.migrate(ctx, t); err != nil {
			return err
		}
		k.moving.Set(nil, true) // the repairer may have them now, and is still waited for
	}
	if err := k.scanShards(ctx, t.epoch); err != nil {
		return err
	}
	k.lost = lost
	k.moving.Set(nil, false)
	return nil
}

// expectShards notes which shards are about to be moved here.
func (k *Keeper) expectShards(t takeoverPlan) {
	k.moving.Set(repair.Shards(t.moves), len(t.moves) > 0)
	k.awaited.Store(uint32(t.epoch))
}

// isMovingHere reports whether a shard is being moved here, or was gained with an epoch that TakeOver has not handled
// yet.
func (k *Keeper) isMovingHere(s shard.Index) bool {
	near := k.chain.Near()
	if len(near) == 0 || near[0].Epoch() <= committee.Epoch(k.awaited.Load()) {
		return k.moving.Has(s)
	}
	for _, c := range near {
		if c.Epoch()+1 == near[0].Epoch() {
			return c.Holder(s).ID != k.self
		}
	}
	return false
}

// scanShards looks for lost slivers, and notes that this was done in the epoch.
func (k *Keeper) scanShards(ctx context.Context, epoch committee.Epoch) error {
	if err := k.repairer.Scan(ctx); err != nil {
		return fmt.Errorf("look for lost slivers: %w", err)
	}
	k.scanned = epoch
	return nil
}

// reportShards reports the shards gained with the epoch. It first waits until they lack nothing, or time is nearly
// up. It reports only if lost slivers were looked for in the running epoch and the node has not reported yet. If a
// shard still lacks something when time is up, its former holder has not handed over enough either.
func (k *Keeper) reportShards(ctx context.Context, wallet *ledgerrpc.Wallet) error {
	t, err := readTakeoverPlan(ctx, k.chain.Ledger, k.self)
	epoch := k.scanned
	if err != nil || len(t.moves) == 0 || t.epoch != epoch { // Turn will follow for a later epoch
		return err
	}
	shards := repair.Shards(t.moves)
	late := t.deadline.before(giveUpPart).hasCome(t.height, time.Now())
	complaints, err := k.migrator.Complaints(ctx, epoch, shards, k.lost, late)
	if errors.Is(err, repair.ErrMissing) {
		wait, cancel := context.WithTimeout(ctx, repairPatience)
		defer cancel()
		_ = k.repairer.WaitIdle(wait) // new blobs may keep it busy; only what is missing counts
		complaints, err = k.migrator.Complaints(ctx, epoch, shards, k.lost, late)
	}
	if err != nil || ctx.Err() != nil {
		return errors.Join(err, ctx.Err())
	}
	if err := tracing.Do(ctx, "report shards", func(ctx context.Context) error {
		_, err := wallet.Send(ctx, ledger.ReportSync{Node: k.self, Epoch: epoch, Lost: complaints})
		return err
	}); err != nil {
		return fmt.Errorf("report %d shards: %w", len(shards), err)
	}
	k.log.InfoContext(ctx, "shards were taken over", "epoch", epoch, "shards", len(shards), "lost", len(complaints))
	return nil
}
