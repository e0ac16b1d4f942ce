package p2p

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	ma "github.com/multiformats/go-multiaddr"
)

// marker is a protocol that every host answers, so that others can find out its network.
const marker = "peer/1"

// gossipProtocol is the protocol for all topics together.
const gossipProtocol = "gossip/1"

// Host manages all connections of this process to other peers.
type Host struct {
	cfg     Config
	host    host.Host
	swarm   *swarm.Swarm
	limits  *resourceLimits
	traffic *trafficMeter
	finder  *addressBook
	gossip  *gossipRouter // nil without topics
	dials   *dialFailures
	watch   *peerNotifier
	relays  *relayReservations // nil unless Config.NAT is set

	offenders *offenderList
	bounds    allowedPeers
	avoidsTCP atomic.Bool
	uses      streamUses
	checking  sync.Once // starts the check of new connections, at the first call of Confine or AvoidTCP

	// lifetime returns the context that ends with Close; end cancels it.
	lifetime func() context.Context
	end      context.CancelFunc

	closing sync.Once
	failure error          // the error of Close; written inside closing
	work    sync.WaitGroup // handlers and the host's goroutines; Add only under mu while not closed

	mu     sync.Mutex // mu guards the fields below.
	closed bool
	hints  map[PeerID][]ma.Multiaddr // the last addresses from AddAddrs for each peer
	seen   map[PeerID]ma.Multiaddr   // where members were last seen
}

// New starts a host. ctx limits only the start. If a port is taken, the error is a *ListenError.
func New(ctx context.Context, cfg Config) (*Host, error) {
	addrs, err := cfg.validate()
	if err != nil {
		return nil, err
	}
	if cfg.Identity.key == nil {
		if cfg.Identity, err = GenerateIdentity(); err != nil {
			return nil, err
		}
	}
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("p2p: start: %w", err)
	}
	h := &Host{cfg: cfg, traffic: &trafficMeter{prefix: "/floe/" + cfg.Network + "/"}, dials: newDialFailures(), offenders: newOffenderList(), hints: map[PeerID][]ma.Multiaddr{}}
	h.seen = map[PeerID]ma.Multiaddr{}
	if cfg.NAT {
		h.relays = newRelayReservations(h, addrs.bootstrap)
	}
	opts, err := h.libp2pOptions(addrs)
	if err != nil {
		return nil, err
	}
	if h.host, err = libp2p.New(opts...); err != nil {
		return nil, fmt.Errorf("p2p: start: %w", errors.Join(err, h.limits.close()))
	}
	life, end := context.WithCancel(context.WithoutCancel(ctx))
	h.lifetime = func() context.Context { return life }
	h.end = end
	if err := h.start(life, addrs); err != nil {
		return nil, errors.Join(err, h.Close())
	}
	h.cfg.Logger.LogAttrs(ctx, slog.LevelInfo, "listening", slog.Any("peer", h.ID()), slog.Any("addrs", h.Addrs()))
	return h, nil
}

// start adds the other parts of the host to the running libp2p host.
func (h *Host) start(life context.Context, addrs parsedAddrs) error {
	sw, ok := h.host.Network().(*swarm.Swarm)
	if !ok {
		return fmt.Errorf("p2p: start: unexpected network %T", h.host.Network())
	}
	h.swarm = sw
	sw.Notify(&network.NotifyBundle{ConnectedF: func(_ network.Network, c network.Conn) { h.noteMemberAddr(c) }})
	// Listen on them one by one, because a call with a list succeeds if any address works.
	for i, a := range addrs.listen {
		if err := sw.AddListenAddr(a); err != nil {
			return &ListenError{Addr: h.cfg.Listen[i], Err: err}
		}
	}
	told, err := h.hearVersions()
	if err != nil {
		return err
	}
	h.work.Go(func() { h.watchVersions(life, told) })
	h.watch = newPeerNotifier(sw)
	h.Handle(marker, func(context.Context, PeerID, *Stream) {})
	if h.finder, err = newAddressBook(h, addrs.bootstrap); err != nil {
		return err
	}
	if len(h.cfg.Topics) > 0 {
		if h.gossip, err = newGossipRouter(life, h); err != nil {
			return err
		}
	}
	h.work.Go(func() { h.finder.run(life) })
	h.work.Go(func() { h.finder.refresh(life) })
	h.work.Go(func() { h.dropSparePeers(life) })
	if h.relays != nil {
		if err := h.relays.subscribeEvents(); err != nil {
			return err
		}
		h.work.Go(func() { h.relays.run(life) })
	}
	return nil
}

// Close ends all streams, waits for the handlers and stops everything. Later calls wait for the first
// one.
func (h *Host) Close() error {
	h.closing.Do(func() {
		h.mu.Lock()
		h.closed = true
		h.mu.Unlock()
		h.end()
		h.work.Wait()
		if h.gossip != nil {
			h.gossip.close()
		}
		if h.watch != nil {
			h.watch.close()
		}
		var errs []error
		if h.finder != nil {
			errs = append(errs, h.finder.close())
		}
		errs = append(errs, h.host.Close())
		if err := errors.Join(errs...); err != nil {
			h.failure = fmt.Errorf("p2p: close: %w", err)
		}
	})
	return h.failure
}

