package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/admin"
	"github.com/floe-storage/floe/shard/store"
)

const (
	// earnedName is the name under which the store keeps the node's rewards of the last epochs.
	earnedName = "earned"
	keptEpochs = 5
)

// noteReward records the reward that the node got for an epoch.
func (n *Node) noteReward(ctx context.Context, v ledger.RewardPaid) error {
	if v.Node != n.id {
		return nil
	}
	earned := n.readRewards()
	if len(earned) > 0 && earned[0].Epoch >= v.Epoch { // the event is repeated
		return nil
	}
	earned = append([]admin.Earned{{Epoch: v.Epoch, Amount: v.Amount, Commission: v.Commission}}, earned...)
	b, err := json.Marshal(earned[:min(len(earned), keptEpochs)])
	if err != nil {
		return err
	}
	if err := n.store.PutValue(ctx, earnedName, b); !errors.Is(err, store.ErrFull) {
		return err
	}
	return nil // on a full disk, the operator's list lacks an epoch
}

// readRewards returns the node's rewards for the last epochs, the newest first.
func (n *Node) readRewards() (earned []admin.Earned) {
	b, err := n.store.Value(earnedName)
	if err != nil || json.Unmarshal(b, &earned) != nil {
		return nil
	}
	return earned
}

// stakeStatus returns what the ledger says about the node as a candidate: its stake, its rewards, and what it may
// lose.
func (n *Node) stakeStatus(r ledger.Reader, duty ledger.Duty) (admin.Stake, error) {
	c, err := ledger.ReadNode(r, n.id)
	if refusal, ok := errors.AsType[*ledger.Error](err); ok && refusal.Code == ledger.CodeNotFound {
		return admin.Stake{Left: n.HasLeft()}, nil
	}
	if err != nil {
		return admin.Stake{}, err
	}
	params, err := ledger.ReadParams(r)
	if err != nil {
		return admin.Stake{}, err
	}
	s := admin.Stake{Registered: true, Exiting: c.Exiting, Amount: c.Stake, Earned: n.readRewards()}
	if s.Earning, err = ledger.ReadReward(r, n.id); err != nil {
		return s, err
	}
	if s.Unable, err = n.Inability(r); err != nil {
		return s, err
	}
	risk := func(shards int, rate uint16, why string) {
		if shards > 0 && rate > 0 {
			s.Risks = append(s.Risks, fmt.Sprintf("%.2f%% of the stake for each of %d shards %s", float64(rate)/100, shards, why))
		}
	}
	risk(len(duty.Take), params.SenderPenalty, "that it has not taken over when the hand-over ends")
	risk(len(duty.Give), params.SenderPenalty, "that it does not hand over to the next holder")
	const whole = 10_000 // basis points
	if member := n.Committee().Member(n.id) != nil; member && c.Score < whole {
		s.Risks = append(s.Risks, fmt.Sprintf("%.0f%% of the reward of this epoch: it has not reported in time that it holds its shards", float64(whole-c.Score)/100))
	}
	return s, nil
}
