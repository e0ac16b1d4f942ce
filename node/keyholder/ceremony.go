package keyholder

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/floe-storage/floe/access/keygen"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
)

const (
	// stepPause is how often a node looks whether the ceremony has gone on because a deadline has passed.
	stepPause = time.Second
)

// keyState is what the ledger says about the key and this node's part in it.
type keyState struct {
	key      *ledger.NetworkKey // nil: there is none yet
	ceremony ledger.Ceremony
	joins    bool // the node can join now
	passesOn bool // by the rules, the holders will pass the key on
	member   int  // the node's place in the ceremony; -1: it has none
	board    *keygen.Board
}

// readKeyState returns nil if there is nothing to do: no policy needs a key, or the node has no seat.
func (h *heldKey) readKeyState(ctx context.Context) (state *keyState, err error) {
	err = h.view(ctx, func(r ledger.Reader, height uint64) error {
		state = nil
		if t, err := ledger.ReadKeyTerm(r); err == nil && t.Generation > 1 {
			return nil
		}
		s := &keyState{member: -1}
		var err error
		if s.passesOn, err = ledger.PassesKeyOn(r); err != nil {
			return err
		}
		key, err := ledger.ReadNetworkKey(r)
		if err == nil {
			s.key = &key
		} else if !isNotFound(err) {
			return err
		} else if !ledger.AnyPolicy(r) {
			return nil
		}
		s.ceremony, err = ledger.ReadCeremony(r, height+1)
		if err != nil && !isNotFound(err) {
			return err
		}
		if s.key == nil && (err != nil || s.ceremony.Failed(height+1)) {
			members, err := ledger.ReadCommittee(r)
			if err == nil && members.Member(h.cfg.Self) != nil {
				s.joins, state = true, s
			}
			return err
		}
		s.member = slices.IndexFunc(s.ceremony.Members, func(m ledger.CeremonyMember) bool { return m.Node == h.cfg.Self })
		if s.member < 0 {
			return nil
		}
		s.board, err = ledger.ReadBoard(r, s.ceremony)
		state = s
		return err
	})
	return state, err
}

func isNotFound(err error) bool {
	refusal, ok := errors.AsType[*ledger.Error](err)
	return ok && refusal.Code == ledger.CodeNotFound
}

// takeStep does this node's part of the present step of the ceremony. It reports whether there is something to wait for.
func (h *heldKey) takeStep(ctx context.Context) (waits bool, err error) {
	s, err := h.readKeyState(ctx)
	if err != nil || s == nil {
		return false, err
	}
	attempt := s.ceremony.Attempt
	if s.key != nil && h.hasShares(1, attempt) {
		return false, h.confirmLate(ctx, s)
	}
	if !s.joins && h.isLacking(1, attempt) {
		return s.key == nil, nil
	}
	if s.joins || s.ceremony.Step == ledger.StepJoin {
		if !s.joins && s.ceremony.Members[s.member].Next > ledger.StepJoin {
			return true, nil
		}
		receiver, err := h.newFirstReceiver(s.passesOn)
		if err != nil {
			return true, err
		}
		return true, h.send(ctx, ledger.JoinCeremony{Node: h.cfg.Self, Key: receiver.Key()})
	}
	own := s.ceremony.Members[s.member]
	if own.Next > s.ceremony.Step && s.key == nil {
		return true, nil // the node waits for others
	}
	receiver, err := h.firstReceiver(s.board.Members[s.member].Key)
	if isGone(err) {
		h.noteLack(ctx, 1, attempt, err)
		return s.key == nil, nil
	}
	if err != nil {
		return false, err
	}
	read, err := keygen.Read(s.board)
	if err != nil {
		return false, err
	}
	switch s.ceremony.Step {
	case ledger.StepDeal:
		deal, err := read.Deal(rand.Reader, s.member)
		if err != nil {
			return true, err
		}
		return true, h.send(ctx, ledger.DealShares{Node: h.cfg.Self, Attempt: attempt, Deal: deal})
	case ledger.StepCheck:
		disputes, ok, err := h.findDisputes(ctx, read, s.member, receiver, 1, attempt)
		if !ok {
			return true, err
		}
		if len(disputes) == 0 {
			return true, h.send(ctx, ledger.CheckShares{Node: h.cfg.Self, Attempt: attempt})
		}
		return true, h.send(ctx, ledger.AccuseDealers{Node: h.cfg.Self, Attempt: attempt, Disputes: disputes[:min(len(disputes), maxDisputes)]})
	default:
		return s.key == nil, h.confirmKey(ctx, s, read, receiver)
	}
}

// confirmKey computes the key and the node's shares, and confirms the key unless the node has done so before. It keeps
// the shares once the key is the network's.
func (h *heldKey) confirmKey(ctx context.Context, s *keyState, read *keygen.Ceremony, receiver keygen.Receiver) error {
	o, err := read.Outcome()
	if err != nil {
		return err
	}
	shares, err := read.Shares(o, s.member, receiver)
	if err != nil {
		h.noteLack(ctx, 1, s.ceremony.Attempt, err)
		return nil
	}
	points := o.Key.Bytes()
	if s.key != nil && !bytes.Equal(points, s.key.Points) {
		return fmt.Errorf("%w: the network has another key than the one that follows from the ceremony", keygen.ErrNoKey)
	}
	if s.key != nil {
		h.keepShares(ctx, o.Key, shares, 1, s.ceremony.Attempt)
		return h.confirmLate(ctx, s)
	}
	return h.send(ctx, ledger.ConfirmKey{Node: h.cfg.Self, Attempt: s.ceremony.Attempt, Points: points})
}

// confirmLate confirms the network's key if that was made without this node's confirmation.
func (h *heldKey) confirmLate(ctx context.Context, s *keyState) error {
	if isActive(s.key, h.cfg.Self) {
		return nil
	}
	return h.send(ctx, ledger.ConfirmKey{Node: h.cfg.Self, Attempt: s.ceremony.Attempt, Points: s.key.Points})
}

func isActive(k *ledger.NetworkKey, id committee.NodeID) bool {
	return slices.ContainsFunc(k.Holders, func(h ledger.KeyHolder) bool { return h.Node == id && h.Active })
}
