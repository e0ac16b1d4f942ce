package ledger

import (
	"encoding/binary"

	"github.com/floe-storage/floe/committee"
)

const (
	// RenewalVersion is the version of the rules that lets the network extend pools by itself. FundPool,
	// UnfundPool and LimitPool exist since then.
	RenewalVersion = 3

	// renewedAhead is for how many epochs a renewed pool is paid, counting the running one. If a renewal fails
	// in one epoch, the network can try again before the pool ends.
	renewedAhead = 3

	// maxRenewals is how many pools one block looks at. Later blocks look at the rest.
	maxRenewals = 64

	workRenewal = workPlain + renewedAhead*workEpoch // work that a renewal pays for, like a transaction
)

// Renewal is the money with which the network extends a pool before it ends, so that its owner can be away.
type Renewal struct {
	Pool    committee.ObjectID
	Balance uint64 // FROST
	// MostPrice is the highest Params.StoragePrice at which the network extends the pool. 0 allows any price.
	MostPrice uint64
	Next      committee.Epoch // epoch in which the network looks at the pool
}

func (r *Renewal) listFields(c *codec) {
	c.objectID(&r.Pool)
	c.u64(&r.Balance)
	c.u64(&r.MostPrice)
	c.epoch(&r.Next)
}

func (r *Renewal) moneyHeld() uint64 { return r.Balance }

func (r *Renewal) recordKey() []byte { return RenewalKey(r.Pool) }

func (r *Renewal) recordBytes() []byte { return encode(*r) }

func (r *Renewal) indexEntries() []stateWrite {
	return []stateWrite{{key: append(renewalQueue(r.Next), r.Pool[:]...)}}
}

// renewalQueue returns how the keys begin for pools that the network looks at in an epoch.
func renewalQueue(e committee.Epoch) []byte {
	return binary.BigEndian.AppendUint32([]byte{keyRenewal, 1}, uint32(e))
}

// RenewalKey returns the state's key for the renewal of a pool.
func RenewalKey(pool committee.ObjectID) []byte {
	return append([]byte{keyRenewal, 0}, pool[:]...)
}

// ReadRenewal returns the renewal of a pool. It returns false if the pool has none.
func ReadRenewal(r Reader, pool committee.ObjectID) (Renewal, bool, error) {
	if r.Get(RenewalKey(pool)) == nil {
		return Renewal{Pool: pool}, false, nil
	}
	v, err := readRecord[Renewal](r, RenewalKey(pool), "renewal")
	return v, true, err
}

// RenewalCost returns the FROST that extending a pool by some epochs at once takes from its balance.
func (p Params) RenewalCost(size uint64, epochs uint32) (uint64, error) {
	cost, err := p.StorageCost(size, epochs)
	return cost + p.feeFor(0, workRenewal), err
}

// changeRenewal changes the renewal of a pool and sets when the network looks at it next: when the pool is paid
// for less than renewedAhead epochs, but not twice in one epoch.
func (x *execution) changeRenewal(p Pool, change func(*Renewal)) Renewal {
	before, there, err := ReadRenewal(x.state, p.ID)
	panicIfDamaged(err)
	after := before
	change(&after)
	after.Next = max(x.system.Epoch, p.End-min(p.End, x.renewedAhead())) + 1
	if there {
		replaceRecord(x.state, &before, &after)
	} else {
		replaceRecord(x.state, nil, &after)
	}
	return after
}

// dropRenewal removes the renewal of a pool. The rest of the balance goes to the pool's owner.
func (x *execution) dropRenewal(p Pool) {
	x.dropOwnerRecords(p)
	if x.version < RenewalVersion {
		return
	}
	r, there, err := ReadRenewal(x.state, p.ID)
	panicIfDamaged(err)
	if !there {
		return
	}
	replaceRecord(x.state, &r, nil)
	if r.Balance > 0 {
		x.mustSettle(x.creditAccount(p.Owner, r.Balance))
		x.emit(FundsReturned{Object: p.ID, To: p.Owner, Amount: r.Balance})
	}
}

// postponeRenewal makes the network look at a pool later, after its end has moved.
func (x *execution) postponeRenewal(p Pool) {
	x.postponeAutoRenewal(p)
	if x.version < RenewalVersion || x.state.Get(RenewalKey(p.ID)) == nil {
		return
	}
	x.changeRenewal(p, func(*Renewal) {})
}

