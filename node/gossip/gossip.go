// Package gossip tells other members what this node has stored, lost and restored, and listens to the same from them.
//
// # How it works
//
// The node reports to its [Talker] what happens to its slivers. If the node is a member, the Talker announces the
// collected news a few times per second; a [repair.Outbox] orders and bounds it. The Talker forwards another node's
// announcement if its author, proven by a signature, is a member of the committee of the epoch that the announcement
// names. That epoch must be the running one, the last or the next. The announcement must also be newer than the
// author's last one:
//
//	the epoch's committee is not known here                   ignored: one of us is behind
//	malformed, or the author is not in the epoch's committee  rejected, and counts against the sender
//	not newer                                                 ignored
//
// Only members of these three committees are on the topic. Other nodes hold no shards, so they have no use for
// announcements, and forwarding them would be much of their traffic.
//
// # Invariants
//
// What others announce is only a hint: nothing is deleted, signed or paid because of it.
//
// # Concurrency
//
// A [Talker] is safe for concurrent use, except for Close.
package gossip

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/repair"
	"github.com/floe-storage/floe/shard"
)

// Topic is the name of the topic for availability.
const Topic = "availability"

const (
	// tick is how often the Talker looks at the outbox. It makes at most one announcement each time.
	tick = time.Second / repair.AnnounceRate
	// outsideTick is how often a node that is not on the topic checks whether it has been chosen.
	outsideTick = 2 * time.Second
	// slack is how many times the rate of an honest node a member may send, because announcements that the network
	// held up arrive together.
	slack = 2
	// leastAuthors is the least number of members that the topic is sized for.
	leastAuthors = 16
)

// Ear receives the announcements of others. [repair.Repairer] implements it.
type Ear interface {
	// Fresh reports whether an announcement would be newer than the last one observed from its sender.
	Fresh(from committee.NodeID, e committee.Epoch, seq uint64) bool
	// Observe handles what a member has announced.
	Observe(from committee.NodeID, a repair.Announcement) error
}

// Config configures a [Talker]. All fields are required.
type Config struct {
	Self   committee.NodeID
	Params shard.Params
	// Near returns the committee of the running epoch and then the committees beside it, as far as they are known.
	Near func() []*committee.Committee
	// Holdings returns what is here of a blob, for the given shards in their order.
	Holdings func(id shard.BlobID, shards []shard.Index) ([]shard.HeldPair, error)
	Ear      Ear
	Logger   *slog.Logger
}

// Talker announces this node's news and listens to other members.
type Talker struct {
	cfg    Config
	host   *p2p.Host
	topic  *p2p.Topic // nil while the node is not on it; only New, Run and Close use it
	log    *slog.Logger
	outbox repair.Outbox
	seq    uint64 // of the last announcement; only Run uses it
	said   atomic.Uint64
	heard  atomic.Uint64
}

// Stats counts announcements since the start.
type Stats struct {
	Announced uint64 // announcements of this node
	Heard     uint64 // of others, passed to the Ear
	LeftOut   uint64 // news about blobs here that was left out for lack of room
}

// Stats returns the present counts.
func (g *Talker) Stats() Stats {
	return Stats{Announced: g.said.Load(), Heard: g.heard.Load(), LeftOut: g.outbox.Dropped()}
}

// New joins the topic on a host, if the node has a use for announcements. The Talker announces nothing before Run.
func New(host *p2p.Host, cfg Config) (*Talker, error) {
	g := newTalker(cfg)
	g.host = host
	return g, g.joinOrLeave()
}

// joinOrLeave keeps the node on the topic while it is in one of the committees near the running epoch.
func (g *Talker) joinOrLeave() (err error) {
	concerned := slices.ContainsFunc(g.cfg.Near(), func(c *committee.Committee) bool { return c.Member(g.cfg.Self) != nil })
	switch {
	case !concerned:
		return g.Close()
	case g.topic == nil:
		g.topic, err = g.host.Join(Topic, p2p.TopicConfig{
			MaxSize: repair.MaxAnnouncement, Validate: g.validate, Rate: slack * repair.AnnounceRate, Authors: g.countAuthors(),
		})
	}
	return err
}

// countAuthors returns how many nodes may announce.
func (g *Talker) countAuthors() int {
	authors := leastAuthors
	for _, c := range g.cfg.Near() {
		authors = max(authors, len(c.Members()))
	}
	return authors
}

func newTalker(cfg Config) *Talker {
	return &Talker{cfg: cfg, log: cfg.Logger, seq: uint64(time.Now().UnixMicro())} // ascends over restarts, too
}

// committeeOf returns the committee of an epoch, nil if it is not known.
func (g *Talker) committeeOf(e committee.Epoch) *committee.Committee {
	near := g.cfg.Near()
	if i := slices.IndexFunc(near, func(c *committee.Committee) bool { return c.Epoch() == e }); i >= 0 {
		return near[i]
	}
	return nil
}

// validate decides whether to forward an announcement.
func (g *Talker) validate(from p2p.PeerID, data []byte) p2p.Verdict {
	_, _, verdict := g.readAnnouncement(from, data)
	return verdict
}

// readAnnouncement parses an announcement, unless its first fields already rule it out.
func (g *Talker) readAnnouncement(from p2p.PeerID, data []byte) (committee.NodeID, repair.Announcement, p2p.Verdict) {
	var none repair.Announcement
	e, ok := repair.AnnouncedEpoch(data)
	if !ok {
		return committee.NodeID{}, none, p2p.Reject
	}
	c := g.committeeOf(e)
	if c == nil {
		return committee.NodeID{}, none, p2p.Ignore
	}
	sender := c.ByNetworkKey(from)
	if sender == nil {
		return committee.NodeID{}, none, p2p.Reject
	}
	a, err := repair.ParseAnnouncement(data, g.cfg.Params.Shards())
	if err != nil {
		return sender.ID, none, p2p.Reject
	}
	if !g.cfg.Ear.Fresh(sender.ID, a.Epoch, a.Seq) {
		return sender.ID, none, p2p.Ignore
	}
	return sender.ID, a, p2p.Accept
}

