package console

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/node/admin"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/describe"
	"github.com/floe-storage/floe/node/devnet/controls"
	"github.com/floe-storage/floe/node/httpapi"
	"github.com/floe-storage/floe/shard"
)

// NetworkReader asks the ledger and the storage nodes. [*client.Client] is one.
type NetworkReader interface {
	Network(ctx context.Context) (*client.Network, error)
	FileStatus(ctx context.Context, id shard.BlobID) (*client.FileStatus, error)
	ObjectsOf(ctx context.Context, id shard.BlobID) ([]ledger.Blob, error)
	Object(ctx context.Context, id committee.ObjectID) (ledger.Blob, []ledger.Attribute, error)
	Holdings(ctx context.Context, net *client.Network, blobs []shard.BlobID, patience time.Duration) ([]client.NodeHoldings, error)
	AccountBlobs(ctx context.Context, owner ledger.Address) (*client.AccountBlobs, error)
	Health(ctx context.Context) (*client.Health, error)
}

// Config says what the pages show.
type Config struct {
	Network NetworkReader    // required
	Ledger  ledgerrpc.Ledger // required
	// API answers everything that is no page, and decides what the forms of the pages may do. Required.
	API http.Handler
	// Account is the account whose files the first page shows. Zero: none, and the first page shows the network.
	Account ledger.Address
	// Buckets lists the buckets of the account. It may be nil.
	Buckets func(ctx context.Context) ([]*bucket.Bucket, error)
	// EndedBuckets lists the buckets of Account that have ended. It may be nil.
	EndedBuckets func(context.Context) ([]*bucket.EndedError, error)
	// Folders lists the folders of this machine that are kept in step with buckets of Account. It may be nil.
	Folders func() ([]SyncedFolder, error)
	// Access says what the API lets the sender of a request do. Nil: nothing.
	Access func(*http.Request) httpapi.Access
	// Node is the node that serves the pages. Nil: a gateway does.
	Node func(ctx context.Context) (admin.Status, error)
	// Devnet is the state of a test network, and DevnetToken controls it. Nil: it is none.
	Devnet      func(ctx context.Context) (controls.Standing, error)
	DevnetToken string
	// Gift sends money of the test network to an address, and returns how much. Nil: nobody does.
	Gift func(ctx context.Context, to ledger.Address) (uint64, error)
	// LastBlock returns the time of the newest block, so that pages can say that the ledger stands still. It may be nil.
	LastBlock func(ctx context.Context) (time.Time, error)
	Logger    *slog.Logger // nil: no log
}

// visitor is what the sender of a request may do.
type visitor struct {
	httpapi.Access

	controls bool // break the devnet
}

// Console serves the pages.
type Console struct {
	cfg     Config
	holders *holderSampler
	history *historyReader
	devnet  *devnetSampler
	owned   *ownedCache
	live    *liveHub
	network recent[*snapshot]
	health  recent[*client.Health]
	asset   assets
}

// freshNetwork is how old the ledger's height and prices may be. Many pages then share one question.
const freshNetwork = 250 * time.Millisecond

// New returns a console. Its pages follow the network while [Console.Run] runs.
func New(cfg Config) (*Console, error) {
	if cfg.Network == nil || cfg.Ledger == nil || cfg.API == nil {
		return nil, errors.New("console: Network, Ledger and API are needed")
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	c := &Console{cfg: cfg, owned: newOwnedCache(cfg)}
	c.history = newHistoryReader(cfg.Ledger, func() { c.live.wake() })
	c.holders = newHolderSampler(cfg.Network, c.history.addNote)
	if cfg.Devnet != nil {
		c.devnet = newDevnetSampler(cfg.Devnet)
	}
	c.network.load, c.health.load = c.loadNetwork, cfg.Network.Health
	c.live = newLiveHub(c)
	var err error
	c.asset, err = loadAssets()
	return c, err
}

// pageBuilder collects what a page shows.
type pageBuilder func(ctx context.Context, v visit) (*page, error)

// visit is a request for a page, without anything that is not needed to build it.
type visit struct {
	path    string
	name    string // the part of the path after the kind of page
	query   string // encoded
	visitor visitor
}

// builders returns the pages by the first part of their path.
func (c *Console) builders() map[string]pageBuilder {
	all := map[string]pageBuilder{
		"": c.buildHome, "blob": c.buildBlob, "node": c.buildNode, "account": c.buildAccount, "epoch": c.buildEpoch,
		"block": c.buildBlock, "policy": c.buildPolicy, "tx": c.buildTransaction, "network": c.buildNetwork, "search": c.buildSearch,
	}
	if c.cfg.Node != nil {
		all["me"] = c.buildOwnNode
	}
	if c.devnet != nil {
		all["devnet"] = c.buildDevnet
	}
	return all
}

// alone are the pages whose path has no second part.
var alone = []string{"", "network", "search", "me", "devnet"}

// findPage returns the page of a path.
func (c *Console) findPage(path string) (build pageBuilder, name string) {
	kind, name, more := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	build = c.builders()[kind]
	if build == nil || more == slices.Contains(alone, kind) || more && (name == "" || strings.Contains(name, "/")) {
		return nil, ""
	}
	return build, name
}

// ServeHTTP implements [http.Handler].
func (c *Console) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if serve := c.findHandler(r); serve != nil && !c.visitorOf(r).Site {
		serve(w, r)
		return
	}
	c.cfg.API.ServeHTTP(w, r)
}

