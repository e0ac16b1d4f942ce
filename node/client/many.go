package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"sync"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/shard"
)

const (
	// manyAtOnce is how many blobs of a StoreMany share their transactions. One transaction has
	// room for the two messages of each registration, and one for all certificates.
	manyAtOnce = 32
	// batchBytes is about how many bytes the blobs of a batch have at most.
	batchBytes = 4 << 20
	// manyBatches is how many batches are stored at a time, and manyBytes about how many bytes of
	// blobs they have together. While some wait for a block, others keep the processors busy.
	manyBatches = 6
	manyBytes   = 16 << 20
)

// Item is one of many blobs to store.
type Item struct {
	Content io.Reader
	Size    int64        // bytes of Content; all of it must be known
	More    *ItemOptions // nil for none
}

// ItemOptions are the options of one of many blobs.
type ItemOptions struct {
	// Attributes are put on the blob object, besides the Attributes of StoreOptions.
	Attributes []ledger.Attribute
	// Guard replaces the Guard of StoreOptions, unless it is nil.
	Guard func(ctx context.Context) ([]ledger.Message, error)
}

// Outcome is the result of storing one of many blobs. Either Result or Err is set.
type Outcome struct {
	Result *StoreResult
	Err    error
}

// StoreMany stores many blobs with the same options and yields the outcome of each, in their order.
// Neighbors share their transactions, and several batches are stored at a time, so that many small
// blobs take hardly longer than one. At most a few megabytes of them are in memory. If one blob
// fails, the others are still stored. If the caller breaks out early, StoreMany first finishes the
// blobs already in flight. After an interruption, StoreMany does not pay again for blobs that were
// paid for, unless Force is set.
//
// A Pool must have room for all blobs. Key, Storage and ReuseResources must not be set.
func (c *Client) StoreMany(ctx context.Context, items iter.Seq[Item], opt StoreOptions) iter.Seq[Outcome] {
	opt.Progress = serializeProgress(opt.Progress)
	return func(yield func(Outcome) bool) {
		resumed := sync.OnceValue(func() error { return c.resumeBatches(ctx) })
		m := &bulkStore{client: c, ctx: ctx, yield: yield, store: func(runs []*storeRun) []error {
			if err := resumed(); err != nil { // the ledger does not yet have all that was paid for
				return repeatError(fmt.Errorf("resume what was sent: %w", err), len(runs))
			}
			return c.storeTogether(ctx, runs)
		}}
		m.storeAll(items, opt)
	}
}

// repeatError returns one error for each of n blobs.
func repeatError(err error, n int) []error { return slices.Repeat([]error{err}, n) }

// bulkStore carries out one StoreMany or CostMany.
type bulkStore struct {
	client *Client
	ctx    context.Context //nolint:containedctx // of one call
	yield  func(Outcome) bool
	store  func(different []*storeRun) []error // stores the blobs of a batch; called by several goroutines
	batch  *blobBatch                          // the batch that takes new blobs; nil: none
	sent   orderedTasks[*blobBatch]
	under  []*blobBatch // the batches of sent, in its order
}

// storeAll stores the items and yields what became of each.
func (m *bulkStore) storeAll(items iter.Seq[Item], opt StoreOptions) {
	m.sent = orderedTasks[*blobBatch]{most: manyBatches, room: manyBytes}
	defer m.sent.wait()
	for item := range items {
		if !m.addItem(item, opt) {
			return
		}
	}
	if m.sendBatch() {
		m.yieldFinished(func() bool { return false })
	}
}

// blobBatch is a number of blobs that share their transactions.
type blobBatch struct {
	blobs []*storeRun // nil: it failed before it began
	out   []Outcome
	bytes int64
}

// hasBlob reports whether a blob is in the batch.
func (b *blobBatch) hasBlob(id shard.BlobID) bool {
	return slices.ContainsFunc(b.blobs, func(s *storeRun) bool { return s != nil && s.md != nil && s.result.BlobID == id })
}

// addItem encodes a blob, adds it to the batch, and sends the batch once it is full. It returns
// false if the caller has stopped.
func (m *bulkStore) addItem(item Item, opt StoreOptions) bool {
	if m.batch == nil {
		m.batch = new(blobBatch)
	}
	b := m.batch
	if !m.yieldFinished(func() bool { return !m.sent.isNextReady() && !m.sent.isFull(b.bytes+max(item.Size, 0)) }) {
		return false
	}
	var net *Network
	if i := slices.IndexFunc(b.blobs, func(s *storeRun) bool { return s != nil }); i >= 0 {
		net = b.blobs[i].net
	}
	s, err := m.client.encodeItem(m.ctx, net, item, opt)
	b.blobs, b.out, b.bytes = append(b.blobs, s), append(b.out, Outcome{Err: err}), b.bytes+max(item.Size, 0)
	if err == nil && slices.ContainsFunc(m.under, func(o *blobBatch) bool { return o.hasBlob(s.result.BlobID) }) {
		if !m.yieldFinished(func() bool { return false }) { // else it would be paid twice
			return false
		}
	}
	if len(b.blobs) == manyAtOnce || b.bytes >= batchBytes {
		return m.sendBatch()
	}
	return true
}

