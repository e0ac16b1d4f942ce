// Package p2p connects peers: it dials, listens, finds addresses, opens streams and gossips.
//
// It moves bytes between peers and does not know what they mean. It is the only package that owns a
// libp2p host; all packages above use [PeerID], [Stream] and [Topic].
//
// # Words
//
// A peer is identified by its Ed25519 public key, the [PeerID]. A network is one ledger. Its name is
// part of every protocol identifier and topic, so that peers of different networks never understand
// each other:
//
//	/floe/<network>/<protocol>      a stream protocol, for instance /floe/devnet/blob/1
//	/floe/<network>/kad/1.0.0       the address book (Kademlia)
//	/floe/<network>/gossip/1        the gossip router
//	/floe/<network>/peer/1          the marker by which [Networks] recognizes a peer
//	/floe/<network>/<topic>         a gossip topic
//
// An address is a multiaddr that ends with the peer: /ip4/192.0.2.1/udp/7400/quic-v1/p2p/12D3Koo….
//
// # How it works
//
// A [Host] listens on QUIC v1 and on TCP (TLS before Noise, yamux). [Host.Open] uses an existing
// connection or dials the known addresses. Only if none of them answers, it asks the address book. The
// address book is never asked who stores what. A hostile one can only delay a first dial, because a
// connection proves the key of the peer at its other end, even through a relay. The book also has the
// addresses at which hosts have seen protected peers, so it finds a member that announces an old one.
//
// # Peers that nobody can dial
//
// A host behind a NAT or a strict firewall can dial others, but they cannot dial it. With Config.NAT
// it asks them whether they can reach it (AutoNAT). While none of them can, it reserves places at two
// relays (circuit v2) and announces these as its addresses:
//
//	/ip4/192.0.2.1/udp/7400/quic-v1/p2p/<relay>/p2p-circuit/p2p/<host>
//
// A peer that dials such an address is connected through the relay, which cannot read the traffic.
// Then both ends dial each other at the same moment, at the addresses that the relay sees (DCUtR). If
// their routers let that through, they get a direct connection, and later streams use it. A relay is a
// peer of the same network with Config.Relay. It serves only peers of its own network, and cuts
// connections that exceed its [RelayLimits]. A client, which does not listen, can use relays but
// punches no holes.
//
// # Misbehavior
//
// Code that detects misbehavior of a peer calls [Host.Report]. Gossip itself detects malformed,
// unsigned and too many messages. Both count in one score, and half of the offenses are forgotten
// every few minutes:
//
//	score        happens to the peer
//	below 0      it does not forward topics to us
//	below -100   no messages are advertised to it
//	below -500   our own messages are not sent to it
//	below -1000  we ignore its gossip; what it still sends counts as flooding
//	below -4000  we disconnect and refuse it for five minutes, unless it is protected
//
// A peer can earn a few points on topics, but never enough to make up for offenses.
//
// # Invariants
//
// A stream never outlives the context under which it was opened or handled: the context's deadline
// applies to it, and it is reset when the context ends. [Host.Close] waits for every handler, and
// leaves nothing of the host running. Every peer has an Ed25519 key; peers with other keys are
// refused.
//
// # Concurrency
//
// Any goroutine may call any method of [Host] and [Topic]. A [Stream] allows one reader and one writer
// at a time; any goroutine may call Close, Reset and the counters.
package p2p
