package ledger

import (
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/floe-storage/floe/committee"
)

const (
	// AutoRenewalVersion is the version of the rules that lets the network extend a pool from its owner's account,
	// and remember that it has ended. RenewPool and LabelPool exist since then.
	AutoRenewalVersion = 8

	monthLength      = 365 * 24 * 3600 * 1000 / 12 // ms
	autoRenewedAhead = 182 * 24 * 3600 * 1000      // ms

	// maxRenewedEpochs is how many epochs a block buys from accounts before it leaves the other pools to later blocks.
	maxRenewedEpochs = 1000
)

// These are further reasons why a pool is not renewed from its owner's account.
const (
	NoFunds   = "account" // the owner's account has too little
	NoMonthly = "monthly" // a month costs more than the owner allows
)

// AutoRenewal is an owner's order to keep a pool paid ahead from the owner's account.
type AutoRenewal struct {
	Pool    committee.ObjectID
	Monthly uint64          // FROST that a month of the pool may cost at most
	Next    committee.Epoch // epoch in which the network looks at the pool
	End     committee.Epoch // of the pool: the network looks first at those that end first
}

func (r *AutoRenewal) listFields(c *codec) {
	c.objectID(&r.Pool)
	c.u64(&r.Monthly)
	c.epoch(&r.Next)
	c.epoch(&r.End)
}

func (r *AutoRenewal) recordKey() []byte { return autoRenewalKey(r.Pool) }

func (r *AutoRenewal) recordBytes() []byte { return encode(*r) }

func (r *AutoRenewal) indexEntries() []stateWrite {
	key := binary.BigEndian.AppendUint32(autoRenewalQueue(r.Next), uint32(r.End))
	return []stateWrite{{key: append(key, r.Pool[:]...)}}
}

func autoRenewalKey(pool committee.ObjectID) []byte {
	return append([]byte{keyPoolLife, 0}, pool[:]...)
}

// autoRenewalQueue returns how the keys begin for orders that the network looks at in an epoch.
func autoRenewalQueue(e committee.Epoch) []byte {
	return binary.BigEndian.AppendUint32([]byte{keyPoolLife, 1}, uint32(e))
}

// ReadAutoRenewal returns the order to renew a pool from its owner's account. It is zero if there is none.
func ReadAutoRenewal(r Reader, pool committee.ObjectID) (AutoRenewal, error) {
	if r.Get(autoRenewalKey(pool)) == nil {
		return AutoRenewal{}, nil
	}
	return readRecord[AutoRenewal](r, autoRenewalKey(pool), "automatic renewal")
}

// AutoRenewedEpochs returns for how many epochs, counting the running one, [RenewPool] keeps a pool paid: half a
// year, but not more than the network sells.
func (p Params) AutoRenewedEpochs() uint32 {
	return uint32(min(autoRenewedAhead/max(p.EpochDuration, 1)+1, uint64(p.MaxEpochsAhead)))
}

// MonthCost returns the FROST that renewing a pool costs in a month, with fees, rounded down. A cost that no
// account could pay is the largest number.
func (p Params) MonthCost(size uint64) uint64 {
	storage, refusal := p.storageCost(size, 1)
	epoch, carry := bits.Add64(storage, p.feeFor(0, workRenewal), 0)
	high, low := bits.Mul64(epoch, monthLength)
	if refusal != nil || carry != 0 || high >= p.EpochDuration {
		return math.MaxUint64
	}
	month, _ := bits.Div64(high, low, p.EpochDuration)
	return month
}

// AutoRenewalObstacle returns why the network could not buy the next epoch of a pool from its owner's account now:
// NoPrice, NoMonthly, NoFunds or NoCapacity. It returns "" if it could.
func AutoRenewalObstacle(r Reader, p Pool) (string, error) {
	params, err := ReadParams(r)
	if err != nil {
		return "", err
	}
	terms, err := readRenewalTerms(r, params, p)
	if err != nil {
		return "", err
	}
	ring, err := readRing(r, p.End)
	return terms.obstacle(params, p.Size, 1, ring), err
}

// renewalTerms say what the network may spend on a pool.
type renewalTerms struct {
	monthly   uint64 // FROST
	mostPrice uint64 // as in Renewal
	spendable uint64 // FROST of the owner's account, without the deposit for its record
}

func readRenewalTerms(r Reader, params Params, p Pool) (renewalTerms, error) {
	order, err := ReadAutoRenewal(r, p.ID)
	if err != nil {
		return renewalTerms{}, err
	}
	funded, _, err := ReadRenewal(r, p.ID)
	if err != nil {
		return renewalTerms{}, err
	}
	owner, err := ReadAccount(r, p.Owner)
	return renewalTerms{order.Monthly, funded.MostPrice, owner.Balance - min(owner.Balance, params.AccountDeposit())}, err
}

// obstacle returns why the terms do not allow to buy some epochs at once, or "". last is the ring's entry of the
// last of them.
func (t renewalTerms) obstacle(params Params, size uint64, epochs uint32, last ringEntry) string {
	price, refusal := params.storageCost(size, epochs)
	affordable := refusal == nil && price <= t.spendable && params.feeFor(0, workRenewal) <= t.spendable-price
	switch {
	case t.mostPrice > 0 && params.StoragePrice > t.mostPrice:
		return NoPrice
	case params.MonthCost(size) > t.monthly:
		return NoMonthly
	case !affordable:
		return NoFunds
	case size > params.Capacity-min(last.Used, params.Capacity):
		return NoCapacity
	}
	return ""
}

