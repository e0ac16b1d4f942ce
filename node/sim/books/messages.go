package books

import (
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/shard"
)

// applyMessage carries out a message. It returns CodeOK, or the reason for which the ledger must refuse the
// message.
func (x *txExecution) applyMessage(m ledger.Message) ledger.Code {
	switch m := m.(type) {
	case ledger.Send:
		return x.applySend(m)
	case ledger.BurnFunds:
		if c := firstRefusal(refuseUnless(m.Amount > 0, ledger.CodeBadSize), x.chargeSender(m.Amount)); c != ledger.CodeOK {
			return c
		}
		x.supply -= m.Amount
	case ledger.TransferObject:
		return x.transferObject(x.resolveRef(m.Object), m.To)
	case ledger.AddRewards:
		if m.Epochs == 0 || m.Epochs > x.params.MaxEpochsAhead {
			return ledger.CodeBadEpochs
		}
		amounts := make([]uint64, m.Epochs)
		for i := range amounts {
			amounts[i] = m.Amount / uint64(m.Epochs)
		}
		amounts[0] += m.Amount % uint64(m.Epochs)
		return x.giveRewards(amounts)
	case ledger.AddRewardsByEpoch:
		if len(m.Amounts) == 0 || len(m.Amounts) > int(x.params.MaxEpochsAhead) {
			return ledger.CodeBadEpochs
		}
		return x.giveRewards(m.Amounts)
	case ledger.FundSubsidies:
		x.subsidy += m.Amount
		return firstRefusal(refuseUnless(m.Amount > 0, ledger.CodeBadSize), x.chargeSender(m.Amount))
	case ledger.EndEpoch:
		x.cut = m.Epoch
	case ledger.GuardPool:
		_, c := x.ownPool(m.Pool)
		return c
	case ledger.FulfillOrder:
		x.order, x.placed = &m.Order, m.First
		return refuseUnless(x.height <= m.Order.Expiry, ledger.CodeOrderExpired)
	case ledger.CreatePolicy, ledger.ChangePolicy, ledger.ChangePolicyList, ledger.DeletePolicy, ledger.SetOffer, ledger.BuyAccess, ledger.GiveAccess, ledger.GrantAccess,
		ledger.RequireRule:
		return x.doPolicy(m)
	case ledger.SetAuditLevel:
		return x.setLevel(x.resolveRef(m.Policy), m.Level)
	case ledger.AnnounceReleases:
		return x.announceReleases(m.Releases)
	default:
		return x.doStorage(m)
	}
	return ledger.CodeOK
}

// giveRewards adds FROST to the revenue of the running epoch and of those after it.
func (x *txExecution) giveRewards(amounts []uint64) ledger.Code {
	sum := uint64(0)
	for i, amount := range amounts {
		if sum += amount; sum < amount {
			return ledger.CodeOverflow
		}
		x.addSettledRevenue(x.epoch+committee.Epoch(i), amount)
	}
	return firstRefusal(refuseUnless(sum > 0, ledger.CodeBadSize), x.chargeSender(sum))
}

// transferObject gives an object to another account.
func (x *txExecution) transferObject(id committee.ObjectID, to ledger.Address) ledger.Code {
	if to == (ledger.Address{}) {
		return ledger.CodeNobody
	}
	switch {
	case x.blobs.has(id):
		v, c := x.ownBlob(id)
		if c != ledger.CodeOK {
			return c
		}
		v.owner = to
		x.blobs.set(id, v)
	case x.pools.has(id):
		p := x.pools.get(id)
		if c := x.checkOwner(p.storageRecord); c != ledger.CodeOK {
			return c
		}
		p.owner = to
		x.orders.drop(id)
		x.pools.set(id, p)
	case x.stakes.has(id):
		s := x.stakes.get(id)
		if s.owner != x.sender {
			return ledger.CodeNotOwner
		}
		s.owner = to
		x.stakes.set(id, s)
	default:
		s, c := x.ownStorage(id)
		if c != ledger.CodeOK {
			return c
		}
		s.owner = to
		x.storages.set(id, s)
	}
	return ledger.CodeOK
}

// checkOwner refuses an object that belongs to somebody else or has ended.
func (x *txExecution) checkOwner(s storageRecord) ledger.Code {
	return firstRefusal(refuseUnless(s.owner == x.sender, ledger.CodeNotOwner), refuseUnless(x.epoch < s.end, ledger.CodeExpired))
}

// ownStorage returns a storage resource that the sender owns.
func (x *txExecution) ownStorage(id committee.ObjectID) (storageRecord, ledger.Code) {
	if !x.storages.has(id) {
		return storageRecord{}, ledger.CodeNotFound
	}
	s := x.storages.get(id)
	return s, x.checkOwner(s)
}

// findBlob returns a blob object. For a blob in a pool, it fills in what the pool has.
func (x *txExecution) findBlob(id committee.ObjectID) (blobRecord, ledger.Code) {
	v := x.blobWithPool(id)
	return v, refuseUnless(x.blobs.has(id), ledger.CodeNotFound)
}

func (b *Books) blobWithPool(id committee.ObjectID) blobRecord {
	v := b.blobs.get(id)
	if p := b.pools.get(v.pool); !v.pool.IsZero() {
		v.owner, v.start, v.end = p.owner, p.start, p.end
	}
	return v
}

// ownBlob returns a blob that belongs to the sender alone: it is neither shared nor in a pool.
func (x *txExecution) ownBlob(id committee.ObjectID) (blobRecord, ledger.Code) {
	v, c := x.findBlob(id)
	return v, firstRefusal(c, x.checkOwner(v.storageRecord), refuseUnless(!v.shared, ledger.CodeShared), refuseUnless(v.pool.IsZero(), ledger.CodePooled))
}

