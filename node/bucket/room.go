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
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/manifest"
)

// roomUnit is the unit in which storage is sold, in bytes. A part of a unit costs as much as a whole one.
const roomUnit = 1 << 20

// neededRoom returns how many encoded bytes a change takes.
func (w *bucketWrite) neededRoom(files []*pendingContent, groups []quiltBatch) (need uint64, err error) {
	for _, c := range files {
		size, err := w.about.encryptedSize(c.size)
		if err != nil {
			return 0, err
		}
		encoded, err := encodedSize(w.params, uint64(size))
		if err != nil {
			return 0, fmt.Errorf("%s: %w", c.entries[0].Path, err)
		}
		need += encoded
	}
	for _, g := range groups {
		q, _, err := w.buildQuilt(g, false)
		if err != nil {
			return 0, err
		}
		encoded, err := encodedSize(w.params, uint64(q.Size()))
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
		messages, price, err := b.planRoom(ctx, need)
		if err != nil || len(messages) == 0 {
			return 0, err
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

// planRoom returns the messages that buy room until need encoded bytes fit into the pool, and their price without the
// fee. It returns no messages if the bytes fit already.
func (b *Bucket) planRoom(ctx context.Context, need uint64) (messages []ledger.Message, price uint64, err error) {
	var pool ledger.Pool
	var now committee.Epoch
	var params ledger.Params
	err = b.session.Ledger.View(ctx, func(r ledger.Reader, _ uint64) (err error) {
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
}

// Create makes an empty bucket. The error is [ErrExists] if the account already has a bucket with that name.
func Create(ctx context.Context, s *client.Session, name string, opt CreateOptions, cfg Config) (*Bucket, error) {
	b, err := describeNew(ctx, s, name, opt, cfg)
	if err != nil {
		return nil, err
	}
	net, err := s.Network(ctx)
	if err != nil {
		return nil, err
	}
	messages, _, err := b.planPool(net, roomUnit, opt)
	if err != nil {
		return nil, err
	}
	sent, err := s.Wallet.Send(ctx, messages...)
	if err != nil {
		return nil, fmt.Errorf("make bucket %s: %w", name, err)
	}
	b.pool.ID = sent.Object(1)
	if err := b.writeAnchor(ctx, b.about); err != nil {
		return nil, err
	}
	return settleName(ctx, s, name, b.pool.ID, cfg)
}

// settleName returns the new bucket in a pool. If another machine has made a bucket with the same name at the same time, the
// older one stays: if that is the other one, settleName deletes the new one and returns [ErrExists].
func settleName(ctx context.Context, s *client.Session, name string, pool committee.ObjectID, cfg Config) (*Bucket, error) {
	oldest, err := Open(ctx, s, name, cfg)
	if err != nil || oldest.Pool().ID == pool {
		return oldest, err
	}
	made, err := OpenPool(ctx, s, pool, cfg)
	if err == nil {
		err = made.Destroy(ctx)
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
	all, err := List(ctx, s, cfg)
	if err != nil {
		return nil, err
	}
	for _, b := range all {
		if b.Name() == name {
			return nil, fmt.Errorf("bucket %s: %w", name, ErrExists)
		}
	}
	about := &bucketDescription{name: name}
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
	keys, err := newKeyClient(s)
	if err != nil {
		return nil, err
	}
	b := &Bucket{
		cfg: cfg, session: s, identity: identity, keys: keys, members: map[committee.ObjectID]*poolBlob{}, about: about, ctx: context.WithoutCancel(ctx),
	}
	if !opt.Policy.IsZero() {
		if opt.Public {
			return nil, errors.New("everybody can read a public bucket, so it has no policy")
		}
		about.policy = b.policyOf(opt.Policy)
		_, err = b.newSealer(ctx, about, identity) // before anything is paid
	}
	return b, err
}

// ErrNotEmpty says that a bucket has files.
var ErrNotEmpty = errors.New("the bucket has files")

// ErrExists says that the account already has a bucket with that name.
var ErrExists = errors.New("a bucket of that name exists")

// encodeAnchor returns the content of the blob that describes the bucket.
func (b *Bucket) encodeAnchor(ctx context.Context, about *bucketDescription) ([]byte, error) {
	sealer, err := b.newSealer(ctx, about, b.identity)
	if err != nil {
		return nil, err
	}
	if sealer != nil {
		return about.encodePolicyAnchor(sealer, b.identity.Recipient())
	}
	return about.encodeAnchor(b.identity.Recipient())
}

// writeAnchor stores a new anchor with the description.
func (b *Bucket) writeAnchor(ctx context.Context, about *bucketDescription) error {
	data, err := b.encodeAnchor(ctx, about)
	if err != nil {
		return err
	}
	net, err := b.session.Network(ctx)
	if err != nil {
		return err
	}
	need, err := encodedSize(net.Committee.Params(), uint64(len(data)))
	if err != nil {
		return err
	}
	defer b.giveRoom(need)
	if _, err := b.makeRoom(ctx, need); err != nil {
		return err
	}
	_, err = b.session.Store(ctx, data, client.StoreOptions{
		Pool: b.Pool().ID, Deletable: true, Attributes: []ledger.Attribute{{Key: roleKey, Value: roleNames[roleAnchor]}},
	})
	if err != nil {
		return fmt.Errorf("store the description of bucket %s: %w", about.name, err)
	}
	return nil
}

// Share lets the owner of an age identity read the bucket.
func (b *Bucket) Share(ctx context.Context, recipient string) error {
	return b.replaceAnchor(ctx, func(d *bucketDescription) (*bucketDescription, error) {
		if d.isPublic() {
			return nil, errors.New("everybody can read a public bucket")
		}
		return d.withReader(recipient)
	})
}

// Unshare removes a reader. A new key encrypts everything that is written from now on. The reader may have kept
// copies of older contents.
func (b *Bucket) Unshare(ctx context.Context, recipient string) error {
	return b.replaceAnchor(ctx, func(d *bucketDescription) (*bucketDescription, error) { return d.withoutReader(recipient) })
}

// replaceAnchor changes the description and replaces the anchor.
func (b *Bucket) replaceAnchor(ctx context.Context, change func(*bucketDescription) (*bucketDescription, error)) error {
	b.writing.Lock()
	defer b.writing.Unlock()
	if err := b.readPool(ctx); err != nil {
		return err
	}
	b.mu.Lock()
	before, old := b.about, b.anchor.object
	b.mu.Unlock()
	next, err := change(before)
	if err != nil || next == before {
		return err
	}
	if err := b.writeAnchor(ctx, next); err != nil {
		return err
	}
	if _, err := b.session.Delete(ctx, old); err != nil {
		return err
	}
	return b.Refresh(ctx)
}

// Extend pays for more epochs after the present end.
func (b *Bucket) Extend(ctx context.Context, epochs uint32) error {
	if _, err := b.session.Wallet.Send(ctx, ledger.ExtendPool{Pool: ledger.Object(b.Pool().ID), Epochs: epochs}); err != nil {
		return fmt.Errorf("extend bucket %s: %w", b.Name(), err)
	}
	return b.Refresh(ctx)
}

// deletionsAtOnce is how many blobs one transaction deletes.
const deletionsAtOnce = 64

// Clean deletes blobs that hold nothing but removed files and earlier versions, if these were replaced before a given
// time. New files can use the room. Clean returns how many blobs it has deleted.
func (b *Bucket) Clean(ctx context.Context, before time.Time) (int, error) {
	b.writing.Lock()
	defer b.writing.Unlock()
	if err := b.Refresh(ctx); err != nil {
		return 0, err
	}
	unneeded := b.Tree().Unneeded(before)
	deleted := 0
	for len(unneeded) > 0 {
		some := unneeded[:min(len(unneeded), deletionsAtOnce)]
		unneeded = unneeded[len(some):]
		messages := make([]ledger.Message, len(some))
		for i, r := range some {
			messages[i] = ledger.DeleteBlob{Blob: ledger.Object(r.Object)}
		}
		if _, err := b.session.ChangeFiles(ctx, messages...); err != nil { // the parts of large files are deleted too
			return deleted, fmt.Errorf("clean bucket %s: %w", b.Name(), err)
		}
		deleted += len(some)
	}
	return deleted, b.Refresh(ctx)
}