// beginWork registers work that Close must wait for. It returns false if the host is closed.
func (h *Host) beginWork() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.closed {
		h.work.Add(1)
	}
	return !h.closed
}

// checkOpen returns ErrClosed if the host is closed.
func (h *Host) checkOpen() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return ErrClosed
	}
	return nil
}

// ID returns the host's peer ID.
func (h *Host) ID() PeerID { return h.cfg.Identity.ID() }

// Network returns the name of the network.
func (h *Host) Network() string { return h.cfg.Network }

// Addrs returns the addresses at which others can dial this host, each with its peer ID at the end.
// They include addresses through relays while the host needs these. A client has no addresses.
func (h *Host) Addrs() []string {
	suffix := "/p2p/" + h.ID().String()
	addrs := h.host.Addrs()
	out := make([]string, len(addrs))
	for i, a := range addrs {
		out[i] = a.String() + suffix
	}
	return out
}

// AddAddrs sets the addresses at which p may be found. It replaces the addresses from the previous
// call. Addresses are only hints: AddAddrs skips malformed ones and addresses of another peer. If none
// is left, the previous ones stay.
func (h *Host) AddAddrs(p PeerID, addrs []string) {
	fresh := make([]ma.Multiaddr, 0, len(addrs))
	for _, a := range addrs {
		m, err := ma.NewMultiaddr(a)
		if err != nil {
			continue
		}
		where, who := peer.SplitAddr(m)
		if where == nil || who != "" && who != p.libp2p() {
			continue
		}
		fresh = append(fresh, where)
	}
	if len(fresh) == 0 {
		return
	}
	h.mu.Lock()
	if h.closed {
		h.mu.Unlock()
		return
	}
	old, seen := h.hints[p], h.seen[p]
	h.hints[p] = fresh
	h.mu.Unlock()
	book := h.host.Peerstore()
	for _, a := range old {
		if !slices.ContainsFunc(fresh, a.Equal) && !a.Equal(seen) {
			book.SetAddr(p.libp2p(), a, 0)
		}
	}
	book.AddAddrs(p.libp2p(), fresh, peerstore.PermanentAddrTTL)
	h.dials.forget(p)
	h.limits.allowAddrs(p, fresh)
}

// Handle makes fn handle incoming streams of proto, for instance "blob/1", each in its own goroutine.
// ctx ends when the host closes; Close waits for fn. The stream is closed when fn returns. The
// connection proves from. fn must not panic. A second call replaces the first.
func (h *Host) Handle(proto string, fn func(ctx context.Context, from PeerID, s *Stream)) {
	h.host.SetStreamHandler(h.protocolID(proto), func(raw network.Stream) {
		if !h.beginWork() {
			_ = raw.Reset()
			return
		}
		defer h.work.Done()
		from, err := fromLibp2p(raw.Conn().RemotePeer())
		if err != nil { // connectionGater refuses such peers
			_ = raw.Reset()
			return
		}
		h.uses.recordUse(raw.Conn().RemotePeer())
		ctx, cancel := context.WithCancel(h.lifetime())
		defer cancel()
		s := newStream(ctx, raw, from)
		defer s.Close() //nolint:errcheck // the stream may already be closed
		fn(ctx, from, s)
	})
}

// Unhandle makes the host refuse new streams of proto. Running handlers continue.
func (h *Host) Unhandle(proto string) { h.host.RemoveStreamHandler(h.protocolID(proto)) }

// Connected reports whether there is a connection to p, directly or through a relay.
func (h *Host) Connected(p PeerID) bool { return h.isConnected(p.libp2p()) }

func (h *Host) isConnected(id peer.ID) bool {
	c := h.swarm.Connectedness(id)
	return c == network.Connected || c == network.Limited
}

// AddrOf returns the address of the connection to p, with its peer ID at the end, or "" if there is
// none.
func (h *Host) AddrOf(p PeerID) string {
	conns := h.swarm.ConnsToPeer(p.libp2p())
	if len(conns) == 0 {
		return ""
	}
	return conns[0].RemoteMultiaddr().String() + "/p2p/" + p.String()
}

// Relayed reports whether all connections to p go through relays.
func (h *Host) Relayed(p PeerID) bool { return h.swarm.Connectedness(p.libp2p()) == network.Limited }

// Peers returns the connected peers in any order.
func (h *Host) Peers() []PeerID {
	ids := h.swarm.Peers()
	out := make([]PeerID, 0, len(ids))
	for _, id := range ids {
		if p, err := fromLibp2p(id); err == nil {
			out = append(out, p)
		}
	}
	return out
}

// Disconnect closes all connections to p.
func (h *Host) Disconnect(p PeerID) error {
	if err := h.swarm.ClosePeer(p.libp2p()); err != nil {
		return fmt.Errorf("p2p: disconnect %v: %w", p, err)
	}
	return nil
}

func (h *Host) protocolID(name string) protocol.ID { return protocol.ID(h.traffic.prefix + name) }

// networkOf returns the network in a protocol identifier.
func networkOf(id protocol.ID) (string, bool) {
	rest, ok := strings.CutPrefix(string(id), "/floe/")
	if !ok {
		return "", false
	}
	name, _, ok := strings.Cut(rest, "/")
	return name, ok && validName(name)
}
