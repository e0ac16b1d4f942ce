package node

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/cmd/floe/nodedir"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/internal/checkpoint"
	"github.com/floe-storage/floe/node"
	"github.com/floe-storage/floe/node/admin"
	"github.com/floe-storage/floe/node/faucet"
	"github.com/floe-storage/floe/p2p"
)

const (
	watchInterval = 500 * time.Millisecond // between two checks of the node's state
	openTimeout   = 2 * time.Minute        // opening a store reads through all of its slivers
	staleBlock    = 30 * time.Second       // an older newest block: the node is catching up, or the chain stands still
)

func newRunCommand(a *cli.App) *cobra.Command {
	var dir string
	var o nodedir.Config
	var w *devnetHooks
	var ofDevnet bool
	cmd := &cobra.Command{
		Use:   "run --dir DIR",
		Short: "run a storage node",
		Long: `run runs the node in a directory that floe node init has made, as DIR/node.yaml says,
until Ctrl-C or a signal. It finds the network by the card that it has joined, takes
the ledger's state from a snapshot if it is far behind, and says on standard error
where it stands, and what to do next, whenever that changes. Flags go before what
the file says.

It tells systemd, or whoever has set NOTIFY_SOCKET, when it is ready, gives the signs
of life that WATCHDOG_USEC asks for, and stops within the time that the file allows.

Keys that floe node init has sealed are opened with the passphrase in the file that
` + nodedir.EnvPassphrase + ` names, or else with the one that you are asked for on the
terminal.

It refuses to start a second time, with a key that is lost, with a clock that is
behind, or while the same node runs elsewhere.` + cli.ExitHelp(cli.ExitNotFound, cli.ExitAddressInUse, cli.ExitLocked, cli.ExitCorrupt, cli.ExitWrongNetwork),
		Args: cli.ExactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if dir == "" {
				return cli.WrongUsage(errors.New("--dir is missing"), "say where the node's files are; floe node init makes them")
			}
			if ofDevnet {
				w = &devnetHooks{}
			}
			return runNode(cmd.Context(), a, dir, o, w)
		},
	}
	f := cmd.Flags()
	f.StringVar(&dir, "dir", "", "directory of the node")
	f.StringSliceVar(&o.Listen, "listen", nil, "multiaddr to listen on, instead of what the file says")
	f.StringSliceVar(&o.Announce, "announce", nil, "multiaddr at which others reach it, instead of what the file says")
	f.StringVar(&o.Window.Listen, "metrics", "", "IP address and port for /metrics, /healthz and /readyz, or off, instead of what the file says")
	f.StringSliceVar(&o.Peers, "peer", nil, "multiaddr of a peer to join by, besides the peers in the card and the file")
	f.BoolVar(&ofDevnet, nodedir.DevnetFlag, false, "be a node that floe devnet breaks, and end with standard input")
	_ = f.MarkHidden(nodedir.DevnetFlag) // the flag exists
	return cmd
}

func runNode(ctx context.Context, a *cli.App, dir string, o nodedir.Config, w *devnetHooks) (err error) {
	h, err := openHome(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, h.Close()) }()
	if err := h.applyRunFlags(o); err != nil {
		return err
	}
	keys, err := nodedir.LoadKeys(a, dir)
	if err != nil {
		return nodeError(err, dir)
	}
	notify, err := newNotifier(a.Getenv)
	if err != nil {
		return err
	}
	defer notify.Close() //nolint:errcheck // only written to
	if h.hooks = w; w != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithCancel(ctx)
		defer cancel()
		if err := w.stopWithParent(h.chain, a.In, cancel); err != nil {
			return err
		}
	}
	if h.file.Window.Listen != "" {
		if h.window, err = admin.OpenWindow(ctx, h.file.Window); err != nil {
			return windowError(err)
		}
		defer h.window.Close() //nolint:errcheck // it only looks
	}
	if begun, err := awaitStart(ctx, a, h, notify); err != nil || !begun {
		return err
	}
	if w == nil { // for a devnet, the process that started the node has made sure
		if err := checkBeforeStart(ctx, a, h, keys); err != nil {
			return err
		}
	}
	if warning := describeEmptyStore(dir); warning != "" {
		a.PrintNotice("%s", warning)
	}
	purse, err := h.loadFaucetKey()
	if err != nil {
		return err
	}
	return restartOnNewID(ctx, a, func() error { return serveNode(ctx, a, h, keys, notify, purse) })
}

// restartOnNewID calls serve again each time the node has found out that the ledger knows it by another ID.
func restartOnNewID(ctx context.Context, a *cli.App, serve func() error) error {
	for {
		if err := serve(); !errors.Is(err, node.ErrRenamed) || ctx.Err() != nil {
			return err
		}
		a.PrintNotice("the ledger knows this node by an older ID, which has a key of its: starting again by that")
	}
}

