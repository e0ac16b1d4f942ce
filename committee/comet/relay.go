package comet

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	cmtp2p "github.com/cometbft/cometbft/p2p"
	cmtcons "github.com/cometbft/cometbft/proto/tendermint/consensus"
	cmtproto "github.com/cometbft/cometbft/proto/tendermint/types"
	"github.com/cosmos/gogoproto/proto"
)

// CometBFT makes each member forward each vote to every other member that has not said yet that it has the vote.
// While that word is on its way, all members forward it, and n members send n³ votes for a block. But members are
// connected to each other, so a vote also comes from the voter itself. So we forward a vote at once only to a few
// members, which is enough to expose a member that votes twice. The others get it only if they do not say in time
// that they have it.

const (
	relayDelay  = 300 * time.Millisecond // in which a vote, and the word that it has arrived, travel around the world
	relayAtOnce = 2                      // how many members get a vote at once from each that forwards it, on average
	maxRelays   = 1024                   // votes held back from a peer; more are sent at once
	linger      = 20 * time.Millisecond  // how long the word that a vote has arrived waits for other messages
)

// voteID identifies a vote, like a HasVote message.
type voteID struct {
	height int64
	round  int32
	kind   cmtproto.SignedMsgType
	voter  int32
}

// heldVote is another member's vote that is held back from a peer.
type heldVote struct {
	voteID
	message cmtp2p.Envelope
	due     time.Time
}

// heldVotes are the votes held back from one peer, the oldest first.
type heldVotes struct {
	mu    sync.Mutex
	held  []heldVote
	armed bool // sendHeldVotes will be called
}

// holdVote holds a message back if possible. It returns false for everything except some votes.
func (p *peer) holdVote(e cmtp2p.Envelope) bool {
	m, ok := e.Message.(*cmtcons.Vote)
	if !ok || bytes.Equal(m.Vote.ValidatorAddress, p.sw.voter) || !p.sw.shouldHoldVote(m.Vote.Height) {
		return false
	}
	p.relays.mu.Lock()
	defer p.relays.mu.Unlock()
	if len(p.relays.held) >= maxRelays {
		return false
	}
	v := m.Vote
	p.relays.held = append(p.relays.held, heldVote{voteID{v.Height, v.Round, v.Type, v.ValidatorIndex}, e, time.Now().Add(relayDelay)})
	p.armLocked(relayDelay)
	return true
}

// shouldHoldVote decides at random whether to hold back a vote. A peer that is more than a block behind gets all
// votes at once.
func (s *peerSwitch) shouldHoldVote(height int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return height >= s.roster.height && rand.IntN(max(len(s.roster.members), 1)) >= s.eager
}

func (p *peer) armLocked(after time.Duration) {
	if !p.relays.armed {
		p.relays.armed = true
		time.AfterFunc(after, p.sendHeldVotes)
	}
}

// sendHeldVotes sends the votes that were held back for long enough.
func (p *peer) sendHeldVotes() {
	p.relays.mu.Lock()
	defer p.relays.mu.Unlock()
	p.relays.armed = false
	for len(p.relays.held) > 0 && p.IsRunning() {
		if wait := time.Until(p.relays.held[0].due); wait > 0 {
			p.armLocked(wait)
			return
		}
		if !p.TrySend(p.relays.held[0].message) {
			p.armLocked(linger)
			return
		}
		p.relays.held = p.relays.held[1:]
	}
}

// dropHeldVotes drops the held votes that the peer no longer needs, as its message shows.
func (p *peer) dropHeldVotes(msg proto.Message) {
	var over func(heldVote) bool
	switch m := msg.(type) {
	case *cmtcons.HasVote:
		it := voteID{m.Height, m.Round, m.Type, m.Index}
		over = func(r heldVote) bool { return r.voteID == it }
	case *cmtcons.Vote:
		if m.Vote == nil {
			return
		}
		it := voteID{m.Vote.Height, m.Vote.Round, m.Vote.Type, m.Vote.ValidatorIndex}
		over = func(r heldVote) bool { return r.voteID == it }
	case *cmtcons.NewRoundStep:
		over = func(r heldVote) bool { return r.height < m.Height }
	default:
		return
	}
	p.relays.mu.Lock()
	defer p.relays.mu.Unlock()
	p.relays.held = slices.DeleteFunc(p.relays.held, over)
}

// broadcastLazily queues a message for many peers. The message can wait for others to be sent with it.
func (s *peerSwitch) broadcastLazily(to []*peer, i int, frame []byte) {
	for _, p := range to {
		if !p.enqueueQuietly(i, frame) || len(p.queues[i]) > cap(p.queues[i])/2 {
			p.wakeWriter()
		}
	}
	if s.lingers.CompareAndSwap(false, true) {
		time.AfterFunc(linger, func() {
			s.lingers.Store(false)
			for _, p := range s.activePeers() {
				if p.queued.Load() > 0 {
					p.wakeWriter()
				}
			}
		})
	}
}
