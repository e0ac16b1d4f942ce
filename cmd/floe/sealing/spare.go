package sealing

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"filippo.io/age"

	"github.com/floe-storage/floe/access/envelope"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/keyclient"
)

// spareAttribute is the attribute of a blob object that has the spare lock of its file; see [envelope.NewSpare].
const spareAttribute = "floe-lock"

var (
	// ErrNoLock says that a file was not stored under a policy.
	ErrNoLock = errors.New("it was not stored with --policy")
	// ErrNotAuthor says that another account has encrypted a file.
	ErrNotAuthor = errors.New("another account has encrypted it")
	// ErrLockIsCurrent says that a file needs no spare lock.
	ErrLockIsCurrent = errors.New("it opens under the network's current key")
)

// IdentitiesOf is [Account.Identities] for a stored file. If the file's key of the network is retired, they also use the
// spare locks beside the file.
func (t *Account) IdentitiesOf(ctx context.Context, f *client.File) []age.Identity {
	network := t.keys.Identity(ctx)
	network.Spares = func(l envelope.Lock) ([]byte, []string, error) {
		current, err := t.keys.NetworkKey(ctx)
		if err == nil && request.KeyID(current.Public()) == l.Key {
			return nil, nil, nil
		}
		spares, err := t.readSpares(ctx, f)
		if err != nil || len(spares) == 0 {
			return nil, nil, err
		}
		header, err := readHeader(ctx, f)
		return header, spares, err
	}
	return []age.Identity{t.owner, network}
}

// readSpares returns what the objects of a file have as spare locks, whoever owns them.
func (t *Account) readSpares(ctx context.Context, f *client.File) (spares []string, err error) {
	objects, err := t.session.ObjectsOf(ctx, f.ID())
	if err != nil {
		return nil, err
	}
	err = t.session.Ledger.View(ctx, func(r ledger.Reader, _ uint64) error {
		spares = nil
		for _, b := range objects {
			attributes, err := ledger.ReadAttributes(r, b.ID)
			if err != nil {
				return err
			}
			if spare := findSpare(attributes); spare != "" {
				spares = append(spares, spare)
			}
		}
		return nil
	})
	return spares, err
}

func findSpare(attributes []ledger.Attribute) string {
	if i := slices.IndexFunc(attributes, func(a ledger.Attribute) bool { return a.Key == spareAttribute }); i >= 0 {
		return attributes[i].Value
	}
	return ""
}

// readHeader returns the header of a file that floe read decrypts. For any other file, the error is [ErrNoLock].
func readHeader(ctx context.Context, f *client.File) ([]byte, error) {
	if f.Size() < int64(envelope.MagicSize) {
		return nil, ErrNoLock
	}
	var begin bytes.Buffer
	if _, err := f.WriteRange(ctx, &begin, 0, min(envelope.MaxHead, f.Size())); err != nil {
		return nil, err
	}
	if _, marked := envelope.MarkedContent(begin.Bytes(), f.Size()); !marked {
		return nil, ErrNoLock
	}
	return age.ExtractHeader(&begin)
}

// Rekey returns the message that puts a spare lock under the network's current key beside a stored file. Errors:
// [ErrNoLock], [ErrNotAuthor], [ErrLockIsCurrent], and [keyclient.ErrNoKey].
func (t *Account) Rekey(ctx context.Context, object committee.ObjectID) (ledger.Message, error) {
	b, attributes, err := t.session.Object(ctx, object)
	if err != nil {
		return nil, err
	}
	f, err := t.session.OpenFile(ctx, b.BlobID)
	if err != nil {
		return nil, err
	}
	header, err := readHeader(ctx, f)
	if err != nil {
		return nil, err
	}
	locks, err := envelope.Locks(header)
	if err != nil || len(locks) == 0 || locks[0].Network != t.session.Host.Network() {
		return nil, ErrNoLock
	}
	if _, err := age.DecryptHeader(header, t.owner); err != nil {
		return nil, ErrNotAuthor
	}
	current, err := t.keys.NetworkKey(ctx)
	if err != nil {
		return nil, err
	}
	present, _ := locks[0].WithSpare(findSpare(attributes))
	if present.Key == request.KeyID(current.Public()) {
		return nil, ErrLockIsCurrent
	}
	spare, err := envelope.NewSpare(header, locks[0], t.owner, current.Public())
	if err != nil {
		return nil, fmt.Errorf("make a new lock: %w", err)
	}
	return ledger.SetAttributes{Blob: ledger.Object(object), Set: []ledger.Attribute{{Key: spareAttribute, Value: spare}}}, nil
}

// explainLoss adds to an error what helps if the key of a file is dead.
func explainLoss(err error) error {
	if errors.Is(err, keyclient.ErrKeyLost) {
		return cli.WithHint(err, "the account that has encrypted the file still opens it, and floe policy rekey lets the readers in again")
	}
	return err
}
