package p2p

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/control"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	rcmgr "github.com/libp2p/go-libp2p/p2p/host/resource-manager"
	"github.com/libp2p/go-libp2p/p2p/net/connmgr"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	libp2pquic "github.com/libp2p/go-libp2p/p2p/transport/quic"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	"github.com/libp2p/go-libp2p/x/rate"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

const (
	// addrConns is how many connections one IPv4 address or one IPv6 /56 may have. libp2p's default is
	// 8, but a whole office or a whole test network can be behind one address.
	addrConns = 512
	// addrRate and addrBurst limit new connections per second from one such address.
	addrRate, addrBurst = 32, 2 * addrConns
	// peerConns is how many connections one peer may have: two transports, dialed by both sides at once,
	// and a reserve.
	peerConns = 8
	// peerStreams is how many streams one peer may have open. A client that reads a large blob opens
	// some ten to each node; consensus opens fewer.
	peerStreams = 512
	// grace is how long a new connection is not closed in favor of others.
	grace = 30 * time.Second
	// maxAllowed is how many addresses of one protected peer can be on the allow list.
	maxAllowed = 8
	// memberTag marks the protected peers.
	memberTag = "floe"
)

// resourceLimits limits the resources that peers can use on this host.
type resourceLimits struct {
	resources network.ResourceManager
	allow     *rcmgr.Allowlist
	conns     *connmgr.BasicConnMgr

	mu        sync.Mutex                         // mu guards the fields below.
	protected map[PeerID]map[string]ma.Multiaddr // addresses of the protected peers on the allow list
}

func newResourceLimits(cfg Config) (*resourceLimits, error) {
	scale := rcmgr.DefaultLimits
	libp2p.SetDefaultServiceLimits(&scale)
	wide := func(l *rcmgr.BaseLimit, conns, streams int, memory int64) {
		l.Conns, l.ConnsInbound, l.ConnsOutbound = conns, conns, conns
		l.Streams, l.StreamsInbound, l.StreamsOutbound = streams, streams, streams
		l.Memory = memory
		l.FD = max(l.FD, conns)
	}
	// The limits for the whole host allow the double connections of every peer if both sides dial at
	// once, plus new peers.
	conns := 4*cfg.MaxPeers + 64
	wide(&scale.SystemBaseLimit, conns, 16*conns, cfg.MemoryLimit)
	wide(&scale.AllowlistedSystemBaseLimit, conns, 16*conns, cfg.MemoryLimit)
	wide(&scale.TransientBaseLimit, conns/2, 2*conns, max(cfg.MemoryLimit/4, 16<<20))
	wide(&scale.AllowlistedTransientBaseLimit, conns/2, 2*conns, max(cfg.MemoryLimit/4, 16<<20))
	wide(&scale.PeerBaseLimit, peerConns, peerStreams, max(cfg.MemoryLimit/4, 32<<20))
	for _, l := range []*rcmgr.BaseLimit{&scale.ProtocolBaseLimit, &scale.ServiceBaseLimit} {
		wide(l, 0, 16*conns, cfg.MemoryLimit)
	}
	for _, l := range []*rcmgr.BaseLimit{&scale.ProtocolPeerBaseLimit, &scale.ServicePeerBaseLimit} {
		wide(l, 0, peerStreams/2, max(cfg.MemoryLimit/8, 16<<20))
	}
	if cfg.Relay != nil {
		allowCircuits(&scale, *cfg.Relay, cfg.MemoryLimit)
	}
	// Scale with memory 0 keeps the base limits above and adds nothing for the size of this machine.
	resources, err := rcmgr.NewResourceManager(rcmgr.NewFixedLimiter(scale.Scale(0, 0)),
		rcmgr.WithLimitPerSubnet(
			[]rcmgr.ConnLimitPerSubnet{{PrefixLength: 32, ConnCount: addrConns}},
			[]rcmgr.ConnLimitPerSubnet{{PrefixLength: 56, ConnCount: addrConns}, {PrefixLength: 48, ConnCount: 4 * addrConns}}),
		rcmgr.WithConnRateLimiters(connRate()))
	if err != nil {
		return nil, fmt.Errorf("p2p: limits: %w", err)
	}
	// Above MaxPeers, peers are disconnected until three quarters of it are left.
	cm, err := connmgr.NewConnManager(cfg.MaxPeers*3/4, cfg.MaxPeers, connmgr.WithGracePeriod(grace))
	if err != nil {
		return nil, fmt.Errorf("p2p: limits: %w", errors.Join(err, resources.Close()))
	}
	return &resourceLimits{resources: resources, allow: rcmgr.GetAllowlist(resources), conns: cm, protected: map[PeerID]map[string]ma.Multiaddr{}}, nil
}

