package ledger

import "github.com/floe-storage/floe/committee"

// PoolFunded says that an account gave FROST to a pool for its renewal.
type PoolFunded struct {
	Pool    committee.ObjectID
	Owner   Address
	From    Address
	Amount  uint64 // FROST
	Balance uint64 // the pool's balance afterwards, in FROST
}

// PoolLimited says that a pool's owner set the highest price at which the network may extend the pool.
type PoolLimited struct {
	Pool      committee.ObjectID
	Owner     Address
	MostPrice uint64 // FROST per unit and epoch; 0: no price is too high
}

// PoolRenewalSet says that a pool's owner switched its renewal from the owner's account on or off.
type PoolRenewalSet struct {
	Pool    committee.ObjectID
	Owner   Address
	Monthly uint64 // FROST for each month of storage, at most; 0: off
}

// PoolRenewed says that the network extended a pool and took the price from its balance, or from its owner's
// account.
type PoolRenewed struct {
	Epoch   committee.Epoch
	Pool    committee.ObjectID
	Owner   Address
	End     committee.Epoch
	Cost    uint64 // FROST
	Balance uint64 // FROST left in the pool's balance
}

// PoolNotRenewed warns that the network could not extend a pool as far as it should. If nothing changes, the
// pool ends.
type PoolNotRenewed struct {
	Epoch   committee.Epoch
	Pool    committee.ObjectID
	Owner   Address
	End     committee.Epoch
	Balance uint64 // FROST
	Reason  string // NoBalance, NoPrice, NoCapacity, NoEpoch, NoFunds or NoMonthly
}

const maxReason = 64 // bytes

func (PoolFunded) kind() string     { return "pool_funded" }
func (PoolLimited) kind() string    { return "pool_limited" }
func (PoolRenewalSet) kind() string { return "pool_renewal_set" }
func (PoolRenewed) kind() string    { return "pool_renewed" }
func (PoolNotRenewed) kind() string { return "pool_not_renewed" }

func (v *PoolFunded) listFields(c *codec) {
	c.objectID(&v.Pool)
	c.address(&v.Owner)
	c.address(&v.From)
	c.u64(&v.Amount)
	c.u64(&v.Balance)
}

func (v *PoolLimited) listFields(c *codec) {
	c.objectID(&v.Pool)
	c.address(&v.Owner)
	c.u64(&v.MostPrice)
}

func (v *PoolRenewalSet) listFields(c *codec) {
	c.objectID(&v.Pool)
	c.address(&v.Owner)
	c.u64(&v.Monthly)
}

func (v *PoolRenewed) listFields(c *codec) {
	c.epoch(&v.Epoch)
	c.objectID(&v.Pool)
	c.address(&v.Owner)
	c.epoch(&v.End)
	c.u64(&v.Cost)
	c.u64(&v.Balance)
}

func (v *PoolNotRenewed) listFields(c *codec) {
	c.epoch(&v.Epoch)
	c.objectID(&v.Pool)
	c.address(&v.Owner)
	c.epoch(&v.End)
	c.u64(&v.Balance)
	c.text(&v.Reason, maxReason)
}

// renewalEventCodec returns the codec for a kind of event about the renewal of pools.
func renewalEventCodec(kind string) (recordCodec[typedEvent], bool) {
	switch kind {
	case PoolFunded{}.kind():
		return codecOf[typedEvent, PoolFunded](), true
	case PoolLimited{}.kind():
		return codecOf[typedEvent, PoolLimited](), true
	case PoolRenewalSet{}.kind():
		return codecOf[typedEvent, PoolRenewalSet](), true
	case PoolRenewed{}.kind():
		return codecOf[typedEvent, PoolRenewed](), true
	case PoolNotRenewed{}.kind():
		return codecOf[typedEvent, PoolNotRenewed](), true
	}
	return recordCodec[typedEvent]{}, false
}
