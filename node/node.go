package node

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/floe-storage/floe/buffers"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/comet"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/node/admin"
	"github.com/floe-storage/floe/node/auditor"
	"github.com/floe-storage/floe/node/custody"
	"github.com/floe-storage/floe/node/gossip"
	"github.com/floe-storage/floe/node/keyholder"
	"github.com/floe-storage/floe/node/orders"
	"github.com/floe-storage/floe/node/releaselog"
	"github.com/floe-storage/floe/node/serving"
	"github.com/floe-storage/floe/node/upkeep"
	"github.com/floe-storage/floe/node/verdict"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/exchange"
	"github.com/floe-storage/floe/repair"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/store"
)

// firstEpoch is the epoch in which a network starts.
const firstEpoch = 1

// busyCalls is the number of concurrent reads and writes at which the scrub pauses.
const busyCalls = 8

// Node is a running storage node.
type Node struct {
	cfg    Config
	log    *slog.Logger
	keys   *Keys
	id     committee.NodeID
	params shard.Params

	disk        *diskLimit
	store       *store.Store
	host        *p2p.Host
	comet       *comet.Node
	chain       *custody.Chain
	custody     *custody.Custody
	ledger      *ledgerrpc.Server
	serving     *serving.Handler
	server      *exchange.Server
	keeper      *upkeep.Keeper
	repairer    *repair.Repairer // the keeper's
	gossip      *gossip.Talker
	admin       *admin.Server // nil if it is turned off or could not start
	metrics     *prometheus.Registry
	genesis     ledger.Params
	began       time.Time
	invalidator *verdict.Court
	keyholder   *keyholder.Holder
	auditor     *auditor.Auditor
	releases    *releaselog.Log

	first       uint64 // the height at the start; the node knows the arrival times of later blocks only
	lag         admin.Lag
	hasCaughtUp atomic.Bool // since its start, the node was as far as the others

	protected map[p2p.PeerID]bool // peers whose connections the host keeps; owned by start, then by followLedger

	cancel  context.CancelFunc
	running sync.WaitGroup // the loops that start runs; cancel ends them
	close   sync.Once
	closed  error

	// mu guards the fields below.
	mu    sync.Mutex
	fault error // the errors that ended loops
}

// Listen opens the host of the node in cfg.Dir but does not connect to anybody. The caller can then read the host's
// addresses. Pass the host to [Open], or close it.
func Listen(ctx context.Context, cfg Config) (*p2p.Host, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	g, err := ledger.ParseGenesis(cfg.Genesis)
	if err != nil {
		return nil, err
	}
	keys, err := cfg.loadKeys()
	if err != nil {
		return nil, err
	}
	return p2p.New(ctx, p2p.Config{
		Network: g.Params.ChainID, Identity: keys.Identity, Listen: cfg.Listen, Announce: cfg.Announce,
		Bootstrap: cfg.Bootstrap, NAT: cfg.NAT, Relay: cfg.Relay, DHTServer: true, Topics: []string{gossip.Topic, verdict.Topic}, Logger: cfg.Logger,
		MemoryLimit: cfg.Memory, ListenUDP: cfg.ListenUDP, AlsoTCP: cfg.AlsoTCP,
	})
}

