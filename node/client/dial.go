package client

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/internal/checkpoint"
	"github.com/floe-storage/floe/p2p"
)

const (
	dialTimeout   = 10 * time.Second // for one bootstrap address
	finishTimeout = 30 * time.Second // for uploads when a session closes
	// watchPause is how often a session reads who the members are, even if nobody uses it. Epochs are much longer, so it
	// always knows a member that is still there.
	watchPause = time.Minute
)

// ErrManyNetworks says that a peer is on several networks and that the caller must choose one.
var ErrManyNetworks = errors.New("client: the peer is on several networks")

// DialConfig says how to join a network as a client.
type DialConfig struct {
	Bootstrap []string   // multiaddrs with /p2p/; one that answers is enough
	Network   string     // the chain ID; "": from Root or, without one, from the first peer that answers
	Root      light.Root // what the ledger's state is checked against; required, unless TrustPeers
	// TrustPeers believes what the peers say about the ledger, without a root. Use it only with
	// peers of your own.
	TrustPeers bool
	Account    ed25519.PrivateKey // pays for what is stored; nil: reading only
	Logger     *slog.Logger       // nil: no log
	// FinishUploads lets [Session.Close] wait until the slower nodes, too, have received what was
	// stored. Otherwise Close cancels these uploads, and the nodes repair what they lack.
	FinishUploads bool
	// StateDir is where the session saves the newest header that it has verified, and the members'
	// addresses. A later session with the same Root starts from them, so neither Root nor Bootstrap
	// grows old while the network is used. It is created if missing. "": nothing is saved.
	StateDir string
	// NodeDir is the directory of a node of this machine. The session believes that node's ledger,
	// and asks it first. "": none.
	NodeDir string
	// OnlyBootstrap joins by Bootstrap alone, not by saved addresses.
	OnlyBootstrap bool
	// Genesis is the hash of the genesis, as on a card. Its validators stand in for a Root so old
	// that no peer has its header. Zero: such a root is of no use.
	Genesis [32]byte
	// Strict makes the session fail with [light.ErrExpired] if nothing was verified for a trust
	// period. Otherwise it goes on by the weaker rule of package light, if that holds.
	Strict bool
	// Notice gets a sentence for the user when the session goes on by the weaker rule, or sees a
	// fork. Nil: Logger gets it.
	Notice func(text string)
	// Client configures the client: its caches, memory and journal. Dial sets Host, Ledger, Wallet
	// and Logger itself.
	Client Config
}

// Session is a client with a peer of its own.
type Session struct {
	*Client
	Host   *p2p.Host
	Ledger *ledgerrpc.Client
	Wallet *ledgerrpc.Wallet // nil without an account

	finishUploads bool
	keeper        *checkpoint.Keeper // nil if Dial did not make the session
	members       *memberWatch       // nil until the session has joined
}

// memberWatch is a goroutine that learns about new members.
type memberWatch struct {
	stop    context.CancelFunc
	running sync.WaitGroup
}

