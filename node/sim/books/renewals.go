package books

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
)

const (
	renewedPerBlock = 64 // pools that a block checks at most
	renewedAhead    = 3  // epochs that a renewed pool is paid for, including the running one
	renewalWork     = 23 // units of work that a renewal pays for
)

// renewal is the money that extends a pool while its owner is away, since version 3.
type renewal struct {
	balance, mostPrice uint64
	next               committee.Epoch // the epoch in which the pool is checked
}

func (b *Books) renewalHorizon() committee.Epoch {
	return committee.Epoch(min(renewedAhead, b.params.MaxEpochsAhead))
}

// scheduleRenewal writes the renewal of a pool, and sets the epoch in which the pool is checked next.
func (b *Books) scheduleRenewal(id committee.ObjectID, r renewal) {
	end, ahead := b.pools.get(id).end, b.renewalHorizon()
	r.next = max(b.epoch, end-min(end, ahead)) + 1
	b.renewals.set(id, r)
}

// setPool writes a pool. If its end has moved, the pool is checked at another time.
func (b *Books) setPool(id committee.ObjectID, p poolRecord) {
	moved := b.pools.get(id).end != p.end
	b.pools.set(id, p)
	if moved && b.orders.has(id) {
		b.scheduleOrder(id, b.orders.get(id).monthly)
	}
	if moved && b.renewals.has(id) {
		b.scheduleRenewal(id, b.renewals.get(id))
	}
}

// dropPool removes a pool. Its owner gets the rest of the renewal money.
func (b *Books) dropPool(id committee.ObjectID) {
	if left := b.renewals.get(id).balance; left > 0 {
		b.creditAccount(b.pools.get(id).owner, left)
	}
	if b.renewals.has(id) {
		b.renewals.drop(id)
	}
	b.orders.drop(id)
	b.returnPart(id, b.pools.get(id).owner)
	b.pools.drop(id)
}

// renewPools extends the pools that are about to end.
func (b *Books) renewPools() {
	var due []committee.ObjectID
	for id, r := range b.renewals.rows {
		if r.next <= b.epoch {
			due = append(due, id)
		}
	}
	slices.SortFunc(due, func(x, y committee.ObjectID) int {
		return cmp.Or(cmp.Compare(b.renewals.get(x).next, b.renewals.get(y).next), bytes.Compare(x[:], y[:]))
	})
	for _, id := range due[:min(len(due), renewedPerBlock)] {
		b.renewPool(id)
	}
}

// renewPool buys epochs for a pool, one by one, until it is paid far enough ahead or something prevents it.
func (b *Books) renewPool(id committee.ObjectID) {
	p, r := b.pools.get(id), b.renewals.get(id)
	start, fee := p.end, renewalWork*b.params.FeePerWork
	each := b.params.StoragePrice * storageUnits(p.size)
	cost := uint64(0)
	for p.end == start || p.end < b.epoch+b.renewalHorizon() {
		sold := b.revenues.get(p.end)
		if uint64(p.end-b.epoch) >= uint64(b.params.MaxEpochsAhead) || r.mostPrice > 0 && b.params.StoragePrice > r.mostPrice ||
			cost+each+fee > r.balance || sold.used > b.params.Capacity || p.size > b.params.Capacity-sold.used {
			break
		}
		sold.used, sold.rewards = sold.used+p.size, sold.rewards+each
		b.revenues.set(p.end, sold)
		cost += each
		p.end++
	}
	if p.end > start {
		b.addSettledRevenue(b.epoch, fee)
		r.balance -= cost + fee
		b.setPool(id, p)
	}
	b.scheduleRenewal(id, r)
}

// doRenewals carries out a message about the renewal of pools.
func (x *txExecution) doRenewals(m ledger.Message) ledger.Code {
	var id committee.ObjectID
	switch m := m.(type) {
	case ledger.FundPool:
		id = x.resolveRef(m.Pool)
		c := firstRefusal(refuseUnless(x.pools.has(id), ledger.CodeNotFound), refuseUnless(x.epoch < x.pools.get(id).end, ledger.CodeExpired),
			refuseUnless(m.Amount > 0, ledger.CodeBadSize), x.chargeSender(m.Amount))
		if c != ledger.CodeOK {
			return c
		}
		r := x.renewals.get(id)
		r.balance += m.Amount
		x.scheduleRenewal(id, r)
	case ledger.UnfundPool:
		id = x.resolveRef(m.Pool)
		_, c := x.ownPool(id)
		r := x.renewals.get(id)
		if c = firstRefusal(c, refuseUnless(m.Amount > 0, ledger.CodeBadSize), refuseUnless(m.Amount <= r.balance, ledger.CodeInsufficientFunds)); c != ledger.CodeOK {
			return c
		}
		r.balance -= m.Amount
		x.scheduleRenewal(id, r)
		x.creditAccount(x.sender, m.Amount)
		return ledger.CodeOK
	case ledger.LimitPool:
		id = x.resolveRef(m.Pool)
		if _, c := x.ownPool(id); c != ledger.CodeOK {
			return c
		}
		r := x.renewals.get(id)
		r.mostPrice = m.MostPrice
		x.scheduleRenewal(id, r)
	case ledger.RenewPool:
		return x.orderRenewal(x.resolveRef(m.Pool), m.Monthly)
	case ledger.LabelPool:
		_, c := x.ownPool(x.resolveRef(m.Pool))
		return c
	default:
		return x.doNodes(m)
	}
	if x.renewals.get(id).balance > 0 && x.pools.get(id).end < x.epoch+x.renewalHorizon() {
		x.renewPool(id)
	}
	return ledger.CodeOK
}