// Open starts the node in cfg.Dir on a host that [Listen] made. If host is nil, Open makes one. The host belongs to
// the node, even if Open fails. ctx bounds the start only. If the store is too damaged to open, Open sets it aside,
// see [store.SetAside], and the node repairs its data as on an empty disk. Errors: [store.ErrLocked],
// [*p2p.ListenError] and others that say what is wrong.
func Open(ctx context.Context, cfg Config, host *p2p.Host) (n *Node, err error) {
	if host == nil {
		if host, err = Listen(ctx, cfg); err != nil {
			return nil, err
		}
	}
	n = &Node{host: host, began: time.Now()}
	defer func() {
		if err != nil {
			err = errors.Join(err, n.Close())
			n = nil
		}
	}()
	if err := cfg.validate(); err != nil {
		return n, err
	}
	n.cfg, n.log = cfg, cfg.Logger
	g, err := ledger.ParseGenesis(cfg.Genesis)
	if err != nil {
		return n, err
	}
	n.genesis = g.Params
	if n.params, err = shard.NewParams(int(g.Params.Shards)); err != nil {
		return n, err
	}
	if n.keys, err = cfg.loadKeys(); err != nil {
		return n, err
	}
	if n.keys.Identity.ID() != host.ID() {
		return n, fmt.Errorf("node: the host is peer %v, the keys in %s are of %v", host.ID(), cfg.Dir, n.keys.Identity.ID())
	}
	n.disk = &diskLimit{dir: cfg.Dir, most: cfg.Disk}
	storing := store.Config{Free: n.disk.freeBytes, Brief: cfg.Brief, RarelyRead: n.isRarelyRead, Logger: cfg.Logger}
	if n.store, err = openStore(ctx, filepath.Join(cfg.Dir, StoreDir), storing); err != nil {
		return n, err
	}
	if err := n.openChain(ctx, g, n.addKnownPeers(g, cfg.Bootstrap)); err != nil {
		return n, err
	}
	return n, n.start(ctx)
}

// isRarelyRead reports whether a sliver is not a row of the blob itself. Readers ask for such slivers only when nodes
// fail, or for files of a quilt.
func (n *Node) isRarelyRead(a shard.Axis, i shard.SliverIndex) bool {
	return a != shard.Primary || int(i) >= n.params.Rows()
}

// openStore opens the store in dir. If the store is damaged, openStore sets it aside and opens an empty one, because
// the other nodes can restore its data. It does not touch a store of another format.
func openStore(ctx context.Context, dir string, cfg store.Config) (*store.Store, error) {
	s, err := store.Open(dir, cfg)
	if !errors.Is(err, store.ErrCorrupt) {
		return s, err
	}
	cfg.Logger.ErrorContext(ctx, "store is damaged beyond opening: it is set aside and filled anew from the other nodes", "dir", dir, "err", err)
	if err := store.SetAside(dir); err != nil {
		return nil, err
	}
	return store.Open(dir, cfg)
}

// addKnownPeers gives the host the last known addresses of peers. It returns the IDs of these peers: the founders,
// and the peers that the operator names.
func (n *Node) addKnownPeers(g ledger.Genesis, bootstrap []string) (peers []p2p.PeerID) {
	n.protected = map[p2p.PeerID]bool{}
	for _, m := range g.Nodes {
		n.host.AddAddrs(m.NetworkKey, m.Addrs)
		n.host.Protect(m.NetworkKey)
		n.protected[m.NetworkKey] = true
		peers = append(peers, m.NetworkKey)
	}
	known := map[p2p.PeerID][]string{}
	for _, addr := range bootstrap {
		if _, text, ok := strings.Cut(addr, "/p2p/"); ok {
			if id, err := p2p.ParsePeerID(text); err == nil && id != n.host.ID() {
				known[id] = append(known[id], addr)
			}
		}
	}
	for id, addrs := range known {
		n.host.AddAddrs(id, addrs)
		if !slices.Contains(peers, id) {
			peers = append(peers, id)
		}
	}
	return peers
}

