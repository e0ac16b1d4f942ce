package p2p

import (
	"context"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"
)

const (
	// maxAgent is how many bytes of a peer's agent text are kept.
	maxAgent = 64
	// bookProtocol is the name that the Kademlia library adds to our prefix.
	bookProtocol = "kad/1.0.0"
	// maxWarned is how many peers with other versions are remembered to avoid repeated warnings.
	maxWarned = 1024
)

// VersionError means that the peer speaks another version of a protocol. errors.Is matches it with
// [ErrNoProtocol].
type VersionError struct {
	Peer  PeerID
	Agent string   // the program name that the peer announces; "" if none
	Want  string   // the version that we speak, for instance "blob/1"
	Have  []string // the versions that the peer speaks, sorted
}

func (e *VersionError) Error() string {
	who := e.Peer.String()
	if e.Agent != "" {
		who += " (" + e.Agent + ")"
	}
	return fmt.Sprintf("p2p: peer %s speaks %s, not %s: the older of the two has to be upgraded", who, strings.Join(e.Have, ", "), e.Want)
}

// Is reports whether target is ErrNoProtocol.
func (e *VersionError) Is(target error) bool { return target == ErrNoProtocol }

// release is the version for builds that cannot find it out, for example from files without their
// history. The linker sets it: -ldflags="-X github.com/floe-storage/floe/p2p.release=v1.2.3".
var release string

// Version returns the version of this program: the release, or the version of its module or commit if
// the build has it.
func Version() string {
	if release != "" {
		return release
	}
	info, ok := debug.ReadBuildInfo()
	if !ok || info.Main.Version == "" {
		return "(devel)"
	}
	return info.Main.Version
}

// defaultAgent returns the name and version of this program.
func defaultAgent() string { return "floe/" + Version() }

// Protocols lists the protocols that every host with topics and an address book speaks.
func Protocols() []string { return []string{gossipProtocol, bookProtocol, marker} }

// Agent returns the program name that this host announces.
func (h *Host) Agent() string { return h.cfg.Agent }

// Protocols returns the protocols that this host answers, such as "blob/1", sorted.
func (h *Host) Protocols() []string { return protocolNames(h.host.Mux().Protocols(), h.traffic.prefix) }

// AgentOf returns the program name that a connected peer announces, in printable characters, or "" if
// there is none.
func (h *Host) AgentOf(p PeerID) string {
	v, err := h.host.Peerstore().Get(p.libp2p(), "AgentVersion")
	if err != nil {
		return ""
	}
	s, _ := v.(string)
	return printable(s)
}

// OtherVersions returns the protocols that a connected peer speaks only in other versions than this
// host.
func (h *Host) OtherVersions(p PeerID) []VersionError {
	ids, err := h.host.Peerstore().GetProtocols(p.libp2p())
	if err != nil {
		return nil
	}
	return h.compareVersions(p, h.AgentOf(p), ids)
}

// compareVersions returns the protocols that a peer speaks only in other versions than this host.
func (h *Host) compareVersions(p PeerID, agent string, ids []protocol.ID) (others []VersionError) {
	theirs := map[string][]string{}
	for _, name := range protocolNames(ids, h.traffic.prefix) {
		family, _, _ := strings.Cut(name, "/")
		theirs[family] = append(theirs[family], name)
	}
	spoken := h.Protocols()
	for _, ours := range spoken {
		family, _, _ := strings.Cut(ours, "/")
		// A former version is not missed if both speak a later one. The list of a peer may also be incomplete.
		serves := func(name string) bool { return name >= ours && slices.Contains(spoken, name) }
		if have := theirs[family]; len(have) > 0 && !slices.ContainsFunc(have, serves) {
			others = append(others, VersionError{Peer: p, Agent: agent, Want: ours, Have: have})
		}
	}
	return others
}

// protocolError returns the reason why a peer of our network does not speak a protocol.
func (h *Host) protocolError(p PeerID, want protocol.ID) error {
	ids, err := h.host.Peerstore().GetProtocols(p.libp2p())
	if err != nil {
		return ErrNoProtocol
	}
	ours := strings.TrimPrefix(string(want), h.traffic.prefix)
	family, _, _ := strings.Cut(ours, "/")
	e := &VersionError{Peer: p, Agent: h.AgentOf(p), Want: ours}
	for _, name := range protocolNames(ids, h.traffic.prefix) {
		if its, _, _ := strings.Cut(name, "/"); its == family && name != ours {
			e.Have = append(e.Have, name)
		}
	}
	if len(e.Have) == 0 {
		return ErrNoProtocol
	}
	return e
}

// protocolNames returns the protocols of one network, sorted and without their common prefix.
func protocolNames(ids []protocol.ID, prefix string) (out []string) {
	for _, id := range ids {
		if name, ok := strings.CutPrefix(string(id), prefix); ok {
			out = append(out, printable(name))
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// printable replaces the unprintable characters in a peer's text and shortens it.
func printable(s string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, s[:min(len(s), maxAgent)])
}

// watchVersions logs once for each peer that it speaks other versions, until life ends.
func (h *Host) watchVersions(life context.Context, told event.Subscription) {
	defer told.Close() //nolint:errcheck // it only frees
	warned := map[peer.ID]string{}
	for {
		var id event.EvtPeerIdentificationCompleted
		select {
		case <-life.Done():
			return
		case v := <-told.Out():
			id, _ = v.(event.EvtPeerIdentificationCompleted)
		}
		p, err := fromLibp2p(id.Peer)
		if err != nil || warned[id.Peer] != "" && warned[id.Peer] == id.AgentVersion {
			continue
		}
		others := h.compareVersions(p, printable(id.AgentVersion), id.Protocols)
		if len(others) == 0 {
			continue
		}
		if len(warned) >= maxWarned {
			clear(warned)
		}
		warned[id.Peer] = id.AgentVersion
		var want, have []string
		for _, o := range others {
			want, have = append(want, o.Want), append(have, o.Have...)
		}
		h.cfg.Logger.LogAttrs(life, slog.LevelWarn, "peer speaks other versions of the protocols: the older has to be upgraded",
			slog.Any("peer", p), slog.String("agent", printable(id.AgentVersion)), slog.Any("have", have), slog.Any("want", want))
	}
}

// hearVersions subscribes to the announcements in which peers identify themselves.
func (h *Host) hearVersions() (event.Subscription, error) {
	const waiting = 64 // announcements that may wait
	return h.host.EventBus().Subscribe(new(event.EvtPeerIdentificationCompleted), eventbus.BufSize(waiting))
}
