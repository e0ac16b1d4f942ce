package devnet

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/internal/bucketlife"
	"github.com/floe-storage/floe/node"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/card"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/devnet/controls"
	"github.com/floe-storage/floe/node/httpapi"
	"github.com/floe-storage/floe/node/httpapi/spill"
	"github.com/floe-storage/floe/node/keyclient"
	"github.com/floe-storage/floe/p2p"
)

const (
	shutdownLimit = 10 * time.Second // for running requests

	spillSize = 8 << 30 // bytes
)

// Net is a running network.
type Net struct {
	cfg     Config
	card    Card
	genesis []byte
	log     *slog.Logger
	token   string // controls the network; set with server

	gateway *client.Session    // a peer of its own, behind the HTTP API
	keeper  *bucketlife.Keeper // of the gateway's buckets; set with server
	buckets *bucket.Opener     // of the HTTP API
	server  *http.Server
	serving sync.WaitGroup // the HTTP server and its background work

	stopUploads context.CancelFunc // set with server

	stopTending context.CancelFunc
	tending     sync.WaitGroup

	// mu guards the fields below and is held while a node starts or stops.
	mu      sync.Mutex
	members []*devnetNode
	known   *client.Network // as the gateway last saw it
	closed  bool
}

// Open starts the network in cfg.Dir, and returns once it answers. It creates a network if there is none. ctx bounds
// only the start. The caller must call Close.
func Open(ctx context.Context, cfg Config) (n *Net, err error) {
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return nil, err
	}
	card, err := cfg.completeFromDir()
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", cfg.HTTP) // first, because it is the most likely to fail
	if err != nil {
		return nil, fmt.Errorf("listen for HTTP on %s: %w", cfg.HTTP, err)
	}
	if card == nil {
		card, err = createNetwork(cfg)
	} else {
		err = checkKeys(cfg.Dir, cfg.Nodes)
	}
	if err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	n = &Net{cfg: cfg, card: *card, log: cfg.Logger, stopTending: func() {}}
	defer func() {
		if err != nil {
			err = errors.Join(err, listener.Close(), n.Close())
			n = nil
		}
	}()
	if n.genesis, err = loadGenesis(cfg.Dir); err != nil {
		return n, err
	}
	for i := range cfg.Nodes {
		m, err := newDevnetNode(cfg.Dir, i)
		if err != nil {
			return n, err
		}
		if cfg.Controls { // keep the address: others may have a card with it
			m.listen = listenAddrsOf(card.Bootstrap, m.id)
		}
		n.members = append(n.members, m)
	}
	if err := n.startAll(ctx); err != nil {
		return n, err
	}
	if err := n.openGateway(ctx); err != nil {
		return n, err
	}
	n.card.HTTP, n.card.Bootstrap = listener.Addr().String(), n.Bootstrap()
	if n.card.Root, err = n.newestRoot(ctx); err != nil {
		return n, err
	}
	if err := n.card.saveCard(cfg.Dir); err != nil {
		return n, err
	}
	life := context.WithoutCancel(ctx)
	if cfg.Controls {
		var tending context.Context
		tending, n.stopTending = context.WithCancel(life)
		n.tending.Go(func() { n.restartEndedNodes(tending) }) // ends with Close
	}
	return n, n.serveAPI(life, listener)
}

// JoinCard returns the card by which others join the network, with the trust root of this run.
func (n *Net) JoinCard() card.Card {
	c := n.Card()
	return card.Card{ChainID: c.ChainID, Genesis: ledger.TxHash(n.genesis), Root: c.Root, Peers: c.Bootstrap[:min(len(c.Bootstrap), cardPeers)]}
}

// startAll starts the nodes concurrently, because the first block needs two thirds of them. All nodes get addresses
// before any starts, so that each knows the others'.
func (n *Net) startAll(ctx context.Context) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	hosts := make([]*p2p.Host, len(n.members))
	var known []string
	if n.cfg.Program != nil {
		if err := reservePorts(n.members...); err != nil {
			return err
		}
		for _, m := range n.members {
			known = append(known, m.listenAddrs()...)
		}
	} else {
		for i, m := range n.members {
			h, err := n.openHost(ctx, m)
			if err != nil {
				for _, h := range hosts[:i] {
					err = errors.Join(err, h.Close())
				}
				return fmt.Errorf("start %s: %w", m.name, err)
			}
			hosts[i] = h
			known = append(known, h.Addrs()...)
		}
	}
	faults := make([]error, len(n.members))
	var wg sync.WaitGroup
	for i, m := range n.members {
		wg.Go(func() { faults[i] = n.launchNode(ctx, m, known, hosts[i]) })
	}
	wg.Wait()
	return errors.Join(faults...)
}

// launchNode starts one node. If it runs in this process and already listens, host is its host.
func (n *Net) launchNode(ctx context.Context, m *devnetNode, known []string, host *p2p.Host) error {
	if n.cfg.Program != nil {
		return n.openProcessNode(ctx, m, known)
	}
	return n.openInProcessNode(ctx, m, known, host)
}

func (n *Net) nodeConfig(m *devnetNode, bootstrap []string) node.Config {
	cfg := node.Config{
		Dir: m.dir, Genesis: n.genesis, Listen: m.listen, Bootstrap: bootstrap,
		KeepBlocks: n.cfg.KeepBlocks, SnapshotEvery: n.cfg.SnapshotEvery,
		RepairGrace: RepairGrace, HandoverPatience: n.cfg.HandoverPatience, ScrubPeriod: n.cfg.ScrubPeriod,
		Logger: n.log.With("node", m.dir),
	}
	if n.cfg.Controls {
		cfg.ListenUDP, cfg.AlsoTCP = m.line.ListenUDP, true
	}
	if n.cfg.Change != nil {
		n.cfg.Change.ChangeNode(&cfg)
	}
	return cfg
}

