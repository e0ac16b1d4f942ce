package ledger

import (
	"encoding/binary"
	"fmt"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/bcs"
)

// The log of a pool lists its certified blobs by height, so that a reader can skip the blobs
// that it knows. A blob leaves the log when it is deleted. Blobs that were certified before version 8 are not in it.

const poolLogVersion = 8

const (
	keyPoolHistory byte = 0x30
	keyPoolLog     byte = 0x31

	logEntries byte = 0
	logPins    byte = 1
)

// LogsPools reports whether the rules of the running epoch keep a log for each pool, and know [GuardPool].
func (s System) LogsPools() bool { return s.Version() >= poolLogVersion }

// PoolHistory is what has happened to a pool since version 8 of the rules. Heights are 0 if it never has.
type PoolHistory struct {
	Maker         Address // zero if the pool is older
	Received      uint64  // height at which another account gave the pool to its owner
	Certified     uint64  // number of blobs that were certified in it
	Deleted       uint64  // height at which a certified blob was last deleted
	NewestDeleted uint64  // greatest height at which a blob that was deleted had been certified
}

func (h *PoolHistory) listFields(c *codec) {
	c.address(&h.Maker)
	c.u64(&h.Received)
	c.u64(&h.Certified)
	c.u64(&h.Deleted)
	c.u64(&h.NewestDeleted)
}

// PoolHistoryKey returns the state's key for the history of a pool.
func PoolHistoryKey(pool committee.ObjectID) []byte { return objectKey(keyPoolHistory, pool) }

// ReadPoolHistory returns the history of a pool. It is empty if nothing has happened, or if there is no such pool.
func ReadPoolHistory(r Reader, pool committee.ObjectID) (PoolHistory, error) {
	h, err := readRecord[PoolHistory](r, PoolHistoryKey(pool), "history of a pool")
	return h, ignoreNotFound(err)
}

// Marks is a set of numbers below 512, one bit for each. The owner of a pool decides what they stand for.
type Marks [64]byte

// Add adds a number, modulo 512.
func (m *Marks) Add(n uint16) { m[int(n/8)%len(m)] |= 1 << (n % 8) }

func (m *Marks) overlaps(o *Marks) bool {
	for i := range m {
		if m[i]&o[i] != 0 {
			return true
		}
	}
	return false
}

// LoggedBlob is a blob in the log of a pool.
type LoggedBlob struct {
	Object  committee.ObjectID
	Height  uint64 // of the block that certified it
	Number  uint64 // counts the certifications in the pool, from 1 on
	Change  uint64 // see [GuardPool]
	Touches Marks  // see [GuardPool]
}

// listFields leaves out what the key has.
func (b *LoggedBlob) listFields(c *codec) {
	c.u64(&b.Number)
	c.u64(&b.Change)
	c.fixed(b.Touches[:])
}

func poolLogPrefix(pool committee.ObjectID, part byte) []byte {
	return append(objectKey(keyPoolLog, pool), part)
}

func poolLogKey(pool committee.ObjectID, height uint64, object committee.ObjectID) []byte {
	return append(binary.BigEndian.AppendUint64(poolLogPrefix(pool, logEntries), height), object[:]...)
}

// PoolLogRange returns the keys that [AscendPoolLog] reads.
func PoolLogRange(pool committee.ObjectID, after uint64) Range {
	return Range{append(poolLogKey(pool, after, committee.ObjectID(highestBytes(len(pool)))), 0), poolLogPrefix(pool, logEntries+1)}
}

// AscendPoolLog visits by height the blobs of a pool that were certified after a height, until visit returns false.
func AscendPoolLog(r Reader, pool committee.ObjectID, after uint64, visit func(LoggedBlob) bool) (err error) {
	keys, prefix := PoolLogRange(pool, after), len(poolLogPrefix(pool, logEntries))
	r.Ascend(keys.Start, keys.End, func(key, value []byte) bool {
		if len(key) != prefix+8+len(pool) {
			err = fmt.Errorf("%w: a key of a pool's log has another size", bcs.ErrMalformed)
			return false
		}
		var b LoggedBlob
		if b, err = parseRecord[LoggedBlob](value, "log of a pool"); err != nil {
			return false
		}
		b.Height, b.Object = binary.BigEndian.Uint64(key[prefix:]), committee.ObjectID(key[prefix+8:])
		return visit(b)
	})
	return err
}

