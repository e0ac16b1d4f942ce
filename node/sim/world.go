package sim

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node"
	"github.com/floe-storage/floe/node/auditor"
	"github.com/floe-storage/floe/node/keyholder"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/exchange"
	"github.com/floe-storage/floe/p2p/links"
)

const (
	chainID     = "floe-sim"
	nodeStake   = 1_000 * ledger.FrostPerWAL
	nodeFunds   = 10_000 * ledger.FrostPerWAL // for fees, and for the stake of those that join
	clientFunds = 1_000_000 * ledger.FrostPerWAL
	capacity    = 1 << 44 // encoded bytes per epoch: more than any scenario stores

	instant        = 8 * time.Millisecond // datagrams arrive with this precision
	repairGrace    = 2 * time.Second
	scrubPeriod    = 30 * time.Second // of nodes with corrupt slivers: the product's period is longer than any run
	spoiled        = 100              // slivers that are corrupted at once, or all if there are fewer
	realBlocks     = time.Second      // between the blocks of an idle chain, in real time: final checks wait for some
	bootstrapPeers = 3
)

// hostNetwork connects the hosts of a run: a [links.Net], or in real time a [links.Loopback].
type hostNetwork interface {
	// Addr returns the address of a host as a multiaddr. At returns it as a UDP address.
	Addr(host int) string
	At(host int) netip.AddrPort
	Listen(network string, addr *net.UDPAddr) (net.PacketConn, error)
	Datagrams() (sent, lost uint64)
	Close()
}

// simNetwork is the network of a run: its links and its nodes, with their keys and roles.
type simNetwork struct {
	s       Scenario
	dir     string
	log     *slog.Logger
	net     hostNetwork
	real    bool // the run is in real time
	genesis ledger.Genesis
	bytes   []byte                      // of the genesis
	wrong   map[int]adversaryRole       // the adversaries among the nodes
	bug     adversaryFn                 // answers for all other nodes; nil: they are honest
	hasty   func(node int, text string) // is called when a node acts although it knows that its ledger is behind
	now     func() time.Duration
	seed    uint64
	payers  []ed25519.PrivateKey         // of the clients, by number
	hosts   atomic.Int64                 // how many hosts there are, nodes included
	apart   atomic.Pointer[map[int]bool] // hosts beyond a partition; nil if there is none; changed under mu

	turn  chan struct{} // holds an element while nodes start or stop; waiting for a mutex would stop a virtual clock
	mu    sync.Mutex    // mu guards the fields below.
	nodes []*simNode
	// friends has the stores of nodes that help others to pass audits.
	friends map[int]auditor.Store
	readers []*p2p.Host  // through which nodes without slivers read
	fetched atomic.Int64 // bytes that nodes without slivers have fetched for audits
}

// simNode is one node, running or not.
type simNode struct {
	dir     string
	id      committee.NodeID
	node    *node.Node       // nil while stopped
	faulty  bool             // it is unreliable: stopped, cut off, or not fully repaired since
	healing bool             // it is faulty, but runs and reaches the others, so it may recover
	rotten  bool             // it may have corrupt slivers that it has not read since
	reread  time.Duration    // when it will have read them, if it goes on running
	dead    atomic.Bool      // it has crashed: no datagram leaves or reaches it
	lied    atomic.Bool      // it has sent a reader a wrong part of a key
	answers *overseenHandler // nil for adversaries, and before the first start
}

// newSimNetwork creates the keys and the genesis of a network. It starts nothing.
func newSimNetwork(cfg Config) (*simNetwork, error) {
	s, dir := cfg.Scenario, cfg.Dir
	w := &simNetwork{s: s, dir: dir, turn: make(chan struct{}, 1), seed: cfg.Seed, log: cfg.Logger, wrong: assignRoles(s), bug: cfg.answers, real: cfg.HTTP != nil, friends: map[int]auditor.Store{}}
	w.hosts.Store(int64(s.Nodes))
	began := time.Now()
	w.now = func() time.Duration { return time.Since(began) }
	connected := links.Config{Line: w.lineBetween, BitsPerSecond: s.BitsPerSecond, Instant: instant, Seed: cfg.Seed}
	if w.real {
		w.net = links.NewLoopback(connected)
	} else {
		w.net = links.New(connected)
	}
	params := ledger.DefaultParams(chainID, uint16(s.Shards))
	params.EpochDuration, params.Capacity = uint64(s.Epoch.Milliseconds()), capacity
	w.genesis = ledger.Genesis{Params: params, Time: uint64(began.UnixMilli()), Version: uint64(s.Rules)}
	for i := range s.Load.Clients + 2 { // the last ones pay for adversaries, and for clients from outside
		seed := w.deriveSecret("client", i)
		key := ed25519.NewKeyFromSeed(seed[:])
		w.payers = append(w.payers, key)
		w.genesis.Accounts = append(w.genesis.Accounts, ledger.Funding{Address: addressOf(key), Balance: clientFunds})
	}
	for i := range s.Nodes {
		p := &simNode{dir: filepath.Join(dir, fmt.Sprintf("node-%03d", i))}
		if err := node.CreateKeys(p.dir, w.deriveSecret("node", i)); err != nil {
			return w, err
		}
		keys, err := node.LoadOrCreateKeys(p.dir)
		if err != nil {
			return w, err
		}
		p.id = ledger.NodeIDOf(keys.BLS.PublicKey())
		w.genesis.Accounts = append(w.genesis.Accounts, ledger.Funding{Address: addressOf(keys.Account), Balance: nodeFunds})
		if i < s.Validators {
			w.genesis.Nodes = append(w.genesis.Nodes, keys.Registration(filepath.Base(p.dir), nodeStake, []string{w.nodeAddr(i, keys.Identity.ID())}))
		}
		w.nodes = append(w.nodes, p)
	}
	w.fundAbusers()
	if err := w.genesis.Validate(); err != nil {
		return w, err
	}
	var err error
	w.bytes, err = w.genesis.AppendBinary(nil)
	return w, err
}

