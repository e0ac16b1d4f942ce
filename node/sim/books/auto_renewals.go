package books

import (
	"bytes"
	"cmp"
	"math/big"
	"slices"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
)

const (
	orderedAhead   = 182 * 24 * time.Hour // for how long the network keeps a pool paid from its owner's account
	orderedMonth   = 730 * time.Hour
	epochsPerBlock = 1000 // a block that has bought as many from accounts looks at no further pool
)

// renewalOrder lets the network extend a pool from its owner's account, since version 8.
type renewalOrder struct {
	monthly uint64
	next    committee.Epoch // the epoch in which the pool is checked
}

func (b *Books) orderHorizon() committee.Epoch {
	return committee.Epoch(min(uint64(orderedAhead.Milliseconds())/b.params.EpochDuration+1, uint64(b.params.MaxEpochsAhead)))
}

// scheduleOrder writes the order for a pool, and sets the epoch in which the pool is checked next.
func (b *Books) scheduleOrder(id committee.ObjectID, monthly uint64) {
	next := b.epoch + 1
	for b.pools.get(id).end >= next+b.orderHorizon() {
		next++
	}
	b.orders.set(id, renewalOrder{monthly, next})
}

// orderRenewal switches the renewal of a pool from the sender's account on or off.
func (x *txExecution) orderRenewal(id committee.ObjectID, monthly uint64) ledger.Code {
	if _, c := x.ownPool(id); c != ledger.CodeOK {
		return c
	}
	x.orders.drop(id)
	if monthly > 0 {
		x.scheduleOrder(id, monthly)
		x.renewFromAccount(id)
	}
	return ledger.CodeOK
}

// renewFromAccounts extends the pools with orders that are due, first those that end first.
func (b *Books) renewFromAccounts(epochBegins bool) {
	var due []committee.ObjectID
	for id, o := range b.orders.rows {
		if o.next <= b.epoch {
			due = append(due, id)
		}
	}
	slices.SortFunc(due, func(x, y committee.ObjectID) int {
		return cmp.Or(cmp.Compare(b.orders.get(x).next, b.orders.get(y).next), cmp.Compare(b.pools.get(x).end, b.pools.get(y).end), bytes.Compare(x[:], y[:]))
	})
	bought := committee.Epoch(0)
	for _, id := range due[:min(len(due), renewedPerBlock)] {
		switch end := b.pools.get(id).end; {
		case bought >= epochsPerBlock:
			return
		case end < b.epoch, end == b.epoch && !epochBegins:
			b.orders.drop(id)
		default:
			b.renewFromAccount(id)
			bought += b.pools.get(id).end - end
		}
	}
}

// renewFromAccount buys epochs for a pool, one by one, until it is paid far enough ahead or something prevents it.
func (b *Books) renewFromAccount(id committee.ObjectID) {
	p, monthly := b.pools.get(id), b.orders.get(id).monthly
	owner := b.accounts.get(p.owner)
	each, fee := b.params.StoragePrice*storageUnits(p.size), renewalWork*b.params.FeePerWork
	month := new(big.Int).Mul(new(big.Int).SetUint64(each+fee), big.NewInt(orderedMonth.Milliseconds()))
	month.Div(month, new(big.Int).SetUint64(b.params.EpochDuration))
	mostPrice := b.renewals.get(id).mostPrice
	allowed := month.Cmp(new(big.Int).SetUint64(monthly)) <= 0 && (mostPrice == 0 || b.params.StoragePrice <= mostPrice)
	spendable := owner.balance - min(owner.balance, b.leastBalance())
	start, cost := p.end, fee
	for ; allowed && p.end < b.epoch+b.orderHorizon() && cost+each <= spendable; p.end++ {
		sold := b.revenues.get(p.end)
		if sold.used+p.size > b.params.Capacity {
			break
		}
		sold.used, sold.rewards = sold.used+p.size, sold.rewards+each
		b.revenues.set(p.end, sold)
		cost += each
	}
	if p.end > start {
		owner.balance -= cost
		b.accounts.set(p.owner, owner)
		b.addSettledRevenue(b.epoch, fee)
		b.setPool(id, p)
	}
	b.scheduleOrder(id, monthly)
}

// compareOrders compares the orders to renew pools from accounts.
func (b *Books) compareOrders(r ledger.Reader) {
	for id := range b.orders.changed {
		got, err := ledger.ReadAutoRenewal(r, id)
		compareEntry(b, renewalOrder{got.Monthly, got.Next}, b.orders.get(id), err, "the order to renew pool", id)
	}
	clear(b.orders.changed)
}