// openChain opens the node's copy of the chain. In the first epoch, the node asks the known peers for blocks. Besides
// the founders, these are the peers that the operator names, because the founders of an old chain may be long gone.
// After a long absence, all members of the last committee that the node knows may be gone; then it asks the known
// peers too.
func (n *Node) openChain(ctx context.Context, g ledger.Genesis, known []p2p.PeerID) error {
	n.chain = &custody.Chain{}
	var err error
	n.comet, err = comet.Open(ctx, comet.Config{
		Dir: filepath.Join(n.cfg.Dir, consensusDir), Key: n.keys.consensus, ChainID: g.Params.ChainID,
		GenesisTime: time.UnixMilli(int64(g.Time)), Genesis: n.cfg.Genesis, Host: n.host,
		Peers: func() []p2p.PeerID {
			if now := n.chain.Committee(); now == nil || now.Epoch() <= firstEpoch {
				return known
			}
			return n.chain.Peers()
		},
		Seeds: func() []p2p.PeerID {
			if n.chain.Outdated(time.Now()) {
				return known
			}
			return nil
		},
		EmptyBlockInterval: n.cfg.blockInterval(g.Params), Logger: n.cfg.Logger,
		KeepBlocks: n.cfg.KeepBlocks, SnapshotEvery: n.cfg.SnapshotEvery, Trust: n.cfg.Trust,
		SignTwice: n.cfg.SignTwice,
	})
	if err != nil {
		return err
	}
	n.chain.Ledger = n.comet
	if err := n.chain.Ledger.View(ctx, func(r ledger.Reader, _ uint64) error {
		n.id = n.keys.NodeID(r)
		return nil
	}); err != nil {
		return err
	}
	n.recordID()
	return n.chain.Refresh(ctx)
}

// start starts the servers and the background loops. It creates the parts that they use first.
func (n *Node) start(ctx context.Context) error {
	n.first = n.Height()
	if err := n.createParts(); err != nil {
		return err
	}
	if err := n.custody.NoteRestart(ctx); err != nil {
		return err
	}
	if err := n.keeper.Start(ctx); err != nil {
		return err
	}
	n.protectMembers()
	n.ledger = ledgerrpc.Serve(n.host, n.chain.Ledger)
	var err error
	if n.server, err = exchange.Serve(n.host, n.newHandler(), exchange.ServerConfig{Params: n.params, Room: diskRoom{n}, Judge: n.invalidator, Logger: n.log}); err != nil {
		return err
	}
	orders.Serve(n.host, n.serving.TakeOrder)
	if err := n.registerMetrics(); err != nil {
		return err
	}
	if !n.cfg.NoAdmin {
		if n.admin, err = admin.Serve(n.cfg.Dir, n, n.log); err != nil { // the path may be too long for a socket
			n.log.WarnContext(ctx, "the operator cannot ask this node", "err", err)
		}
	}
	loops, cancel := context.WithCancel(context.WithoutCancel(ctx)) // ctx bounds the start only
	n.cancel = cancel
	for name, loop := range map[string]func(context.Context) error{
		"follow": n.followLedger, "repair": n.repairer.Run, "gossip": n.gossip.Run, "maintain": n.keeper.Maintain, "scrub": n.keeper.Scrub,
		"take over": n.keeper.TakeOver, "answer": n.keeper.Answer, "warm": n.warmCodeTables, "release": n.keeper.Release, "verdict": n.invalidator.Run,
		"hold keys": n.keyholder.Run, "report releases": n.releases.Run, "audit": n.auditor.Run,
	} {
		n.running.Go(func() {
			if err := loop(loops); err != nil && loops.Err() == nil {
				n.log.ErrorContext(loops, "a part of the node has ended", "part", name, "err", err)
				n.mu.Lock()
				defer n.mu.Unlock()
				n.fault = errors.Join(n.fault, fmt.Errorf("%s: %w", name, err))
			}
		})
	}
	return nil
}