func addressOf(key ed25519.PrivateKey) ledger.Address {
	return ledger.AddressOf(key.Public().(ed25519.PublicKey)) //nolint:forcetypeassert // invariant: of a private key
}

// deriveSecret derives a secret in the network from the seed.
func (w *simNetwork) deriveSecret(who string, i int) [32]byte {
	return sha256.Sum256(fmt.Appendf(nil, "floe-sim %d %s %d", w.seed, who, i))
}

// newHost returns the number of a new host.
func (w *simNetwork) newHost() int { return int(w.hosts.Add(1)) - 1 }

func (w *simNetwork) nodeAddr(i int, id p2p.PeerID) string {
	return w.net.Addr(i) + "/p2p/" + id.String()
}

// regionOf returns the region of a host. Clients come after the nodes.
func (w *simNetwork) regionOf(i int) string {
	if len(w.s.Regions) == 0 {
		return ""
	}
	return w.s.Regions[i%len(w.s.Regions)]
}

// lineBetween describes the link between two hosts.
func (w *simNetwork) lineBetween(from, to int) links.Line {
	l := links.Line{Latency: regionLatency(w.regionOf(from), w.regionOf(to)), Loss: w.s.Loss}
	if apart := w.apart.Load(); apart != nil {
		l.Cut = (*apart)[from] != (*apart)[to]
	}
	l.Cut = l.Cut || w.hasCrashed(from) || w.hasCrashed(to)
	return l
}

// hasCrashed reports whether a host is a node that has crashed.
func (w *simNetwork) hasCrashed(host int) bool { return host < w.s.Nodes && w.nodes[host].dead.Load() }

func (w *simNetwork) nodeConfig(i int) node.Config {
	cfg := node.Config{
		Dir: w.nodes[i].dir, Genesis: w.bytes, Listen: []string{w.net.Addr(i)}, ListenUDP: w.net.Listen, NoAdmin: true, Brief: true,
		RepairGrace: repairGrace, Logger: w.log.With("node", i),
	}
	for j := range min(bootstrapPeers, w.s.Validators) { // the genesis names the others
		if j != i {
			cfg.Bootstrap = append(cfg.Bootstrap, w.nodeAddr(j, w.genesis.Nodes[j].NetworkKey))
		}
	}
	if w.real {
		cfg.EmptyBlockInterval = realBlocks
	}
	if w.nodes[i].rotten {
		cfg.ScrubPeriod = scrubPeriod
	}
	cfg.Answers = w.bug
	cfg.Forgets = func(height uint64, known bool) {
		if newest := w.newestHeight(); known && height+behind < newest {
			w.hasty(i, fmt.Sprintf("it looks for what it need not keep at height %d, and the ledger is at %d", height, newest))
		}
	}
	if part, ok := w.wrong[i]; ok {
		cfg.Answers, cfg.SignTwice = part.answers, part.signs
		if part.audits != nil {
			cfg.Audits = func(c auditor.Config) auditor.Config { return part.audits(w, i, c) }
		}
		if part.keys != nil {
			cfg.Releases = func(c keyholder.Config) keyholder.Config { return part.keys(w, i, c) }
		}
	}
	if cfg.Answers == nil {
		cfg.Answers = func(h exchange.Handler) exchange.Handler {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.nodes[i].answers = &overseenHandler{h, w, i}
			return w.nodes[i].answers
		}
	}
	return cfg
}

// startAll starts all nodes together, because the first block needs two thirds of the validators.
func (w *simNetwork) startAll(ctx context.Context) error {
	w.turn <- struct{}{}
	defer func() { <-w.turn }()
	faults := make([]error, len(w.nodes))
	var wg sync.WaitGroup
	for i := range w.nodes {
		wg.Go(func() { faults[i] = w.startNode(ctx, i) })
	}
	wg.Wait()
	return errors.Join(faults...)
}

