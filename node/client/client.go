// Package client stores blobs on a Floe network and reads them back.
//
// # Words
//
// To store a blob is to pay for it and to have a quorum of the committee
// confirm that it holds the slivers; the height at which the ledger records
// that is the point of availability. To read a blob is to fetch enough slivers
// of one axis, each checked against the metadata, and to decode them.
//
// # How it works
//
// The ledger says who holds what and what it costs. Slivers travel over one stream per node. After
// a quorum has confirmed, a Store still sends slivers to the slower nodes. A read first asks the
// nodes that hold the blob's own rows, and asks others when those are slow, gone or wrong.
//
// Many small files go into quilts. A file in a quilt is a patch, and is read alone from its own
// columns: see [Client.StoreQuilt] and [Client.OpenQuilt]. A file that is larger than the largest
// blob goes into several blobs and still has one ID: see [Client.StoreFile] and [Client.OpenFile].
// [Client.ExtendFile], [Client.DeleteFile] and [Client.TransferFile] change it with all its parts.
//
// # Invariants
//
// The client believes nothing that a node says: metadata must hash to the blob ID, slivers must
// match the metadata, and confirmations must verify under the member's key.
//
// # Concurrency
//
// A Client is safe for concurrent use.
package client

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/bls"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/exchange"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/manifest"
	"github.com/floe-storage/floe/shard/quilt"
)

var (
	// ErrNotFound says that the ledger knows no living blob of this ID: it was
	// never certified, has expired or was deleted. It matches [fs.ErrNotExist].
	ErrNotFound error = &notExistError{"client: no such blob"}
	// ErrUnavailable says that too few storage nodes answered, or that no node answered for the
	// ledger. The call may work later.
	ErrUnavailable = errors.New("client: too few storage nodes answered")
	// ErrInconsistent says that the blob was encoded wrongly when it was stored. No reader can ever
	// get content from it.
	ErrInconsistent = errors.New("client: the blob was encoded wrongly")
	// ErrDenied says that the network has decided not to keep the blob.
	ErrDenied = errors.New("client: the network has denied the blob")
	// ErrKeyUsed says that StoreOptions.Key has been used for something else.
	ErrKeyUsed = errors.New("client: the key was used for another store")
	// ErrNoAccount says that storing needs an account and none was configured.
	ErrNoAccount = errors.New("client: no account to pay with")
	// ErrClosed says that the client was closed.
	ErrClosed = errors.New("client: closed")
)

// notExistError is an error that matches [fs.ErrNotExist].
type notExistError struct{ text string }

// Error implements error.
func (e *notExistError) Error() string { return e.text }

// Is makes [errors.Is] accept fs.ErrNotExist.
func (e *notExistError) Is(target error) bool { return target == fs.ErrNotExist }

const (
	// defaultMemory is the value of Config.Memory when that is zero.
	defaultMemory = 128 << 20
	// mostOnWay bounds the bytes of slivers in transit, and the bytes that an encoder works with
	// besides the slivers that it holds. More memory would not help.
	mostOnWay = 128 << 20
)

// Config configures a client.
type Config struct {
	Host   *p2p.Host         // required; not closed by the client
	Ledger ledgerrpc.Ledger  // required
	Wallet *ledgerrpc.Wallet // pays for what is stored; nil for reading only
	Logger *slog.Logger      // nil: no log
	// MaxAge is how old the ledger state may be that readers rely on. A permanent blob may still be
	// read for this long after it has ended. 0: one second; negative: the client asks the ledger
	// each time.
	MaxAge time.Duration
	// CacheSize is how many bytes of metadata, slivers and small blobs the client keeps for the
	// next reader. 0: 64 MiB; negative: none.
	CacheSize int64
	// Memory is about how many bytes of memory all blobs in transit may take together. What does
	// not fit waits in files. Storing a blob takes about three and a half times its size. 0: 128
	// MiB.
	Memory int
	// TempDir is the directory for those files; empty for the system's default.
	TempDir string
	// Journal is the directory that records payments and confirmations; created if missing. A Store
	// that was killed and is called again continues from there, and StoreOptions.Key is remembered.
	// Only one client at a time may use the directory. Empty: keys are remembered until Close.
	Journal string
	// Lock makes processes of one account that store the same blob at the same time pay for it
	// once. nil: they notice each other only through the ledger, and may upload the blob several
	// times.
	Lock Locker
}

