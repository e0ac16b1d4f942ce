package comet

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	cstypes "github.com/cometbft/cometbft/consensus/types"
	"github.com/cometbft/cometbft/crypto"
	"github.com/cometbft/cometbft/privval"
	cmtproto "github.com/cometbft/cometbft/proto/tendermint/types"
	"github.com/cometbft/cometbft/types"

	"github.com/floe-storage/floe/p2p"
)

// How long a validator waits to learn the chain's height.
const (
	hearPatience  = 3 * time.Second // for half of the committee, after one member has told its height
	dialPatience  = time.Second / 2 // added for each maxDials members, because so many are dialed at a time
	alonePatience = 5 * time.Second // for any member at all
	doubtPatience = 4 * time.Second // for the chain to go on without us, and for votes of ours to come back
	hearInterval  = 250 * time.Millisecond
)

var errDoubt = errors.New("comet: not signed, for what was signed before may be unknown here")

// signingGuard protects the signer. The signer's record of its last signature may be too old, because somebody
// restored an old copy of the directory. A validator that signs twice loses stake, and it cannot tell a restored
// record from a long absence. So a validator first asks how far the committee is. If the committee is further than
// its own record, it signs nothing up to and including the committee's next height, where it may have voted before.
// If the chain stands still without its vote, it signs at that height too, but only after the last of its own votes
// that the others show.
//
// How far the committee is says the highest commit that any member shows, so members that lag or tell too little do no
// harm. Until the first signature, a member that connects late can still raise that height.
//
// If the record is known to be a copy, see [MarkRestored], the validator always distrusts it. However long it waits, it
// signs nothing until it has heard members that make more than two thirds with it, or has a block that was made after
// its start.
type signingGuard struct {
	signer  types.PrivValidator
	address types.Address
	started time.Time
	alone   time.Duration // how long it waits for any member at all
	dir     string        // of the record

	mu      sync.Mutex          // mu guards the fields below.
	signed  int64               // height of the last signature on record
	copied  bool                // the record was restored from a copy, and nothing was signed since
	settled bool                // enough members of the committee have told their heights
	current bool                // it has signed since its start, or has a block that was made since
	tellers map[p2p.PeerID]bool // members that have told a height
	proven  int64               // the highest height whose commit a member has shown
	doubts  bool                // nothing is signed up to and including the height after floor
	floor   int64               // the committee has reached it
	freed   int64               // a height that may be signed in spite of floor; 0: none
	refused int64               // the last height at which a signature was refused
	last    signingStep         // at the freed height, only later steps are signed
}

// signingStep is a step in the order in which a validator signs at a height.
type signingStep struct {
	round int32
	step  int // 0 proposal, 1 prevote, 2 precommit
}

func (t signingStep) after(o signingStep) bool {
	return t.round > o.round || t.round == o.round && t.step > o.step
}

func newSigningGuard(signer *privval.FilePV, dir string, alone time.Duration) *signingGuard {
	return &signingGuard{
		signer: signer, address: signer.GetAddress(), started: time.Now(), alone: alone, dir: dir,
		signed: signer.LastSignState.Height, copied: isRestored(dir), tellers: map[p2p.PeerID]bool{}, last: signingStep{-1, 0},
	}
}

// GetPubKey implements [types.PrivValidator].
func (g *signingGuard) GetPubKey() (crypto.PubKey, error) { return g.signer.GetPubKey() }

// SignVote implements [types.PrivValidator].
func (g *signingGuard) SignVote(chainID string, vote *cmtproto.Vote) error {
	step := 1
	if vote.Type == cmtproto.PrecommitType {
		step = 2
	}
	if err := g.allowSigning(vote.Height, signingStep{vote.Round, step}); err != nil {
		return err
	}
	return g.onRecord(g.signer.SignVote(chainID, vote))
}

// SignProposal implements [types.PrivValidator].
func (g *signingGuard) SignProposal(chainID string, p *cmtproto.Proposal) error {
	if err := g.allowSigning(p.Height, signingStep{p.Round, 0}); err != nil {
		return err
	}
	return g.onRecord(g.signer.SignProposal(chainID, p))
}

// onRecord handles the result of signing. After a signature the record is up to date and no longer counts as a copy.
func (g *signingGuard) onRecord(err error) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if err != nil || !g.copied {
		return err
	}
	g.copied = false
	return forgetRestored(g.dir)
}

func (g *signingGuard) allowSigning(height int64, t signingStep) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	freed := height == g.freed && t.after(g.last)
	if g.copied && !g.settled || g.doubts && height <= g.floor+1 && !freed {
		g.refused = max(g.refused, height)
		return fmt.Errorf("%w: height %d, the committee is at %d", errDoubt, height, g.floor)
	}
	g.signed, g.current = max(g.signed, height), true
	return nil
}

