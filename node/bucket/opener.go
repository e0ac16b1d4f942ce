package bucket

import (
	"context"
	"errors"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/client"
)

const (
	// Freshness is how long changes by others may be missing from a bucket that an [Opener] returns.
	Freshness = time.Second

	maxOpen     = 64       // buckets
	openIndex   = 32 << 20 // for each bucket of another account: about 200,000 files
	openTimeout = time.Minute
)

// Opener opens buckets for a server that answers many requests. It keeps buckets open, and looks for changes by
// others at most once per [Freshness]. Its buckets apply their retention in the background. It is safe for concurrent use.
type Opener struct {
	session *client.Session
	cfg     Config
	flights singleflight.Group

	mu   sync.Mutex // mu guards the fields below.
	open map[openKey]*openBucket
}

// openKey says which bucket is open: the one with a name, or the one in a pool.
type openKey struct {
	owner ledger.Address
	name  string
	pool  committee.ObjectID
}

// stillNames reports whether an open bucket is still the one that the key stands for.
func (k openKey) stillNames(b *Bucket, s *client.Session) bool {
	if !k.pool.IsZero() {
		return true
	}
	if k.owner == (ledger.Address{}) {
		k.owner = s.Wallet.Address()
	}
	return b.Name() == k.name && b.Owner() == k.owner && b.Standing() != HandedOver && !b.Contested()
}

// openBucket is an open bucket, with the times when it was last used and last refreshed.
type openBucket struct {
	bucket      *Bucket
	used, fresh time.Time
}

// NewOpener returns an opener. It ignores the Owner of cfg. A MaxIndex of 0 means 32 MiB here.
func NewOpener(s *client.Session, cfg Config) *Opener {
	if cfg.MaxIndex == 0 {
		cfg.MaxIndex = openIndex
	}
	if cfg.Anchors == nil {
		cfg.Anchors = &Anchors{}
	}
	cfg.background = newBackgroundWork()
	return &Opener{session: s, cfg: cfg, open: map[openKey]*openBucket{}}
}

// Open returns a bucket of an owner. The zero owner stands for the session's account. The errors are the same as for
// the function [Open].
func (o *Opener) Open(ctx context.Context, owner ledger.Address, name string) (*Bucket, error) {
	return o.openShared(ctx, openKey{owner: owner, name: name})
}

// openShared returns a bucket that was refreshed a moment ago. Requests that wait for the same bucket share the work.
func (o *Opener) openShared(ctx context.Context, key openKey) (*Bucket, error) {
	if b := o.recentlyOpened(key, Freshness); b != nil {
		return b, nil
	}
	flight := o.flights.DoChan(key.owner.String()+"/"+key.name+"/"+key.pool.String(), func() (any, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), openTimeout) // others may wait for it too
		defer cancel()
		return o.refreshBucket(ctx, key)
	})
	select {
	case r := <-flight:
		if r.Err != nil {
			return nil, r.Err
		}
		return r.Val.(*Bucket), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Close ends the cleaning that writes have started in the background, and waits for it.
func (o *Opener) Close() { o.cfg.background.close() }

// Forget drops a bucket that was just deleted, so that Open does not return it any more.
func (o *Opener) Forget(owner ledger.Address, name string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.open, openKey{owner: owner, name: name})
}

// recentlyOpened returns an open bucket that was refreshed at most since ago, or nil.
func (o *Opener) recentlyOpened(key openKey, since time.Duration) *Bucket {
	o.mu.Lock()
	defer o.mu.Unlock()
	x := o.open[key]
	if x == nil || time.Since(x.fresh) > since {
		return nil
	}
	x.used = time.Now()
	return x.bucket
}

func (o *Opener) refreshBucket(ctx context.Context, key openKey) (*Bucket, error) {
	const ever = 1 << 62
	b := o.recentlyOpened(key, ever)
	var err error
	if b != nil {
		err = b.Refresh(ctx)
		isDeleted := isNotFound(err) || errors.Is(err, errNoAnchor)
		if err != nil && !isDeleted {
			return nil, err
		}
		if isDeleted || !key.stillNames(b, o.session) { // another may have its name
			b = nil
		}
	}
	if b == nil {
		cfg := o.cfg
		cfg.Owner = key.owner
		if key.pool.IsZero() {
			b, err = Open(ctx, o.session, key.name, cfg)
		} else {
			b, err = OpenPool(ctx, o.session, key.pool, cfg)
		}
		if err != nil {
			return nil, err
		}
	}
	o.rememberBucket(key, b)
	return b, nil
}

// rememberBucket keeps a bucket open. If there are too many, it drops the least recently used one.
func (o *Opener) rememberBucket(key openKey, b *Bucket) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.open[key] == nil && len(o.open) >= maxOpen {
		var oldest openKey
		for k, x := range o.open {
			if o.open[oldest] == nil || x.used.Before(o.open[oldest].used) {
				oldest = k
			}
		}
		delete(o.open, oldest)
	}
	o.open[key] = &openBucket{bucket: b, used: time.Now(), fresh: time.Now()}
}
