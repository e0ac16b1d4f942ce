package ledger

import (
	"encoding/binary"
	"slices"

	"github.com/floe-storage/floe/committee"
)

const (
	maxPoolLabel = 96 // bytes

	// leastRemembered is for how many epochs the end of a pool is remembered at least. Otherwise it is remembered
	// for as long as the pool has lasted, so these records take about as much of the state as the paid ones did.
	leastRemembered = 8
)

// EndedPool is what the ledger remembers of a pool with a label after its end. See [LabelPool].
type EndedPool struct {
	Pool   committee.ObjectID
	Owner  Address
	End    committee.Epoch
	Time   uint64          // ms since 1970: the beginning of the epoch in which the pool was removed
	Forget committee.Epoch // epoch in which this record is removed
	Label  []byte
}

func (e *EndedPool) listFields(c *codec) {
	c.objectID(&e.Pool)
	c.address(&e.Owner)
	c.epoch(&e.End)
	c.u64(&e.Time)
	c.epoch(&e.Forget)
	c.bytes(&e.Label, maxPoolLabel)
}

func (e *EndedPool) recordKey() []byte {
	return append(binary.BigEndian.AppendUint32(endedPoolsOf(e.Owner), ^uint32(e.End)), e.Pool[:]...)
}

func (e *EndedPool) recordBytes() []byte { return encode(*e) }

func (e *EndedPool) indexEntries() []stateWrite {
	return []stateWrite{{key: append(forgetQueue(e.Forget), e.Pool[:]...), value: e.recordKey()}}
}

func poolLabelKey(pool committee.ObjectID) []byte { return append([]byte{keyPoolLife, 2}, pool[:]...) }

// endedPoolsOf returns how the keys begin for the ended pools of an owner.
func endedPoolsOf(owner Address) []byte { return append([]byte{keyPoolLife, 3}, owner[:]...) }

// forgetQueue returns how the keys begin for ended pools that are forgotten in an epoch.
func forgetQueue(e committee.Epoch) []byte {
	return binary.BigEndian.AppendUint32([]byte{keyPoolLife, 4}, uint32(e))
}

// AscendEndedPools visits the ended pools of an owner that the ledger remembers, the latest first, until visit
// returns false.
func AscendEndedPools(r Reader, owner Address, visit func(EndedPool) bool) (err error) {
	r.Ascend(endedPoolsOf(owner), append(endedPoolsOf(owner), highestBytes(5)...), func(_, value []byte) bool {
		var e EndedPool
		e, err = parseRecord[EndedPool](value, "ended pool")
		return err == nil && visit(e)
	})
	return err
}

// setPoolLabel writes the label of a pool, or removes it if it is empty.
func (x *execution) setPoolLabel(pool committee.ObjectID, label []byte) {
	switch {
	case x.version < AutoRenewalVersion:
	case len(label) > 0:
		x.state.Set(poolLabelKey(pool), slices.Clone(label))
	case x.state.Get(poolLabelKey(pool)) != nil:
		x.state.Delete(poolLabelKey(pool))
	}
}

// rememberEnd records that a pool has ended, if it has a label.
func (x *execution) rememberEnd(p Pool) {
	if x.version < AutoRenewalVersion {
		return
	}
	label := x.state.Get(poolLabelKey(p.ID))
	if len(label) == 0 {
		return
	}
	forget := x.system.Epoch + max(p.End-p.Start, leastRemembered)
	replaceRecord(x.state, nil, &EndedPool{Pool: p.ID, Owner: p.Owner, End: p.End, Time: x.system.EpochStart, Forget: forget, Label: label})
}

// forgetEnds removes records of ended pools whose time is over, at most maxExpired.
func (x *execution) forgetEnds() {
	if x.version < AutoRenewalVersion {
		return
	}
	var due []stateWrite
	x.state.Ascend(forgetQueue(0), forgetQueue(x.system.Epoch+1), func(key, record []byte) bool {
		due = append(due, stateWrite{key: slices.Clone(key), value: slices.Clone(record)})
		return len(due) < maxExpired
	})
	for _, entry := range due {
		x.state.Delete(entry.key)
		x.state.Delete(entry.value)
	}
}
