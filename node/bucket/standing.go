package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"filippo.io/age"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/client"
)

// Standing says whether the owner of a bucket's pool has said what the bucket is. Anybody can transfer a pool to any
// account, with a name, readers and keys of their choice.
type Standing uint8

const (
	// Signed says that the owner has signed the bucket's description. Such a bucket has format 2.
	Signed Standing = iota
	// Made says that the owner has made the bucket, with a program that signed nothing.
	Made
	// Unconfirmed says that the bucket is not signed, and the ledger has not recorded who made its pool.
	Unconfirmed
	// HandedOver says that the description is another account's. The bucket has no name until its owner adopts it.
	HandedOver
)

// String returns the standing in a word or two.
func (s Standing) String() string {
	return [...]string{Signed: "signed", Made: "unsigned", Unconfirmed: "unconfirmed", HandedOver: "handed over"}[min(s, HandedOver)]
}

var (
	// ErrHandedOver says that nothing is written to a bucket that another account has made, until its owner adopts it.
	ErrHandedOver = errors.New("another account has handed the bucket over, and its owner has not adopted it")
	// ErrContested says that nothing is written to a bucket while another one of its owner claims the same name.
	ErrContested = errors.New("two buckets have this name, and their owner has not chosen one")
)

func (s *bucketState) standing() Standing {
	isMadeByOther := s.history.Maker != (ledger.Address{}) && s.history.Maker != s.pool.Owner
	switch {
	case s.anchor.height <= s.history.Received:
		return HandedOver
	case s.about.isSigned() && s.about.signer == s.pool.Owner && s.about.pool == s.pool.ID:
		return Signed
	case s.about.isSigned() || isMadeByOther || s.history.Received > 0:
		return HandedOver
	case s.history.Maker == s.pool.Owner:
		return Made
	}
	return Unconfirmed
}

// Standing says whether the bucket is what its owner has made or adopted.
func (b *Bucket) Standing() Standing {
	now := b.snapshot()
	return now.standing()
}

// Contested reports whether another bucket of the owner had the same name and as good a claim, when this one was listed.
func (b *Bucket) Contested() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.contested
}

// sortByName orders buckets by name, the best claim to a name first, and notes which claims are contested.
func sortByName(all []*Bucket) {
	rank := func(b *Bucket) Standing { return min(b.standing(), Made) }
	slices.SortStableFunc(all, func(a, b *Bucket) int {
		return cmp.Or(cmp.Compare(a.Name(), b.Name()), cmp.Compare(rank(a), rank(b)), cmp.Compare(a.anchor.height, b.anchor.height))
	})
	for i := 1; i < len(all); i++ {
		if first, second := all[i-1], all[i]; first.Name() == second.Name() {
			first.contested, second.contested = first.contested || rank(first) == rank(second), true
		}
	}
}

// ListHandedOver returns the buckets that others have transferred to an account, as far as the session's account may read
// them. [List] and [Open] leave them out until [Bucket.Adopt] is called.
func ListHandedOver(ctx context.Context, s *client.Session, cfg Config) ([]*Bucket, error) {
	all, err := listBuckets(ctx, s, cfg, readAnyAnchor)
	return slices.DeleteFunc(all, func(b *Bucket) bool { return b.standing() != HandedOver }), err
}

// refreshToChange refreshes the bucket and returns its state, unless the session's account must not change it.
func (b *Bucket) refreshToChange(ctx context.Context) (bucketState, error) {
	if b.session.Wallet == nil {
		return bucketState{}, client.ErrNoAccount
	}
	if err := b.Refresh(ctx); err != nil {
		return bucketState{}, b.explainIfGone(ctx, err)
	}
	now := b.snapshot()
	if now.pool.Owner != b.session.Wallet.Address() {
		return now, &ledger.Error{Code: ledger.CodeNotOwner, Info: fmt.Sprintf("bucket %s belongs to %v", now.about.name, now.pool.Owner)}
	}
	if now.standing() == HandedOver {
		return now, fmt.Errorf("bucket %s: %w", now.about.name, ErrHandedOver)
	}
	return now, b.requireUncontested(ctx)
}

