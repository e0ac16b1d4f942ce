package gossip

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/p2ptest"
	"github.com/floe-storage/floe/repair"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/shardtest"
)

// A node hears announcements from when it is chosen until its last epoch is no longer near, and again when it returns.
func TestOnlyMembersListen(t *testing.T) {
	t.Parallel()
	hosts := p2ptest.New(t, 2, func(_ int, cfg *p2p.Config) { cfg.Topics = []string{Topic} })
	committeeOf := func(e committee.Epoch, node byte) *committee.Committee {
		m := committee.Member{ID: committee.NodeID{node}, NetworkKey: hosts[node].ID()}
		for s := range shard.Index(testShards) {
			m.Shards = append(m.Shards, s)
		}
		c, err := committee.New(e, testShards, []committee.Member{m})
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	alone := []*committee.Committee{committeeOf(5, 1)}
	chosen := []*committee.Committee{alone[0], committeeOf(6, 0)}
	var near atomic.Pointer[[]*committee.Committee]
	near.Store(&alone)
	ear := &town{near: chosen, heard: repair.NewAvailability(100), entries: map[repair.Short]bool{}}
	var talkers [2]*Talker
	for i, host := range hosts {
		g, err := New(host, Config{
			Self: committee.NodeID{byte(i)}, Params: shardtest.MustParams(testShards), Near: func() []*committee.Committee { return *near.Load() },
			Holdings: all, Ear: ear, Logger: slog.New(slog.DiscardHandler),
		})
		if err != nil {
			t.Fatal(err)
		}
		talkers[i] = g
	}
	topic := talkers[1].topic
	if topic == nil || talkers[0].topic != nil {
		t.Fatalf("the member is on the topic: %v; the other node: %v", topic != nil, talkers[0].topic != nil)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	for _, g := range talkers {
		running.Go(func() { _ = g.Run(ctx) }) // ended by cancel, whose error it returns
	}
	for round := range byte(2) {
		near.Store(&chosen)
		until(t, "the chosen node joins", func() bool { return len(topic.Peers()) == 1 })
		id := shard.BlobID{round + 1}
		until(t, "it hears the member", func() bool {
			talkers[1].Moved(id, []shard.Index{0})
			return ear.knows(id)
		})
		near.Store(&alone)
		until(t, "it leaves", func() bool { return len(topic.Peers()) == 0 })
	}
}