// findHandler returns nil if a request is for the API. Programs that do not ask for HTML, or for a page's data, get
// the API's answers at every path.
func (c *Console) findHandler(r *http.Request) http.HandlerFunc {
	switch r.Method {
	case http.MethodGet, http.MethodHead:
		if r.URL.Path == livePath && accepts(r, "text/event-stream") {
			return c.live.serve
		}
		if r.URL.Path == pricePath && r.URL.Query().Has("size") {
			return c.servePrice
		}
		if !accepts(r, "text/html") && r.URL.Query().Get("format") != "json" {
			return nil
		}
		if build, name := c.findPage(r.URL.Path); build != nil {
			return func(w http.ResponseWriter, r *http.Request) { c.servePage(w, r, build, name) }
		}
	case http.MethodPost:
		return c.findForm(r)
	}
	return nil
}

func accepts(r *http.Request, kind string) bool {
	return strings.Contains(strings.Join(r.Header.Values("Accept"), ","), kind)
}

// visitorOf returns what the sender of a request may do.
func (c *Console) visitorOf(r *http.Request) (v visitor) {
	if c.cfg.Access != nil {
		v.Access = c.cfg.Access(r)
	}
	v.controls = c.mayControl(r)
	return v
}

// Run follows the network for the pages that are open, until ctx ends.
func (c *Console) Run(ctx context.Context) error {
	c.live.run(ctx)
	return nil
}

// EndStreams ends the streams of events, also later ones. A server that shuts down waits for them, so pass EndStreams
// to RegisterOnShutdown.
func (c *Console) EndStreams() { c.live.end() }

// snapshot is what every page needs to know of the network.
type snapshot struct {
	*client.Network

	now       time.Time
	lastBlock time.Time // zero: not known
}

func (c *Console) readNetwork(ctx context.Context) (snapshot, error) {
	known, err := c.network.get(ctx, freshNetwork)
	if err != nil {
		return snapshot{}, err
	}
	s := *known
	s.now = time.Now()
	return s, nil
}

func (c *Console) loadNetwork(ctx context.Context) (*snapshot, error) {
	var err error
	s := &snapshot{}
	if s.Network, err = c.cfg.Network.Network(ctx); err == nil && c.cfg.LastBlock != nil {
		s.lastBlock, err = c.cfg.LastBlock(ctx)
	}
	return s, err
}

// buildPage builds a page, and warns if the ledger stands still.
func (c *Console) buildPage(ctx context.Context, v visit, build pageBuilder) (*page, error) {
	p, err := build(ctx, v)
	if err != nil || p.status != 0 {
		return p, err
	}
	now, err := c.readNetwork(ctx)
	if err == nil && now.IsStalled(now.lastBlock) && !strings.Contains(p.Says, "stands still") {
		p.Mood = moodBad
		p.Next = strings.TrimSpace(fmt.Sprintf("%s The ledger stands still since %s, so this may be old. It goes on by itself when nodes with two thirds of the stake are back.",
			p.Next, describe.Date(now.lastBlock, now.now)))
	}
	return p, err
}

// memberNamed returns a member by its name or ID; nil if there is none.
func (s snapshot) memberNamed(name string) *committee.Member {
	all := s.Committee.Members()
	for i := range all {
		if all[i].Name == name || all[i].ID.String() == name {
			return &all[i]
		}
	}
	return nil
}
