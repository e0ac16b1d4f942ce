package upkeep

import (
	"context"
	"fmt"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/shard"
)

// Answer denies untrue complaints on the ledger, until ctx ends: complaints that this node has not handed over
// shards, although it has all of them. A node pays for complaints that it does not deny by the end of the epoch. The
// node's account sends the answers.
func (k *Keeper) Answer(ctx context.Context) error {
	wallet := ledgerrpc.NewWallet(k.chain.Ledger, k.cfg.Account)
	for {
		var again <-chan time.Time
		if err := k.answerComplaints(ctx, wallet); err != nil && ctx.Err() == nil {
			k.log.WarnContext(ctx, "complaints are not answered yet", "err", err)
			again = time.After(reportRetry)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-again:
		case <-k.accused:
		}
	}
}

func (k *Keeper) answerComplaints(ctx context.Context, wallet *ledgerrpc.Wallet) error {
	var epoch committee.Epoch
	var open []shard.Index // ascending
	if err := k.chain.Ledger.View(ctx, func(r ledger.Reader, _ uint64) error {
		sys, err := ledger.ReadSystem(r)
		if err != nil {
			return err
		}
		all, err := ledger.ReadComplaints(r)
		for _, c := range all {
			if c.From == k.self && !c.Denied {
				open = append(open, c.Shard)
			}
		}
		epoch = sys.Epoch
		return err
	}); err != nil || len(open) == 0 {
		return err
	}
	missing, _, err := k.migrator.Missing(ctx, epoch, open)
	if err != nil {
		return fmt.Errorf("look whether shards are whole: %w", err)
	}
	var whole []shard.Index
	for i, s := range open {
		if missing[i] == 0 {
			whole = append(whole, s)
		}
	}
	k.log.WarnContext(ctx, "others say that they did not get shards from here", "epoch", epoch, "shards", open, "denied", whole)
	if len(whole) == 0 {
		return nil
	}
	if _, err := wallet.Send(ctx, ledger.AnswerComplaints{Node: k.self, Epoch: epoch, Shards: whole}); err != nil {
		return fmt.Errorf("deny complaints about %d shards: %w", len(whole), err)
	}
	return nil
}