func connRate() *rate.Limiter {
	limit := rate.Limit{RPS: addrRate, Burst: addrBurst}
	return &rate.Limiter{
		NetworkPrefixLimits: []rate.PrefixLimit{
			{Prefix: netip.MustParsePrefix("127.0.0.0/8")}, // no limit
			{Prefix: netip.MustParsePrefix("::1/128")},
		},
		SubnetRateLimiter: rate.SubnetLimiter{
			IPv4SubnetLimits: []rate.SubnetLimit{{PrefixLength: 32, Limit: limit}},
			IPv6SubnetLimits: []rate.SubnetLimit{{PrefixLength: 56, Limit: limit}},
			GracePeriod:      time.Minute,
		},
	}
}

// close releases the resources if libp2p could not start and so did not take them over.
func (l *resourceLimits) close() error {
	return errors.Join(l.conns.Close(), l.resources.Close())
}

// Protect marks p as a member of the committee. When the host is full, it never disconnects p in favor
// of others, and it accepts connections from p's addresses. It may still close the connection if nobody
// needs it, but only after those to unprotected peers.
func (h *Host) Protect(p PeerID) {
	h.limits.conns.Protect(p.libp2p(), memberTag)
	h.offenders.endRefusal(p)
	for _, c := range h.swarm.ConnsToPeer(p.libp2p()) {
		h.noteMemberAddr(c)
	}
	h.limits.mu.Lock()
	if h.limits.protected[p] == nil {
		h.limits.protected[p] = map[string]ma.Multiaddr{}
	}
	h.limits.mu.Unlock()
	h.limits.allowAddrs(p, h.host.Peerstore().Addrs(p.libp2p()))
	if h.relays != nil {
		h.relays.hintCandidates()
	}
}

// Unprotect reverses Protect.
func (h *Host) Unprotect(p PeerID) {
	h.limits.conns.Unprotect(p.libp2p(), memberTag)
	h.limits.mu.Lock()
	defer h.limits.mu.Unlock()
	for _, a := range h.limits.protected[p] {
		_ = h.limits.allow.Remove(a) // cannot fail: the address was valid when it was added
	}
	delete(h.limits.protected, p)
}

// allowAddrs puts the addresses of p on the allow list if p is protected.
func (l *resourceLimits) allowAddrs(p PeerID, addrs []ma.Multiaddr) {
	l.mu.Lock()
	defer l.mu.Unlock()
	known, ok := l.protected[p]
	if !ok {
		return
	}
	for _, a := range addrs {
		ip, err := manet.ToIP(a)
		if err != nil || isRelayedAddr(a) || len(known) >= maxAllowed {
			continue
		}
		if _, ok := known[ip.String()]; ok {
			continue
		}
		entry, err := manet.FromIP(ip)
		if err != nil {
			continue
		}
		entry = entry.Encapsulate(p2pComponent(p))
		if l.allow.Add(entry) == nil {
			known[ip.String()] = entry
		}
	}
}

func p2pComponent(p PeerID) ma.Multiaddr {
	return ma.StringCast("/p2p/" + p.String())
}