// hearHeights takes the heights that the connected members of the committee tell, and the number of all other members.
// It reports whether consensus may begin. Up to a third of the members may lie.
func (g *signingGuard) hearHeights(heights []int64, members int) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	waited := time.Since(g.started)
	patience := hearPatience + time.Duration(members/maxDials)*dialPatience
	switch {
	case members == 0:
		g.settled = true
		return true
	case g.settled:
		if len(heights) == 0 || g.current {
			return true
		}
	case g.copied && 3*len(heights) <= members:
		return false // all of these may lie
	case len(heights) == 0:
		return waited > g.alone // but not settled: others may still tell
	case 2*len(heights) < members && waited < patience:
		return false
	}
	network := g.reachedLocked(heights, members)
	if network > g.signed || g.copied {
		g.raiseFloorLocked(network)
	}
	heard := 0
	for _, h := range heights {
		if h <= max(network, g.signed) { // a member that claims a greater height may be right, even without proof
			heard++
		}
	}
	g.settled = g.settled || !g.copied || 3*(heard+1) > 2*(members+1)
	return true
}

// reachedLocked returns a height that the committee has reached for sure.
func (g *signingGuard) reachedLocked(heights []int64, members int) int64 {
	tooFew := len(heights) == 0 || (g.settled || g.copied) && 3*len(heights) <= members
	if tooFew {
		return g.proven
	}
	return max(g.proven, reliableHeight(heights, members))
}

func (g *signingGuard) raiseFloorLocked(height int64) {
	if !g.doubts || height > g.floor {
		g.doubts, g.floor, g.freed = true, height, 0
	}
}

// believedHeight returns the height up to which the members that tell heights need not prove them.
func (g *signingGuard) believedHeight(heights []int64, members int) int64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	return max(g.signed, g.floor, g.reachedLocked(heights, members))
}

// noteProven notes that a member has shown a commit of a height.
func (g *signingGuard) noteProven(height int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.proven = max(g.proven, height)
}

// noteTellers notes which members have told a height, and reports whether one of them does so for the first time.
func (g *signingGuard) noteTellers(claims map[p2p.PeerID]int64) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	before := len(g.tellers)
	for id := range claims {
		g.tellers[id] = true
	}
	return len(g.tellers) > before
}

// noteBlock takes the node's last block. If that was made after the node's start, nothing can have been signed before
// at later heights. So a copy need not wait for members that are gone, while the chain goes on without them.
func (g *signingGuard) noteBlock(height int64, made time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !made.After(g.started) {
		return
	}
	if g.copied && !g.settled {
		g.raiseFloorLocked(height)
		g.settled = true
	}
	g.current = true
}

// listens reports whether the heights of the members still matter.
func (g *signingGuard) listens() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return !g.settled || !g.current
}

// isSettled reports whether the guard has heard enough.
func (g *signingGuard) isSettled() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.settled
}

// needsWholeCommittee reports whether to dial the whole committee and not only a few neighbors. A validator has to
// hear from more members than could lie. So does a node whose record is a copy: its ledger may begin anew and not
// show that it is a validator.
func (g *signingGuard) needsWholeCommittee(member bool) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return !g.settled && (member || g.copied)
}

// doubtfulHeight returns the highest height that the guard does not sign, or 0 if it signs all.
func (g *signingGuard) doubtfulHeight() int64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case g.copied && !g.settled:
		return math.MaxInt64
	case !g.doubts || g.freed != 0:
		return 0
	}
	return g.floor + 1
}

// allowHeightAfter allows signing at a height, but only after last, the last vote of ours that the others show. It
// reports whether a signature was refused at that height before.
func (g *signingGuard) allowHeightAfter(height int64, last signingStep) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if height != g.floor+1 {
		return false // the floor has risen meanwhile
	}
	g.freed, g.last = height, last
	return g.refused >= height
}

// lastVote returns the last step at which the others show a vote of ours.
func (g *signingGuard) lastVote(rs *cstypes.RoundState) signingStep {
	last := signingStep{-1, 0}
	for round := range rs.Votes.Round() + 1 {
		if votes := rs.Votes.Prevotes(round); votes != nil && votes.GetByAddress(g.address) != nil {
			last = signingStep{round, 1}
		}
		if votes := rs.Votes.Precommits(round); votes != nil && votes.GetByAddress(g.address) != nil {
			last = signingStep{round, 2}
		}
	}
	return last
}

// reliableHeight returns a height that the committee has reached for sure. heights are what some of its members tell,
// and a third of the members may lie. If less than half have told, discounting a third would leave one of the lowest
// heights or none, and one slow member would decide. Then it returns a height that half of the tellers have reached.
// heights must not be empty, and is sorted.
func reliableHeight(heights []int64, members int) int64 {
	slices.Sort(heights)
	liars := members / 3
	if 2*len(heights) < members {
		liars = len(heights) / 2
	}
	return heights[len(heights)-1-liars]
}

// isBehind reports whether a height is behind the heights that members of the committee tell. others is the number of
// other members. In a large committee only the neighbors tell, so it is enough to hear more than a third of these.
func isBehind(height int64, heights []int64, others int, member bool) bool {
	heard := max(wantedNeighbors(others, member), len(heights))
	if 3*len(heights) <= heard {
		return others > 0 // too few of them have told anything
	}
	return reliableHeight(heights, heard) > height+1
}