// explainIfGone says when the bucket has ended, if that is why it could not be read.
func (b *Bucket) explainIfGone(ctx context.Context, err error) error {
	if isNotFound(err) || errors.Is(err, errNoAnchor) {
		return b.explainGone(ctx, err)
	}
	return err
}

// requireUncontested returns [ErrContested] if another bucket still claims the name.
func (b *Bucket) requireUncontested(ctx context.Context) error {
	if !b.Contested() {
		return nil
	}
	all, err := b.listNeighbors(ctx)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(all, func(o *Bucket) bool { return o.pool.ID == b.Pool().ID && !o.contested }) {
		return fmt.Errorf("bucket %s: %w", b.Name(), ErrContested)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.contested = false
	return nil
}

// listNeighbors lists the buckets of the bucket's owner.
func (b *Bucket) listNeighbors(ctx context.Context) ([]*Bucket, error) {
	cfg := b.cfg
	cfg.Owner = b.Owner()
	return List(ctx, b.session, cfg)
}

// Adopt signs the bucket's description with a name, so that it counts as its owner's. It also renames a bucket. From then
// on the bucket has format 2, which programs that know only format 1 do not find.
//
// If the bucket was handed over, it loses its readers, its policy and its retention, and what is written from now on has a
// new key. A public bucket stays public. The error is [ErrExists] if another bucket has the name, unless both have it and
// the other one is not signed: this one then wins.
func (b *Bucket) Adopt(ctx context.Context, name string) error {
	if err := CheckName(name); err != nil {
		return err
	}
	all, err := b.listNeighbors(ctx)
	if err != nil {
		return err
	}
	isClaimant := b.Name() == name && b.Standing() != HandedOver
	for _, o := range all {
		if o.Name() == name && o.pool.ID != b.Pool().ID && (!isClaimant || o.standing() == Signed) {
			return fmt.Errorf("bucket %s: %w", name, ErrExists)
		}
	}
	refresh := func(ctx context.Context) (bucketState, error) {
		err := b.Refresh(ctx)
		return b.snapshot(), err
	}
	return b.replaceAnchorFrom(ctx, refresh, func(now *bucketState) (*bucketDescription, error) { return adopted(now, name) })
}

// adopted returns the description that a bucket has once it is adopted.
func adopted(now *bucketState, name string) (*bucketDescription, error) {
	if now.standing() == Signed && now.about.name == name {
		return now.about, nil
	}
	next := *now.about
	next.name, next.format = name, signedFormat
	if now.standing() != HandedOver {
		return &next, nil
	}
	if now.pins > maxPins/2 { // a few checkpoints later, nobody could read it
		return nil, fmt.Errorf("its pool has %d pinned blobs, which no bucket needs; copy the files into a bucket of your own", now.pins)
	}
	next = bucketDescription{name: name, format: signedFormat, retention: KeepForever}
	if now.about.isPublic() {
		return &next, nil
	}
	if len(now.about.keys) == 0 {
		return nil, errors.New("this account reads the bucket only by its policy; its former owner has to share it with the account first")
	}
	key, err := age.GenerateX25519Identity()
	next.keys = append([]*age.X25519Identity{key}, now.about.keys...)
	return &next, err
}

// warningPause is how long a bucket does not repeat a warning.
const warningPause = time.Hour

// warn tells the user something about the bucket, unless it has said the same a while ago.
func (b *Bucket) warn(ctx context.Context, format string, args ...any) {
	b.mu.Lock()
	isRepeated := time.Since(b.warned[format]) < warningPause
	if !isRepeated {
		b.warned[format] = time.Now()
	}
	b.mu.Unlock()
	switch text := fmt.Sprintf(format, args...); {
	case isRepeated:
	case b.cfg.Warn != nil:
		b.cfg.Warn(text)
	default:
		b.cfg.Logger.WarnContext(ctx, "a bucket needs attention", "why", text)
	}
}
