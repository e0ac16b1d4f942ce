package s3

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/s3/s3error"
)

const (
	smallObject = 1 << 20 // bytes; smaller objects share blobs
	longestWait = 100 * time.Millisecond
	quietTime   = 25 * time.Millisecond // without another change, see waitForMore
	maxBatch    = 600                   // changes that are stored together
	storeTime   = 10 * time.Minute
)

// uploadBatches joins small changes that arrive together, so that their objects share a blob and transactions.
type uploadBatches struct {
	mu     sync.Mutex // mu guards the fields below, and the changes of open batches.
	open   map[*bucket.Bucket]*uploadBatch
	crowds map[*bucket.Bucket]*clientCount // of buckets with changes that are not stored yet, or were a moment ago
}

// clientCount is how many clients change a bucket at the same time. The members of a batch get their answers together,
// and soon send the next changes. A single client waits for nobody.
type clientCount struct {
	now  int // changes that are not stored yet
	most int // of these at a time, since the latest batch was closed
}

// uploadBatch is changes of a bucket that are stored together.
type uploadBatch struct {
	bucket  *bucket.Bucket
	uploads []bucket.Upload
	paths   map[string]bool
	bytes   int64
	more    chan struct{} // has an element if a change was added
	full    chan struct{} // closed when the batch takes no more
	done    chan struct{} // closed when the fields below are set
	result  *bucket.Result
	err     error
}

// storeInBatch stores a change together with others that arrive at the same time. It returns the share of the cost.
func (u *uploadBatches) storeInBatch(ctx context.Context, b *bucket.Bucket, upload bucket.Upload) (cost uint64, err error) {
	batch := u.joinBatch(ctx, b, upload)
	<-batch.done // also if the client has gone: the others need the content
	u.noteStored(b)
	if batch.err != nil {
		return 0, batch.err
	}
	return shareOfCost(batch, upload), nil
}

// noteStored counts a change as stored.
func (u *uploadBatches) noteStored(b *bucket.Bucket) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.crowds[b].now--
}

// countLocked adds a change to the crowd of its bucket, and returns the crowd.
func (u *uploadBatches) countLocked(b *bucket.Bucket) *clientCount {
	c := u.crowds[b]
	if c == nil {
		for other, c := range u.crowds {
			if c.now == 0 {
				delete(u.crowds, other)
			}
		}
		if u.crowds == nil {
			u.crowds = map[*bucket.Bucket]*clientCount{}
		}
		c = &clientCount{}
		u.crowds[b] = c
	}
	c.now++
	c.most = max(c.most, c.now)
	return c
}

// joinBatch adds a change to the open batch of a bucket. If there is none, it begins one.
func (u *uploadBatches) joinBatch(ctx context.Context, b *bucket.Bucket, upload bucket.Upload) *uploadBatch {
	u.mu.Lock()
	defer u.mu.Unlock()
	all := u.countLocked(b)
	batch := u.open[b]
	if batch != nil && batch.paths[tree.Normalize(upload.Path)] { // the same object again: its changes must not be mixed
		u.closeLocked(batch)
		batch = nil
	}
	if batch == nil {
		batch = &uploadBatch{
			bucket: b, paths: map[string]bool{}, more: make(chan struct{}, 1), full: make(chan struct{}), done: make(chan struct{}),
		}
		if u.open == nil {
			u.open = map[*bucket.Bucket]*uploadBatch{}
		}
		u.open[b] = batch
		go u.storeBatch(context.WithoutCancel(ctx), batch) // it ends by itself, and each caller waits for it
	}
	batch.uploads = append(batch.uploads, upload)
	batch.paths[tree.Normalize(upload.Path)] = true
	batch.bytes += upload.Size
	if n := len(batch.uploads); n >= all.most || n == maxBatch || batch.bytes >= 8*smallObject {
		u.closeLocked(batch)
	}
	select {
	case batch.more <- struct{}{}:
	default:
	}
	return batch
}

// closeLocked lets a batch take no more changes.
func (u *uploadBatches) closeLocked(batch *uploadBatch) {
	if u.open[batch.bucket] == batch {
		delete(u.open, batch.bucket)
		close(batch.full)
		u.crowds[batch.bucket].most = u.crowds[batch.bucket].now
	}
}