// serveNode runs the node until ctx ends or a part of the node fails.
func serveNode(ctx context.Context, a *cli.App, h *nodeHome, keys *node.Keys, notify *notifier, purse ed25519.PrivateKey) error {
	n, host, err := openNode(ctx, a, h, keys)
	if err != nil {
		return nodeError(err, h.dir)
	}
	if purse != nil {
		defer faucet.Serve(host, faucet.Config{Wallet: ledgerrpc.NewWallet(n.Ledger(), purse), Amount: h.file.Gift}).Close()
	}
	if h.window != nil {
		h.window.Show(n)
	}
	hidePages, err := h.showPages(ctx, n, host)
	if err != nil {
		return errors.Join(err, n.Close())
	}
	w := &nodeWatcher{App: a, home: h, node: n, host: host, notify: notify, account: config.AddressOf(keys.Account)}
	fault := w.run(ctx)
	w.saveCheckpoint(context.WithoutCancel(ctx))
	hidePages()
	stopped := errors.Join(w.stop(), h.hooks.Close())
	if stopped != nil && errors.Is(fault, node.ErrRenamed) {
		return stopped // the node still uses the directory, so it cannot be opened again
	}
	return nodeError(errors.Join(fault, stopped), h.dir)
}

// applyRunFlags replaces values of the configuration with those from flags.
func (h *nodeHome) applyRunFlags(o nodedir.Config) error {
	if o.Window.Listen == "off" {
		h.file.Window.Listen = ""
	} else if o.Window.Listen != "" {
		h.file.Window.Listen = o.Window.Listen
	}
	o.Window = h.file.Window
	if err := o.CheckAddrs(); err != nil {
		return cli.WrongUsage(err, "see floe node run --help")
	}
	if len(o.Listen) > 0 {
		h.file.Listen = o.Listen
	}
	if len(o.Announce) > 0 {
		h.file.Announce = o.Announce
	}
	h.file.Peers = append(h.file.Peers, o.Peers...)
	return nil
}

// awaitStart waits until the network starts. A node cannot run earlier, because blocks are never older than the
// genesis and would be from the future. Meanwhile, the status says that the node is waiting. awaitStart returns false
// if ctx ends first.
func awaitStart(ctx context.Context, a *cli.App, h *nodeHome, notify *notifier) (begun bool, err error) {
	start := time.UnixMilli(int64(h.chain.Time)) // the genesis is valid, so this is below 2^63
	if time.Until(start) <= 0 {
		return true, nil
	}
	text := fmt.Sprintf("network %s begins at %s: waiting for it", h.card.ChainID, start.UTC().Format(time.RFC3339))
	if h.window != nil {
		h.window.Show(admin.Waiting(text))
		defer h.window.Show(nil)
	}
	if s, err := admin.Serve(h.dir, admin.Waiting(text), a.NewLogger()); err == nil {
		defer s.Close() //nolint:errcheck // the node takes its place
	} else { // the path may be too long for a socket
		a.PrintNotice("floe node status cannot ask this node: %v", err)
	}
	a.PrintNotice("%s", text)
	notify.sendState("READY=1", notify.formatStatus(text))
	tick := time.NewTicker(notify.interval())
	defer tick.Stop()
	for time.Until(start) > 0 {
		notify.sendHeartbeat()
		select {
		case <-ctx.Done():
			return false, nil
		case <-tick.C:
		}
	}
	return true, nil
}

// loadFaucetKey returns the key of the faucet's account, or nil if there is no faucet.
func (h *nodeHome) loadFaucetKey() (ed25519.PrivateKey, error) {
	if h.file.FaucetKeyFile == "" {
		return nil, nil
	}
	key, err := node.LoadAccount(h.file.FaucetKeyFile)
	if err != nil {
		return nil, cli.WithHint(fmt.Errorf("faucet-account: %w", err), "floe account export writes the key of an account into a file")
	}
	return key, nil
}

func openNode(ctx context.Context, a *cli.App, h *nodeHome, keys *node.Keys) (*node.Node, *p2p.Host, error) {
	log := slog.New(slog.DiscardHandler)
	if a.Verbose || !h.file.Silent {
		log = slog.New(newRepeatFilter(slog.NewTextHandler(a.Err, &slog.HandlerOptions{Level: h.file.Log})))
	}
	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	self := keys.Identity.ID()
	cfg := node.Config{
		Dir: h.dir, Keys: keys, Genesis: h.genesis, Listen: h.file.Listen, Announce: h.file.Announce, NAT: h.file.NAT,
		Bootstrap: slices.Concat(withoutPeer(h.card.Peers, self), withoutPeer(h.file.Peers, self)), Trust: h.card.Root, Memory: h.file.Memory,
		Disk: uint64(h.file.Disk), Logger: log,
	}
	if h.file.Relay {
		cfg.Relay = &h.file.Limits
	}
	h.hooks.configureNode(&cfg)
	host, err := node.Listen(ctx, cfg)
	if err != nil {
		return nil, nil, err
	}
	if err := h.hooks.serveFaults(cfg, host); err != nil {
		return nil, nil, errors.Join(err, host.Close())
	}
	if saved, err := checkpoint.Load(h.dir, h.card.ChainID); err == nil { // else the ledger's addresses have to do
		saved.Remind(host)
	}
	n, err := node.Open(ctx, cfg, host)
	if err != nil {
		err = errors.Join(err, h.hooks.Close())
	}
	return n, host, err
}

