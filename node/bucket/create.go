package bucket

import (
	"context"
	"errors"
	"fmt"
	"time"

	"filippo.io/age"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/client"
)

var (
	// ErrNotEmpty says that a bucket has files.
	ErrNotEmpty = errors.New("the bucket has files")
	// ErrExists says that the account already has a bucket with that name.
	ErrExists = errors.New("a bucket of that name exists")
)

// CreateOptions configures a new bucket.
type CreateOptions struct {
	Public bool
	// Policy is a policy of the ledger whose readers can open the bucket. Zero: nobody besides the owner, until the
	// bucket is shared.
	Policy committee.ObjectID
	// Epochs is for how many epochs to pay, counting the current one; 0 means 1.
	Epochs uint32
	// Monthly lets the network renew the bucket from the account, as [Bucket.Renew] does; 0: it is paid once.
	// [UsualOptions] has the usual amount.
	Monthly uint64
	// Retention is as for [Bucket.SetRetention]; nil: earlier versions are kept for ever.
	Retention *time.Duration
}

// Create makes an empty bucket. The error is [ErrExists] if the account already has a bucket with that name.
func Create(ctx context.Context, s *client.Session, name string, opt CreateOptions, cfg Config) (*Bucket, error) {
	b, _, err := create(ctx, s, name, opt, cfg)
	return b, err
}

// CreateWith is [Create] and then [Bucket.PutTogether]. It checks the files before it pays for anything. The result has the
// cost of both.
func CreateWith(ctx context.Context, s *client.Session, name string, opt CreateOptions, cfg Config, uploads []Upload, progress func(done, all int64)) (*Bucket, *Result, error) {
	if err := checkUploads(uploads); err != nil {
		return nil, nil, err
	}
	b, cost, err := create(ctx, s, name, opt, cfg)
	if err != nil {
		return nil, nil, err
	}
	result, err := b.PutTogether(ctx, uploads, progress)
	if result != nil {
		result.Cost += cost
	}
	return b, result, err
}

// create makes a pool, and then its anchor, which names the pool. It returns the cost.
func create(ctx context.Context, s *client.Session, name string, opt CreateOptions, cfg Config) (*Bucket, uint64, error) {
	b, err := describeNew(ctx, s, name, opt, cfg)
	if err != nil {
		return nil, 0, err
	}
	net, err := s.Network(ctx)
	if err != nil {
		return nil, 0, err
	}
	messages, epochs, err := b.planPool(net, roomUnit, opt)
	if err != nil {
		return nil, 0, err
	}
	price, err := net.Params.StorageCost(roomUnit, epochs)
	if err != nil {
		return nil, 0, err
	}
	sent, err := s.Wallet.Send(ctx, messages...)
	if err != nil {
		return nil, 0, fmt.Errorf("make bucket %s: %w", name, err)
	}
	b.pool.ID, b.height, b.logged, b.noIdleRoom = sent.Object(1), sent.Height, net.System.LogsPools(), true
	empty := b.snapshot()
	cost, err := b.writeAnchor(ctx, &empty, b.about)
	if err != nil {
		destroyUnused(ctx, s, b.pool.ID)
		return nil, 0, err
	}
	made, err := settleName(ctx, s, name, b.pool.ID, cfg)
	return made, price + sent.Fee + cost, err
}

// destroyUnused tries to destroy a pool that has got no anchor, even if ctx has ended. No list shows such a pool, and the network
// may go on renewing it. The ledger refuses if the anchor has arrived after all.
func destroyUnused(ctx context.Context, s *client.Session, pool committee.ObjectID) {
	const patience = 5 * time.Second
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), patience)
	defer cancel()
	_, _ = s.Wallet.Send(ctx, ledger.DestroyPool{Pool: ledger.Object(pool)}) // the caller has an error to report
}

// settleName returns the new bucket in a pool. If another machine has made a bucket with the same name at the same time, the
// older one stays: if that is the other one, settleName deletes the new one and returns [ErrExists].
func settleName(ctx context.Context, s *client.Session, name string, pool committee.ObjectID, cfg Config) (*Bucket, error) {
	cfg.Owner = s.Wallet.Address()
	oldest, err := Open(ctx, s, name, cfg)
	if err != nil {
		return nil, err
	}
	if oldest.Pool().ID == pool {
		oldest.contested = false // the other machine deletes its own
		return oldest, nil
	}
	made, err := OpenPool(ctx, s, pool, cfg)
	if err == nil {
		err = made.DestroyEmpty(ctx)
	}
	return nil, errors.Join(fmt.Errorf("bucket %s: %w", name, ErrExists), err)
}

// describeNew returns a bucket that is not on the ledger yet. The error is [ErrExists] if the name is taken.
func describeNew(ctx context.Context, s *client.Session, name string, opt CreateOptions, cfg Config) (*Bucket, error) {
	if err := CheckName(name); err != nil {
		return nil, err
	}
	if s.Wallet == nil {
		return nil, client.ErrNoAccount
	}
	if opt.Public && !opt.Policy.IsZero() {
		return nil, errors.New("everybody can read a public bucket, so it has no policy")
	}
	about := &bucketDescription{name: name, format: signedFormat, retention: KeepForever}
	if opt.Retention != nil {
		about.retention = max(*opt.Retention, KeepForever)
	}
	cfg.Owner = s.Wallet.Address()
	all, err := List(ctx, s, cfg)
	if err != nil {
		return nil, err
	}
	for _, b := range all {
		if b.Name() == name {
			return nil, fmt.Errorf("bucket %s: %w", name, ErrExists)
		}
	}
	if !opt.Public {
		key, err := age.GenerateX25519Identity()
		if err != nil {
			return nil, err
		}
		about.keys = []*age.X25519Identity{key}
	}
	identity, err := Identity(s.Wallet)
	if err != nil {
		return nil, err
	}
	b := newBucket(ctx, s, "", committee.ObjectID{}, identity, Config{Logger: cfg.Logger})
	b.about = about
	if !opt.Policy.IsZero() {
		about.policy = b.policyOf(opt.Policy)
		_, err = b.newSealer(ctx, about, identity) // before anything is paid
	}
	return b, err
}
