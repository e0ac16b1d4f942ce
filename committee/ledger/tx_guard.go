package ledger

import (
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard"
)

// These limits hold for a [GuardPool].
const (
	MaxKept = 64 // blobs in Keeps
	MaxPin  = 16 // bytes

	maxCompared = 256 // blobs that were certified after Since
)

const kindGuardPool byte = 140

// GuardPool lets a transaction take effect only if one of the sender's pools is still as the sender saw it. So several
// machines can change one pool without a lock. The sender gives each blob marks that stand for what it changes, and names
// the marks that its decision depends on. It is refused if a blob with one of these was certified after the height Since,
// or may have been: if such a blob was deleted, or if there are more than 256. Change, Touches and Pin belong to the next blob
// of a pool that the transaction certifies. A blob that is certified without a guard has all marks.
type GuardPool struct {
	Pool     committee.ObjectID
	Since    uint64         // height of the state that the sender saw
	Depends  Marks          // none: other blobs may have come since
	Keeps    []shard.BlobID // must be certified in the pool, at most 64
	KeepsAll bool           // no certified blob may have been deleted since
	Change   uint64         // blobs of one change have the same number, and do not refuse each other; 0: none
	Touches  Marks
	Pin      []byte // at most 16 bytes; unless empty, the blob is pinned with them
}

func (GuardPool) kind() byte { return kindGuardPool }

func (GuardPool) sinceVersion() uint64 { return poolLogVersion }

func (m GuardPool) work() uint64 {
	work := uint64(workPlain + len(m.Keeps)*workMember)
	if m.Depends != (Marks{}) {
		work += maxCompared
	}
	return work
}

func (m *GuardPool) listFields(c *codec) {
	c.objectID(&m.Pool)
	c.u64(&m.Since)
	c.fixed(m.Depends[:])
	list(c, &m.Keeps, MaxKept, shard.BlobIDSize, func(c *codec, id *shard.BlobID) { c.blobID(id) })
	c.bool(&m.KeepsAll)
	c.u64(&m.Change)
	c.fixed(m.Touches[:])
	c.bytes(&m.Pin, MaxPin)
}

func (m GuardPool) apply(x *execution) *Error {
	if _, err := x.ownedPool(Object(m.Pool)); err != nil {
		return err
	}
	h, fault := ReadPoolHistory(x.state, m.Pool)
	if fault != nil {
		return refuseDamaged(fault)
	}
	if h.Received > m.Since {
		return refuse(CodePoolChanged, "pool %v has changed hands at height %d", m.Pool, h.Received)
	}
	if m.KeepsAll && h.Deleted > m.Since {
		return refuse(CodePoolChanged, "a blob of pool %v was deleted at height %d", m.Pool, h.Deleted)
	}
	for _, id := range m.Keeps {
		if err := x.requireCertifiedIn(m.Pool, id); err != nil {
			return err
		}
	}
	if err := x.requireUntouched(&m, h); err != nil {
		return err
	}
	x.guard = &m
	return nil
}

// requireCertifiedIn refuses a blob that has no certified object in a pool.
func (x *execution) requireCertifiedIn(pool committee.ObjectID, id shard.BlobID) *Error {
	object := x.state.Get(pooledKey(pool, id))
	if object == nil || x.state.Get(CertificateKey(committee.ObjectID(object))) == nil {
		return refuse(CodePoolChanged, "pool %v does not keep blob %v", pool, id)
	}
	return nil
}

// requireUntouched refuses a guard if a blob with one of the marks that it depends on may have come since.
func (x *execution) requireUntouched(m *GuardPool, h PoolHistory) *Error {
	if m.Depends == (Marks{}) {
		return nil
	}
	touched, compared := h.NewestDeleted > m.Since, 0
	fault := AscendPoolLog(x.state, m.Pool, m.Since, func(b LoggedBlob) bool {
		compared++
		isSibling := m.Change != 0 && b.Change == m.Change
		touched = touched || compared > maxCompared || !isSibling && b.Touches.overlaps(&m.Depends)
		return !touched
	})
	if fault != nil {
		return refuseDamaged(fault)
	}
	if touched {
		return refuse(CodePoolChanged, "pool %v has changed since height %d", m.Pool, m.Since)
	}
	return nil
}
