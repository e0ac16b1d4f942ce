package comet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/p2p"
)

// How a node joins a chain that is far ahead.
const (
	maxLenders   = 16 // peers that we ask
	minJoinWait  = 2 * time.Second
	maxJoinWait  = time.Minute // between two attempts; blocks are fetched meanwhile
	listPatience = 3 * time.Second
)

var (
	errNoSnapshot = errors.New("comet: no peer has a snapshot that helps")
	errSnapshot   = errors.New("comet: the snapshot is not of this chain")
)

// joinLoop waits until the node is far behind, and then takes the state from a snapshot, until ctx ends. It also
// restarts consensus when that is needed, for example after a full disk.
func (n *Node) joinLoop(ctx context.Context) {
	wait, hasWarned := minJoinWait, false
	for {
		c := n.chain.Load()
		select {
		case <-ctx.Done():
			return
		case <-c.app.halted:
			if !n.awaitRoom(ctx, c) {
				return
			}
			n.replaceChain(ctx, c)
			continue
		case <-n.again:
			n.replaceChain(ctx, c)
			continue
		case <-c.engine.sync.far:
		}
		c.engine.sync.setPaused(true)
		err := n.joinOnce(ctx, c)
		c.engine.sync.setPaused(false)
		if err == nil {
			n.replaceChain(ctx, c)
			wait = minJoinWait
			continue
		}
		if ctx.Err() != nil {
			return
		}
		n.log.DebugContext(ctx, "no snapshot taken", "height", n.Height(), "err", err)
		if errors.Is(err, light.ErrExpired) && !hasWarned {
			hasWarned = true
			n.log.WarnContext(ctx, "the node was away too long to verify a snapshot: stop it, and give it a new card with floe network join CARD --dir DIR", "err", err)
		}
		timer := time.NewTimer(wait/2 + rand.N(wait)) // jitter: half to one and a half
		select {
		case <-ctx.Done():
			timer.Stop()
			return
		case <-c.app.halted:
			timer.Stop()
		case <-timer.C:
		}
		wait = min(2*wait, maxJoinWait)
	}
}

// joinOnce finds a snapshot, checks it, and restores it where replaceChain looks for it. It stops if the chain halts.
func (n *Node) joinOnce(ctx context.Context, c *chain) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	n.work.Go(func() {
		select {
		case <-ctx.Done():
		case <-c.app.halted:
			cancel()
		}
	})
	offers, sources := n.collectOffers(ctx, c, n.snapshotSources(c))
	if len(offers) == 0 {
		return errNoSnapshot
	}
	client, err := n.lightClient(c, sources)
	if err != nil {
		return err
	}
	var faults []error
	for _, o := range rankOffers(offers) {
		j := &joinAttempt{n: n, c: c, client: client, offer: o, from: offers[o], failures: map[snapshotSource]int{}}
		err := j.run(ctx)
		if err == nil {
			n.log.InfoContext(ctx, "state taken from a snapshot", "height", o.height)
			return nil
		}
		faults = append(faults, fmt.Errorf("snapshot of height %d: %w", o.height, err))
		if ctx.Err() != nil {
			break
		}
	}
	return errors.Join(faults...)
}

// snapshotSources returns some of the connected peers.
func (n *Node) snapshotSources(c *chain) (out []snapshotSource) {
	for _, p := range c.sw.activePeers() { // in no order
		if len(out) < maxLenders {
			out = append(out, snapshotSource{n.cfg.Host, p.id, n.lend.chain})
		}
	}
	return out
}

// collectOffers asks peers for their snapshots. It returns the useful ones, and the peers that have answered: the
// others would keep us waiting again.
func (n *Node) collectOffers(ctx context.Context, c *chain, ask []snapshotSource) (out map[snapshotOffer][]snapshotSource, answered []snapshotSource) {
	ctx, cancel := context.WithTimeout(ctx, listPatience)
	defer cancel()
	least := c.engine.sync.leastSnapshot()
	var mu sync.Mutex // guards out and answered
	out = map[snapshotOffer][]snapshotSource{}
	var asking sync.WaitGroup
	for _, s := range ask {
		asking.Go(func() {
			list, err := s.listSnapshots(ctx)
			if isLie(err) {
				c.sw.banLiar(s.id, err)
			}
			if err != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			answered = append(answered, s)
			for _, o := range list {
				if o.height >= least && o.height < 1<<62 && !slices.Contains(out[o], s) {
					out[o] = append(out[o], s)
				}
			}
		})
	}
	asking.Wait()
	return out, answered
}

// rankOffers sorts offers. Those that several peers make alike come first, because all honest nodes make the same
// bytes; then the newest.
func rankOffers(offers map[snapshotOffer][]snapshotSource) []snapshotOffer {
	return slices.SortedFunc(maps.Keys(offers), func(a, b snapshotOffer) int {
		return cmp.Or(
			cmp.Compare(min(len(offers[b]), 2), min(len(offers[a]), 2)),
			cmp.Compare(b.height, a.height),
			cmp.Compare(len(offers[b]), len(offers[a])),
			slices.Compare(a.id[:], b.id[:]),
		)
	})
}

// replaceChain stops the old chain and puts a new one in its place, on the restored state if there is one. If we
// crash in between, the next start finishes the work. If replaceChain fails, the old chain has halted, and its fault
// shows whether to try again.
func (n *Node) replaceChain(ctx context.Context, old *chain) {
	if !old.isShut() { // else an earlier attempt has failed
		if err := old.stop(); err != nil {
			n.log.WarnContext(ctx, "the chain that is replaced did not end well", "err", err)
		}
	}
	err := finishSwap(n.cfg.Dir)
	var fresh *chain
	if err == nil {
		fresh, err = openChain(ctx, n)
	}
	if err == nil {
		n.chain.Store(fresh)
		close(old.replaced)
		if lacksRoom(old.app.haltedBy()) {
			n.log.WarnContext(ctx, "the disk has room again: the chain goes on here", "height", n.Height())
		}
		return
	}
	err = fmt.Errorf("open the chain again: %w", err)
	if lacksRoom(err) || lacksRoom(probeRoom(n.cfg.Dir)) {
		old.app.haltOn(fmt.Errorf("%w: %w", ErrNoRoom, err))
		return
	}
	old.app.endWith(err)
	if ctx.Err() == nil {
		n.log.ErrorContext(ctx, "the chain halted at this node", "height", n.Height(), "err", n.Err())
	}
}

// banLiar keeps a peer out for a while because it sent something that no honest peer sends.
func (s *peerSwitch) banLiar(id p2p.PeerID, err error) {
	if s.banPeer(id) {
		s.log.Warn("peer misbehaved", "peer", id, "err", err)
	}
	s.mu.Lock()
	p := s.peers[id]
	s.mu.Unlock()
	if p != nil {
		p.end(err)
	}
}