// renewedAhead returns for how many epochs a renewed pool is paid on this network.
func (x *execution) renewedAhead() committee.Epoch {
	return committee.Epoch(min(renewedAhead, x.params.MaxEpochsAhead))
}

// renewPools extends pools that end soon and have a renewal. It looks at no more than maxRenewals of them, so
// that an epoch's change is as quick with a million pools as with one.
func (x *execution) renewPools() {
	if x.version < RenewalVersion {
		return
	}
	var due []committee.ObjectID
	x.state.Ascend(renewalQueue(0), renewalQueue(x.system.Epoch+1), func(key, _ []byte) bool {
		due = append(due, committee.ObjectID(key[len(renewalQueue(0)):]))
		return len(due) < maxRenewals
	})
	for _, id := range due {
		p, err := ReadPool(x.state, id)
		panicIfDamaged(err) // a renewal goes with its pool
		x.renewPool(p)
	}
}

// renewPool extends a pool from its balance until it is paid far enough ahead. It emits an event that says so,
// or why the pool could not be extended.
func (x *execution) renewPool(before Pool) {
	r, _, err := ReadRenewal(x.state, before.ID)
	panicIfDamaged(err)
	p, cost, fault := before, uint64(0), ""
	for until := x.system.Epoch + x.renewedAhead(); fault == "" && (p.End < until || p == before); {
		fault = x.renewOnce(&p, r, &cost)
	}
	if p.End > before.End {
		fee := x.params.feeFor(0, workRenewal)
		cost += fee
		x.mustSettle(x.addFeeRevenue(fee))
		x.changePool(before, p)
	}
	r = x.changeRenewal(p, func(r *Renewal) { r.Balance -= cost })
	if p.End > before.End {
		x.emit(PoolExtended{Epoch: x.system.Epoch, Pool: p.ID, Owner: p.Owner, End: p.End})
		x.emit(PoolRenewed{Epoch: x.system.Epoch, Pool: p.ID, Owner: p.Owner, End: p.End, Cost: cost, Balance: r.Balance})
	}
	if fault != "" {
		x.emit(PoolNotRenewed{Epoch: x.system.Epoch, Pool: p.ID, Owner: p.Owner, End: p.End, Balance: r.Balance, Reason: fault})
	}
}

// needsRenewal reports whether it is time to extend a pool.
func (x *execution) needsRenewal(p Pool) bool { return p.End < x.system.Epoch+x.renewedAhead() }

// These are the reasons why a pool is not renewed.
const (
	NoBalance  = "balance"  // the pool's balance is too low
	NoPrice    = "price"    // storage costs more than the owner allows
	NoCapacity = "capacity" // the network does not have that much space left
	NoEpoch    = "epoch"    // storage is not sold that far ahead
)

// renewOnce buys one more epoch for a pool and adds the price to cost. If that is not possible, it returns the
// reason.
func (x *execution) renewOnce(p *Pool, r Renewal, cost *uint64) (fault string) {
	if uint64(p.End-x.system.Epoch) >= uint64(x.params.MaxEpochsAhead) {
		return NoEpoch
	}
	if r.MostPrice > 0 && x.params.StoragePrice > r.MostPrice {
		return NoPrice
	}
	price, refusal := x.quoteStorage(p.Size, p.End, 1)
	if refusal == nil {
		price, refusal = addChecked(*cost, price)
	}
	if refusal != nil || price > r.Balance || x.params.feeFor(0, workRenewal) > r.Balance-price {
		return NoBalance
	}
	end, refusal := x.bookStorage(p.Size, p.End, 1)
	if refusal != nil {
		return NoCapacity
	}
	p.End, *cost = end, price
	return ""
}

// addFeeRevenue adds a fee to the revenue of the running epoch, like the fee of a transaction.
func (x *execution) addFeeRevenue(fee uint64) *Error {
	ring, err := x.ringEntryOf(x.system.Epoch)
	if err != nil {
		return err
	}
	if ring.Rewards, err = addChecked(ring.Rewards, fee); err != nil {
		return err
	}
	ring.Subsidized += fee
	x.setRing(x.system.Epoch, ring)
	return nil
}