// Locker keeps processes from working on the same thing at the same time.
type Locker interface {
	// Lock waits until no other process holds the lock of this name, which is short and can be a
	// file name. The caller must call unlock.
	Lock(ctx context.Context, name string) (unlock func(), err error)
}

// Client reads and stores blobs.
type Client struct {
	host   *p2p.Host
	ledger ledgerrpc.Ledger
	wallet *ledgerrpc.Wallet
	log    *slog.Logger

	journal    *paymentJournal
	lock       func(ctx context.Context, name string) (unlock func(), err error)
	files      shard.StreamConfig
	memory     *memoryBudget     // for slivers in transit
	held       *memoryBudget     // for blobs that are stored without files
	standing   nodeStandings     // how fast nodes answer, and which failed lately
	denounced  reportedBlobs     // blobs reported to members lately
	tails      uploadTracker     // uploads, which may continue after Store has returned
	signatures bls.BatchVerifier // of nodes that confirm blobs
	room       roomCheck
	orders     orderPauses
	indexes    recentItems[*quilt.Index]
	manifests  recentItems[*manifest.Manifest]

	directory ledgerCache
	cache     *pieceCache
	checks    sync.Pool                                  // of *shard.Verifier
	checking  *memoryBudget                              // how many verifiers work at a time
	described sharedCalls[shard.BlobID, *shard.Metadata] // metadata being fetched
	fetched   sharedCalls[pieceKey, []byte]              // small blobs being fetched

	// mu guards the fields below.
	mu       sync.Mutex
	exchange *exchange.Client     // nil until the network's shapes are known
	told     *committee.Committee // the host has the addresses of these members
}

// New returns a client. The caller must close it.
func New(cfg Config) (*Client, error) {
	if cfg.Host == nil || cfg.Ledger == nil {
		return nil, errors.New("client: a host and a ledger are needed")
	}
	log := cfg.Logger
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	if cfg.MaxAge == 0 {
		cfg.MaxAge = defaultMaxAge
	}
	if cfg.CacheSize == 0 {
		cfg.CacheSize = defaultCacheSize
	}
	if cfg.Memory <= 0 {
		cfg.Memory = defaultMemory
	}
	journal, err := openJournal(cfg.Journal)
	if err != nil {
		return nil, err
	}
	lock := func(context.Context, string) (func(), error) { return func() {}, nil }
	if cfg.Lock != nil {
		lock = cfg.Lock.Lock
	}
	half := min(cfg.Memory/2, mostOnWay)
	c := &Client{
		journal: journal, lock: lock,
		host: cfg.Host, ledger: cfg.Ledger, wallet: cfg.Wallet, log: log,
		files:  shard.StreamConfig{TempDir: cfg.TempDir, Memory: half, Recycle: true},
		memory: newMemoryBudget(int64(half)), held: newMemoryBudget(int64(cfg.Memory - half)), cache: newPieceCache(cfg.CacheSize),
		checking: newMemoryBudget(int64(runtime.GOMAXPROCS(0))),
	}
	c.directory.client, c.directory.maxAge = c, cfg.MaxAge
	return c, nil
}

// Chain returns the ledger that the client reads and sends to.
func (c *Client) Chain() ledgerrpc.Ledger { return c.ledger }

// Flush waits until no upload is running, including uploads of other calls of Store, or until ctx
// ends.
func (c *Client) Flush(ctx context.Context) error { return c.tails.wait(ctx) }

// Close cancels the uploads that are still running and waits for them. Afterwards, storing and
// reading return [ErrClosed]. A read that has begun loses the work that it shares with other
// readers; its own requests end with its context or its host. Close may be called again.
func (c *Client) Close() error {
	c.tails.close()
	c.described.close()
	c.fetched.close()
	c.room.asking.close()
	c.directory.close()
	return nil
}

// Network is what the ledger says about the network at one height.
type Network struct {
	Height    uint64
	Params    ledger.Params
	System    ledger.System
	Committee *committee.Committee
	// Previous is the committee of the previous epoch. It is set only while shards are handed over:
	// it still has what was certified before the current epoch.
	Previous *committee.Committee
}

