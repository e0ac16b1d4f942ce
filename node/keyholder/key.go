package keyholder

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"

	"github.com/floe-storage/floe/access/keygen"
	"github.com/floe-storage/floe/committee/ledger"
)

// heldKey is a node's part in one of the network's keys: the current one, or a retired one.
type heldKey struct {
	*Holder
	number uint32

	// Run owns these fields.
	isNamed bool              // messages have to name the key, because the network has had several
	lacks   map[uint32]uint32 // by generation, the attempt from which the node gets no shares

	// Holder.mu guards the fields below.
	held         map[uint32]heldShares // by generation
	serving      uint32                // the generation that answers readers
	awaitsProofs bool                  // the node has a wrong share, and cannot dispute it by the present rules
}

// listKeys returns the node's part in each key, and in the one that the members are making.
func (h *Holder) listKeys(ctx context.Context) ([]*heldKey, error) {
	var current uint32
	if err := h.cfg.Ledger.View(ctx, func(r ledger.Reader, _ uint64) error {
		current = ledger.ReadKeyNumber(r)
		return nil
	}); err != nil {
		return nil, err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for number := uint32(len(h.keys)) + 1; number <= current; number++ { //nolint:gosec // each has a number of this size
		h.keys = append(h.keys, &heldKey{Holder: h, number: number, lacks: map[uint32]uint32{}, held: map[uint32]heldShares{}})
	}
	for _, k := range h.keys {
		k.isNamed = current > 1
	}
	return slices.Clone(h.keys), nil
}

// takeSteps does what the ledger now wants of the node for this key. It reports whether there is something to wait for.
func (h *heldKey) takeSteps(ctx context.Context) (waits bool, err error) {
	waits, err = h.takeStep(ctx)
	if err != nil {
		return waits, err
	}
	passing, err := h.passKeyOn(ctx)
	return waits || passing, err
}

// view reads the ledger as if this key were the current one.
func (h *heldKey) view(ctx context.Context, read func(r ledger.Reader, height uint64) error) error {
	return h.cfg.Ledger.View(ctx, func(r ledger.Reader, height uint64) error { return read(ledger.KeyReader(r, h.number), height) })
}

// send sends a message about the key. It is no error if the ledger has gone on meanwhile.
func (h *heldKey) send(ctx context.Context, m ledger.Message) error {
	if h.isNamed {
		m = ledger.ForKey{Number: h.number, Message: m}
	}
	_, err := h.cfg.Wallet.Send(ctx, m)
	if refusal, ok := errors.AsType[*ledger.Error](err); ok && refusal.Code == ledger.CodeWrongStep || isNotFound(err) {
		return nil
	}
	return err
}

// isLacking reports whether the node has found that it gets no shares from an attempt to make a generation.
func (h *heldKey) isLacking(generation, attempt uint32) bool {
	found, ok := h.lacks[generation]
	return ok && found == attempt
}

// noteLack records and logs why the node gets no shares from an attempt.
func (h *heldKey) noteLack(ctx context.Context, generation, attempt uint32, reason error) {
	h.lacks[generation] = attempt
	h.cfg.Logger.WarnContext(ctx, "this node has no part of the key for readers; it gets one when the key is next passed on",
		"key", h.number, "generation", generation, "reason", reason)
}

// findDisputes returns a dispute for each wrong deal. It returns false if the node has a wrong share that it must not
// dispute. Then it takes no further part in the attempt.
func (h *heldKey) findDisputes(ctx context.Context, read *keygen.Ceremony, member int, r keygen.Receiver, generation, attempt uint32) ([]keygen.Dispute, bool, error) {
	found, err := read.Check(rand.Reader, member, r)
	isUnproven := errors.Is(err, keygen.ErrUnproven)
	h.mu.Lock()
	h.awaitsProofs = isUnproven
	h.mu.Unlock()
	if isUnproven {
		h.noteLack(ctx, generation, attempt, err)
		return nil, false, nil
	}
	return found, err == nil, err
}

// AwaitsProofs reports whether a dealer has sent the node a wrong share that it cannot dispute, because deals have no proofs
// before version 8 of the ledger's rules.
func (h *Holder) AwaitsProofs() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.ContainsFunc(h.keys, func(k *heldKey) bool { return k.awaitsProofs })
}

// rollCall is what the ledger knows about the shares of this node.
type rollCall struct {
	state    ledger.HolderState
	occasion [32]byte
}

// readRollCall returns nil if the ledger does not call this node.
func (h *heldKey) readRollCall(r ledger.Reader, k *ledger.NetworkKey) (*rollCall, error) {
	health, err := ledger.ReadKeyHealth(r)
	place := slices.IndexFunc(k.Holders, func(holder ledger.KeyHolder) bool { return holder.Node == h.cfg.Self })
	if err != nil || place < 0 || place >= len(health.Holders) {
		return nil, err
	}
	if _, err := ledger.ReadNode(r, h.cfg.Self); err != nil { // it may have left
		return nil, ignoreNotFound(err)
	}
	occasion, err := ledger.ReadShareOccasion(r, h.cfg.Self)
	return &rollCall{health.Holders[place], occasion}, err
}

// answerCall shows the node's shares if the ledger calls for that, or says that the node has none.
func (h *heldKey) answerCall(ctx context.Context, s *reshareState) error {
	generation := s.term.Generation
	switch {
	case s.call == nil:
		return nil
	case h.hasShares(generation, s.attempt) && s.call.state != ledger.HolderShown:
		proof, err := keygen.ProveShares(rand.Reader, s.call.occasion, h.sharesOfGeneration(generation))
		if err != nil {
			return err
		}
		return h.send(ctx, ledger.ShowShares{Node: h.cfg.Self, Generation: generation, Proof: proof})
	case h.isLacking(generation, s.attempt) && s.call.state != ledger.HolderLost && h.cfg.Dir != "":
		return h.send(ctx, ledger.ReportLostShares{Node: h.cfg.Self, Generation: generation})
	}
	return nil
}
