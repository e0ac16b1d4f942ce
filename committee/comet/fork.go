package comet

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/cometbft/cometbft/types"

	"github.com/floe-storage/floe/committee/light"
)

// maxAttackSize leaves room for the framing. Evidence that fits in no block would keep all later evidence waiting.
const maxAttackSize = maxEvidenceSize - 1<<10

// errNoFork says that a header that was sent as evidence is the one of this chain.
var errNoFork = errors.New("comet: the header is the one of this chain")

// AddEvidence takes a header that validators have signed although it is not on this chain. If the signatures hold, the
// evidence goes to the other nodes and into a block, and the ledger punishes the signers. The node must have the
// block after the header's height.
func (n *Node) AddEvidence(ctx context.Context, e light.Evidence) (err error) {
	forged, err := light.ParseBlock(n.cfg.ChainID, e.Block)
	if err != nil {
		return err
	}
	c, err := n.enterChain(ctx)
	if err != nil {
		return err
	}
	defer c.leave()
	defer catchPanic(&err) // CometBFT's stores panic when the disk fails
	attack, err := c.engine.describeAttack(forged, e.Common)
	if err != nil {
		return err
	}
	if err := attack.ValidateBasic(); err != nil {
		return err
	}
	if size := len(attack.Bytes()); size > maxAttackSize {
		return fmt.Errorf("comet: evidence of %d bytes, at most %d", size, maxAttackSize)
	}
	err = c.engine.evidence.AddEvidence(attack)
	if invalid, ok := errors.AsType[*types.ErrInvalidEvidence](err); ok { // its own text has the whole block
		return fmt.Errorf("header of height %d is no evidence: %w", forged.Height, invalid.Reason)
	}
	return err
}

// describeAttack makes CometBFT's evidence from a forged header and this chain. Nothing but the header and the common
// height comes from the sender.
func (e *engine) describeAttack(forged *types.LightBlock, common uint64) (*types.LightClientAttackEvidence, error) {
	// Only the commit in the next block is the same at all nodes.
	meta, commit := e.blocks.LoadBlockMeta(forged.Height), e.blocks.LoadBlockCommit(forged.Height)
	if meta == nil || commit == nil {
		return nil, fmt.Errorf("%w: height %d", ErrNoBlock, forged.Height)
	}
	if bytes.Equal(meta.BlockID.Hash, forged.Hash()) {
		return nil, errNoFork
	}
	attack := &types.LightClientAttackEvidence{ConflictingBlock: forged, CommonHeight: forged.Height}
	if attack.ConflictingHeaderIsInvalid(&meta.Header) { // else the same validators have signed two possible blocks
		attack.CommonHeight = int64(min(common, uint64(forged.Height)-1))
	}
	ground := e.blocks.LoadBlockMeta(attack.CommonHeight)
	if ground == nil {
		return nil, fmt.Errorf("%w: height %d", ErrNoBlock, attack.CommonHeight)
	}
	validators, err := e.states.LoadValidators(attack.CommonHeight)
	if err != nil {
		return nil, fmt.Errorf("%w: validators of height %d: %w", ErrNoBlock, attack.CommonHeight, err)
	}
	attack.Timestamp, attack.TotalVotingPower = ground.Header.Time, validators.TotalVotingPower()
	attack.ByzantineValidators = attack.GetByzantineValidators(validators, &types.SignedHeader{Header: &meta.Header, Commit: commit})
	if len(attack.ByzantineValidators) == 0 {
		return nil, errors.New("comet: the two headers were signed in different rounds, which convicts nobody")
	}
	return attack, nil
}
