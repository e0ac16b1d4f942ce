package keyholder

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"

	"github.com/floe-storage/floe/access/keygen"
	"github.com/floe-storage/floe/committee/ledger"
)

// maxDisputes is how many dealers a node accuses at once, as the ledger allows.
const maxDisputes = 10

// reshareState is what the ledger says about the holders of the network's key, and this node's part in it.
type reshareState struct {
	term    ledger.KeyTerm
	attempt uint32        // that has made the present generation
	call    *rollCall     // nil: the ledger does not call this node
	active  bool          // this node is a holder that has confirmed its shares
	serving *ownResharing // with which the present holders have got their shares; nil for the first generation
	running *ownResharing // nil: the holders do not pass the key on now
}

// ownResharing is a resharing of the network's key, as one node sees it.
type ownResharing struct {
	ledger.Resharing
	member int           // the node's place among the new holders; -1: none
	former int           // its place among the former ones; -1: none
	board  *keygen.Board // nil if the node has nothing to compute
}

// readReshareState returns nil if the network has no key.
func (h *heldKey) readReshareState(ctx context.Context) (state *reshareState, err error) {
	err = h.view(ctx, func(r ledger.Reader, _ uint64) error {
		state = nil
		s := &reshareState{}
		var err error
		if s.term, err = ledger.ReadKeyTerm(r); err != nil {
			return ignoreNotFound(err)
		}
		k, err := ledger.ReadNetworkKey(r)
		if err != nil {
			return err
		}
		s.active = isActive(&k, h.cfg.Self)
		if s.call, err = h.readRollCall(r, &k); err != nil {
			return err
		}
		if s.term.Generation == 1 {
			first, err := ledger.ReadCeremony(r, 0)
			if err != nil {
				return err
			}
			s.attempt = first.Attempt
		} else {
			past, err := ledger.ReadPastResharing(r, s.term.Generation)
			if err != nil {
				return err
			}
			s.attempt = past.Attempt
			if s.serving, err = h.newResharing(r, past); err != nil {
				return err
			}
		}
		if running, err := ledger.ReadResharing(r); err == nil {
			if s.running, err = h.newResharing(r, running); err != nil {
				return err
			}
		} else if !isNotFound(err) {
			return err
		}
		state = s
		return nil
	})
	return state, err
}

// newResharing finds the node's part in a resharing. It reads the board only if the node has something to compute.
func (h *heldKey) newResharing(r ledger.Reader, s ledger.Resharing) (*ownResharing, error) {
	out := &ownResharing{
		Resharing: s,
		member:    slices.IndexFunc(s.Members, func(m ledger.CeremonyMember) bool { return m.Node == h.cfg.Self }),
		former:    slices.IndexFunc(s.Former, func(f ledger.FormerHolder) bool { return f.Node == h.cfg.Self }),
	}
	deals := s.Step == ledger.StepDeal && out.mustDeal()
	isSettled := h.hasShares(s.Generation, s.Attempt) || h.isLacking(s.Generation, s.Attempt)
	if !deals && (!out.hasJoined() || s.Step <= ledger.StepDeal || isSettled) {
		return out, nil
	}
	var err error
	out.board, err = ledger.ReadResharingBoard(r, s)
	return out, err
}

func (r *ownResharing) mustDeal() bool {
	return r.former >= 0 && r.Former[r.former].State == ledger.FormerExpected
}

// hasJoined reports whether the node gets shares.
func (r *ownResharing) hasJoined() bool {
	return r.member >= 0 && r.Members[r.member].Next > ledger.StepJoin
}

func ignoreNotFound(err error) error {
	if isNotFound(err) {
		return nil
	}
	return err
}

// passKeyOn does this node's part in passing the network's key on. It reports whether there is something to wait for.
func (h *heldKey) passKeyOn(ctx context.Context) (waits bool, err error) {
	s, err := h.readReshareState(ctx)
	if err != nil || s == nil {
		return false, err
	}
	h.switchGeneration(s.term)
	if h.cfg.Dir == "" {
		return false, h.answerCall(ctx, s)
	}
	if s.serving != nil && s.serving.member >= 0 {
		if err := h.takeShares(ctx, s.serving); err != nil {
			return false, err
		}
		if !s.active && h.hasShares(s.term.Generation, s.serving.Attempt) {
			if err := h.confirmShares(ctx, s.serving); err != nil {
				return true, err
			}
		}
	}
	if err := h.answerCall(ctx, s); err != nil {
		return true, err
	}
	if s.running != nil {
		if err := h.takeResharingStep(ctx, s.running); err != nil {
			return true, err
		}
	}
	return h.forgetFormer(s.term)
}

