package ledger

// begin does what is due at the beginning of a block, such as changing the epoch and removing expired objects.
func (m *Machine) begin(u *rules, s *Overlay, b Block) BlockResult {
	x := &execution{rules: *u, state: s, lot: b.Hash}
	x.punishDoubleSigners(b.Evidence)
	x.examineReports()
	updates := x.advanceEpoch(b.Time)
	x.renewFromAccounts(x.system.Epoch != u.system.Epoch)
	x.renewPools()
	x.releaseStake(b.Time)
	x.expireObjects()
	x.forgetDeleted()
	x.moveStakes()
	x.reviewAccounts()
	if x.system.Epoch != u.system.Epoch {
		var err error
		x.committee, err = m.committeeOf(s, &x.rules)
		panicIfDamaged(err)
	}
	*u = x.rules
	return BlockResult{Events: x.events, Validators: updates}
}

// panicIfDamaged panics on an error that only a damaged state can cause.
func panicIfDamaged(err error) {
	if err != nil {
		panic("ledger: the state is damaged: " + err.Error()) //nolint:forbidigo // invariant: only this package writes the state
	}
}

// A Checker checks transactions that wait for a block. It applies those that it accepts to its own view of the
// state, so that an account can have several waiting. It is not safe for concurrent use.
type Checker struct {
	rules   rules
	pending *Overlay
	err     error
}

// Check applies tx to the checker's view. If the transaction is refused, the view does not change.
func (c *Checker) Check(tx []byte) TxResult {
	if c.err != nil {
		return refusedResult(refuse(CodeMalformed, "no state yet: %v", c.err))
	}
	trial := NewOverlay(c.pending)
	work := uint64(0)
	r := c.rules.run(trial, tx, &work)
	if Code(r.Code) == CodeOK {
		trial.Flush(c.pending)
	}
	r.Events = nil
	return r
}