// sellStorage sells storage for some epochs, which pay charges for. It returns the first epoch after them.
func (x *txExecution) sellStorage(size uint64, from committee.Epoch, epochs uint32, pay func(uint64) ledger.Code) (committee.Epoch, ledger.Code) {
	if epochs == 0 || uint64(from-x.epoch)+uint64(epochs) > uint64(x.params.MaxEpochsAhead) {
		return 0, ledger.CodeBadEpochs
	}
	each := x.params.StoragePrice * storageUnits(size)
	if c := pay(each * uint64(epochs)); c != ledger.CodeOK {
		return 0, c
	}
	end := from + committee.Epoch(epochs)
	for e := from; e < end; e++ {
		r := x.revenues.get(e)
		if r.used > x.params.Capacity || size > x.params.Capacity-r.used {
			return 0, ledger.CodeNoCapacity
		}
		r.used, r.rewards = r.used+size, r.rewards+each
		x.revenues.set(e, r)
	}
	return end, ledger.CodeOK
}

// storageUnits returns the units that a size costs: MiB, rounded up.
func storageUnits(size uint64) uint64 { return (size + 1<<20 - 1) >> 20 }

// reserveStorage sells storage and makes a resource of it.
func (x *txExecution) reserveStorage(size uint64, from committee.Epoch, epochs uint32) ledger.Code {
	if size == 0 {
		return ledger.CodeBadSize
	}
	end, c := x.sellStorage(size, from, epochs, x.chargeSender)
	if c == ledger.CodeOK {
		x.addStorage(storageRecord{x.sender, from, end, size})
	}
	return c
}

// registerBlob charges for the writing of a blob and keeps a deposit.
func (x *txExecution) registerBlob(v blobRecord, size uint64) ledger.Code {
	shape, err := shard.NewParams(int(x.params.Shards))
	if err != nil {
		return ledger.CodeBadSize
	}
	encoded, err := shape.EncodedSize(size)
	if err != nil || encoded > v.size {
		return ledger.CodeResourceSize
	}
	if x.invalid.has(v.id) {
		return ledger.CodeInvalidBlob
	}
	if !v.pool.IsZero() {
		v.size = encoded
		p := x.pools.get(v.pool)
		for _, other := range x.blobs.rows {
			if other.pool == v.pool && other.id == v.id {
				return ledger.CodeAlreadyInPool
			}
		}
		p.used, p.count = p.used+encoded, p.count+1
		x.pools.set(v.pool, p)
	}
	cost := x.params.WritePrice * storageUnits(encoded)
	v.deposit = mulDiv(cost, uint64(x.params.DepositRate), whole)
	if c := x.chargeSender(cost + v.deposit); c != ledger.CodeOK {
		return c
	}
	x.addRevenue(cost)
	id := x.nextBlobID()
	if x.blobs.has(id) {
		return ledger.CodeOrderUsed
	}
	x.blobs.set(id, v)
	return ledger.CodeOK
}

// certifyBlob notes that a blob is available. It returns the part of the deposit that equals the signers' part of
// all shards.
func (x *txExecution) certifyBlob(m ledger.CertifyBlob) ledger.Code {
	id := x.resolveRef(m.Blob)
	v, c := x.findBlob(id)
	if c = firstRefusal(c, x.checkOwner(v.storageRecord), refuseUnless(!v.certified, ledger.CodeAlreadyCertified), refuseUnless(!x.invalid.has(v.id), ledger.CodeInvalidBlob)); c != ledger.CodeOK {
		return c
	}
	signed := 0
	for i, member := range x.committees[x.epoch] {
		if signers := m.Certificate.Signers; i/8 < len(signers) && signers[i/8]>>(i%8)&1 == 1 {
			signed += len(member.shards)
		}
	}
	if 3*signed < 2*int(x.params.Shards)+1 {
		return ledger.CodeNoQuorum
	}
	back := mulDiv(v.deposit, uint64(signed), uint64(x.params.Shards))
	if v.deposit > 0 {
		x.creditAccount(v.owner, back)
		x.addRevenue(v.deposit - back)
	}
	kept := x.blobs.get(id)
	kept.certified, kept.deposit = true, 0
	x.blobs.set(id, kept)
	return ledger.CodeOK
}

// deleteBlob deletes a blob. Its owner gets the storage back, or its pool gets the space back.
func (x *txExecution) deleteBlob(id committee.ObjectID) ledger.Code {
	v, c := x.findBlob(id)
	if c = firstRefusal(c, x.checkOwner(v.storageRecord)); c != ledger.CodeOK {
		return c
	}
	if !x.invalid.has(v.id) {
		if c = firstRefusal(refuseUnless(!v.shared, ledger.CodeShared), refuseUnless(v.deletable, ledger.CodeNotDeletable)); c != ledger.CodeOK {
			return c
		}
	}
	x.endBlob(id)
	if v.pool.IsZero() {
		x.addStorage(v.storageRecord)
		return ledger.CodeOK
	}
	p := x.pools.get(v.pool)
	p.used, p.count = p.used-v.size, p.count-1
	x.pools.set(v.pool, p)
	return ledger.CodeOK
}

// extendableBlob returns a blob whose end the sender may put off.
func (x *txExecution) extendableBlob(id committee.ObjectID) (blobRecord, ledger.Code) {
	v, c := x.findBlob(id)
	return v, firstRefusal(c, refuseUnless(v.shared || v.owner == x.sender, ledger.CodeNotOwner), refuseUnless(x.epoch < v.end, ledger.CodeExpired),
		refuseUnless(v.pool.IsZero(), ledger.CodePooled), refuseUnless(v.certified, ledger.CodeNotCertified), refuseUnless(!x.invalid.has(v.id), ledger.CodeInvalidBlob))
}
