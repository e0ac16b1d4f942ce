package node

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/floe-storage/floe/committee/comet"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/node/admin"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/shard/store"
)

// scrapeLimit is how long a request for metrics waits for the node's ledger, which may be reopening.
const scrapeLimit = 5 * time.Second

// Status returns what an operator should know of the node.
func (n *Node) Status(ctx context.Context) (admin.Status, error) {
	now := time.Now()
	s := admin.Status{
		Node: n.id, Peer: n.host.ID().String(), Addrs: n.Addrs(), Uptime: now.Sub(n.began),
		Version: n.host.Agent(), Protocols: n.host.Protocols(),
	}
	st, err := n.store.Stats()
	if err == nil {
		err = n.chainStatus(ctx, &s)
	}
	if err != nil {
		return s, err
	}
	s.Store = admin.Store{
		Slivers: st.Slivers, SliverBytes: st.SliverBytes, DiskBytes: st.DiskBytes, DeadBytes: st.DeadBytes, FreeBytes: st.FreeBytes,
		Quarantined: st.Quarantined, Refused: st.Refused, Full: st.Full, Broken: errorText(st.Broken), Aside: n.store.Aside(),
		Reclaimed: st.Reclaimed.At, ReclaimedBytes: st.Reclaimed.Bytes, ReclaimFault: errorText(st.Reclaimed.Err),
	}
	if s.Store.Limit = n.disk.most; s.Store.Limit > 0 {
		s.Store.Used = n.disk.usedBytes()
	}
	r := n.repairer.Stats()
	s.Repair = admin.Repair{
		Waiting: r.Waiting, Active: r.Active, Lost: r.Lost, Oldest: r.Oldest, Margins: r.Margins,
		Restored: r.BytesRestored, Pulled: r.BytesPulled, Failures: r.Failures, Dropped: r.Dropped, Liars: len(r.Liars),
	}
	s.Repair.Bound = n.server.Spare()
	g, v := n.gossip.Stats(), n.invalidator.Stats()
	s.Gossip = admin.Gossip{
		Believed: r.Believed, Announced: g.Announced, Heard: g.Heard, LeftOut: g.LeftOut, Differing: r.Differing, Patrolled: r.Patrolled, Found: r.Found,
	}
	s.Court = admin.Court{Open: v.Open, Notices: v.Notices, Opened: v.Opened, Attested: v.Attested, Refused: v.Refused, Recorded: v.Recorded}
	s.Audits = n.auditor.Status()
	scrub := n.keeper.Scrubbing()
	s.Scrub = admin.Scrub{Done: scrub.Done, Ended: scrub.Ended, Bad: scrub.Bad, Period: n.cfg.ScrubPeriod}
	s.Network = n.networkStatus()
	s.Fault = errorText(n.Err())
	s.Judge(now)
	return s, nil
}

// diskRoom implements [exchange.Room]: it reports whether the node has room for more slivers.
type diskRoom struct{ node *Node }

// Full implements [exchange.Room].
func (d diskRoom) Full() bool {
	_, err := d.node.comet.Full()
	return err != nil || d.node.store.Full()
}

// networkStatus returns which peers the node is connected to.
func (n *Node) networkStatus() admin.Network {
	s := admin.Network{
		Peers: len(n.host.Peers()), Traffic: n.host.Traffic(), Consensus: n.comet.Peers(), Agents: map[string]int{}, Others: []string{},
		Reach: n.host.Reach(),
	}
	for _, m := range n.Committee().Members() {
		if m.ID == n.id {
			continue
		}
		s.Members++
		id := p2p.PeerID(m.NetworkKey)
		if !n.host.Connected(id) {
			continue
		}
		s.Connected++
		if n.host.Relayed(id) {
			s.Relayed++
		}
		s.Agents[n.host.AgentOf(id)]++
		if others := n.host.OtherVersions(id); len(others) > 0 {
			s.Others = append(s.Others, others[0].Error())
		}
	}
	return s
}

// Chain returns how far the node has followed the ledger. It does not set the epoch.
func (n *Node) Chain(ctx context.Context) (admin.Chain, error) {
	c := admin.Chain{ID: n.host.Network(), Behind: n.comet.Behind()}
	c.Patience = time.Duration(ledger.BlockPatience(uint64(n.cfg.blockInterval(n.genesis).Milliseconds()))) * time.Millisecond
	c.Lag, c.Arrived = n.lag.Least()
	c.Full, _ = n.comet.Full()
	if !c.Behind && !n.comet.DoubtsVote() {
		n.hasCaughtUp.Store(true)
	}
	c.Starting = !n.hasCaughtUp.Load()
	block, err := n.comet.LightBlock(ctx, 0)
	if err != nil {
		if n.Height() > 0 {
			return c, err
		}
		return c, nil
	}
	h, err := light.ReadHeader(block)
	c.Height, c.BlockTime = h.Height, h.Time
	return c, err
}

// chainStatus adds what the ledger says to s.
func (n *Node) chainStatus(ctx context.Context, s *admin.Status) error {
	var err error
	if s.Chain, err = n.Chain(ctx); err != nil {
		return err
	}
	consensus := filepath.Join(n.cfg.Dir, consensusDir)
	s.Chain.Bytes, s.Chain.LogBytes = store.DirBytes(consensus), store.DirBytes(comet.LogDir(consensus))
	if m := n.Committee().Member(n.id); m != nil {
		s.Shards.Held = m.Shards
	}
	moved := n.keeper.Moved()
	s.Shards.Moved, s.Shards.Given = moved.Shards, moved.Given
	return n.chain.Ledger.View(ctx, func(r ledger.Reader, _ uint64) error {
		d, err := ledger.ReadDuty(r, n.id)
		s.Chain.Epoch, s.Shards.Moving, s.Shards.Giving = d.Epoch, len(d.Take), len(d.Give)
		if err != nil {
			return err
		}
		if s.Key, err = n.keyStatus(r); err != nil {
			return err
		}
		s.Stake, err = n.stakeStatus(r, d)
		return err
	})
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// Check reads every sliver in the store and calls found for each bad one. If repair is true, it also has them
// repaired.
func (n *Node) Check(ctx context.Context, repair bool, found func(admin.Finding)) (admin.Checked, error) {
	bad := 0
	done, err := n.keeper.Check(ctx, repair, func(b store.Bad) {
		bad++
		found(admin.FindingOf(b))
	})
	return admin.Checked{Slivers: done.Slivers, Bytes: done.Bytes, Unverified: done.Unverified, Bad: bad}, err
}

// Metrics returns the metrics of the node and all its parts.
func (n *Node) Metrics() prometheus.Gatherer { return n.metrics }

// registerMetrics collects the metrics of all parts in one registry.
func (n *Node) registerMetrics() error {
	n.metrics = prometheus.NewRegistry()
	var faults []error
	snapshot := func() admin.Status {
		ctx, cancel := context.WithTimeout(context.Background(), scrapeLimit) //nolint:forbidigo // a scrape has no context
		defer cancel()
		s, err := n.Status(ctx)
		if err != nil {
			s.Fault = err.Error()
		}
		return s
	}
	for _, room := range [][]prometheus.Collector{
		n.store.Metrics(), n.keeper.Metrics(), n.invalidator.Metrics(), {admin.Metrics(snapshot)},
	} {
		for _, c := range room {
			faults = append(faults, n.metrics.Register(c))
		}
	}
	return errors.Join(faults...)
}
