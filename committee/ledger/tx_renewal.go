package ledger

// FundPool gives FROST to a pool, with which the network extends it for as long as they last. Anybody may send
// it. When the pool ends or is destroyed, the rest goes to its last owner.
type FundPool struct {
	Pool   Ref
	Amount uint64 // FROST, more than 0
}

func (FundPool) kind() byte { return kindFundPool }

func (FundPool) sinceVersion() uint64 { return RenewalVersion }

func (FundPool) work() uint64 { return workPlain + workRenewal }

func (m *FundPool) listFields(c *codec) {
	m.Pool.listFields(c)
	c.u64(&m.Amount)
}

func (m FundPool) apply(x *execution) *Error {
	id, err := x.resolveObject(m.Pool, KindPool)
	if err != nil {
		return err
	}
	p, fault := ReadPool(x.state, id)
	if fault != nil {
		return refuseDamaged(fault)
	}
	if err := x.requireNotEnded(id, p.End); err != nil {
		return err
	}
	if m.Amount == 0 {
		return refuse(CodeBadSize, "an amount of 0 FROST")
	}
	if err := x.chargeSender(m.Amount); err != nil {
		return err
	}
	r, _, fault := ReadRenewal(x.state, id)
	if fault != nil {
		return refuseDamaged(fault)
	}
	if _, err = addChecked(r.Balance, m.Amount); err != nil {
		return err
	}
	r = x.changeRenewal(p, func(r *Renewal) { r.Balance += m.Amount })
	x.emit(PoolFunded{Pool: id, Owner: p.Owner, From: x.sender, Amount: m.Amount, Balance: r.Balance})
	if x.needsRenewal(p) {
		x.renewPool(p)
	}
	return nil
}

// UnfundPool takes FROST back from the balance of one of the sender's pools.
type UnfundPool struct {
	Pool   Ref
	Amount uint64 // FROST, more than 0
}

func (UnfundPool) kind() byte { return kindUnfundPool }

func (UnfundPool) sinceVersion() uint64 { return RenewalVersion }

func (UnfundPool) work() uint64 { return workPlain }

func (m *UnfundPool) listFields(c *codec) {
	m.Pool.listFields(c)
	c.u64(&m.Amount)
}

func (m UnfundPool) apply(x *execution) *Error {
	p, err := x.ownedPool(m.Pool)
	if err != nil {
		return err
	}
	r, _, fault := ReadRenewal(x.state, p.ID)
	if fault != nil {
		return refuseDamaged(fault)
	}
	switch {
	case m.Amount == 0:
		return refuse(CodeBadSize, "an amount of 0 FROST")
	case m.Amount > r.Balance:
		return refuse(CodeInsufficientFunds, "pool %v has %d FROST, not %d", p.ID, r.Balance, m.Amount)
	}
	x.changeRenewal(p, func(r *Renewal) { r.Balance -= m.Amount })
	if err := x.creditAccount(x.sender, m.Amount); err != nil {
		return err
	}
	x.emit(FundsReturned{Object: p.ID, To: x.sender, Amount: m.Amount})
	return nil
}

// LimitPool sets the highest price of storage at which the network extends one of the sender's pools.
type LimitPool struct {
	Pool      Ref
	MostPrice uint64 // FROST per unit and epoch; 0: no price is too high
}

func (LimitPool) kind() byte { return kindLimitPool }

func (LimitPool) sinceVersion() uint64 { return RenewalVersion }

func (LimitPool) work() uint64 { return workPlain + workRenewal }

func (m *LimitPool) listFields(c *codec) {
	m.Pool.listFields(c)
	c.u64(&m.MostPrice)
}

func (m LimitPool) apply(x *execution) *Error {
	p, err := x.ownedPool(m.Pool)
	if err != nil {
		return err
	}
	r := x.changeRenewal(p, func(r *Renewal) { r.MostPrice = m.MostPrice })
	x.emit(PoolLimited{Pool: p.ID, Owner: p.Owner, MostPrice: r.MostPrice})
	if r.Balance > 0 && x.needsRenewal(p) {
		x.renewPool(p) // the price may have been too high before
	}
	return nil
}

// These kinds of messages came with version 8 of the rules.
const (
	kindRenewPool byte = 150
	kindLabelPool byte = 151
)

// RenewPool lets the network extend one of the sender's pools from the sender's account. In each epoch, and at
// once, the network buys what is missing of Params.AutoRenewedEpochs, which is half a year. It buys only while a
// month of the pool costs at most Monthly, and at no higher price than LimitPool allows. It leaves the account its
// deposit. The pool's own balance is the reserve: the network takes from it only shortly before the end. The
// renewal ends when the pool is transferred.
type RenewPool struct {
	Pool    Ref
	Monthly uint64 // FROST for each month of storage, at most; 0 switches the renewal off
}

func (RenewPool) kind() byte { return kindRenewPool }

func (RenewPool) sinceVersion() uint64 { return AutoRenewalVersion }

func (RenewPool) work() uint64 { return workPlain + workEpochs(maxEpochsAhead) }

func (m *RenewPool) listFields(c *codec) {
	m.Pool.listFields(c)
	c.u64(&m.Monthly)
}

func (m RenewPool) apply(x *execution) *Error {
	p, err := x.ownedPool(m.Pool)
	if err != nil {
		return err
	}
	x.setAutoRenewal(p, m.Monthly)
	x.emit(PoolRenewalSet{Pool: p.ID, Owner: p.Owner, Monthly: m.Monthly})
	if m.Monthly > 0 {
		x.renewFromAccount(p)
	}
	return nil
}

// LabelPool gives one of the sender's pools a label by which its owner knows it, such as an encrypted name. When a
// pool with a label ends, the ledger remembers the label and the date for as many epochs as the pool has lasted,
// and for at least 8. The label is removed when the pool is transferred or destroyed.
type LabelPool struct {
	Pool  Ref
	Label []byte // at most 96 bytes; none removes the label
}

func (LabelPool) kind() byte { return kindLabelPool }

func (LabelPool) sinceVersion() uint64 { return AutoRenewalVersion }

func (LabelPool) work() uint64 { return 2 * workPlain } // also for the record of the end

func (m *LabelPool) listFields(c *codec) {
	m.Pool.listFields(c)
	c.bytes(&m.Label, maxPoolLabel)
}

func (m LabelPool) apply(x *execution) *Error {
	p, err := x.ownedPool(m.Pool)
	if err != nil {
		return err
	}
	x.setPoolLabel(p.ID, m.Label)
	return nil
}