// libp2pOptions returns the options that enable only the parts of libp2p that we use.
func (h *Host) libp2pOptions(addrs parsedAddrs) ([]libp2p.Option, error) {
	key, err := h.cfg.Identity.libp2p()
	if err != nil {
		return nil, fmt.Errorf("p2p: identity: %w", err)
	}
	if h.limits, err = newResourceLimits(h.cfg); err != nil {
		return nil, err
	}
	opts := []libp2p.Option{
		libp2p.Identity(key),
		libp2p.NoListenAddrs, // Host.start listens, so that it gets the error of each address
		securityOptions(),
		libp2p.DefaultMuxers,
		libp2p.Transport(libp2pquic.NewTransport),
		libp2p.UserAgent(h.cfg.Agent),
		libp2p.Ping(true), // other implementations ping a peer before they add it to their address book
		libp2p.DisableMetrics(),
		libp2p.ResourceManager(h.limits.resources),
		libp2p.ConnectionManager(h.limits.conns),
		libp2p.ConnectionGater(connectionGater{h.offenders, &h.bounds, &h.avoidsTCP}),
		libp2p.BandwidthReporter(h.traffic),
		libp2p.SwarmOpts(swarm.WithDialRanker(orderDials)),
	}
	if h.cfg.ListenUDP != nil {
		opts = append(opts, virtualUDP(h.cfg.ListenUDP))
	}
	if h.cfg.ListenUDP == nil || h.cfg.AlsoTCP {
		// With SO_REUSEPORT, two hosts could share a port, and each would get half of the connections.
		opts = append(opts, libp2p.Transport(tcp.NewTCPTransport, tcp.DisableReuseport()))
	}
	opts = append(opts, libp2p.AddrsFactory(func(own []ma.Multiaddr) []ma.Multiaddr {
		if len(addrs.announce) > 0 {
			own = addrs.announce
		}
		if h.relays != nil {
			own = append(slices.Clone(own), h.relays.relayedAddrs()...)
		}
		return own
	}))
	return append(opts, h.reachOptions()...), nil
}

// reachOptions returns the libp2p options for hosts that others cannot dial, and for relays that help
// them.
func (h *Host) reachOptions() []libp2p.Option {
	opts := []libp2p.Option{libp2p.EnableRelay()} // everybody can dial through relays
	if h.cfg.mapsPorts() {
		opts = append(opts, libp2p.NATPortMap())
	}
	if !h.cfg.NAT {
		opts = append(opts, libp2p.DisableIdentifyAddressDiscovery(), libp2p.ForceReachabilityPublic())
	}
	if h.cfg.NAT || h.cfg.Relay != nil {
		opts = append(opts, libp2p.EnableHolePunching())
	}
	if h.cfg.Relay != nil {
		opts = append(opts, libp2p.EnableNATService(), libp2p.EnableRelayService(h.cfg.Relay.options(relayACL{h})...))
	}
	return opts
}

// connectionGater accepts only peers with an Ed25519 key that are allowed and not refused for their
// offenses, and no TCP while the host avoids it.
type connectionGater struct {
	offenders *offenderList
	bounds    *allowedPeers
	avoidsTCP *atomic.Bool
}

// allowsPeer reports whether the host may be connected to a peer.
func (d connectionGater) allowsPeer(id peer.ID) bool {
	p, err := fromLibp2p(id)
	return err == nil && !d.offenders.isRefused(p) && d.bounds.contains(p)
}

// InterceptPeerDial implements [connmgr.ConnectionGater].
func (d connectionGater) InterceptPeerDial(id peer.ID) bool { return d.allowsPeer(id) }

// InterceptAddrDial implements [connmgr.ConnectionGater].
func (d connectionGater) InterceptAddrDial(_ peer.ID, addr ma.Multiaddr) bool {
	return !d.avoidsTCP.Load() || !usesTCP(addr)
}

// InterceptAccept implements [connmgr.ConnectionGater].
func (d connectionGater) InterceptAccept(c network.ConnMultiaddrs) bool {
	return !d.avoidsTCP.Load() || !usesTCP(c.LocalMultiaddr())
}

// InterceptSecured implements [connmgr.ConnectionGater].
func (d connectionGater) InterceptSecured(_ network.Direction, id peer.ID, _ network.ConnMultiaddrs) bool {
	return d.allowsPeer(id)
}

// InterceptUpgraded implements [connmgr.ConnectionGater].
func (connectionGater) InterceptUpgraded(network.Conn) (bool, control.DisconnectReason) {
	return true, 0
}
