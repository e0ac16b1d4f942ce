package ledger

import (
	"fmt"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/bcs"
)

// Pool is storage that many blobs share. Blobs can be added and deleted as long as they fit, and all of them
// end with the pool. The owner of the pool owns the blobs in it.
type Pool struct {
	ID    committee.ObjectID
	Owner Address
	Start committee.Epoch
	End   committee.Epoch
	Size  uint64 // encoded bytes, never 0
	Used  uint64 // encoded bytes of the blobs in it
	Count uint64 // number of blobs in it
}

func (p *Pool) listFields(c *codec) {
	c.fixed(p.ID[:])
	c.fixed(p.Owner[:])
	c.epoch(&p.Start)
	c.epoch(&p.End)
	c.u64(&p.Size)
	c.u64(&p.Used)
	c.u64(&p.Count)
}

// PoolKey returns the state's key for a pool.
func PoolKey(id committee.ObjectID) []byte { return objectKey(keyPool, id) }

// ReadPool returns a pool. If there is none, the error is an *Error with CodeNotFound.
func ReadPool(r Reader, id committee.ObjectID) (Pool, error) {
	return readRecord[Pool](r, PoolKey(id), "pool")
}

// pooledKey returns the key of a blob in the index of pools.
func pooledKey(pool committee.ObjectID, id shard.BlobID) []byte {
	return append(objectKey(keyPooled, pool), id[:]...)
}

// AscendPool visits the blobs in a pool by blob ID, from the given one on, until visit returns false.
func AscendPool(r Reader, pool committee.ObjectID, from shard.BlobID, visit func(shard.BlobID, committee.ObjectID) bool) error {
	end := append(objectKey(keyPooled, pool), highestBytes(shard.BlobIDSize+1)...)
	foreign := false
	r.Ascend(pooledKey(pool, from), end, func(key, value []byte) bool {
		if foreign = len(key) != 1+len(pool)+len(from) || len(value) != len(pool); foreign {
			return false
		}
		return visit(shard.BlobID(key[1+len(pool):]), committee.ObjectID(value))
	})
	if foreign {
		return fmt.Errorf("%w: a key of the index of pools has another size", bcs.ErrMalformed)
	}
	return nil
}

// highestBytes returns n bytes that sort after all others of that length.
func highestBytes(n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = 0xff
	}
	return b
}

func (p *Pool) recordKey() []byte { return PoolKey(p.ID) }

func (p *Pool) recordBytes() []byte { return encode(*p) }

func (p *Pool) indexEntries() []stateWrite {
	return []stateWrite{{key: expiryKey(p.End, p.ID)}, {key: ownerKey(p.Owner, KindPool, p.ID)}}
}

func (x *execution) addPool(p Pool) { replaceRecord(x.state, nil, &p) }

func (x *execution) changePool(before, after Pool) {
	replaceRecord(x.state, &before, &after)
	if after.End != before.End {
		x.postponeRenewal(after)
	}
}

func (x *execution) dropPool(p Pool) {
	x.dropRenewal(p)
	x.deleteIfSet(PoolHistoryKey(p.ID))
	replaceRecord(x.state, &p, nil)
	x.returnPartDeposit(p.ID, p.Owner)
}