// createParts creates the parts that the handlers and the loops work with.
func (n *Node) createParts() error {
	n.custody = custody.New(n.chain, n.store)
	others := exchange.NewClient(n.host, n.params)
	var err error
	if n.keeper, err = upkeep.New(upkeep.Config{
		Self: n.id, Params: n.params, Chain: n.chain, Custody: n.custody, Store: n.store,
		Others: upkeep.Network{Client: others, Learn: n.addMemberAddrs}, Account: n.keys.Account,
		Behind:   func() bool { return n.comet.Behind() || n.isLedgerOutdated() },
		Forgets:  n.notifyForgetting,
		Busy:     func() bool { return n.server.Serving() >= busyCalls },
		Arriving: func(id shard.BlobID) bool { return n.serving.Arriving(id) },
		Spare:    func() int64 { return n.server.Spare() },
		Restored: func(id shard.BlobID, slivers []repair.Restored) { n.gossip.Restored(id, slivers) },
		Lost:     func(id shard.BlobID, shards []shard.Index) { n.gossip.Lost(id, shards) },
		Moved:    func(id shard.BlobID, shards []shard.Index) { n.gossip.Moved(id, shards) },
		Digest:   func(d repair.Digest) { n.gossip.Digest(d) },
		Fault:    n.reportFault,
		Inconsistent: func(id shard.BlobID, md *shard.Metadata, proof *shard.InconsistencyProof) {
			n.invalidator.Found(id, md, proof)
		},

		RepairGrace: n.cfg.RepairGrace, ReclaimInterval: n.cfg.ReclaimInterval, ScrubPeriod: n.cfg.ScrubPeriod,
		Patience: n.cfg.HandoverPatience, Logger: n.log,
	}); err != nil {
		return err
	}
	n.repairer = n.keeper.Repairer()
	if n.invalidator, err = verdict.New(n.invalidationConfig(others)); err != nil {
		return err
	}
	if err := n.invalidator.Join(n.host); err != nil {
		return err
	}
	wallet := ledgerrpc.NewWallet(n.chain.Ledger, n.keys.Account)
	n.releases = releaselog.New(releaselog.Config{
		Self: n.id, Dir: filepath.Join(n.cfg.Dir, "releases"), Host: n.host, Ledger: n.chain.Ledger, Wallet: wallet, Logger: n.log,
	})
	keys := keyholder.Config{
		Self: n.id, Host: n.host, Ledger: n.chain.Ledger, Wallet: wallet, Identity: n.keys.Identity, Logger: n.log,
		Dir: filepath.Join(n.cfg.Dir, sharesDir), Note: n.releases.Note,
	}
	if n.cfg.Releases != nil {
		keys = n.cfg.Releases(keys)
	}
	if n.keyholder, err = keyholder.New(keys); err != nil {
		return err
	}
	if n.auditor, err = auditor.New(n.auditorConfig()); err != nil {
		return err
	}
	n.gossip, err = gossip.New(n.host, gossip.Config{
		Self: n.id, Params: n.params, Near: n.chain.Near, Holdings: n.store.Holdings, Ear: n.repairer, Logger: n.log,
	})
	return err
}

// notifyForgetting calls Config.Forgets before the node looks for data that it no longer needs.
func (n *Node) notifyForgetting() {
	if n.cfg.Forgets != nil {
		n.cfg.Forgets(n.Height(), n.comet.Behind())
	}
}

// newHandler returns the handler that answers other peers.
func (n *Node) newHandler() exchange.Handler {
	n.serving = serving.New(serving.Config{
		Self: n.id, Params: n.params, Chain: n.chain, Custody: n.custody, Store: n.store, Signer: n.keys.blsSecretFor,
		Behind: n.comet.Behind, Lost: n.repairer.Enqueue, Stored: n.gossip.Stored, Confirmed: n.repairer.Confirmed,
		Rebuilding: n.auditor.Rebuilding, Sent: n.auditor.Sent, Recycle: buffers.Recycle, Logger: n.log,
	})
	if n.cfg.Answers != nil {
		return n.cfg.Answers(n.serving)
	}
	return n.serving
}

// warmCodeTables builds the tables of the erasure code, so that the first reader or writer need not wait for them.
func (n *Node) warmCodeTables(context.Context) error {
	_, err := shard.ComputeMetadata(n.params, make([]byte, 1))
	return err
}

