package ledger

import (
	"encoding/binary"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard"
)

// maxExpired is how many objects one block removes at most after an epoch has ended. Later blocks remove the
// rest. With ten million blobs on disk, removing an object takes up to 150 µs, so a block full of transactions
// still has time for this many.
const maxExpired = 150

// expireObjects removes objects whose last epoch has ended, at most maxExpired. Nobody can use an object that
// waits to be removed.
func (x *execution) expireObjects() {
	var due []committee.ObjectID
	end := binary.BigEndian.AppendUint32([]byte{keyExpiry}, uint32(x.system.Epoch)+1)
	x.state.Ascend([]byte{keyExpiry}, end, func(key, _ []byte) bool {
		due = append(due, committee.ObjectID(key[len(key)-len(committee.ObjectID{}):]))
		return len(due) < maxExpired
	})
	for left := maxExpired; len(due) > 0 && left > 0; due = due[1:] {
		left -= x.expireObject(due[0], left)
	}
	x.forgetEnds()
}

// expireObject removes an object and returns 1. For a pool, it removes at most limit objects, and returns how
// many.
func (x *execution) expireObject(id committee.ObjectID, limit int) int {
	switch kind, _ := KindOf(x.state, id); kind {
	case KindBlob:
		b, err := ReadBlob(x.state, id)
		panicIfDamaged(err)
		x.expireBlob(b)
		return 1
	case KindPool:
		return x.expirePool(id, limit)
	default:
		s, err := ReadStorage(x.state, id)
		panicIfDamaged(err) // an object and its expiry key come and go together
		x.dropStorage(s)
		x.emit(StorageExpired{Epoch: x.system.Epoch, Object: id, Owner: s.Owner})
		return 1
	}
}

// expireBlob removes a blob. A remaining deposit becomes revenue. Remaining funds go back to the account that
// shared the blob.
func (x *execution) expireBlob(b Blob) {
	x.dropBlob(b)
	x.emit(BlobExpired{Epoch: x.system.Epoch, BlobID: b.BlobID, Object: b.ID, Owner: b.Owner, Pool: b.Pool, Certified: b.Certified != 0})
	x.mustSettle(x.settleDeposit(b, 0))
	x.mustSettle(x.returnFunds(b))
}

// mustSettle panics if money could not be moved. That happens only if there is more money than there can be.
func (x *execution) mustSettle(err *Error) {
	if err != nil {
		panicIfDamaged(err)
	}
}

// expirePool removes blobs of a pool, and the pool itself once it is empty.
func (x *execution) expirePool(id committee.ObjectID, limit int) int {
	before, err := ReadPool(x.state, id)
	panicIfDamaged(err)
	var blobs []committee.ObjectID
	panicIfDamaged(AscendPool(x.state, id, shard.BlobID{}, func(_ shard.BlobID, object committee.ObjectID) bool {
		blobs = append(blobs, object)
		return len(blobs) < limit
	}))
	p := before
	for _, object := range blobs {
		b, err := ReadBlob(x.state, object)
		panicIfDamaged(err)
		x.expireBlob(b)
		p.Used -= b.Storage.Size
		p.Count--
	}
	if len(blobs) == limit {
		x.changePool(before, p) // later blocks remove the rest
		return limit
	}
	x.rememberEnd(before)
	x.dropPool(before)
	x.emit(PoolExpired{Epoch: x.system.Epoch, Pool: id, Owner: before.Owner})
	return len(blobs) + 1
}

// settleDeposit pays the refund from a blob's deposit to its owner. The rest becomes revenue. A blob without an
// owner gets no refund.
func (x *execution) settleDeposit(b Blob, refund uint64) *Error {
	if b.Deposit == 0 {
		return nil
	}
	if refund > 0 {
		if err := x.creditAccount(b.Owner, refund); err != nil {
			return err
		}
	}
	if err := x.addRevenue(x.system.Epoch, b.Deposit-refund); err != nil {
		return err
	}
	x.emit(DepositSettled{Object: b.ID, Owner: b.Owner, Refunded: refund, Kept: b.Deposit - refund})
	return nil
}

// returnFunds pays the remaining funds of a shared blob to the account that shared it.
func (x *execution) returnFunds(b Blob) *Error {
	if b.Funds == 0 {
		return nil
	}
	if err := x.creditAccount(b.Owner, b.Funds); err != nil {
		return err
	}
	x.emit(FundsReturned{Object: b.ID, To: b.Owner, Amount: b.Funds})
	return nil
}
