package verdict

import (
	"context"
	"fmt"
	"sync"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/bcs"
)

// Topic is the name of the topic on which members say that they hold proofs.
const Topic = "alerts"

const (
	noticeKind = 0
	noticeSize = 1 + shard.BlobIDSize + 4
	// noticeRate is how many notices a member may send per second. It is more than a member can find, collect for and
	// record in that time.
	noticeRate = 20
)

// proofNotice says that its author holds a proof. The topic proves who the author is.
type proofNotice struct {
	blob  shard.BlobID
	epoch committee.Epoch // the author's
}

func (n proofNotice) encode() []byte {
	e := bcs.NewEncoder(make([]byte, 0, noticeSize))
	e.U8(noticeKind)
	e.Fixed(n.blob[:])
	e.U32(uint32(n.epoch))
	return e.Data()
}

func parseNotice(b []byte) (n proofNotice, err error) {
	d := bcs.NewDecoder(b)
	if kind := d.U8(); kind != noticeKind {
		d.Fail("a notice of an unknown kind")
	}
	d.Fixed(n.blob[:])
	n.epoch = committee.Epoch(d.U32())
	return n, d.Finish()
}

// Join lets the court send and receive notices on a host's topic, in the epochs in which the node is a member. Call it
// once, before Run; Close leaves the topic.
func (c *Court) Join(host *p2p.Host) error {
	c.host = host
	return c.joinOrLeave()
}

// joinOrLeave keeps the node on the topic while it is a member. Other nodes have no part in a verdict.
func (c *Court) joinOrLeave() error {
	if c.cfg.Ledger.Committee().Member(c.cfg.Self) == nil {
		return c.Close()
	}
	if c.topic.Load() != nil {
		return nil
	}
	topic, err := c.host.Join(Topic, p2p.TopicConfig{MaxSize: noticeSize, Validate: c.checkNotice, Rate: noticeRate})
	c.topic.Store(topic)
	return err
}

// Close leaves the topic. Call it after Run has returned.
func (c *Court) Close() error {
	if topic := c.topic.Swap(nil); topic != nil {
		return topic.Close()
	}
	return nil
}

// listenWhileMember reads notices until ctx ends. It joins and leaves the topic as the committee changes.
func (c *Court) listenWhileMember(ctx context.Context) {
	var reading sync.WaitGroup
	defer reading.Wait()
	var last *p2p.Topic
	for {
		if topic := c.topic.Load(); topic != nil && topic != last {
			last = topic
			reading.Go(func() { c.readNotices(ctx, topic) }) // ends with ctx or the topic
		}
		select {
		case <-ctx.Done():
			return
		case <-c.turned:
		}
		if err := c.joinOrLeave(); err != nil && ctx.Err() == nil {
			c.cfg.Logger.WarnContext(ctx, "topic of notices is not joined or left before the next epoch", "err", err)
		}
	}
}

// checkNotice accepts notices by members that are about the running epoch and about blobs that the ledger wants.
func (c *Court) checkNotice(from p2p.PeerID, data []byte) p2p.Verdict {
	members := c.cfg.Ledger.Committee()
	if members.ByNetworkKey(from) == nil || c.admission.isBanned(from) {
		return p2p.Ignore
	}
	n, err := parseNotice(data)
	if err != nil {
		return p2p.Reject
	}
	if n.epoch != members.Epoch() || !c.cfg.Ledger.Wanted(n.blob) { // the author may be a block ahead of us, or behind
		return p2p.Ignore
	}
	return p2p.Accept
}

// publishNotice announces that this node holds the proof.
func (c *Court) publishNotice(ctx context.Context, id shard.BlobID) {
	topic := c.topic.Load()
	if topic == nil {
		return
	}
	n := proofNotice{id, c.cfg.Ledger.Committee().Epoch()}
	if err := topic.Publish(ctx, n.encode()); err != nil {
		c.cfg.Logger.DebugContext(ctx, "notice was not sent", "blob", id, "err", err)
	}
}

// readNotices handles the notices on a topic until ctx ends or the topic is closed.
func (c *Court) readNotices(ctx context.Context, topic *p2p.Topic) {
	for {
		m, err := topic.Next(ctx)
		if err != nil {
			return
		}
		if err := c.handleNotice(m.From, m.Data); err != nil {
			c.cfg.Logger.DebugContext(ctx, "notice was dropped", "peer", m.From, "err", err)
		}
	}
}

// handleNotice records a member's notice. The court works on it after a while, if nobody else has ended the case by then.
func (c *Court) handleNotice(from p2p.PeerID, data []byte) error {
	n, err := parseNotice(data)
	if err != nil {
		return fmt.Errorf("read notice: %w", err)
	}
	c.cases.addNotice(n.blob, from, c.standbyDelay())
	return nil
}