// autoRenewalOf returns the order to renew a pool, or zero.
func (x *execution) autoRenewalOf(pool committee.ObjectID) AutoRenewal {
	if x.version < AutoRenewalVersion {
		return AutoRenewal{}
	}
	order, err := ReadAutoRenewal(x.state, pool)
	panicIfDamaged(err)
	return order
}

// setAutoRenewal writes the order for a pool, or removes it if monthly is 0. The network looks at the pool next when
// it is not paid far enough ahead, but not twice in one epoch.
func (x *execution) setAutoRenewal(p Pool, monthly uint64) {
	if before := x.autoRenewalOf(p.ID); before.Monthly > 0 {
		replaceRecord(x.state, &before, nil)
	}
	if monthly == 0 {
		return
	}
	ahead := committee.Epoch(x.params.AutoRenewedEpochs())
	next := max(x.system.Epoch, p.End-min(p.End, ahead)) + 1
	replaceRecord(x.state, nil, &AutoRenewal{Pool: p.ID, Monthly: monthly, Next: next, End: p.End})
}

// postponeAutoRenewal sets again when the network looks at a pool.
func (x *execution) postponeAutoRenewal(p Pool) { x.setAutoRenewal(p, x.autoRenewalOf(p.ID).Monthly) }

// renewFromAccounts extends the pools that are due from their owners' accounts, at most maxRenewals of them. A pool
// that ends with this epoch is saved only by the block that begins the epoch: after it, nodes may delete its blobs.
func (x *execution) renewFromAccounts(epochBegins bool) {
	if x.version < AutoRenewalVersion {
		return
	}
	var due []committee.ObjectID
	x.state.Ascend(autoRenewalQueue(0), autoRenewalQueue(x.system.Epoch+1), func(key, _ []byte) bool {
		due = append(due, committee.ObjectID(key[len(key)-len(committee.ObjectID{}):]))
		return len(due) < maxRenewals
	})
	for bought := uint32(0); len(due) > 0 && bought < maxRenewedEpochs; due = due[1:] {
		p, err := ReadPool(x.state, due[0])
		panicIfDamaged(err) // an order goes with its pool
		if alive := p.End > x.system.Epoch || epochBegins && p.End == x.system.Epoch; !alive {
			x.setAutoRenewal(p, 0)
			continue
		}
		bought += x.renewFromAccount(p)
	}
}

// renewFromAccount extends a pool from its owner's account until it is paid far enough ahead, and returns by how
// many epochs. It emits an event that says so, or why the pool could not be extended that far.
func (x *execution) renewFromAccount(before Pool) uint32 {
	terms, err := readRenewalTerms(x.state, x.params, before)
	panicIfDamaged(err)
	p, obstacle := before, ""
	for until := x.system.Epoch + committee.Epoch(x.params.AutoRenewedEpochs()); p.End < until; p.End++ {
		ring, err := readRing(x.state, p.End)
		panicIfDamaged(err)
		obstacle = terms.obstacle(x.params, p.Size, uint32(p.End-before.End)+1, ring)
		if obstacle != "" {
			break
		}
	}
	funded, _, err := ReadRenewal(x.state, p.ID)
	panicIfDamaged(err)
	epochs := uint32(p.End - before.End)
	if epochs > 0 {
		cost := x.buyForOwner(before, epochs)
		x.changePool(before, p)
		x.emit(PoolExtended{Epoch: x.system.Epoch, Pool: p.ID, Owner: p.Owner, End: p.End})
		x.emit(PoolRenewed{Epoch: x.system.Epoch, Pool: p.ID, Owner: p.Owner, End: p.End, Cost: cost, Balance: funded.Balance})
	}
	if obstacle != "" {
		x.emit(PoolNotRenewed{Epoch: x.system.Epoch, Pool: p.ID, Owner: p.Owner, End: p.End, Balance: funded.Balance, Reason: obstacle})
	}
	x.postponeAutoRenewal(p)
	return epochs
}

// buyForOwner books epochs after the end of a pool, and returns what it has charged the owner for them. The terms
// must allow it, so the account keeps its deposit.
func (x *execution) buyForOwner(p Pool, epochs uint32) uint64 {
	cost, err := x.params.RenewalCost(p.Size, epochs)
	panicIfDamaged(err)
	owner, err := ReadAccount(x.state, p.Owner)
	panicIfDamaged(err)
	owner.Balance -= cost
	x.state.Set(accountKey(p.Owner), encode(owner))
	_, refusal := x.bookStorage(p.Size, p.End, epochs)
	x.mustSettle(refusal)
	x.mustSettle(x.addFeeRevenue(x.params.feeFor(0, workRenewal)))
	return cost
}

// dropOwnerRecords removes what a pool's owner has set for it, when the pool leaves that owner.
func (x *execution) dropOwnerRecords(p Pool) {
	x.setAutoRenewal(p, 0)
	x.setPoolLabel(p.ID, nil)
}