// sendBatch sends the batch. It returns false if the caller has stopped.
func (m *bulkStore) sendBatch() bool {
	b := m.batch
	if b == nil {
		return true
	}
	if !m.yieldFinished(func() bool { return !m.sent.isFull(b.bytes) }) {
		return false
	}
	m.batch = nil
	m.under = append(m.under, b)
	m.sent.begin(b.bytes, func() *blobBatch {
		m.storeBatch(b.blobs, b.out)
		return b
	})
	return true
}

// yieldFinished waits for batches, the oldest first, and yields their outcomes, until no batch is
// left or enough returns true. It returns false if the caller has stopped.
func (m *bulkStore) yieldFinished(enough func() bool) bool {
	for !enough() {
		b, ok := m.sent.next()
		if !ok {
			return true
		}
		m.under = m.under[1:]
		for _, o := range b.out {
			if !m.yield(o) {
				return m.abandonBatch()
			}
		}
	}
	return true
}

// abandonBatch releases the batch that was not sent.
func (m *bulkStore) abandonBatch() bool {
	if m.batch != nil {
		m.client.leaveBatch(m.batch.blobs, m.batch.out)
	}
	return false
}

// encodeItem encodes one of many blobs. net is the network, or nil if it is not known.
func (c *Client) encodeItem(ctx context.Context, net *Network, item Item, opt StoreOptions) (*storeRun, error) {
	if opt.Key != "" || opt.ReuseResources || !opt.Storage.IsZero() {
		return nil, fmt.Errorf("%w: not for many blobs at once", ErrOptions)
	}
	if item.Size < 0 {
		return nil, fmt.Errorf("%w: a blob of unknown size among many", ErrOptions)
	}
	if item.More != nil {
		opt.Attributes = slices.Concat(opt.Attributes, item.More.Attributes)
	}
	if item.More != nil && item.More.Guard != nil {
		opt.Guard = item.More.Guard
	}
	s, err := c.beginStore(ctx, net, &opt)
	if err != nil {
		return nil, err
	}
	if err := s.encodeBlob(ctx, item.Content, item.Size); err != nil {
		return s, err
	}
	return s, s.checkAdmitted(ctx)
}

// leaveBatch releases the slivers of a batch.
func (c *Client) leaveBatch(batch []*storeRun, out []Outcome) {
	for i, s := range batch {
		if s == nil || s.source == nil {
			continue
		}
		if err := s.source.removeUser(); err != nil && out[i].Err == nil {
			out[i] = Outcome{Err: err}
		}
	}
}

// storeBatch stores the encoded blobs and sets the outcome of each.
func (m *bulkStore) storeBatch(batch []*storeRun, out []Outcome) {
	defer m.client.leaveBatch(batch, out)
	first := map[shard.BlobID]int{}
	var unlike []int // the position of each different blob in batch
	var runs []*storeRun
	for i, s := range batch {
		if out[i].Err != nil {
			continue
		}
		if _, ok := first[s.result.BlobID]; !ok {
			first[s.result.BlobID] = i
			unlike, runs = append(unlike, i), append(runs, s)
		}
	}
	for k, err := range m.store(runs) {
		if i := unlike[k]; err != nil {
			out[i].Err = err
		} else {
			out[i].Result = batch[i].result
		}
	}
	for i, s := range batch {
		if s == nil || s.md == nil {
			continue
		}
		if same, ok := first[s.result.BlobID]; ok && same != i {
			out[i] = out[same].repeatedOutcome()
		}
	}
}

// repeatedOutcome returns the outcome of storing the same blob once more.
func (o Outcome) repeatedOutcome() Outcome {
	if o.Result != nil {
		o.Result = o.Result.repeatedResult()
	}
	return o
}

// storeTogether stores different blobs and returns the error of each. Blobs that must be registered
// or certified share their transactions.
func (c *Client) storeTogether(ctx context.Context, runs []*storeRun) []error {
	unlock, err := c.lockBlobs(ctx, runs...)
	if err != nil {
		return repeatError(err, len(runs))
	}
	defer unlock()
	errs := make([]error, len(runs))
	var group storeGroup
	for planned := false; !planned; planned = !group.wasOutrun() {
		atOnce(runs, func(i int) { errs[i] = runs[i].planFromLedger(ctx) })
		if group = groupOf(runs, errs); len(group) > 1 {
			group.carryOut(ctx)
		}
	}
	atOnce(runs, func(i int) {
		s := runs[i]
		switch together := len(group) > 1 && slices.Contains(group, s); {
		case errs[i] != nil:
		case !together:
			errs[i] = s.carryOutPlans(ctx)
		case s.err != nil && ctx.Err() == nil && groupFailed(s.err) && (s.anew || len(s.opt.Before) == 0): // else Before would be carried out for each blob
			errs[i] = s.run(ctx)
		default:
			errs[i] = s.err
		}
	})
	return errs
}

// groupOf returns the blobs that can share their transactions. errs has the error of planning for
// each run.
func groupOf(runs []*storeRun, errs []error) (group storeGroup) {
	for i, s := range runs {
		if errs[i] == nil && (s.plan.action == registerObject || s.plan.action == certifyObject) {
			group = append(group, s)
		}
	}
	return group
}

// groupFailed reports whether a blob that could not be stored with the others may be
// stored alone.
func groupFailed(err error) bool {
	return isFinalError(err) || errors.Is(err, errAlone) || errors.Is(err, errOutrun) || errors.Is(err, ErrNotEnoughConfirmations)
}
