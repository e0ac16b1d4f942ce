package bucket

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"sync"
	"time"

	"filippo.io/age"
	"golang.org/x/sync/semaphore"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/keyclient"
	"github.com/floe-storage/floe/shard"
)

// ErrNoBucket says that an account has no bucket of that name, or that the bucket is not shared with the reader. It
// matches [fs.ErrNotExist].
var ErrNoBucket = fmt.Errorf("no such bucket: %w", fs.ErrNotExist)

// Config configures the use of buckets. The zero value works.
type Config struct {
	CacheDir string       // the folder for caches, which only the user may read; "": no cache
	Logger   *slog.Logger // nil: no log
	// Owner is the account whose buckets to use. Zero: the session's account.
	Owner ledger.Address
	// MaxIndex limits how many bytes are read to list the files of another account's bucket. 0: 4 GiB.
	MaxIndex int64
	// Admit is called with each blob before anything is paid for it, and can refuse the blob with an error. It may be
	// nil.
	Admit func(context.Context, shard.BlobID) error
	// Anchors is shared by the calls of a server; nil: each call fetches what the cache does not have.
	Anchors *Anchors
	// Writing is called whenever files of a bucket are about to change. It must not block, and may be nil.
	Writing func(*Bucket)
	// Warn is called with what the user should know about a bucket that is written to, such as that most of its room is
	// earlier versions. nil: the Logger gets it.
	Warn func(text string)
	// CheckpointEvery is after how many blobs a writer adds a checkpoint. 0: 128, and more if the bucket is large.
	CheckpointEvery int

	background *backgroundWork // nil: a call that writes also tidies, before it returns
}

// ErrTooLarge says that another account's bucket has more files than Config.MaxIndex allows.
var ErrTooLarge = errors.New("the bucket has too many files to be read here")

// Bucket is a named tree of files.
type Bucket struct {
	cfg      Config
	session  *client.Session
	identity *age.X25519Identity // of the session's account; nil without one
	keys     *keyclient.Client   // gets keys from the network for this account; nil without one
	cache    string              // the path of the cache file
	ctx      context.Context     //nolint:containedctx // for the methods of fs.FS, which have none; it does not end

	writing sync.RWMutex // read-locked while files change, and locked while blobs are deleted without a guard
	buying  sync.Mutex   // held while a call buys room
	tidying tidyState

	// reading is held while the bucket is brought up to date. It guards the two fields below.
	reading      *semaphore.Weighted
	members      map[committee.ObjectID]*poolBlob // the blobs whose objects are known
	cacheIsWhole bool

	// mu guards the fields below.
	mu sync.Mutex
	bucketState
	stored     []*poolBlob     // blobs that were just stored, so that nobody needs to fetch them
	busy       map[string]bool // paths that are being changed
	freed      chan struct{}   // closed when a call releases some of them; nil: nobody waits
	taken      uint64          // encoded bytes of room that running changes need
	noIdleRoom bool            // the account has no storage that cleaning took from the pool
	contested  bool
	warned     map[string]time.Time // when a warning was last given, by its format
}

// List returns the buckets of an account that the session's account may read, ordered by name. If two have the same
// name, a signed one comes first, and then the one with the older anchor. See also [ListHandedOver].
func List(ctx context.Context, s *client.Session, cfg Config) ([]*Bucket, error) {
	all, err := listBuckets(ctx, s, cfg, readOwnAnchor)
	all = slices.DeleteFunc(all, func(b *Bucket) bool { return b.standing() == HandedOver })
	sortByName(all)
	return all, err
}

// listBuckets reads the anchors of an account's pools.
func listBuckets(ctx context.Context, s *client.Session, cfg Config, depth readDepth) ([]*Bucket, error) {
	var identity *age.X25519Identity
	if s.Wallet != nil {
		var err error
		if identity, err = Identity(s.Wallet); err != nil {
			return nil, err
		}
		if cfg.Owner == (ledger.Address{}) {
			cfg.Owner = s.Wallet.Address()
		}
	}
	if cfg.Owner == (ledger.Address{}) {
		return nil, client.ErrNoAccount
	}
	net, err := s.Network(ctx)
	if err != nil {
		return nil, err
	}
	pools, err := ownedPools(ctx, s, cfg.Owner)
	if err != nil {
		return nil, err
	}
	var found []*Bucket
	for _, id := range pools {
		b := newBucket(ctx, s, net.Params.ChainID, id, identity, cfg)
		err := b.read(ctx, depth)
		switch {
		case err == nil:
			found = append(found, b)
		case errors.Is(err, errNoAnchor), errors.Is(err, ErrHandedOver):
		case isUnreadable(err), depth == readAnyAnchor && ctx.Err() == nil: // a stranger's pool must not spoil the list
			b.cfg.Logger.InfoContext(ctx, "left out a pool that is no bucket for this account", "pool", id, "err", err)
		default:
			return nil, err
		}
	}
	return found, nil
}

func isNotFound(err error) bool { return refusedWith(err, ledger.CodeNotFound) }

// Open returns the bucket with a name. The error is [ErrNoBucket] if there is none, and an [*EndedError] if it
// is known to have ended.
func Open(ctx context.Context, s *client.Session, name string, cfg Config) (*Bucket, error) {
	if err := CheckName(name); err != nil {
		return nil, err
	}
	all, err := List(ctx, s, cfg)
	if err != nil {
		return nil, err
	}
	for _, b := range all {
		if b.Name() == name {
			return b, b.Refresh(ctx)
		}
	}
	return nil, explainMissing(ctx, s, name, cfg)
}

func ownedPools(ctx context.Context, s *client.Session, owner ledger.Address) (ids []committee.ObjectID, err error) {
	err = s.Chain().View(ctx, func(r ledger.Reader, _ uint64) error {
		ids = nil
		ledger.AscendOwned(r, owner, ledger.KindPool, committee.ObjectID{}, func(kind ledger.ObjectKind, id committee.ObjectID) bool {
			if kind == ledger.KindPool {
				ids = append(ids, id)
			}
			return kind == ledger.KindPool
		})
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("buckets of %v: %w", owner, err)
	}
	return ids, nil
}

// Name returns the bucket's name.
func (b *Bucket) Name() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.about.name
}

// Owner returns the account that owns the bucket.
func (b *Bucket) Owner() ledger.Address { return b.Pool().Owner }

// Own reports whether the bucket belongs to the session's account. Only the owner can change a bucket.
func (b *Bucket) Own() bool {
	return b.session.Wallet != nil && b.session.Wallet.Address() == b.Owner()
}

// Session returns the session through which the bucket is read and written.
func (b *Bucket) Session() *client.Session { return b.session }

// Public reports whether everybody can read the bucket.
func (b *Bucket) Public() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.about.isPublic()
}

// Readers returns the age recipients that can read the bucket besides its owner.
func (b *Bucket) Readers() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.about.readers)
}

// Keys returns the secret keys that decrypt the contents, as age identities, the newest first. A public bucket has
// none.
func (b *Bucket) Keys() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	var out []string
	for _, k := range b.about.keys {
		out = append(out, k.String())
	}
	return out
}

// Pool returns the bucket's storage pool, with its room and its end, as of the last [Bucket.Refresh].
func (b *Bucket) Pool() ledger.Pool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.pool
}

// Height returns the height of the ledger that the last [Bucket.Refresh] or change has seen.
func (b *Bucket) Height() uint64 { return b.snapshot().height }

// Tree returns the files as of the last [Bucket.Refresh] or change.
func (b *Bucket) Tree() *tree.Tree {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.tree == nil {
		return tree.New(nil)
	}
	return b.tree
}
