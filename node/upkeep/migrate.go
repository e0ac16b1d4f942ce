package upkeep

import (
	"context"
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

// takeoverPlan lists the shards that this node has to take over in an epoch.
type takeoverPlan struct {
	epoch    committee.Epoch
	moves    []repair.Move
	height   uint64 // of the ledger that says this
	deadline deadline
}

// readTakeoverPlan returns the shards that self still has to take over.
func readTakeoverPlan(ctx context.Context, c ledgerrpc.Backend, self committee.NodeID) (takeoverPlan, error) {
	var t takeoverPlan
	err := c.View(ctx, func(r ledger.Reader, height uint64) error {
		duty, err := ledger.ReadDuty(r, self)
		t.epoch, t.height = duty.Epoch, height
		if err != nil || len(duty.Take) == 0 {
			return err
		}
		params, err := ledger.ReadParams(r)
		if err != nil {
			return err
		}
		before, err := ledger.ReadCommitteeAt(r, duty.Epoch-1)
		if err != nil {
			return err
		}
		t.deadline = deadlineOf(duty, params)
		for _, s := range duty.Take {
			t.moves = append(t.moves, repair.Move{Shard: s, From: *before.Holder(s)})
		}
		return nil
	})
	return t, err
}

// migrate pulls the shards of t until all are here or time is up, and returns the shards that were not handed over.
// It returns an error if another epoch begins.
func (k *Keeper) migrate(ctx context.Context, t takeoverPlan) (lost []shard.Index, err error) {
	ctx, span := tracing.Start(ctx, "take over shards")
	span.Count("epoch", int64(t.epoch))
	span.Count("shards", int64(len(t.moves)))
	defer func() {
		span.Count("lost", int64(len(lost)))
		span.End(err)
	}()
	shards := repair.Shards(t.moves)
	within, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() { // returns with within
		defer cancel()
		k.hurried.Store(false)
		if !k.awaitMoment(within, t.epoch, t.deadline.before(hurryPart)) {
			return
		}
		k.hurried.Store(true)
		if k.awaitMoment(within, t.epoch, t.deadline.before(giveUpPart)) {
			k.log.WarnContext(ctx, "the time to take shards over is up", "epoch", t.epoch)
		}
	})
	began := time.Now()
	outcomes, err := k.migrator.Run(within, t.epoch, t.moves)
	late := within.Err() != nil && ctx.Err() == nil && k.chain.Committee().Epoch() == t.epoch
	cancel()
	watching.Wait()
	if err != nil && !late {
		return nil, fmt.Errorf("move %d shards: %w", len(shards), err)
	}
	var unfinished []shard.Index
	for _, o := range outcomes {
		if o.Err != nil {
			unfinished = append(unfinished, o.Shard)
		}
	}
	k.notePulled(t.epoch, unfinished)
	if lost, err = k.migrator.Lost(ctx, t.epoch, outcomes); err != nil {
		return nil, err
	}
	k.notePulled(t.epoch, lost)
	k.log.InfoContext(ctx, "shards were moved here", "epoch", t.epoch, "shards", len(shards), "lost", len(lost), "elapsed", time.Since(began))
	return lost, nil
}
