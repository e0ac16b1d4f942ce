package bucket

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"filippo.io/age"
	"golang.org/x/sync/semaphore"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/node/client"
)

// OpenPool returns the bucket in a pool, whoever owns it. The error is [ErrNoBucket] if the pool is no bucket that the
// session's account may read.
func OpenPool(ctx context.Context, s *client.Session, id committee.ObjectID, cfg Config) (*Bucket, error) {
	var identity *age.X25519Identity
	if s.Wallet != nil {
		var err error
		if identity, err = Identity(s.Wallet); err != nil {
			return nil, err
		}
	}
	net, err := s.Network(ctx)
	if err != nil {
		return nil, err
	}
	b := newBucket(ctx, s, net.Params.ChainID, id, identity, cfg)
	err = b.Refresh(ctx)
	if isUnreadable(err) {
		return nil, fmt.Errorf("pool %v: %w", id, ErrNoBucket)
	}
	if err != nil {
		return nil, err
	}
	return b, nil
}

// newBucket returns the bucket in a pool. The caller must read the pool.
func newBucket(ctx context.Context, s *client.Session, chain string, id committee.ObjectID, identity *age.X25519Identity, cfg Config) *Bucket {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	b := &Bucket{
		cfg: cfg, session: s, identity: identity, cache: cfg.cacheFile(chain, id), ctx: context.WithoutCancel(ctx),
		reading: semaphore.NewWeighted(1), warned: map[string]time.Time{},
	}
	b.keys, _ = newKeyClient(s) // without it, policies allow nothing
	b.members, b.cacheIsWhole = loadCache(b.cache)
	cfg.Anchors.addKnownAnchor(id, b.members)
	b.pool.ID = id
	return b
}

// isUnreadable reports whether a pool is no bucket for an account, which can change.
func isUnreadable(err error) bool {
	return errors.Is(err, errNoAnchor) || errors.Is(err, errNotBucket) || errors.Is(err, errNotShared) || isNotFound(err)
}

// OpenPool is the function [OpenPool] for many requests.
func (o *Opener) OpenPool(ctx context.Context, id committee.ObjectID) (*Bucket, error) {
	return o.openShared(ctx, openKey{pool: id})
}
