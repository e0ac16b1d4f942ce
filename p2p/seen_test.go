package p2p

import (
	"slices"
	"testing"
)

// startMoved starts a host that announces an address which it does not have any more.
func startMoved(t *testing.T) *Host {
	t.Helper()
	h := startHost(t, func(cfg *Config) {
		cfg.DHTServer, cfg.Listen, cfg.Announce = true, []string{"/ip4/127.0.0.1/udp/0/quic-v1"}, []string{"/ip4/127.0.0.1/tcp/1"}
	})
	h.Handle("echo/1", echo)
	return h
}

func TestMovedMemberIsFoundByItsID(t *testing.T) {
	t.Parallel()
	moved := startMoved(t)
	member := startHost(t, func(cfg *Config) { cfg.DHTServer, cfg.Listen = true, []string{"/ip4/127.0.0.1/udp/0/quic-v1"} })
	member.AddAddrs(moved.ID(), moved.Addrs())
	member.Protect(moved.ID())
	connect(t, moved, member)
	until(t, "the member has seen it", func() bool { return len(member.host.Peerstore().Addrs(moved.host.ID())) == 2 })
	client := startHost(t, func(cfg *Config) { cfg.Client = true })
	connect(t, client, member)
	until(t, "the client knows the member", func() bool { return client.finder.dht.RoutingTable().Find(member.host.ID()) != "" })
	client.AddAddrs(moved.ID(), moved.Addrs())
	if got, err := call(t, client, moved.ID(), "echo/1", "hello"); err != nil || got != "hello" {
		t.Errorf("got %q, %v", got, err)
	}
	if got := client.SeenAddr(moved.ID()); !slices.Contains(moved.LocalAddrs(), got) {
		t.Errorf("seen at %q, want one of %v", got, moved.LocalAddrs())
	}
}

func TestSeenAddressOutlivesDeclaredOnes(t *testing.T) {
	t.Parallel()
	moved, h := startMoved(t), startHost(t, nil)
	h.AddAddrs(moved.ID(), moved.LocalAddrs())
	h.SetSeenAddr(moved.ID(), moved.LocalAddrs()[0])
	h.AddAddrs(moved.ID(), moved.Addrs())
	if got, err := call(t, h, moved.ID(), "echo/1", "hello"); err != nil || got != "hello" {
		t.Errorf("got %q, %v", got, err)
	}
}