// Dial joins a network through any of the bootstrap peers. ctx bounds only the joining. The caller
// must close the session.
func Dial(ctx context.Context, cfg DialConfig) (*Session, error) {
	if len(cfg.Bootstrap) == 0 {
		return nil, errors.New("client: no bootstrap address")
	}
	if cfg.Root.IsZero() && !cfg.TrustPeers {
		return nil, ledgerrpc.ErrNoRoot
	}
	if cfg.Network == "" {
		cfg.Network = cfg.Root.ChainID
	}
	if cfg.Network == "" {
		var err error
		if cfg.Network, err = discoverNetwork(ctx, cfg.Bootstrap); err != nil {
			return nil, err
		}
	}
	host, err := p2p.New(ctx, p2p.Config{Network: cfg.Network, Client: true, Bootstrap: cfg.Bootstrap, Logger: cfg.Logger})
	if err != nil {
		return nil, err
	}
	s := &Session{Host: host, finishUploads: cfg.FinishUploads}
	s.keeper, err = checkpoint.Open(host, checkpoint.Config{
		Root: cfg.Root, Genesis: cfg.Genesis, Bootstrap: cfg.Bootstrap, OnlyBootstrap: cfg.OnlyBootstrap,
		StateDir: cfg.StateDir, NodeDir: cfg.NodeDir, Strict: cfg.Strict, Notice: cfg.Notice, Logger: cfg.Logger,
	})
	if err != nil {
		return nil, errors.Join(err, host.Close())
	}
	s.Ledger = s.keeper.Ledger()
	if err := s.joinNetwork(ctx, cfg); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// discoverNetwork asks the bootstrap peers for the network they are on.
func discoverNetwork(ctx context.Context, bootstrap []string) (string, error) {
	var faults []error
	for _, addr := range bootstrap {
		names, err := askNetworks(ctx, addr)
		switch {
		case err != nil:
			faults = append(faults, err)
		case len(names) > 1:
			return "", fmt.Errorf("%w: %s", ErrManyNetworks, strings.Join(names, ", "))
		case len(names) == 1:
			return names[0], nil
		default:
			faults = append(faults, fmt.Errorf("%s is no peer of a Floe network", addr))
		}
	}
	if err := ctx.Err(); err != nil {
		return "", err
	}
	return "", fmt.Errorf("%w: no bootstrap peer tells its network: %w", ErrUnavailable, errors.Join(faults...))
}

// askNetworks calls [p2p.Networks] with a timeout of dialTimeout.
func askNetworks(ctx context.Context, addr string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	return p2p.Networks(ctx, addr)
}

func (s *Session) joinNetwork(ctx context.Context, cfg DialConfig) error {
	limited, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	err := s.keeper.Meet(limited)
	var other *p2p.WrongNetworkError
	switch {
	case errors.As(err, &other):
		return fmt.Errorf("join network %s: %w", cfg.Network, err) // asking again later cannot help
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return fmt.Errorf("%w: no bootstrap peer answers: %w", ErrUnavailable, err)
	}
	if !cfg.Root.IsZero() && cfg.Root.ChainID != cfg.Network {
		return fmt.Errorf("%w of network %s: the one given is of %s", ledgerrpc.ErrNoRoot, cfg.Network, cfg.Root.ChainID)
	}
	if cfg.Account != nil {
		s.Wallet = ledgerrpc.NewWallet(s.Ledger, cfg.Account)
	}
	own := cfg.Client
	own.Host, own.Ledger, own.Wallet, own.Logger = s.Host, s.Ledger, s.Wallet, cfg.Logger
	s.Client, err = New(own)
	if err != nil {
		return err
	}
	if _, err := s.Network(ctx); err != nil { // which also finds more peers to ask
		return err
	}
	s.saveCheckpoint()
	life, stop := context.WithCancel(context.WithoutCancel(ctx))
	s.members = &memberWatch{stop: stop}
	s.members.running.Go(func() { s.watchMembers(life) }) // ends with Close
	return nil
}

// watchMembers learns about new members until ctx ends.
func (s *Session) watchMembers(ctx context.Context) {
	tick := time.NewTicker(watchPause)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			_, _ = s.Network(ctx) // the next time may work
			s.saveCheckpoint()
			s.keeper.ReportForks(ctx)
		}
	}
}

// saveCheckpoint saves the newest verified header and the members' addresses.
func (s *Session) saveCheckpoint() {
	if net := s.directory.lastNetwork(); net != nil {
		s.keeper.Save(checkpoint.MemberAddrs(s.Host, net.Committee))
	}
}

// Close ends the client and leaves the network. With [DialConfig.FinishUploads], it first waits for
// running uploads, at most half a minute.
func (s *Session) Close() error {
	if s.members != nil {
		s.members.stop()
		s.members.running.Wait()
	}
	if s.keeper != nil {
		s.keeper.ReportForks(context.Background()) //nolint:forbidigo // Close has no context; each call has a timeout
	}
	if s.Client == nil { // the joining failed
		return s.Host.Close()
	}
	if s.finishUploads {
		s.tails.waitAtMost(finishTimeout)
	}
	if s.keeper != nil {
		s.saveCheckpoint()
	}
	return errors.Join(s.Client.Close(), s.Host.Close())
}