// Stored announces that a writer has stored pairs of a blob, if both slivers of a pair are here now.
func (g *Talker) Stored(id shard.BlobID, pairs []shard.PairIndex) {
	shards := make([]shard.Index, len(pairs))
	for i, p := range pairs {
		shards[i] = g.cfg.Params.ShardOf(id, p)
	}
	g.announceWhole(id, repair.Stored, shards)
}

// Restored handles repair.Config.OnRestored.
func (g *Talker) Restored(id shard.BlobID, slivers []repair.Restored) {
	shards := make([]shard.Index, len(slivers))
	for i, s := range slivers {
		shards[i] = s.Shard
	}
	g.announceWhole(id, repair.Recovered, shards)
}

// Moved handles repair.MigratorConfig.OnMoved. It modifies and keeps shards.
func (g *Talker) Moved(id shard.BlobID, shards []shard.Index) {
	g.announceShards(id, repair.Stored, shards)
}

// Lost handles repair.Config.OnLost. It modifies and keeps shards.
func (g *Talker) Lost(id shard.BlobID, shards []shard.Index) {
	g.announceShards(id, repair.Lost, shards)
}

// Digest handles repair.Config.OnDigest.
func (g *Talker) Digest(d repair.Digest) { g.outbox.AddDigest(d) }

// announceWhole announces the shards, among the given ones, that have both slivers of a blob here.
func (g *Talker) announceWhole(id shard.BlobID, k repair.Kind, shards []shard.Index) {
	slices.Sort(shards)
	shards = slices.Compact(shards) // each is named for both slivers
	held, err := g.cfg.Holdings(id, shards)
	if err != nil {
		g.log.Debug("what was stored is not announced", "blob", id, "err", err)
		return
	}
	shards = shards[:0]
	for _, h := range held {
		if h.Primary && h.Secondary {
			shards = append(shards, h.Shard)
		}
	}
	g.announceShards(id, k, shards)
}

func (g *Talker) announceShards(id shard.BlobID, k repair.Kind, shards []shard.Index) {
	near := g.cfg.Near()
	if len(shards) == 0 || len(near) == 0 {
		return
	}
	slices.Sort(shards)
	shards = slices.Compact(shards)
	if self := near[0].Member(g.cfg.Self); self != nil && slices.Equal(shards, self.Shards) {
		shards = nil // nil means all shards, and is shorter
	}
	g.outbox.Add(id, k, shards)
}

// Run announces and listens until ctx ends.
func (g *Talker) Run(ctx context.Context) error {
	var listening sync.WaitGroup
	defer listening.Wait()
	ticker := time.NewTicker(outsideTick)
	defer ticker.Stop()
	var topic *p2p.Topic // as of the last tick
	for authors := 0; ; {
		switch joined := g.topic; joined {
		case topic:
		case nil:
			ticker.Reset(outsideTick)
		default:
			ticker.Reset(tick)
			listening.Go(func() { g.receiveAnnouncements(ctx, joined) }) // ends with ctx or the topic
		}
		topic = g.topic
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
		}
		err := g.joinOrLeave()
		if g.topic != nil {
			if now := g.countAuthors(); now != authors {
				g.topic.Expect(now)
				authors = now
			}
			err = g.publishNext(ctx)
		}
		if err != nil && ctx.Err() == nil {
			g.log.DebugContext(ctx, "announcement was not sent", "err", err)
		}
	}
}

// publishNext publishes the next announcement, if there is one.
func (g *Talker) publishNext(ctx context.Context) error {
	b, err := g.nextAnnouncement()
	if err != nil || b == nil {
		return err
	}
	if err := g.topic.Publish(ctx, b); err != nil {
		return err
	}
	g.said.Add(1)
	return nil
}

// nextAnnouncement returns the next announcement. It returns nil if there is none now, or if the node is not a
// member.
func (g *Talker) nextAnnouncement() ([]byte, error) {
	near := g.cfg.Near()
	if len(near) == 0 || near[0].Member(g.cfg.Self) == nil {
		return nil, nil
	}
	a, ok := g.outbox.Next(near[0].Epoch())
	if !ok {
		return nil, nil
	}
	g.seq++
	a.Seq = g.seq
	return a.AppendBinary(nil)
}

func (g *Talker) receiveAnnouncements(ctx context.Context, topic *p2p.Topic) {
	for {
		m, err := topic.Next(ctx)
		if err != nil {
			return
		}
		if err := g.observeAnnouncement(m.From, m.Data); err != nil {
			g.log.DebugContext(ctx, "announcement was dropped", "peer", m.From, "err", err)
		}
	}
}

// errStale says that an announcement is outdated. This happens when two are validated at the same time.
var errStale = errors.New("gossip: announcement is not wanted any more")

// observeAnnouncement passes a member's announcement to the Ear.
func (g *Talker) observeAnnouncement(from p2p.PeerID, data []byte) error {
	sender, a, verdict := g.readAnnouncement(from, data)
	if verdict != p2p.Accept {
		return errStale
	}
	if err := g.cfg.Ear.Observe(sender, a); err != nil {
		return err
	}
	g.heard.Add(1)
	return nil
}

// Close leaves the topic. Nobody else may call it while Run runs.
func (g *Talker) Close() error {
	topic := g.topic
	if topic == nil {
		return nil
	}
	g.topic = nil
	return topic.Close()
}
