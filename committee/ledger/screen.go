package ledger

import "github.com/floe-storage/floe/committee"

// maxTrialWork is the most work for which a transaction is tried before its block. If it takes more, only its
// fee is charged, and the block checks the rest.
const maxTrialWork = 4000

// Ticket has the parts of a transaction that decide its place among waiting ones.
type Ticket struct {
	Hash     [32]byte
	Sender   Address
	Nonce    uint64
	Expiry   uint64 // the last height at which it may enter a block
	Fee      uint64 // FROST; a duty without a fee counts as if it paid the lowest one
	LeastFee uint64 // lowest fee that it may pay, in FROST
	Work     uint64 // units, see Machine.Work
	KeyWork  uint64 // part of Work for new keys of nodes
}

// Screen checks waiting transactions against one committed state. Unlike a [Checker], it does not remember
// them: the caller passes the state on which each is tried.
type Screen struct {
	rules rules
	err   error
}

// NewScreen returns a screen for the state committed at the given height. It shares the machine's caches and is
// not safe for concurrent use.
func (m *Machine) NewScreen(r Reader, height uint64) *Screen {
	u, err := m.readRules(r, height+1)
	return &Screen{u, err}
}

// Remember records that a transaction is signed by its sender, as another machine has found out.
func (m *Machine) Remember(hash [32]byte) { m.signed.remember(hash) }

// Epoch returns the running epoch. When it changes, check waiting transactions again: the rules for them may
// have changed.
func (s *Screen) Epoch() committee.Epoch { return s.rules.system.Epoch }

// Read returns a transaction's ticket, or its refusal if no state of the accounts could make it valid. It
// verifies no signature.
func (s *Screen) Read(tx []byte) (Ticket, TxResult) {
	signed, refusal := s.parseAndCheck(tx)
	if refusal != nil {
		return Ticket{}, refusedResult(refusal)
	}
	least := s.rules.leastFee(&signed)
	return Ticket{
		Hash: signed.hash, Sender: signed.Sender(), Nonce: signed.Nonce, Expiry: signed.Expiry,
		Fee: max(signed.Fee, least), LeastFee: least, Work: workOf(signed.Messages), KeyWork: keyWork(signed.Messages),
	}, TxResult{}
}

func (s *Screen) parseAndCheck(tx []byte) (Signed, *Error) {
	if s.err != nil {
		return Signed{}, refuse(CodeMalformed, "no state yet: %v", s.err)
	}
	signed, refusal := s.rules.parseKnownTx(tx)
	if refusal != nil {
		return signed, refusal
	}
	if work := workOf(signed.Messages); work > MaxBlockWork {
		return signed, refuse(CodeTooMuchWork, "%d units of work, a block takes at most %d", work, MaxBlockWork)
	}
	return signed, s.rules.checkTerms(&signed)
}

// Try applies a transaction to state like the next block, but does not verify BLS signatures, which only a
// block does. It does the cheap checks first and stops at the first refusal, which leaves state unchanged. If
// chargeOnly is set, or if the messages take too much work to be tried for free, Try only charges the fee and
// returns false for whole.
func (s *Screen) Try(state Store, tx []byte, chargeOnly bool) (r TxResult, whole bool) {
	signed, refusal := s.parseAndCheck(tx)
	if refusal != nil {
		return refusedResult(refusal), true
	}
	trial, u := NewOverlay(state), s.rules
	if refusal := u.chargeFee(trial, &signed); refusal != nil {
		return refusedResult(refusal), true
	}
	if chargeOnly || trialWork(signed.Messages) > maxTrialWork {
		trial.Flush(state)
		return TxResult{Fee: signed.Fee}, false
	}
	r = u.applyMessages(trial, &signed)
	if Code(r.Code) == CodeOK {
		trial.Flush(state)
	}
	r.Events = nil
	return r, true
}

// InEveryBlock reports whether nearly every block changes the value under a key. A transaction that has read it
// need not be tried again just for that.
func InEveryBlock(key []byte) bool {
	switch key[0] {
	case keyParams, keySystem, keyRing, keyEvents, keySubsidies:
		return true
	}
	return false
}
