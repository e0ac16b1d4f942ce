package bucket

import (
	"context"
	"fmt"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
)

// Room that a pool gives up is paid until the pool's end of that day. It becomes idle storage of the account, which is not
// renewed. When the bucket grows, it takes such storage back before it buys any.

// shrink gives up the room that no blob and no running change of this machine needs, if that is at least least bytes. It
// returns how much it has given up.
func (b *Bucket) shrink(ctx context.Context, least uint64) (uint64, error) {
	b.buying.Lock()
	defer b.buying.Unlock()
	b.mu.Lock()
	pool, needed := b.pool, max(b.pool.Used+b.taken, 1)
	b.mu.Unlock()
	free := (pool.Size - min(needed, pool.Size)) / roomUnit * roomUnit
	if free < max(least, roomUnit) {
		return 0, nil
	}
	_, err := b.session.Wallet.Send(ctx, ledger.ShrinkPool{Pool: ledger.Object(pool.ID), Size: free})
	if isRoomTaken(err) || refusedWith(err, ledger.CodeBadSize) { // by another machine
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("give up free room: %w", err)
	}
	return free, b.Refresh(ctx)
}

func (b *Bucket) mayHaveIdleRoom() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return !b.noIdleRoom && (!b.logged || b.history.Deleted > 0)
}

// reuseIdleRoom adds idle storage to the pool so that need bytes may fit. It returns the cost, and whether there was any.
func (b *Bucket) reuseIdleRoom(ctx context.Context, need uint64) (cost uint64, isReused bool) {
	if !b.mayHaveIdleRoom() {
		return 0, false
	}
	pool, idle, err := findIdleRoom(ctx, b.session.Chain(), b.Pool().ID)
	if err == nil && !idle.ID.IsZero() {
		const step = 8 // it takes an eighth of the pool at once, so that most changes need no transaction for it
		lacking := max(need-min(need, pool.Size-pool.Used), pool.Size/step, 1)
		if cost, err = b.growFrom(ctx, pool, idle, min((lacking+roomUnit-1)/roomUnit*roomUnit, idle.Size)); err == nil {
			return cost, true
		}
	}
	if err != nil {
		b.cfg.Logger.InfoContext(ctx, "buying room, since idle storage cannot be used", "err", err)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.noIdleRoom = true
	return 0, false
}

// findIdleRoom returns a pool, and storage of its owner that looks as if it came from there. The storage has no ID if there
// is none.
func findIdleRoom(ctx context.Context, chain ledgerrpc.Ledger, id committee.ObjectID) (pool ledger.Pool, idle ledger.Storage, err error) {
	const most = 64 // resources that it looks at
	err = chain.View(ctx, func(r ledger.Reader, _ uint64) (err error) {
		idle = ledger.Storage{}
		sys, err := ledger.ReadSystem(r)
		if err != nil {
			return err
		}
		if pool, err = ledger.ReadPool(r, id); err != nil {
			return err
		}
		seen := 0
		ledger.AscendOwned(r, pool.Owner, ledger.KindStorage, committee.ObjectID{}, func(kind ledger.ObjectKind, id committee.ObjectID) bool {
			if kind != ledger.KindStorage {
				return false
			}
			var s ledger.Storage
			s, err = ledger.ReadStorage(r, id)
			if err == nil && s.Start == pool.Start && sys.Epoch < s.End && s.End <= pool.End && s.Size%roomUnit == 0 {
				idle = s
			}
			seen++
			return err == nil && idle.ID.IsZero() && seen < most
		})
		return err
	})
	return pool, idle, err
}

// growFrom adds size bytes of idle storage to the pool, and buys the epochs that it lacks. It returns the cost.
func (b *Bucket) growFrom(ctx context.Context, pool ledger.Pool, idle ledger.Storage, size uint64) (cost uint64, err error) {
	var messages []ledger.Message
	part := ledger.Object(idle.ID)
	if size < idle.Size {
		messages, part = append(messages, ledger.SplitStorageBySize{Storage: part, Size: idle.Size - size}), ledger.Result(0)
	}
	if idle.End < pool.End {
		net, err := b.session.Network(ctx)
		if err != nil {
			return 0, err
		}
		if cost, err = net.Params.StorageCost(size, uint32(pool.End-idle.End)); err != nil {
			return 0, err
		}
		later := ledger.Result(uint16(len(messages)))
		messages = append(messages, ledger.ReserveStorageFor{Size: size, Start: idle.End, End: pool.End}, ledger.FuseStorage{First: part, Second: later})
	}
	sent, err := b.session.Wallet.Send(ctx, append(messages, ledger.GrowPool{Pool: ledger.Object(pool.ID), Storage: part})...)
	return cost + sent.Fee, err
}