// Close stops the node and waits until all its parts have stopped. It may be called again.
func (n *Node) Close() error {
	n.close.Do(func() {
		var faults []error
		if n.admin != nil {
			faults = append(faults, n.admin.Close())
		}
		if n.cancel != nil {
			n.cancel()
			n.running.Wait()
		}
		if n.gossip != nil {
			faults = append(faults, n.gossip.Close())
		}
		if n.invalidator != nil {
			faults = append(faults, n.invalidator.Close())
		}
		if n.server != nil {
			faults = append(faults, n.server.Close())
		}
		if n.ledger != nil {
			n.ledger.Close()
		}
		if n.comet != nil {
			faults = append(faults, n.comet.Close())
		}
		faults = append(faults, n.host.Close())
		if n.releases != nil {
			n.releases.Close()
		}
		if n.store != nil {
			faults = append(faults, n.store.Close())
		}
		n.closed = errors.Join(faults...)
	})
	return n.closed
}

// Crash stops the node like the sudden end of its process, as far as that is possible within one. Call it instead of
// Close. It takes the store away from its users first and leaves the store's files as they are; see
// [store.Store.Crash]. It closes the chain normally: the chain's goroutines stop in no other way, and its files
// already hold all that it has written.
func (n *Node) Crash() error {
	_ = n.store.Crash() // Close returns the same error
	return n.Close()
}

// ID returns the node's ID on the ledger.
func (n *Node) ID() committee.NodeID { return n.id }

// PeerID returns the node's ID on the network.
func (n *Node) PeerID() p2p.PeerID { return n.host.ID() }

// Addrs returns the addresses at which peers can dial the node. They end with its peer ID.
func (n *Node) Addrs() []string { return n.host.Addrs() }

// Listening returns the addresses on which the node listens, in the form of Config.Listen.
func (n *Node) Listening() []string {
	var out []string
	for _, a := range n.host.Addrs() {
		a, _, _ = strings.Cut(a, "/p2p/")
		out = append(out, a)
	}
	return out
}

// Committee returns the committee of the current epoch.
func (n *Node) Committee() *committee.Committee { return n.chain.Committee() }

// Traffic returns how many bytes the node has sent and received, by protocol.
func (n *Node) Traffic() map[string]p2p.Traffic { return n.host.Traffic() }

// Height returns the last height of this node's ledger.
func (n *Node) Height() uint64 { return n.comet.Height() }

// Ledger returns this node's ledger.
func (n *Node) Ledger() ledgerrpc.Backend { return n.comet }

// Repairs returns what the repairer has done and still has to do.
func (n *Node) Repairs() repair.Stats { return n.repairer.Stats() }

// Believed returns what gossip says about a blob's slivers on a shard of another node.
func (n *Node) Believed(id shard.BlobID, s shard.Index) repair.Belief {
	return n.repairer.Believed(id, s)
}

// Moved returns what the node has taken over from former holders of its shards.
func (n *Node) Moved() repair.MigratorStats { return n.keeper.Moved() }

// Repaired waits until the node has taken over all its shards and nothing is left to repair.
func (n *Node) Repaired(ctx context.Context) error { return n.keeper.Repaired(ctx) }

// KeySeats returns how many shares of the network's key for readers the node can use.
func (n *Node) KeySeats() int { return n.keyholder.Seats() }

// Verdicts returns what the node has done about wrongly encoded blobs.
func (n *Node) Verdicts() verdict.Stats { return n.invalidator.Stats() }

// Slivers iterates over the slivers of a shard that the node holds, as [store.Store.Slivers] does.
func (n *Node) Slivers(s shard.Index) iter.Seq2[store.SliverID, error] {
	return n.store.Slivers(s, shard.BlobID{})
}

// Holds returns how many slivers of each blob the node has, as it tells other peers.
func (n *Node) Holds(ctx context.Context, blobs []shard.BlobID) ([]exchange.Holding, error) {
	return n.serving.Status(ctx, n.host.ID(), blobs)
}

// Stored returns the size of the store.
func (n *Node) Stored() (store.Stats, error) { return n.store.Stats() }

// Err returns the errors that ended parts of the node. It returns nil while all parts run.
func (n *Node) Err() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.comet == nil {
		return n.fault
	}
	return errors.Join(n.fault, n.comet.Err())
}
