package verdict

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/exchange"
	"github.com/floe-storage/floe/p2p/p2ptest"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/shardtest"
)

// newWorldWithHosts returns members without courts. The first n of them have hosts.
func newWorldWithHosts(t *testing.T, n int) (*world, []*p2p.Host) {
	t.Helper()
	hosts := p2ptest.New(t, n, func(_ int, cfg *p2p.Config) { cfg.Topics = []string{Topic} })
	w := &world{t: t, params: shardtest.MustParams(size), dir: t.TempDir()}
	w.people(func(i int) p2p.PeerID {
		if i < len(hosts) {
			return hosts[i].ID()
		}
		return p2p.PeerID{1, byte(i)}
	})
	return w, hosts
}

// Over a real network, a notice reaches another member. That member fetches the proof, collects attestations and has
// the blob recorded, although the finder does nothing more.
func TestNetwork(t *testing.T) {
	t.Parallel()
	w, hosts := newWorldWithHosts(t, 5)
	w.turn(5)
	for i, h := range hosts {
		a := w.actors[i]
		a.standby, a.peers = 200*time.Millisecond, exchange.NewClient(h, w.params)
		a.start()
		if err := a.court.Join(h); err != nil {
			t.Fatal(err)
		}
		server, err := exchange.Serve(h, nil, exchange.ServerConfig{Params: w.params, Judge: a.court})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := errors.Join(server.Close(), a.court.Close()); err != nil {
				t.Error(err)
			}
		})
	}
	finder := w.actors[0]
	finder.court.Found(lie().id, lie().md, lie().proof)
	for _, a := range w.actors[1:len(hosts)] {
		defer a.run()()
	}
	until(t, "the blob to be recorded", func() bool {
		finder.court.publishNotice(t.Context(), lie().id) // the finder does nothing else
		return !w.Wanted(lie().id)
	})
}

// A node hears notices only in the epochs in which it is a member, also when it returns.
func TestOnlyMembersHearNotices(t *testing.T) {
	t.Parallel()
	w, hosts := newWorldWithHosts(t, 2)
	member, other := w.actors[0], w.actors[1]
	chosen, replacement := other.id, committee.NodeID{size + 1}
	other.standby = time.Hour
	member.start()
	other.start()
	other.id = replacement // in the committee; its court keeps the ID that it has started with
	w.turn(5)
	for i, h := range hosts {
		court := w.actors[i].court
		if err := court.Join(h); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := court.Close(); err != nil {
				t.Error(err)
			}
		})
	}
	topic := member.court.topic.Load()
	if topic == nil || other.court.topic.Load() != nil {
		t.Fatalf("the member is on the topic: %v; the other node: %v", topic != nil, other.court.topic.Load() != nil)
	}
	defer other.run()()
	for round, blob := range []shard.BlobID{lie().id, truth().id} {
		other.id = chosen
		w.turn(committee.Epoch(6 + 2*round))
		until(t, "the new member to hear a notice", func() bool {
			member.court.publishNotice(t.Context(), blob)
			return other.court.cases.proofHolders(blob) != nil
		})
		other.id = replacement
		w.turn(committee.Epoch(7 + 2*round))
		until(t, "it to leave", func() bool { return len(topic.Peers()) == 0 })
	}
}

// until polls a condition that others fulfill.
func until(t *testing.T, what string, ok func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	tick := time.NewTicker(100 * time.Millisecond) // within the rate of notices
	defer tick.Stop()
	for !ok() {
		select {
		case <-ctx.Done():
			t.Fatalf("waited in vain for %s", what)
		case <-tick.C:
		}
	}
}