// openGateway joins the network like any client, through the nodes' addresses.
func (n *Net) openGateway(ctx context.Context) error {
	key, err := node.LoadOrCreateAccount(AccountFile(n.cfg.Dir))
	if err != nil {
		return err
	}
	session, err := client.Dial(ctx, client.DialConfig{
		Network: n.card.ChainID, Bootstrap: n.Bootstrap(), Account: key, Logger: n.log.With("node", "gateway"),
		TrustPeers: true, // they run in this process
		Client:     client.Config{Memory: gatewayMemory},
	})
	if err != nil {
		return fmt.Errorf("start the gateway: %w", err)
	}
	n.gateway = session
	n.known, err = session.Network(ctx)
	return err
}

// newestRoot returns the newest header as a trust root.
func (n *Net) newestRoot(ctx context.Context) (light.Root, error) {
	h, err := n.gateway.Ledger.Header(ctx, 0)
	return light.Root{ChainID: n.card.ChainID, Height: h.Height, Hash: h.Hash}, err
}

// serveAPI answers over HTTP. life does not end.
func (n *Net) serveAPI(life context.Context, listener net.Listener) error {
	dir := filepath.Join(n.cfg.Dir, "gateway")
	space, err := spill.Open(filepath.Join(dir, "spill"), spillSize)
	if err != nil {
		return err
	}
	prove, err := n.newProver()
	if err != nil {
		return err
	}
	keys, err := keyclient.New(keyclient.Config{Host: n.gateway.Host, Ledger: n.gateway.Ledger})
	if err != nil {
		return err
	}
	n.keeper = bucketlife.NewKeeper(bucketlife.Config{
		Session: n.gateway, Buckets: bucket.Config{Logger: n.log, Anchors: &bucket.Anchors{}}, Extend: true,
		Say: func(text string) { n.log.WarnContext(life, "the end of a bucket", "notice", text) },
	})
	n.buckets = bucket.NewOpener(n.gateway, n.bucketConfig())
	at, ok := listener.Addr().(*net.TCPAddr)
	handler, err := httpapi.New(httpapi.Config{
		Blobs: httpapi.Of(n.gateway), Proof: prove, Logger: n.log, LocalOnly: ok && at.IP.IsLoopback(), Buckets: n.buckets, Keys: keys,
		Origins: strings.FieldsFunc(n.cfg.Origins, func(r rune) bool { return r == ',' }),
		Publish: httpapi.Publishing{
			Manage: true, Spill: space, Uploads: filepath.Join(dir, "uploads"), // its objects belong to anybody who tries it out
		},
	})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(life)
	n.stopUploads = cancel
	n.serving.Go(func() { // ends with Close
		if err := handler.Run(ctx); err != nil {
			n.log.ErrorContext(ctx, "the HTTP API ended", "err", err)
		}
	})
	var desk *controls.Server
	if n.cfg.Controls {
		if n.token, err = controls.NewToken(n.cfg.Dir); err != nil {
			return err
		}
		desk = controls.NewServer(controlledNet{n}, n.token, n.log)
	}
	objects, err := n.openS3(ctx, dir, space)
	if err != nil {
		return err
	}
	pages, err := n.newConsole(handler, n.routeRequests(handler, desk, objects))
	if err != nil {
		return err
	}
	n.serving.Go(func() { _ = pages.Run(ctx) })    // ends with Close, and returns no error
	n.serving.Go(func() { _ = n.keeper.Run(ctx) }) // the same
	n.server = httpapi.NewServer(pages)
	n.server.RegisterOnShutdown(pages.EndStreams)
	n.server.BaseContext = func(net.Listener) context.Context { return life }
	n.server.RegisterOnShutdown(handler.EndStreams)
	if desk != nil {
		n.server.RegisterOnShutdown(desk.End)
	}
	n.serving.Go(func() { // ends with Close
		if err := n.server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			n.log.ErrorContext(life, "the HTTP server ended", "err", err)
		}
	})
	return nil
}

// bucketConfig returns how the network's gateways use buckets.
func (n *Net) bucketConfig() bucket.Config {
	return bucket.Config{Logger: n.log, Writing: n.keeper.Writing}
}

// Close stops everything and waits until it has stopped. It may be called again.
func (n *Net) Close() error {
	n.stopTending()
	n.tending.Wait()
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		return nil
	}
	n.closed = true
	var faults []error
	if n.server != nil {
		ctx, cancel := context.WithTimeout(context.Background(), shutdownLimit) //nolint:forbidigo // closing outlives the caller's context
		defer cancel()
		if err := n.server.Shutdown(ctx); err != nil {
			faults = append(faults, n.server.Close())
		}
		n.stopUploads()
		n.serving.Wait()
		n.buckets.Close()
	}
	if n.gateway != nil {
		faults = append(faults, n.gateway.Close())
	}
	var wg sync.WaitGroup
	errs := make([]error, len(n.members))
	for i, m := range n.members {
		if m.run != nil {
			wg.Go(func() { errs[i] = m.run.Close() })
		}
	}
	wg.Wait()
	return errors.Join(append(faults, errs...)...)
}