// storeBatch waits for more changes and then stores a batch.
func (u *uploadBatches) storeBatch(ctx context.Context, batch *uploadBatch) {
	defer close(batch.done)
	u.waitForMore(batch)
	u.mu.Lock()
	u.closeLocked(batch)
	u.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	batch.result, batch.err = putSmall(ctx, batch.bucket, batch.uploads)
}

// putSmall stores small changes with as few transactions as possible. That fails if another process uses the account at
// the same time. The usual way takes longer and does not. It is no way for a condition, which an attempt with an unknown
// outcome may have made false.
func putSmall(ctx context.Context, b *bucket.Bucket, uploads []bucket.Upload) (*bucket.Result, error) {
	r, err := b.PutTogether(ctx, uploads, nil)
	_, final := errors.AsType[*s3error.Error](err) // of a condition
	mayBeStored := errors.Is(err, client.ErrUnavailable) && slices.ContainsFunc(uploads, func(u bucket.Upload) bool { return u.If != nil })
	if err == nil || final || mayBeStored || ctx.Err() != nil || errors.Is(err, bucket.ErrEnded) {
		return r, err
	}
	return b.Put(ctx, uploads, nil)
}

// waitForMore returns when a batch is full or has the whole crowd, when no change has come for a while and half of the crowd
// is there, or after the longest wait. The few who come late wait longer, so that they soon join the others again.
func (u *uploadBatches) waitForMore(batch *uploadBatch) {
	end, quiet := time.NewTimer(longestWait), time.NewTimer(quietTime)
	defer end.Stop()
	defer quiet.Stop()
	for {
		select {
		case <-batch.more:
			quiet.Reset(quietTime)
		case <-quiet.C:
			if u.hasHalf(batch) {
				return
			}
		case <-batch.full:
			return
		case <-end.C:
			return
		}
	}
}

// hasHalf reports whether a batch has half of the crowd.
func (u *uploadBatches) hasHalf(batch *uploadBatch) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return 2*len(batch.uploads) >= u.crowds[batch.bucket].most
}

// shareOfCost returns what a change costs of its batch, by its size.
func shareOfCost(batch *uploadBatch, upload bucket.Upload) uint64 {
	const entry = 512 // bytes, about
	all := batch.bytes + int64(len(batch.uploads))*entry
	return uint64(float64(batch.result.Cost) * float64(upload.Size+entry) / float64(all))
}

// limitLarge returns a function like open. It waits until few other large objects are being sent, which an object is until
// its content is closed. An upload that waits for another one of the same key keeps nobody else waiting.
func (g *Gateway) limitLarge(ctx context.Context, open func() (io.ReadCloser, error)) func() (io.ReadCloser, error) {
	return func() (io.ReadCloser, error) {
		select {
		case g.large <- struct{}{}:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		end := sync.OnceFunc(func() { <-g.large })
		in, err := open()
		if err != nil {
			end()
			return nil, err
		}
		return &limitedContent{in, end}, nil
	}
}

// limitedContent is the content of a large object that is being sent.
type limitedContent struct {
	io.ReadCloser

	end func()
}

// Close implements [io.Closer].
func (c *limitedContent) Close() error {
	c.end()
	return c.ReadCloser.Close()
}

// storeChange stores a change of an object and returns its cost in FROST.
func (q *request) storeChange(b *bucket.Bucket, upload bucket.Upload) (uint64, error) {
	g := q.gateway
	if upload.Size <= smallObject && upload.If == nil {
		return g.batches.storeInBatch(q.Context(), b, upload)
	}
	if upload.Size > smallObject {
		upload.Open = g.limitLarge(q.Context(), upload.Open)
	}
	var r *bucket.Result
	var err error
	if upload.Size <= smallObject {
		r, err = putSmall(q.Context(), b, []bucket.Upload{upload})
	} else {
		r, err = b.Put(q.Context(), []bucket.Upload{upload}, nil)
	}
	if err != nil {
		return 0, err
	}
	return r.Cost, nil
}