// startNode starts a node. The caller holds w.turn.
func (w *simNetwork) startNode(ctx context.Context, i int) error {
	if w.runningNode(i) != nil {
		return nil
	}
	w.nodes[i].dead.Store(false)
	n, err := node.Open(ctx, w.nodeConfig(i), nil)
	if err != nil {
		return fmt.Errorf("start node %d: %w", i, err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.nodes[i].node = n
	w.nodes[i].healing = w.nodes[i].faulty
	w.nodes[i].reread = w.now() + scrubPeriod
	return nil
}

// runningNode returns a node, or nil if it is stopped.
func (w *simNetwork) runningNode(i int) *node.Node {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.nodes[i].node
}

// overseenHandler returns the handler of an honest node, or nil.
func (w *simNetwork) overseenHandler(i int) *overseenHandler {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.nodes[i].answers
}

// runningNodes returns the numbers of the nodes that run, in order.
func (w *simNetwork) runningNodes() (out []int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, p := range w.nodes {
		if p.node != nil {
			out = append(out, i)
		}
	}
	return out
}

// isHonest reports whether a node keeps to the protocol.
func (w *simNetwork) isHonest(i int) bool {
	_, wrong := w.wrong[i]
	return !wrong
}

// signsTwice reports whether there is a double signer.
func (w *simNetwork) signsTwice() bool {
	for _, part := range w.wrong {
		if part.signs {
			return true
		}
	}
	return false
}

// newestHeight returns the greatest height that any node has.
func (w *simNetwork) newestHeight() (newest uint64) {
	for _, i := range w.runningNodes() {
		if n := w.runningNode(i); n != nil {
			newest = max(newest, n.Height())
		}
	}
	return newest
}

// shardCount returns how many shards a node holds.
func (w *simNetwork) shardCount(c *committee.Committee, i int) int {
	if m := c.Member(w.nodes[i].id); m != nil {
		return int(m.Weight())
	}
	return 0
}

// currentCommittee returns the committee that a running node works with, or nil if none runs.
func (w *simNetwork) currentCommittee() *committee.Committee {
	for _, i := range w.runningNodes() {
		if n := w.runningNode(i); n != nil {
			return n.Committee()
		}
	}
	return nil
}

// watchTolerance starts to watch which nodes are unreliable. The function that it returns reports whether the
// network tolerates all nodes that were unreliable then or are now. Nodes that fail one after the other count as if
// they had failed together.
func (w *simNetwork) watchTolerance() func() bool {
	before := w.unreliableNodes()
	return func() bool {
		c := w.currentCommittee()
		if c == nil {
			return false
		}
		sum := 0
		for i := range w.unreliableNodes() {
			before[i] = true
		}
		for i := range before {
			sum += w.shardCount(c, i)
		}
		return sum <= c.Params().Faulty()
	}
}

// unreliableNodes returns the nodes that are unreliable now.
func (w *simNetwork) unreliableNodes() map[int]bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	out := map[int]bool{}
	for i, p := range w.nodes {
		if p.faulty || p.node == nil || !w.isHonest(i) {
			out[i] = true
		}
	}
	return out
}

// markHealed notes which nodes are reliable again: they run, have caught up and lack nothing.
func (w *simNetwork) markHealed(whole func(i int, n *node.Node) bool) {
	for _, i := range w.runningNodes() {
		w.mu.Lock()
		n, healing := w.nodes[i].node, w.nodes[i].healing
		w.mu.Unlock()
		if n == nil || !healing || w.hasUnreadDamage(i) || !whole(i, n) {
			continue
		}
		w.mu.Lock()
		if p := w.nodes[i]; p.node == n && p.healing {
			p.faulty, p.healing, p.rotten = false, false, false
		}
		w.mu.Unlock()
	}
}

// close stops all nodes and the network.
func (w *simNetwork) close() error {
	w.turn <- struct{}{}
	defer func() { <-w.turn }()
	faults := make([]error, len(w.nodes))
	var wg sync.WaitGroup
	for i := range w.nodes {
		wg.Go(func() { faults[i] = w.stopNode(i) })
	}
	wg.Wait()
	for _, h := range w.readers {
		faults = append(faults, h.Close())
	}
	w.net.Close()
	return errors.Join(faults...)
}

// tolerableNodes returns nodes out of the given ones, as many as the network tolerates besides the ones that are
// faulty already. It prefers the first ones.
func (w *simNetwork) tolerableNodes(among []int) (out []int) {
	c := w.currentCommittee()
	if c == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	sum := 0
	for i, p := range w.nodes {
		if p.faulty || !w.isHonest(i) {
			sum += w.shardCount(c, i)
		}
	}
	for _, i := range among {
		weight := w.shardCount(c, i)
		if weight == 0 || w.nodes[i].faulty || !w.isHonest(i) || sum+weight > c.Params().Faulty() {
			continue
		}
		sum += weight
		out = append(out, i)
	}
	slices.Sort(out)
	return out
}
