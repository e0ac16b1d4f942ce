package bucket

import (
	"context"
	"errors"
	"fmt"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/manifest"
)

// roomUnit is the unit in which storage is sold, in bytes. A part of a unit costs as much as a whole one.
const roomUnit = 1 << 20

// neededRoom returns how many encoded bytes a change takes.
func (w *bucketWrite) neededRoom(files []*pendingContent, groups []quiltBatch) (need uint64, err error) {
	for _, c := range files {
		encoded, err := encodedSize(w.params, uint64(w.storedSize(c.size)))
		if err != nil {
			return 0, fmt.Errorf("%s: %w", c.entries[0].Path, err)
		}
		need += encoded
	}
	for _, g := range groups {
		q, err := w.buildQuilt(g, false)
		if err != nil {
			return 0, err
		}
		encoded, err := encodedSize(w.params, uint64(q.quilt.Size()))
		if err != nil {
			return 0, err
		}
		need += encoded
	}
	return need, nil
}

// makeRoom buys the room that contents and quilts need. Without any, it replaces room that another machine has used.
func (w *bucketWrite) makeRoom(ctx context.Context, files []*pendingContent, groups []quiltBatch) error {
	need, err := w.neededRoom(files, groups)
	if err != nil {
		return err
	}
	cost, err := w.bucket.makeRoom(ctx, need)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cost += cost
	w.room += need
	return err
}

// makeRoom buys room until need encoded bytes fit into the pool, besides what other running changes need. It returns
// the cost. The caller must call giveRoom in the end, even after an error.
func (b *Bucket) makeRoom(ctx context.Context, need uint64) (cost uint64, err error) {
	b.buying.Lock()
	defer b.buying.Unlock()
	b.mu.Lock()
	b.taken += need
	all := b.taken
	b.mu.Unlock()
	return b.buyRoom(ctx, all)
}

func (b *Bucket) giveRoom(need uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.taken -= need
}

// roomTries is how often a change tries to buy or use room that others may take.
const roomTries = 10

// isRoomTaken reports whether the network refused a blob because another machine has used the room that was bought
// for it.
func isRoomTaken(err error) bool { return refusedWith(err, ledger.CodePoolFull) }

func refusedWith(err error, code ledger.Code) bool {
	refusal, ok := errors.AsType[*ledger.Error](err)
	return ok && refusal.Code == code
}

// encodedSize returns how much room a file takes. A file that is too large for one blob is stored in parts.
func encodedSize(p shard.Params, size uint64) (uint64, error) {
	if size <= p.MaxBlobSize() {
		return p.EncodedSize(size)
	}
	part := manifest.DefaultPartSize(p)
	count, err := manifest.Count(size, part)
	if err != nil {
		return 0, err
	}
	whole, err := p.EncodedSize(part)
	if err != nil {
		return 0, err
	}
	last, err := p.EncodedSize(size - uint64(count-1)*part)
	if err != nil {
		return 0, err
	}
	const head = 64 // more bytes than the head of a manifest has
	list, err := p.EncodedSize(uint64(count)*shard.BlobIDSize + head)
	return uint64(count-1)*whole + last + list, err
}

// buyRoom buys room until need encoded bytes fit into the pool, and returns the cost.
func (b *Bucket) buyRoom(ctx context.Context, need uint64) (uint64, error) {
	for try := 1; ; try++ {
		messages, price, err := b.planMoreRoom(ctx, need)
		if err != nil || len(messages) == 0 {
			return price, err
		}
		sent, err := b.session.Wallet.Send(ctx, messages...)
		if refusedWith(err, ledger.CodeNotAdjacent) && try < roomTries {
			continue // another machine has extended the pool meanwhile
		}
		if err != nil {
			return 0, fmt.Errorf("buy room for bucket %s: %w", b.Name(), err)
		}
		return price + sent.Fee, nil
	}
}

// planMoreRoom is planRoom once the pool has got back the room that cleaning took from it. The price includes what that has
// cost. The caller holds b.buying.
func (b *Bucket) planMoreRoom(ctx context.Context, need uint64) (messages []ledger.Message, price uint64, err error) {
	for spent := uint64(0); ; {
		messages, price, err = b.planRoom(ctx, need)
		if err != nil || len(messages) == 0 {
			return nil, spent, err
		}
		cost, isReused := b.reuseIdleRoom(ctx, need)
		if !isReused {
			return messages, spent + price, nil
		}
		spent += cost
	}
}

// planRoom returns the messages that buy room until need encoded bytes fit into the pool, and their price without the
// fee. It returns no messages if the bytes fit already.
func (b *Bucket) planRoom(ctx context.Context, need uint64) (messages []ledger.Message, price uint64, err error) {
	var pool ledger.Pool
	var now committee.Epoch
	var params ledger.Params
	err = b.session.Chain().View(ctx, func(r ledger.Reader, _ uint64) (err error) {
		if pool, err = ledger.ReadPool(r, b.Pool().ID); err != nil {
			return err
		}
		sys, err := ledger.ReadSystem(r)
		if err != nil {
			return err
		}
		now = sys.Epoch
		params, err = ledger.ReadParams(r)
		return err
	})
	if err != nil {
		return nil, 0, fmt.Errorf("room of bucket %s: %w", b.Name(), err)
	}
	if pool.End <= now {
		return nil, 0, fmt.Errorf("bucket %s: %w", b.Name(), ErrEnded)
	}
	free := pool.Size - pool.Used
	if need <= free {
		return nil, 0, nil
	}
	more := (need - free + roomUnit - 1) / roomUnit * roomUnit
	if price, err = params.StorageCost(more, uint32(pool.End-now)); err != nil {
		return nil, 0, err
	}
	return []ledger.Message{
		ledger.ReserveStorageFor{Size: more, Start: now, End: pool.End},
		ledger.GrowPool{Pool: ledger.Object(pool.ID), Storage: ledger.Result(0)},
	}, price, nil
}

// ErrEnded says that the time for which a bucket was paid is over.
var ErrEnded = errors.New("the time is over for which it was paid")

// Extend pays for more epochs after the present end.
func (b *Bucket) Extend(ctx context.Context, epochs uint32) error {
	if _, err := b.session.Wallet.Send(ctx, ledger.ExtendPool{Pool: ledger.Object(b.Pool().ID), Epochs: epochs}); err != nil {
		return fmt.Errorf("extend bucket %s: %w", b.Name(), err)
	}
	return b.Refresh(ctx)
}
