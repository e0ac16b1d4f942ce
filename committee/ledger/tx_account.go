package ledger

// Send sends FROST from the sender to another account.
//
// Since version 3 of the rules, an account has a deposit for its record, Params.AccountDeposit, which is a part of its
// balance. If an empty account gets less, the sender adds what is missing. Since version 4, the sender adds nothing if
// it would then have less than the deposit itself, but only for one account in a transaction. Under version 3, it was
// refused, and so was a payment that left the sender with less than the deposit, but not with nothing.
//
// An account that has less than the deposit, and sends nothing for MaxTxLifetime blocks, pays a hundredth of the
// deposit. It pays again after as many blocks. An account that has been empty for as long is removed, and starts
// again with nonce 0.
type Send struct {
	To     Address
	Amount uint64 // FROST, more than 0
}

func (Send) kind() byte { return kindSend }

func (Send) work() uint64 { return workPlain }

func (m *Send) listFields(c *codec) {
	c.fixed(m.To[:])
	c.u64(&m.Amount)
}

func (m Send) apply(x *execution) *Error {
	if m.Amount == 0 {
		return refuse(CodeBadSize, "an amount of 0 FROST")
	}
	amount, err := x.amountToCredit(m.To, m.Amount)
	if err != nil {
		return err
	}
	if err := x.chargeSender(amount); err != nil {
		return err
	}
	if err := x.creditAccount(m.To, amount); err != nil {
		return err
	}
	x.emit(FundsSent{From: x.sender, To: m.To, Amount: amount})
	return nil
}

// BurnFunds destroys FROST of the sender. The supply falls by the same amount.
type BurnFunds struct {
	Amount uint64 // FROST, more than 0
}

func (BurnFunds) kind() byte { return kindBurnFunds }

func (BurnFunds) work() uint64 { return workPlain }

func (m *BurnFunds) listFields(c *codec) { c.u64(&m.Amount) }

func (m BurnFunds) apply(x *execution) *Error {
	if m.Amount == 0 {
		return refuse(CodeBadSize, "an amount of 0 FROST")
	}
	if err := x.chargeSender(m.Amount); err != nil {
		return err
	}
	sys := x.system
	sys.Supply -= m.Amount // which was among them
	x.setSystem(sys)
	x.emit(FundsBurned{From: x.sender, Amount: m.Amount})
	return nil
}

// TransferObject gives one of the sender's objects to another account. It may be a storage resource, a blob
// object that is neither shared nor in a pool, a pool with the blobs in it, or a stake. It must not have ended.
// A pool loses its label, and is no longer renewed from an account.
type TransferObject struct {
	Object Ref
	To     Address // not the zero address
}

func (TransferObject) kind() byte { return kindTransfer }

func (TransferObject) work() uint64 { return workPlain }

func (m *TransferObject) listFields(c *codec) {
	m.Object.listFields(c)
	c.fixed(m.To[:])
}

func (m TransferObject) apply(x *execution) *Error {
	if m.To == (Address{}) {
		return refuse(CodeNobody, "nobody has the zero address")
	}
	id, err := x.resolveRef(m.Object)
	if err != nil {
		return err
	}
	kind, _ := KindOf(x.state, id)
	if err := x.changeOwner(kind, Object(id), m.To); err != nil {
		return err
	}
	x.emit(ObjectTransferred{Object: id, From: x.sender, To: m.To})
	return nil
}

// changeOwner gives one of the sender's objects to another account.
func (x *execution) changeOwner(kind ObjectKind, r Ref, to Address) *Error {
	switch kind {
	case KindBlob:
		before, err := x.standaloneBlob(r)
		if err != nil {
			return err
		}
		b := before
		b.Owner = to
		x.changeBlob(before, b)
	case KindPool:
		before, err := x.ownedPool(r)
		if err != nil {
			return err
		}
		p := before
		p.Owner = to
		x.dropOwnerRecords(before)
		x.changePool(before, p)
		if to != before.Owner {
			x.changeHistory(p.ID, func(h *PoolHistory) { h.Received = x.height })
		}
	case KindStake:
		before, err := x.ownedStake(r)
		if err != nil {
			return err
		}
		s := before
		s.Owner = to
		replaceRecord(x.state, before, s)
	default: // also if there is no such object
		before, err := x.ownedStorage(r)
		if err != nil {
			return err
		}
		s := before
		s.Owner = to
		x.changeStorage(before, s)
	}
	return nil
}