// takeResharingStep does this node's part of the present step.
func (h *heldKey) takeResharingStep(ctx context.Context, r *ownResharing) error {
	if r.Step == ledger.StepDeal {
		return h.dealShares(ctx, r)
	}
	if r.member < 0 || r.Step != ledger.StepJoin && !r.hasJoined() || h.isLacking(r.Generation, r.Attempt) {
		return nil
	}
	done := r.Members[r.member].Next > r.Step
	switch r.Step {
	case ledger.StepJoin:
		if done {
			return nil
		}
		receiver, err := h.makeReceiver(r.Generation)
		if err != nil {
			return err
		}
		return h.send(ctx, ledger.JoinResharing{Node: h.cfg.Self, Generation: r.Generation, Attempt: r.Attempt, Key: receiver.Key()})
	case ledger.StepCheck:
		if done {
			return nil
		}
		return h.checkShares(ctx, r)
	default:
		if err := h.takeShares(ctx, r); err != nil || r.Members[r.member].Next > ledger.StepConfirm {
			return err
		}
		return h.confirmShares(ctx, r)
	}
}

// dealShares passes the node's shares on to the next holders.
func (h *heldKey) dealShares(ctx context.Context, r *ownResharing) error {
	shares := h.sharesOfGeneration(r.Generation - 1)
	if !r.mustDeal() || len(shares) == 0 {
		return nil
	}
	read, err := keygen.Read(r.board)
	if err != nil {
		return err
	}
	var deals []byte
	for _, s := range shares[:r.DealtSeats(r.Former[r.former])] {
		deal, err := read.PassOn(rand.Reader, s)
		if err != nil {
			return err
		}
		deals = append(deals, deal...)
	}
	return h.send(ctx, ledger.DealResharing{Node: h.cfg.Self, Generation: r.Generation, Attempt: r.Attempt, Deals: deals})
}

// checkShares accuses the former holders that have dealt wrong shares to this node.
func (h *heldKey) checkShares(ctx context.Context, r *ownResharing) error {
	receiver, ok, err := h.receiverOf(ctx, r)
	if !ok {
		return err
	}
	read, err := keygen.Read(r.board)
	if err != nil {
		return err
	}
	found, ok, err := h.findDisputes(ctx, read, r.member, receiver, r.Generation, r.Attempt)
	if !ok {
		return err
	}
	m := ledger.CheckResharing{Node: h.cfg.Self, Generation: r.Generation, Attempt: r.Attempt}
	accused := -1 // the last one
	for _, d := range found {
		if former := r.FormerOf(int(d.Dealer) + 1); former != accused && len(m.Disputes) < maxDisputes {
			accused, m.Disputes = former, append(m.Disputes, d)
		}
	}
	return h.send(ctx, m)
}

// takeShares computes the node's shares, unless it has them.
func (h *heldKey) takeShares(ctx context.Context, r *ownResharing) error {
	if h.hasShares(r.Generation, r.Attempt) || h.isLacking(r.Generation, r.Attempt) {
		return nil
	}
	receiver, ok, err := h.receiverOf(ctx, r)
	if !ok {
		return err
	}
	read, err := keygen.Read(r.board)
	if err != nil {
		return err
	}
	o, err := read.Outcome()
	if err != nil {
		return err
	}
	shares, err := read.Shares(o, r.member, receiver)
	if err != nil {
		h.noteLack(ctx, r.Generation, r.Attempt, err)
		return nil
	}
	h.keepShares(ctx, o.Key, shares, r.Generation, r.Attempt)
	return nil
}

// receiverOf returns the secret with which the node has joined a resharing. It returns false if the node has none.
func (h *heldKey) receiverOf(ctx context.Context, r *ownResharing) (keygen.Receiver, bool, error) {
	if !r.hasJoined() {
		h.noteLack(ctx, r.Generation, r.Attempt, errNotJoined)
		return keygen.Receiver{}, false, nil
	}
	receiver, err := h.publishedReceiver(r.Generation, r.board.Members[r.member].Key)
	if isGone(err) {
		h.noteLack(ctx, r.Generation, r.Attempt, err)
		return receiver, false, nil
	}
	return receiver, err == nil, err
}

// confirmShares says that the node's shares are right.
func (h *heldKey) confirmShares(ctx context.Context, r *ownResharing) error {
	k, ok := h.keyOfGeneration(r.Generation)
	if !ok || !h.hasShares(r.Generation, r.Attempt) {
		return nil
	}
	return h.send(ctx, ledger.ConfirmResharing{Node: h.cfg.Self, Generation: r.Generation, Attempt: r.Attempt, Points: k.Bytes()})
}

// forgetFormer erases the shares of former generations, and what could compute them again. Until some time after new
// holders have taken over, it waits.
func (h *heldKey) forgetFormer(t ledger.KeyTerm) (waits bool, err error) {
	if t.Generation == 1 {
		return false, nil
	}
	if h.inGrace(t) {
		return true, nil
	}
	h.dropShares(t.Generation)
	if err := h.eraseReceivers(t.Generation); err != nil {
		return true, fmt.Errorf("forget former shares: %w", err)
	}
	return false, nil
}
