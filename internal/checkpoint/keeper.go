package checkpoint

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/p2p"
)

const (
	// firstPeers is how many remembered peers are dialed first, and firstPatience how long the others wait.
	firstPeers    = 4
	firstPatience = 2 * time.Second
)

// Config says what a client starts from. client.DialConfig explains the fields.
type Config struct {
	Root          light.Root // zero: the client trusts its peers, and nothing is kept
	Genesis       [32]byte
	Bootstrap     []string
	OnlyBootstrap bool
	StateDir      string
	NodeDir       string
	Strict        bool
	Except        p2p.PeerID // a remembered peer that is not dialed: the node that is about to start
	Notice        func(text string)
	Logger        *slog.Logger
}

// Keeper starts a client of the ledger from what earlier ones have saved, and saves what it learns.
type Keeper struct {
	cfg    Config
	dir    string // "": nothing is saved
	start  Record
	host   *p2p.Host
	ledger *ledgerrpc.Client

	mu    sync.Mutex // mu guards the field below.
	forks []fork
}

// dir returns the directory of the client's files; "" if nothing is saved.
func (c *Config) dir() string {
	if c.StateDir == "" || c.Root.IsZero() {
		return ""
	}
	key := sha256.Sum256(fmt.Appendf(nil, "%v %t", c.Root, c.Strict)) // a strict client must not inherit from a lenient one
	return filepath.Join(c.StateDir, "trust", fmt.Sprintf("%x", key[:16]))
}

// recall returns the newer header of the client's record and the node's, and the peers of both.
func (c *Config) recall(chain string) Record {
	saved, local := c.load(c.dir(), chain), c.load(c.NodeDir, chain)
	r := Record{Header: saved.Header, Peers: slices.Concat(local.Peers, saved.Peers)}
	if local.time().After(saved.time()) {
		r.Header = local.Header
	}
	return r
}

// load returns the record in a directory; an empty one if there is none that can be used.
func (c *Config) load(dir, chain string) Record {
	if dir == "" {
		return Record{}
	}
	r, err := Load(dir, chain)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && c.Logger != nil {
		c.Logger.Warn("the saved header cannot be read: starting from the card", "err", err)
	}
	return r
}

// SavedPeers returns an address of each peer that is remembered for a chain, the most promising first.
func SavedPeers(chain string, cfg Config) []string {
	return firstAddrs(groupByPeer(cfg.recall(chain).Peers))
}

func firstAddrs(peers []knownPeer) (addrs []string) {
	for _, p := range peers {
		addrs = append(addrs, p.addrs[0])
	}
	return addrs
}

// Open reads what is saved, and makes a client of the ledger that starts from there. It dials nobody.
func Open(host *p2p.Host, cfg Config) (*Keeper, error) {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Notice == nil {
		cfg.Notice = func(text string) { cfg.Logger.Warn("trust in the ledger needs attention", "notice", text) }
	}
	k := &Keeper{cfg: cfg, host: host, dir: cfg.dir(), start: cfg.recall(host.Network())}
	k.loadForks()
	trust := &ledgerrpc.TrustOptions{Checkpoint: k.start.Header, Forked: k.keepFork}
	if !cfg.Strict {
		trust.Genesis, trust.Resumed = cfg.Genesis, k.tellResumed
	}
	for _, p := range groupByPeer(slices.Concat(k.start.Peers, cfg.Bootstrap)) {
		if p.id != cfg.Except {
			trust.Witnesses = append(trust.Witnesses, p.id)
		}
	}
	var err error
	k.ledger, err = ledgerrpc.NewClient(ledgerrpc.ClientConfig{Host: host, Root: cfg.Root, TrustPeers: cfg.Root.IsZero(), Trust: trust})
	return k, err
}

func (k *Keeper) tellResumed(expired light.Header) {
	k.cfg.Notice(fmt.Sprintf("network %s was last verified as of %s, too long ago to be sure: going on because more than two thirds of its validators of then still sign, and no known node objects",
		k.host.Network(), expired.Time.UTC().Format(time.DateOnly)))
}

// Ledger returns the client. It has peers after Meet.
func (k *Keeper) Ledger() *ledgerrpc.Client { return k.ledger }

// Meet connects to some peers: first to those that answered last time, and then to all that are known. It fails like
// [p2p.Host.ConnectAny].
func (k *Keeper) Meet(ctx context.Context) error {
	remembered := groupByPeer(k.start.Peers)
	remembered = slices.DeleteFunc(remembered, func(p knownPeer) bool { return p.id == k.cfg.Except })
	if k.cfg.OnlyBootstrap || len(remembered) == 0 {
		defer k.remind(remembered) // not before: only the named addresses are to be dialed
		return k.connect(ctx, k.cfg.Bootstrap)
	}
	k.remind(remembered)
	addrs := firstAddrs(remembered) // the host tries the others, too
	brief, cancel := context.WithTimeout(ctx, firstPatience)
	defer cancel()
	if k.connect(brief, addrs[:min(len(addrs), firstPeers)]) == nil {
		return nil
	}
	return k.connect(ctx, slices.Concat(k.cfg.Bootstrap, addrs))
}

func (k *Keeper) remind(peers []knownPeer) {
	for _, p := range peers {
		k.host.AddAddrs(p.id, p.addrs)
	}
	k.start.Remind(k.host)
}

func (k *Keeper) connect(ctx context.Context, addrs []string) error {
	met, err := k.host.ConnectAny(ctx, addrs)
	k.ledger.Use(met...)
	return err
}

// Save saves the client's newest header with the addresses of peers; nil keeps those that were saved. A client works
// without the file, so a failure is only logged.
func (k *Keeper) Save(peers []string) {
	r := Record{Header: k.ledger.Checkpoint(), Peers: peers}
	if k.dir == "" || r.Header == nil {
		return
	}
	if peers == nil {
		r.Peers = k.cfg.load(k.dir, k.host.Network()).Peers
	}
	if err := r.Save(k.dir, k.host.Network()); err != nil {
		k.cfg.Logger.Warn("the newest verified header is not saved", "err", err)
	}
}
