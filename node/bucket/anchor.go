package bucket

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/client"
)

// changeTries is how often a change is planned while other machines make its plan stale.
const changeTries = 12

// Share lets the owner of an age identity read the bucket.
func (b *Bucket) Share(ctx context.Context, recipient string) error {
	return b.replaceAnchor(ctx, func(now *bucketState) (*bucketDescription, error) {
		if now.about.isPublic() {
			return nil, errors.New("everybody can read a public bucket")
		}
		return now.about.withReader(recipient)
	})
}

// Unshare removes a reader. A new key encrypts everything that is written from now on. The reader may have kept
// copies of older contents.
func (b *Bucket) Unshare(ctx context.Context, recipient string) error {
	return b.replaceAnchor(ctx, func(now *bucketState) (*bucketDescription, error) { return now.about.withoutReader(recipient) })
}

// KeepForever is the retention of a bucket that keeps earlier versions until somebody cleans it.
const KeepForever time.Duration = -1

// ErrUnsigned says that something needs format 2, which a bucket gets by [Bucket.Adopt].
var ErrUnsigned = errors.New("the bucket has the first format, until its owner adopts it")

// Retention returns for how long the bucket keeps a version after it was replaced or removed, or [KeepForever].
func (b *Bucket) Retention() time.Duration { return b.snapshot().about.retention }

// SetRetention sets for how long the bucket keeps a version after it was replaced or removed. From then on, whatever writes
// to the bucket cleans it now and then. The error is [ErrUnsigned] for a bucket of format 1.
func (b *Bucket) SetRetention(ctx context.Context, keep time.Duration) error {
	if keep < 0 && keep != KeepForever {
		return fmt.Errorf("a retention of %v is negative", keep)
	}
	return b.replaceAnchor(ctx, func(now *bucketState) (*bucketDescription, error) {
		if now.about.retention == keep {
			return now.about, nil
		}
		if !now.about.isSigned() {
			return nil, fmt.Errorf("bucket %s: %w", now.about.name, ErrUnsigned)
		}
		next := *now.about
		next.retention = keep
		return &next, nil
	})
}

// descriptionChange returns the description that a bucket is to have: the same pointer if it has it already.
type descriptionChange func(now *bucketState) (*bucketDescription, error)

// replaceAnchor changes the description and replaces the anchor.
func (b *Bucket) replaceAnchor(ctx context.Context, change descriptionChange) error {
	return b.replaceAnchorFrom(ctx, b.refreshToChange, change)
}

// replaceAnchorFrom is replaceAnchor with the function that reads the bucket. If another machine replaces the anchor first,
// it applies the change to that one.
func (b *Bucket) replaceAnchorFrom(ctx context.Context, refresh func(context.Context) (bucketState, error), change descriptionChange) error {
	for try := 1; ; try++ {
		now, err := refresh(ctx)
		if err != nil {
			return err
		}
		next, err := change(&now)
		if err != nil || next == now.about {
			return err
		}
		if _, err = b.writeAnchor(ctx, &now, next); err == nil {
			return b.Refresh(ctx)
		}
		if isOutrun := isStale(err) || isNotFound(err) || isRoomTaken(err); !isOutrun || try == changeTries {
			return err
		}
	}
}

// writeAnchor stores a new anchor, and returns the cost. The same transaction deletes the old ones, so the ledger refuses it
// if another machine has replaced them.
func (b *Bucket) writeAnchor(ctx context.Context, was *bucketState, about *bucketDescription) (uint64, error) {
	data, err := b.encodeAnchor(ctx, was, about)
	if err != nil {
		return 0, err
	}
	net, err := b.session.Network(ctx)
	if err != nil {
		return 0, err
	}
	need, err := encodedSize(net.Committee.Params(), uint64(len(data)))
	if err != nil {
		return 0, err
	}
	defer b.giveRoom(need)
	cost, err := b.makeRoom(ctx, need)
	if err != nil {
		return cost, err
	}
	r, err := b.session.Store(ctx, data, client.StoreOptions{
		Pool: was.pool.ID, Deletable: true, Attributes: []ledger.Attribute{roleAnchor.attribute()}, Guard: b.guardAnchor(was, about, data),
	})
	if errors.Is(err, errStoredAlready) {
		return cost, nil
	}
	if err != nil {
		return cost, fmt.Errorf("store the description of bucket %s: %w", about.name, err)
	}
	b.rememberStored(newMember(r, roleAnchor, data))
	return cost + r.Cost, nil
}

// errStoredAlready says that an attempt that was thought to be lost has stored the anchor.
var errStoredAlready = errors.New("bucket: the anchor is stored already")

// guardAnchor returns the [client.StoreOptions.Guard] of a new anchor.
func (b *Bucket) guardAnchor(was *bucketState, about *bucketDescription, data []byte) func(context.Context) ([]ledger.Message, error) {
	now, asked := *was, false
	return func(ctx context.Context) (messages []ledger.Message, err error) {
		if asked && was.anchor != nil {
			if err := b.Refresh(ctx); err != nil {
				return nil, err
			}
			now = b.snapshot()
			if bytes.Equal(now.anchor.data, data) {
				return nil, errStoredAlready
			}
			if now.anchor.object != was.anchor.object || now.history.Received != was.history.Received {
				return nil, errStale
			}
		}
		asked = true
		if now.logged && about.isSigned() {
			guard := ledger.GuardPool{Pool: now.pool.ID, Since: now.height, Pin: []byte{pinAnchor}}
			messages = append(messages, guard)
		}
		if was.anchor == nil {
			return messages, nil
		}
		const most = 16 // later changes delete the rest
		old := now.anchors[slices.Index(now.anchors, was.anchor.object):]
		for _, object := range old[:min(len(old), most)] {
			messages = append(messages, ledger.DeleteBlob{Blob: ledger.Object(object)})
		}
		return messages, nil
	}
}

// encodeAnchor signs a description and returns the content of its blob, once it has seen that the owner can read it.
func (b *Bucket) encodeAnchor(ctx context.Context, was *bucketState, next *bucketDescription) (data []byte, err error) {
	about := *next
	if about.isSigned() {
		about.sign(b.session.Wallet, was.pool.ID, was.height)
	}
	sealer, err := b.newSealer(ctx, &about, b.identity)
	if err != nil {
		return nil, err
	}
	if sealer != nil {
		data, err = about.encodePolicyAnchor(sealer, b.identity.Recipient())
	} else {
		data, err = about.encodeAnchor(b.identity.Recipient())
	}
	if err != nil {
		return nil, err
	}
	read, err := readAnchor(data, b.identity, b.policyOf)
	if err != nil {
		return nil, fmt.Errorf("bucket %s stays as it is, because readers would refuse its new description: %w", about.name, err)
	}
	if read.formatText() != about.formatText() || read.signer != about.signer {
		return nil, fmt.Errorf("bucket %s stays as it is, because readers would misread its new description", about.name)
	}
	return data, nil
}