// nodeWatcher watches a running node and reports its state.
type nodeWatcher struct {
	*cli.App
	home    *nodeHome
	node    *node.Node
	host    *p2p.Host
	savedAt time.Time // when the checkpoint was last saved
	notify  *notifier
	account ledger.Address
	caught  bool // the node has caught up with the chain at least once
	said    string
}

// run returns when ctx ends, or returns the error that has ended a part of the node.
func (w *nodeWatcher) run(ctx context.Context) error {
	w.PrintNotice("node %s: peer %v on network %s", cli.PrintableText(w.home.file.Name), w.node.PeerID(), w.home.card.ChainID)
	for _, addr := range w.node.Addrs() {
		w.PrintNotice("  listening at %s", addr)
	}
	if w.home.window != nil {
		w.PrintNotice("  metrics at http://%s/metrics", w.home.window.Addr())
	}
	w.notify.sendState("READY=1")
	tick := time.NewTicker(w.notify.interval())
	defer tick.Stop()
	for {
		if err := w.node.Err(); err != nil {
			return err
		}
		if time.Since(w.savedAt) > checkpointEvery {
			w.saveCheckpoint(ctx)
		}
		w.reportIfChanged(ctx)
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}

// reportIfChanged reports the state of the node if it has changed.
func (w *nodeWatcher) reportIfChanged(ctx context.Context) {
	w.notify.sendHeartbeat()
	ctx, cancel := context.WithTimeout(ctx, w.notify.interval()) // a slow ledger must not delay heartbeats
	defer cancel()
	text, err := w.describeState(ctx)
	if err != nil || text == w.said {
		return // if the node cannot read its ledger, it has halted, and Err returns the reason
	}
	w.said = text
	w.PrintNotice("%s", text)
	w.notify.sendState(w.notify.formatStatus(text))
}

func (w *nodeWatcher) describeState(ctx context.Context) (string, error) {
	c, err := w.node.Chain(ctx)
	if err != nil || c.Clock(time.Now()) != "" {
		return c.Clock(time.Now()), err
	}
	if !w.caught {
		if behind := describeLag(c); behind != "" {
			return behind, nil
		}
		w.caught = true
		w.PrintNotice("following network %s at height %d", w.home.card.ChainID, w.node.Height())
	}
	declared := w.home.file.DeclaredAddrs()
	if w.home.hooks != nil {
		declared = nil // the devnet tells its nodes where the others are, whatever the ledger says
	}
	var s nodeStage
	var unable string
	err = w.node.Ledger().View(ctx, func(r ledger.Reader, _ uint64) (err error) {
		if unable, err = w.node.Inability(r); err != nil {
			return err
		}
		s, err = readNodeStage(r, w.home.dir, declared, w.node.ID(), w.account)
		return err
	})
	if unable != "" {
		return s.String() + "; warning: " + unable, err
	}
	if err == nil && !s.registered && w.node.HasLeft() {
		return "it has left the network: it can be stopped", nil
	}
	return s.String(), err
}

// describeLag says why the node does not know the network's present state; "" if it does.
func describeLag(c admin.Chain) string {
	switch {
	case c.Height == 0:
		return "waiting for the first block: two thirds of the founders' stake have to run, and be found"
	case c.Starting || time.Since(c.BlockTime) > staleBlock:
		return "catching up with the chain"
	}
	return ""
}

// stop stops the node. It gives up after the time in the configuration.
func (w *nodeWatcher) stop() error {
	w.PrintNotice("stopping")
	w.notify.sendState("STOPPING=1")
	if w.home.window != nil {
		w.home.window.Show(nil)
	}
	done := make(chan error, 1)
	go func() { done <- w.node.Close() }() // if Close hangs, this ends with the process
	timer := time.NewTimer(w.home.file.Stop)
	defer timer.Stop()
	select {
	case err := <-done:
		return err
	case <-timer.C:
		return cli.WithHint(
			fmt.Errorf("the node did not stop within %v, and is ended", w.home.file.Stop),
			"nothing that was acknowledged is lost; stop-within in "+nodedir.ConfigFile+" gives it more time",
		)
	}
}