// Network asks the ledger for the current epoch, its prices and its committee.
func (c *Client) Network(ctx context.Context) (*Network, error) {
	var n *Network
	began := time.Now()
	err := c.ledger.View(ctx, func(r ledger.Reader, height uint64) (err error) {
		n, err = readNetwork(r, height)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("state of the network: %w", markUnavailable(err))
	}
	c.addCommitteeAddrs(n)
	c.directory.cacheNetwork(n, began)
	return n, nil
}

func readNetwork(r ledger.Reader, height uint64) (*Network, error) {
	n := Network{Height: height}
	var err error
	if n.Params, err = ledger.ReadParams(r); err != nil {
		return nil, err
	}
	if n.System, err = ledger.ReadSystem(r); err != nil {
		return nil, err
	}
	if n.Committee, err = ledger.ReadCommitteeAt(r, n.System.Epoch); err != nil {
		return nil, err
	}
	if isHandingOver(n.System) {
		n.Previous, err = ledger.ReadCommitteeAt(r, n.System.Epoch-1)
	}
	return &n, err
}

// addCommitteeAddrs gives the host the addresses of a network's committees.
func (c *Client) addCommitteeAddrs(n *Network) {
	c.addAddrsOnce(n.Committee)
	if n.Previous != nil {
		c.addAddrs(n.Previous)
	}
}

// isHandingOver reports whether members may lack shards that they have gained.
func isHandingOver(sys ledger.System) bool {
	return sys.Epoch > 1 && (sys.Phase == ledger.PhaseHandover || sys.Deadline != 0)
}

// addAddrsOnce gives the host the addresses of members, unless it has just these.
func (c *Client) addAddrsOnce(members *committee.Committee) {
	c.mu.Lock()
	told := c.told
	c.told = members
	c.mu.Unlock()
	sameAddrs := func(a, b committee.Member) bool {
		return a.NetworkKey == b.NetworkKey && slices.Equal(a.Addrs, b.Addrs)
	}
	if told == members || told != nil && told.Epoch() == members.Epoch() && slices.EqualFunc(told.Members(), members.Members(), sameAddrs) {
		return
	}
	c.addAddrs(members)
}

// addAddrs gives the host the addresses of members. From then on, they are also asked for the ledger, so that a client
// outlives the nodes by which it has joined.
func (c *Client) addAddrs(members *committee.Committee) {
	var ids []p2p.PeerID
	for _, m := range members.Members() {
		c.host.AddAddrs(p2p.PeerID(m.NetworkKey), m.Addrs)
		ids = append(ids, p2p.PeerID(m.NetworkKey))
	}
	if remote, ok := c.ledger.(interface{ Use(peers ...p2p.PeerID) }); ok {
		remote.Use(ids...)
	}
}

// Status returns the strongest living claim to a blob ID. No claim is no error.
func (c *Client) Status(ctx context.Context, id shard.BlobID) (ledger.Status, error) {
	var s ledger.Status
	err := c.ledger.View(ctx, func(r ledger.Reader, _ uint64) (err error) {
		s, err = ledger.ReadStatus(r, id)
		return err
	})
	if err != nil {
		return s, fmt.Errorf("status of blob %v: %w", id, markUnavailable(err))
	}
	return s, nil
}

// markUnavailable adds [ErrUnavailable] to an error that says that nobody answers for the ledger.
// Callers then need to know only one error for what may work later.
func markUnavailable(err error) error {
	switch {
	case !errors.Is(err, ledgerrpc.ErrUnavailable) || errors.Is(err, ErrUnavailable):
		return err
	case errors.Is(err, ledgerrpc.ErrStandstill):
		return fmt.Errorf("%.0w%w", ErrUnavailable, err) // without its text: the nodes do answer
	}
	return fmt.Errorf("%w: %w", ErrUnavailable, err)
}

// exchangeFor returns the client of the stream protocols. It depends on the parameters of the
// encoding, which never change in the life of a network.
func (c *Client) exchangeFor(n *Network) (*exchange.Client, error) {
	if c.tails.isClosing() {
		return nil, ErrClosed
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.exchange == nil {
		c.exchange = exchange.NewClient(c.host, n.Committee.Params())
	}
	return c.exchange, nil
}
