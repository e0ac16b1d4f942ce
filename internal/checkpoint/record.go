// Package checkpoint lets a program continue where an earlier one stopped: it saves the newest verified header of a
// network, and the addresses of its members.
//
// # Files
//
//	STATE/trust/KEY/checkpoint.json    a client's [Record]
//	STATE/trust/KEY/fork-HEIGHT.json   the evidence of a fork that a client has seen
//	NODE/checkpoint.json               a node's Record, from its own ledger
//
// KEY follows from the trust root. So what was verified from one card is never believed for another, and a new card
// is a new start.
//
// # Invariants
//
// A file is believed, like the card beside it. If one is missing or damaged, the client starts from its card.
//
// # Concurrency
//
// Any goroutine may use a [Keeper]. Several processes may use the same files: one of them wins.
package checkpoint

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/durable"
	"github.com/floe-storage/floe/p2p"
)

const (
	recordFile = "checkpoint.json"
	maxFile    = 16 << 20 // bytes
	maxMembers = 64       // whose addresses a record has
	maxAddrs   = 4        // of one member
	// saveEvery is how much newer a header must be to be worth writing.
	saveEvery = time.Minute
)

// Record is what one knows of a network.
type Record struct {
	Header []byte `json:"header"` // a verified light block
	// Peers are multiaddrs with /p2p/. The peers that answered come first, and for each the address at which it did.
	Peers []string `json:"peers"`
}

// StateDir returns the user's directory for data that later programs need.
func StateDir(getenv func(string) string) (string, error) {
	if dir := getenv("XDG_STATE_HOME"); dir != "" {
		return filepath.Join(dir, "floe"), nil
	}
	home := getenv("HOME")
	if home == "" {
		var err error
		if home, err = os.UserHomeDir(); err != nil {
			return "", err
		}
	}
	return filepath.Join(home, ".local", "state", "floe"), nil
}

// Load reads the record of a chain in a directory.
func Load(dir, chain string) (Record, error) {
	var r Record
	path := filepath.Join(dir, recordFile)
	if err := readJSON(path, &r); err != nil {
		return Record{}, err
	}
	if _, err := light.ParseBlock(chain, r.Header); err != nil {
		return Record{}, fmt.Errorf("%s: %w", path, err)
	}
	r.Peers = r.Peers[:min(len(r.Peers), (1+maxMembers)*maxAddrs)]
	return r, nil
}

func readJSON(path string, into any) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // only read
	if err := json.NewDecoder(io.LimitReader(f, maxFile)).Decode(into); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

func writeJSON(path string, value any) error {
	b, err := json.Marshal(value)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return durable.WriteFile(path, b, 0o600)
}

// Save writes the record into a directory, unless the one there is newer or says nearly the same.
func (r Record) Save(dir, chain string) error {
	old, err := Load(dir, chain)
	if err == nil && !r.supersedes(old) {
		return nil
	}
	return writeJSON(filepath.Join(dir, recordFile), r)
}

func (r Record) supersedes(old Record) bool {
	gain := r.time().Sub(old.time())
	samePeers := slices.Equal(slices.Sorted(slices.Values(r.Peers)), slices.Sorted(slices.Values(old.Peers)))
	return gain >= saveEvery || gain >= 0 && !samePeers
}

// time returns the time of the header; zero if there is none.
func (r Record) time() time.Time {
	h, err := light.ReadHeader(r.Header)
	if err != nil {
		return time.Time{}
	}
	return h.Time
}

// MemberAddrs returns the addresses of a committee for [Record.Peers]: where the host has seen each member, and what
// the member has declared.
func MemberAddrs(host *p2p.Host, c *committee.Committee) (addrs []string) {
	var connected, others []committee.Member
	for _, m := range c.Members() {
		switch {
		case m.NetworkKey == host.ID():
		case host.Connected(m.NetworkKey):
			connected = append(connected, m)
		default:
			others = append(others, m)
		}
	}
	members := slices.Concat(connected, others)
	for _, m := range members[:min(len(members), maxMembers)] {
		addrs = append(addrs, addrsOf(host, m)...)
	}
	return addrs
}

func addrsOf(host *p2p.Host, m committee.Member) (addrs []string) {
	suffix := "/p2p/" + p2p.PeerID(m.NetworkKey).String()
	for _, addr := range append([]string{host.SeenAddr(m.NetworkKey)}, m.Addrs...) {
		full := strings.TrimSuffix(addr, suffix) + suffix
		if addr != "" && len(addrs) < maxAddrs && !slices.Contains(addrs, full) {
			addrs = append(addrs, full)
		}
	}
	return addrs
}

// knownPeer is a peer with its addresses.
type knownPeer struct {
	id    p2p.PeerID
	addrs []string
}

// groupByPeer returns the peers of addresses in the order of their first ones. It leaves out what names no peer.
func groupByPeer(addrs []string) (peers []knownPeer) {
	for _, addr := range addrs {
		id, err := p2p.ParsePeerID(addr[strings.LastIndexByte(addr, '/')+1:])
		if err != nil {
			continue
		}
		i := slices.IndexFunc(peers, func(p knownPeer) bool { return p.id == id })
		if i < 0 {
			i, peers = len(peers), append(peers, knownPeer{id: id})
		}
		peers[i].addrs = append(peers[i].addrs, addr)
	}
	return peers
}

// Remind tells a host where the record's peers were last seen.
func (r Record) Remind(host *p2p.Host) {
	for _, p := range groupByPeer(r.Peers) {
		host.SetSeenAddr(p.id, p.addrs[0])
	}
}
