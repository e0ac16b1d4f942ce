package p2p

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

const (
	// DefaultMemory is the default for Config.MemoryLimit. It is enough for as many peers as the largest
	// committee of today has, and the same number of clients.
	DefaultMemory = 256 << 20
	// peerMemory is how much of that memory each connected peer needs.
	peerMemory = 512 << 10
	// maxNameLen limits network and topic names, because they are part of every protocol identifier.
	maxNameLen = 64
)

// Config configures a host.
type Config struct {
	// Network is the ledger's chain ID, part of every protocol identifier and topic: 1 to 64 of
	// a-z, A-Z, 0-9, '.', '_' and '-'. Required.
	Network string
	// Identity is the host's key. Zero: a new key that is lost when the host ends.
	Identity Identity
	// Agent is the program name and version that peers see. "": floe with its build version.
	Agent string
	// Listen lists the multiaddrs to listen on. Nil: loopback, any port, QUIC and TCP.
	Listen []string
	// Announce replaces the addresses that other peers see, for a host behind a forwarded port. Nil: the
	// listen addresses.
	Announce []string
	// Bootstrap lists peers through which the host joins the network, as multiaddrs with /p2p/. One that
	// answers is enough.
	Bootstrap []string
	// DHTServer makes the host serve the address book. Set it on peers that others can reach.
	DHTServer bool
	// Client means that the host does not listen and does not serve the address book.
	Client bool
	// NAT says that others may be unable to dial this host. The host then asks them whether they can
	// (AutoNAT). Until one of them can, peers reach it through relays, and it makes them punch holes
	// (DCUtR). Relays are the peers that Protect names, and those in Bootstrap. Unless the host listens on
	// loopback only, it also asks its router to forward its ports (UPnP, NAT-PMP).
	NAT bool
	// Relay makes the host a relay for unreachable peers of its network, as long as others can dial it.
	// It also makes the host tell peers that ask whether it can dial them. Nil: it does neither.
	Relay *RelayLimits
	// Topics lists the gossip topics that Join accepts. Nil: no gossip at all.
	Topics []string
	// MemoryLimit is how many bytes connections and streams may reserve. Zero: 256 MiB.
	MemoryLimit int64
	// MaxPeers is the number of connected peers above which the host disconnects idle, unprotected ones.
	// Zero: one for each 512 KiB of MemoryLimit.
	MaxPeers int
	// ListenUDP opens a datagram socket. Nil: the operating system's. A virtual network sets its own
	// function here; the host then speaks only QUIC, unless AlsoTCP is set.
	ListenUDP func(network string, addr *net.UDPAddr) (net.PacketConn, error)
	AlsoTCP   bool // with ListenUDP: the host speaks TCP, too, until [Host.AvoidTCP]
	// Logger receives what an operator may want to know. Nil: no logs.
	Logger *slog.Logger
}

// parsedAddrs holds the parsed addresses of a Config.
type parsedAddrs struct {
	listen, announce []ma.Multiaddr
	bootstrap        []peer.AddrInfo
}

// validate sets the defaults and returns all faults, joined.
func (c *Config) validate() (parsedAddrs, error) {
	var (
		out  parsedAddrs
		errs []error
	)
	if !validName(c.Network) {
		errs = append(errs, fmt.Errorf("network name %q: want 1 to %d of a-z, A-Z, 0-9, '.', '_', '-'", c.Network, maxNameLen))
	}
	for _, t := range c.Topics {
		if !validName(t) {
			errs = append(errs, fmt.Errorf("topic name %q is malformed", t))
		}
	}
	switch {
	case c.Client && len(c.Listen) > 0:
		errs = append(errs, errors.New("a client does not listen"))
	case c.Client && c.DHTServer:
		errs = append(errs, errors.New("a client cannot be an address book server"))
	case c.Client:
	case c.Listen == nil:
		c.Listen = []string{"/ip4/127.0.0.1/udp/0/quic-v1", "/ip4/127.0.0.1/tcp/0"}
	}
	for _, a := range c.Listen {
		if err := CheckListen(a); err != nil {
			errs = append(errs, fmt.Errorf("listen %w", err))
			continue
		}
		out.listen = append(out.listen, ma.StringCast(a))
	}
	for _, a := range c.Announce {
		if err := CheckAnnounce(a); err != nil {
			errs = append(errs, fmt.Errorf("announce %w", err))
			continue
		}
		out.announce = append(out.announce, ma.StringCast(a))
	}
	if c.Relay != nil {
		l := *c.Relay // do not change the caller's value
		c.Relay = &l
		if err := l.validate(); err != nil {
			errs = append(errs, err)
		}
	}
	for _, a := range c.Bootstrap {
		info, err := parseAddr(a)
		if err != nil {
			errs = append(errs, fmt.Errorf("bootstrap %w", err))
			continue
		}
		out.bootstrap = append(out.bootstrap, *info)
	}
	if c.MemoryLimit == 0 {
		c.MemoryLimit = DefaultMemory
	}
	if c.MaxPeers == 0 {
		c.MaxPeers = int(c.MemoryLimit / peerMemory)
	}
	if c.MemoryLimit < 0 || c.MaxPeers < 0 {
		errs = append(errs, errors.New("limits cannot be negative"))
	}
	c.Agent = cmp.Or(c.Agent, defaultAgent())
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if err := errors.Join(errs...); err != nil {
		return out, fmt.Errorf("p2p: config: %w", err)
	}
	return out, nil
}

// mapsPorts reports whether the host asks a router to forward its ports. A host that no router can reach does not
// even look for one. The config must be valid.
func (c *Config) mapsPorts() bool {
	facesRouter := slices.ContainsFunc(c.Listen, func(a string) bool { return !manet.IsIPLoopback(ma.StringCast(a)) })
	return c.NAT && c.ListenUDP == nil && facesRouter
}

func validName(s string) bool {
	return s != "" && len(s) <= maxNameLen && !slices.ContainsFunc([]byte(s), func(c byte) bool {
		return (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (c < '0' || c > '9') && c != '.' && c != '_' && c != '-'
	})
}

// parseAddr parses a full address: a location and the peer that must answer there.
func parseAddr(s string) (*peer.AddrInfo, error) {
	info, err := peer.AddrInfoFromString(s)
	if err != nil {
		return nil, fmt.Errorf("address %q: want a multiaddr that ends in /p2p/<peer ID>: %w", s, err)
	}
	if _, err := fromLibp2p(info.ID); err != nil {
		return nil, fmt.Errorf("address %q: %w", s, err)
	}
	return info, nil
}
