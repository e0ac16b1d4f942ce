package comet

import (
	"slices"

	"github.com/cometbft/cometbft/consensus"
	cstypes "github.com/cometbft/cometbft/consensus/types"
	"github.com/cometbft/cometbft/evidence"
	cmtp2p "github.com/cometbft/cometbft/p2p"
	cmtproto "github.com/cometbft/cometbft/proto/tendermint/types"
	"github.com/cometbft/cometbft/store"
	"github.com/cometbft/cometbft/types"
)

// evidencePool is CometBFT's pool for a node that may have joined by a snapshot. Such a node lacks the headers that
// older evidence is verified with. It does not vote for a block with such evidence, but it follows when more than two
// thirds of the voting power have. So whether a committed block is valid does not depend on a node's own history.
type evidencePool struct {
	*evidence.Pool
	blocks *store.BlockStore
	agreed func() bool // whether more than two thirds have voted for the block that is being checked
}

// CheckEvidence implements [state.EvidencePool].
func (p evidencePool) CheckEvidence(list types.EvidenceList) error {
	if len(list) > 0 && p.agreed() {
		list = slices.DeleteFunc(slices.Clone(list), func(ev types.Evidence) bool { return predatesHeaders(p.blocks, ev) })
	}
	return p.Pool.CheckEvidence(list)
}

// predatesHeaders reports whether evidence is of a past height whose header the node does not have.
func predatesHeaders(blocks *store.BlockStore, ev types.Evidence) bool {
	base := blocks.Base() // 0 until the first block after a snapshot has come
	return (base == 0 || ev.Height() < base) && blocks.LoadBlockMeta(ev.Height()) == nil
}

// isProposalAgreed reports whether more than two thirds have voted for the block that consensus is about to lock or
// commit. Only the goroutine of consensus may call it: that one holds the lock of the round state.
func isProposalAgreed(cs *consensus.State) bool {
	if cs.Step == cstypes.RoundStepCommit {
		return true
	}
	id, ok := cs.Votes.Prevotes(cs.Round).TwoThirdsMajority()
	return ok && cs.ProposalBlock.HashesTo(id.Hash)
}

// evidenceReactor is CometBFT's reactor for evidence. That one bans a peer for all evidence that it cannot verify.
// evidenceReactor drops evidence from before the node's headers instead, because honest peers send it.
type evidenceReactor struct {
	*evidence.Reactor
	blocks *store.BlockStore
}

// Receive implements [cmtp2p.Reactor].
func (r evidenceReactor) Receive(e cmtp2p.Envelope) {
	if list, ok := e.Message.(*cmtproto.EvidenceList); ok {
		list.Evidence = slices.DeleteFunc(list.Evidence, func(pb cmtproto.Evidence) bool {
			ev, err := types.EvidenceFromProto(&pb)
			return err == nil && predatesHeaders(r.blocks, ev)
		})
	}
	r.Reactor.Receive(e)
}
