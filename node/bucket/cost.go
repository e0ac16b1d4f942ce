package bucket

import (
	"context"
	"crypto/rand"
	"io"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/client"
)

// Cost returns what [Bucket.Put] would do with the files and what it would cost, without storing anything. The real
// cost may be lower if nodes hold unequal numbers of shards, because more money comes back then, or if the
// bucket takes back room that cleaning has freed.
func (b *Bucket) Cost(ctx context.Context, uploads []Upload) (*Result, error) {
	if err := checkUploads(uploads); err != nil {
		return nil, err
	}
	if err := hashUploads(ctx, uploads); err != nil {
		return nil, err
	}
	now, err := b.refreshToChange(ctx)
	if err != nil {
		return nil, err
	}
	plan, err := b.planChange(ctx, &now, uploads)
	if err != nil {
		return nil, err
	}
	result := &plan.result
	if result.Files == 0 {
		return result, nil
	}
	w, err := b.newWrite(ctx, now)
	if err != nil {
		return nil, err
	}
	w.conditions = plan.conditions
	large, groups, err := w.groupContents(plan.contents, plan.loose)
	if err != nil {
		return nil, err
	}
	need, err := w.neededRoom(large, groups)
	if err != nil {
		return nil, err
	}
	room, err := b.costOfRoom(ctx, need)
	if err != nil {
		return nil, err
	}
	result.Cost = room
	for _, c := range large {
		cost, err := w.costOfFile(ctx, c)
		if err != nil {
			return nil, err
		}
		result.Cost += cost
	}
	quilts, err := w.costOfQuilts(ctx, groups)
	result.Cost += quilts
	return result, err
}

// costOfRoom returns the cost of buying room, including the fee.
func (b *Bucket) costOfRoom(ctx context.Context, need uint64) (uint64, error) {
	messages, price, err := b.planRoom(ctx, need)
	if err != nil || len(messages) == 0 {
		return 0, err
	}
	net, err := b.session.Network(ctx)
	if err != nil {
		return 0, err
	}
	return price + net.Params.Fee(ledger.Tx{ChainID: net.Params.ChainID, Messages: messages}), nil
}

// costOfFile returns the cost of storing a large file. It uses random bytes of the same size, which are certainly not
// stored yet.
func (w *bucketWrite) costOfFile(ctx context.Context, c *pendingContent) (uint64, error) {
	size := w.storedSize(c.size)
	changes, attributes, err := w.describeFile(c, false)
	if err != nil {
		return 0, err
	}
	g := w.guardChanges(changes.Changes)
	g.inParts = uint64(size) > w.params.MaxBlobSize()
	opt := w.fileOptions(g, attributes...)
	opt.PoolGrows, opt.Admit = true, nil
	cost, err := w.bucket.session.CostFile(ctx, io.LimitReader(rand.Reader, size), size, opt)
	return totalPaid(cost), err
}

// costOfQuilts returns the cost of storing quilts. Like costOfFile, it uses random bytes.
func (w *bucketWrite) costOfQuilts(ctx context.Context, groups []quiltBatch) (sum uint64, err error) {
	quilts := func(yield func(client.Item) bool) {
		for _, g := range groups {
			var q *builtQuilt
			if q, err = w.buildQuilt(g, false); err != nil {
				return
			}
			item := w.itemOf(q)
			item.Content = io.LimitReader(rand.Reader, item.Size)
			if !yield(item) {
				return
			}
		}
	}
	for cost, fault := range w.bucket.session.CostMany(ctx, quilts, w.storeOptions()) {
		if fault != nil {
			return 0, fault
		}
		sum += totalPaid(cost)
	}
	return sum, err
}

func totalPaid(c client.StoreCost) uint64 { return c.Fee + c.Price + c.Deposit - c.Refund }
