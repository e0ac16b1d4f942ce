package p2p

import (
	"slices"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	ma "github.com/multiformats/go-multiaddr"
)

// A member whose provider has given it a new address still announces the old one. But it dials the others, and QUIC
// dials from the port on which it listens. So each host notes where it sees the members, and the address book passes
// that on.

// dialableAddr returns the address at which the other end of a connection can be dialed; nil if that is not known.
func dialableAddr(c network.Conn) ma.Multiaddr {
	addr := c.RemoteMultiaddr()
	_, err := addr.ValueForProtocol(ma.P_CIRCUIT)
	isRelayed := err == nil
	fromAnyPort := c.Stat().Direction == network.DirInbound && usesTCP(addr)
	if isRelayed || fromAnyPort {
		return nil
	}
	return addr
}

// noteMemberAddr notes the address of a connection, if it is to a protected peer.
func (h *Host) noteMemberAddr(c network.Conn) {
	p, err := fromLibp2p(c.RemotePeer())
	addr := dialableAddr(c)
	if err == nil && addr != nil && h.limits.conns.IsProtected(c.RemotePeer(), memberTag) {
		h.setSeen(p, addr)
	}
}

// SeenAddr returns the address at which p is connected or was last seen, with its peer ID at the end; "" if there is
// none that can be dialed.
func (h *Host) SeenAddr(p PeerID) string {
	h.mu.Lock()
	addr := h.seen[p]
	h.mu.Unlock()
	for _, c := range h.swarm.ConnsToPeer(p.libp2p()) {
		if live := dialableAddr(c); live != nil {
			addr = live
		}
	}
	if addr == nil {
		return ""
	}
	return addr.String() + "/p2p/" + p.String()
}

// SetSeenAddr tells the host what SeenAddr returned in an earlier process. The host dials that address besides those
// from AddAddrs. It skips a malformed one.
func (h *Host) SetSeenAddr(p PeerID, addr string) {
	m, err := ma.NewMultiaddr(addr)
	if err != nil {
		return
	}
	if where, who := peer.SplitAddr(m); where != nil && who == p.libp2p() && p != h.ID() {
		h.setSeen(p, where)
	}
}

// setSeen replaces the address at which p was last seen.
func (h *Host) setSeen(p PeerID, addr ma.Multiaddr) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return
	}
	old, book := h.seen[p], h.host.Peerstore()
	if old != nil && !old.Equal(addr) && !slices.ContainsFunc(h.hints[p], old.Equal) {
		book.SetAddr(p.libp2p(), old, 0)
	}
	h.seen[p] = addr
	book.AddAddr(p.libp2p(), addr, peerstore.PermanentAddrTTL)
}

// LocalAddrs returns the addresses at which programs on this machine can dial the host, whatever it announces, each
// with its peer ID at the end.
func (h *Host) LocalAddrs() []string {
	var out []string
	for _, addr := range h.swarm.ListenAddresses() {
		switch addr[0].Value() {
		case "0.0.0.0":
			addr = ma.StringCast("/ip4/127.0.0.1").Encapsulate(addr[1:])
		case "::":
			addr = ma.StringCast("/ip6/::1").Encapsulate(addr[1:])
		}
		if CheckListen(addr.String()) == nil { // not the listener for relayed connections
			out = append(out, addr.String()+"/p2p/"+h.ID().String())
		}
	}
	slices.Sort(out)
	return out
}