// PinnedBlob is a blob that readers of a pool find without listing the others: see [GuardPool].
type PinnedBlob struct {
	Object committee.ObjectID
	Number uint64 // as in LoggedBlob
	Pin    []byte
}

// listFields leaves out what the key has.
func (b *PinnedBlob) listFields(c *codec) {
	c.u64(&b.Number)
	c.bytes(&b.Pin, MaxPin)
}

func pinKey(pool, object committee.ObjectID) []byte {
	return append(poolLogPrefix(pool, logPins), object[:]...)
}

// PinnedRange returns the keys that [AscendPinned] reads.
func PinnedRange(pool committee.ObjectID) Range {
	return Range{poolLogPrefix(pool, logPins), poolLogPrefix(pool, logPins+1)}
}

// AscendPinned visits the pinned blobs of a pool by object ID, until visit returns false.
func AscendPinned(r Reader, pool committee.ObjectID, visit func(PinnedBlob) bool) (err error) {
	keys := PinnedRange(pool)
	r.Ascend(keys.Start, keys.End, func(key, value []byte) bool {
		if len(key) != len(keys.Start)+len(pool) {
			err = fmt.Errorf("%w: a key of a pool's pins has another size", bcs.ErrMalformed)
			return false
		}
		var b PinnedBlob
		if b, err = parseRecord[PinnedBlob](value, "pin of a pool"); err != nil {
			return false
		}
		b.Object = committee.ObjectID(key[len(keys.Start):])
		return visit(b)
	})
	return err
}

// PooledKey returns the state's key whose value is the ID of the object that a pool has of a blob.
func PooledKey(pool committee.ObjectID, id shard.BlobID) []byte { return pooledKey(pool, id) }

// changeHistory changes the history of a pool, if the rules keep one.
func (x *execution) changeHistory(pool committee.ObjectID, change func(*PoolHistory)) {
	if x.version < poolLogVersion {
		return
	}
	h, err := ReadPoolHistory(x.state, pool)
	panicIfDamaged(err)
	change(&h)
	x.state.Set(PoolHistoryKey(pool), encode(h))
}

// logCertified adds a blob to the log of its pool. It uses up the transaction's guard.
func (x *execution) logCertified(b Blob) {
	if b.Pool.IsZero() {
		return
	}
	guard := x.guard
	if guard == nil || guard.Pool != b.Pool {
		guard = &GuardPool{Touches: Marks(highestBytes(len(Marks{})))}
	}
	x.guard = nil
	x.changeHistory(b.Pool, func(h *PoolHistory) {
		h.Certified++
		x.state.Set(poolLogKey(b.Pool, b.Point.Height, b.ID), encode(LoggedBlob{Number: h.Certified, Change: guard.Change, Touches: guard.Touches}))
		if len(guard.Pin) > 0 {
			x.state.Set(pinKey(b.Pool, b.ID), encode(PinnedBlob{Number: h.Certified, Pin: guard.Pin}))
		}
	})
}

// logDropped takes a blob out of the log of its pool.
func (x *execution) logDropped(b Blob) {
	if b.Pool.IsZero() || b.Certified == 0 {
		return
	}
	x.changeHistory(b.Pool, func(h *PoolHistory) {
		h.Deleted, h.NewestDeleted = x.height, max(h.NewestDeleted, b.Point.Height)
		x.deleteIfSet(poolLogKey(b.Pool, b.Point.Height, b.ID))
		x.deleteIfSet(pinKey(b.Pool, b.ID))
	})
}

func (x *execution) deleteIfSet(key []byte) {
	if x.state.Get(key) != nil {
		x.state.Delete(key)
	}
}
