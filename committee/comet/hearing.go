package comet

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	cmtmath "github.com/cometbft/cometbft/libs/math"

	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/p2p"
)

// proofPatience is how long a member has to prove the height that it tells.
const proofPatience = 2 * time.Second

// startAfterHearing starts consensus when the guard has heard enough, and goes on listening for as long as the guard
// wants. It returns early with stop.
func (c *chain) startAfterHearing(ctx context.Context, n *Node) {
	tick := time.NewTicker(hearInterval)
	defer tick.Stop()
	g, waiting := n.guard, c.engine.rounds.WaitSync()
	if !waiting {
		close(c.began)
	}
	for waiting || g.listens() {
		if c.hearMembers(ctx, n) && waiting {
			waiting = false
			if err := c.engine.startConsensus(); err != nil {
				c.app.haltOn(err)
				return
			}
			c.sw.TryBroadcast(heightMessage(c.engine.sync.height()))
			close(c.began)
		}
		select {
		case <-c.stopping:
			return
		case <-c.engine.sync.heard:
		case <-tick.C:
		}
	}
}

// hearMembers passes what the members tell to the guard, and reports whether consensus may begin.
func (c *chain) hearMembers(ctx context.Context, n *Node) bool {
	g, claims, members := n.guard, c.engine.sync.memberClaims(), len(n.cfg.otherMembers())
	settled, begins := g.isSettled(), true
	if g.noteTellers(claims) || !settled {
		heights := slices.Collect(maps.Values(claims))
		c.proveClaims(ctx, n, claims, g.believedHeight(heights, members))
		begins = g.hearHeights(heights, members)
	}
	if last := c.engine.blocks.LoadBlockMeta(c.engine.blocks.Height()); last != nil && begins {
		g.noteBlock(last.Header.Height, last.Header.Time)
	}
	if !settled && g.isSettled() {
		c.sw.wakeDialer() // drops the peers that were dialed only for the guard
	}
	return begins
}

// proveClaims asks the members that tell more than a height for their commits, and passes the heights that these
// prove to the guard.
func (c *chain) proveClaims(ctx context.Context, n *Node, claims map[p2p.PeerID]int64, above int64) {
	ctx, cancel := context.WithTimeout(ctx, proofPatience)
	defer cancel()
	var asking sync.WaitGroup
	for id, height := range claims {
		if height <= above {
			continue
		}
		asking.Go(func() {
			if c.provesHeight(ctx, n, snapshotSource{n.cfg.Host, id, n.cfg.chainHash()}, height) {
				n.guard.noteProven(height)
			}
		})
	}
	asking.Wait()
}

// provesHeight reports whether a peer has a commit of a height. More than a third of the validators that we know must
// have signed it, however long ago we knew them, or it must follow from what the node trusts.
func (c *chain) provesHeight(ctx context.Context, n *Node, s snapshotSource, height int64) bool {
	raw, err := s.LightBlock(ctx, uint64(height))
	if err != nil {
		return false
	}
	b, err := light.ParseBlock(n.cfg.ChainID, raw)
	if err != nil || b.Height != height {
		return false
	}
	current, err := c.engine.states.Load()
	if err != nil {
		return false
	}
	if current.Validators.VerifyCommitLightTrusting(n.cfg.ChainID, b.Commit, cmtmath.Fraction{Numerator: 1, Denominator: 3}) == nil {
		return true
	}
	client, err := n.lightClient(c, []snapshotSource{s})
	if err != nil {
		return false
	}
	_, err = client.Accept(ctx, s, raw)
	return err == nil
}

// resolveDoubt ends the guard's doubt about the next height if the chain stands still there. If a signature was refused
// meanwhile, it asks for a restart, because consensus does not ask for the same signature twice. resolveDoubt returns
// after that, or when there can be no doubt any more, or with stop.
func (c *chain) resolveDoubt(g *signingGuard, patience time.Duration, again chan struct{}) {
	select {
	case <-c.stopping:
		return
	case <-c.began:
	}
	for {
		changed := c.app.nextCommit()
		listens := g.listens()
		height, doubtful := int64(c.app.height.Load()), g.doubtfulHeight()
		if height >= doubtful && !listens {
			return
		}
		wait := patience
		if doubtful != height+1 {
			wait = hearInterval // the doubt may come to this height without a block
		}
		select {
		case <-c.stopping:
			return
		case <-changed:
			continue
		case <-time.After(wait):
		}
		if doubtful != height+1 || !c.doubtsNextVote(g) {
			continue
		}
		last := g.lastVote(c.engine.consensus.GetRoundState())
		if g.allowHeightAfter(doubtful, last) {
			c.log.Info("the chain waits for a vote that was in doubt", "height", doubtful, "round", last.round)
			signal(again)
			return
		}
	}
}

// doubtsNextVote reports whether this node is a validator that does not sign at the next height yet.
func (c *chain) doubtsNextVote(g *signingGuard) bool {
	next := int64(c.app.height.Load()) + 1
	if g.doubtfulHeight() < next {
		return false
	}
	rs := c.engine.consensus.GetRoundState()
	return rs.Height == next && rs.Votes != nil && rs.Validators.HasAddress(g.address)
}
