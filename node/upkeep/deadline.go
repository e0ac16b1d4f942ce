package upkeep

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/shard"
)

// What a node does when only a part of a hand-over is left: one in so many.
const (
	hurryPart  = 2  // the move no longer waits for others
	giveUpPart = 5  // it stops moving shards, and reports what it finds missing
	lastPart   = 10 // it reports without looking at its blobs
)

// moment is a point in a hand-over. It has come when both its height and its time have.
type moment struct {
	height uint64
	time   time.Time // zero under rules that count blocks only
}

func (m moment) hasCome(height uint64, now time.Time) bool {
	return height >= m.height && !now.Before(m.time)
}

// deadline is the end of a hand-over, and its length.
type deadline struct {
	end    moment
	blocks uint64
	lasts  time.Duration
}

func deadlineOf(duty ledger.Duty, p ledger.Params) deadline {
	d := deadline{end: moment{height: duty.Deadline}, blocks: p.HandoverBlocks}
	if duty.Until != 0 {
		d.end.time, d.lasts = time.UnixMilli(int64(duty.Until)), time.Duration(p.HandoverTime())*time.Millisecond //nolint:gosec // of a valid state: below 2^63
	}
	return d
}

// before returns the moment at which one in so many parts of the hand-over is left.
func (d deadline) before(part uint64) moment {
	return moment{d.end.height - min(d.end.height, d.blocks/part), d.end.time.Add(-d.lasts / time.Duration(part))} //nolint:gosec // a small constant
}

// awaitMoment waits for a moment, and reports whether it has come. It returns false if ctx or the epoch ends first.
func (k *Keeper) awaitMoment(ctx context.Context, epoch committee.Epoch, m moment) bool {
	for k.chain.Committee().Epoch() == epoch {
		var height uint64
		err := k.chain.Ledger.View(ctx, func(_ ledger.Reader, at uint64) error {
			height = at
			return nil
		})
		if err != nil {
			return false
		}
		if m.hasCome(height, time.Now()) {
			return true
		}
		if k.chain.Ledger.WaitHeight(ctx, height+1) != nil {
			return false
		}
	}
	return false
}

// pulledShards says that the former holders of an epoch's new shards have sent all that they will.
type pulledShards struct {
	epoch committee.Epoch
	lost  []shard.Index // ascending: not handed over, as far as is known
}

func (k *Keeper) notePulled(epoch committee.Epoch, lost []shard.Index) {
	k.pulled.Store(&pulledShards{epoch, slices.Sorted(slices.Values(lost))})
	signal(k.pullEnds)
}

// watchDeadlines reports the shards of each hand-over shortly before its deadline, unless TakeOver has done so. That
// first looks at all blobs, which takes the longer the more there are. watchDeadlines returns when ctx ends.
func (k *Keeper) watchDeadlines(ctx context.Context, wallet *ledgerrpc.Wallet) {
	var again <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-again:
		case <-k.pullEnds:
		}
		again = nil
		if err := k.reportAtLastMoment(ctx, wallet); err != nil && ctx.Err() == nil {
			k.log.WarnContext(ctx, "shards are not reported yet", "err", err)
			again = time.After(reportRetry)
		}
	}
}

func (k *Keeper) reportAtLastMoment(ctx context.Context, wallet *ledgerrpc.Wallet) error {
	t, err := readTakeoverPlan(ctx, k.chain.Ledger, k.self)
	if err != nil || len(t.moves) == 0 || !k.awaitMoment(ctx, t.epoch, t.deadline.before(lastPart)) {
		return err
	}
	t, err = readTakeoverPlan(ctx, k.chain.Ledger, k.self)
	pulled := k.pulled.Load()
	if err != nil || len(t.moves) == 0 || t.epoch != pulled.epoch {
		return err
	}
	if _, err := wallet.Send(ctx, ledger.ReportSync{Node: k.self, Epoch: t.epoch, Lost: pulled.lost}); err != nil {
		return fmt.Errorf("report %d shards: %w", len(t.moves), err)
	}
	k.log.WarnContext(ctx, "shards were reported before all their blobs were checked", "epoch", t.epoch, "shards", len(t.moves), "lost", len(pulled.lost))
	return nil
}
