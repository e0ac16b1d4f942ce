package ledger

import "github.com/floe-storage/floe/shard"

// CreatePool turns one of the sender's storage resources into a pool. The resource must cover the running
// epoch. Many blobs can be registered in a pool as long as they fit, and they last until it ends. The pool can
// be transferred, and its owner owns the blobs in it.
type CreatePool struct{ Storage Ref }

func (CreatePool) kind() byte { return kindCreatePool }

func (CreatePool) work() uint64 { return workPlain }

func (m *CreatePool) listFields(c *codec) { m.Storage.listFields(c) }

func (m CreatePool) apply(x *execution) *Error {
	s, err := x.ownedStorage(m.Storage)
	if err != nil {
		return err
	}
	if x.system.Epoch < s.Start {
		return refuse(CodeResourceBounds, "storage of epochs %d to %d in epoch %d", s.Start, s.End, x.system.Epoch)
	}
	replaceRecord(x.state, &s, nil)
	p := Pool{ID: x.newObject(), Owner: x.sender, Start: s.Start, End: s.End, Size: s.Size}
	x.addPool(p)
	x.changeHistory(p.ID, func(h *PoolHistory) { h.Maker = x.sender })
	x.moveDeposit(s.ID, p.ID)
	x.emit(PoolCreated{Epoch: x.system.Epoch, Pool: p.ID, Owner: p.Owner, Start: p.Start, End: p.End, Size: p.Size})
	return nil
}

// RegisterPooledBlob registers a blob in one of the sender's pools. The pool must have room for the encoded
// blob and must not have a blob with that ID yet. The message makes a blob object. CertifyBlob, SetAttributes
// and DeleteBlob work with it, but it cannot be transferred, extended or shared by itself. The cost, the
// deposit and the rules for the blob ID are the same as for RegisterBlob.
type RegisterPooledBlob struct {
	Pool      Ref
	BlobID    shard.BlobID
	Root      shard.Hash // of the metadata; proves that BlobID is of this size
	Size      uint64     // bytes before encoding
	Deletable bool

	encoding uint8 // as in RegisterBlob
}

func (RegisterPooledBlob) kind() byte { return kindRegisterPooled }

func (RegisterPooledBlob) work() uint64 { return workPlain }

func (m *RegisterPooledBlob) listFields(c *codec) {
	m.Pool.listFields(c)
	c.fixed(m.BlobID[:])
	c.fixed(m.Root[:])
	c.u64(&m.Size)
	encodingOf(c, &m.encoding)
	c.bool(&m.Deletable)
}

func (m RegisterPooledBlob) apply(x *execution) *Error {
	before, err := x.ownedPool(m.Pool)
	if err != nil {
		return err
	}
	encoded, err := x.encodedSize(m.encoding, m.Size)
	if err != nil {
		return err
	}
	if err := x.checkBlobID(m.BlobID, m.Root, m.Size); err != nil {
		return err
	}
	if x.state.Get(pooledKey(before.ID, m.BlobID)) != nil {
		return refuse(CodeAlreadyInPool, "blob %v is in pool %v", m.BlobID, before.ID)
	}
	p := before
	if err := p.requireRoom(encoded); err != nil {
		return err
	}
	p.Used += encoded
	p.Count++
	x.changePool(before, p)
	b := Blob{BlobID: m.BlobID, Size: m.Size, Deletable: m.Deletable, Storage: Storage{Size: encoded}, Pool: p.ID}
	return x.registerBlob(b.In(p), encoded)
}

// requireRoom refuses a size that is larger than the unused space of the pool.
func (p *Pool) requireRoom(size uint64) *Error {
	if size > p.Size-p.Used {
		return refuse(CodePoolFull, "%d bytes are more than the %d that pool %v has left", size, p.Size-p.Used, p.ID)
	}
	return nil
}

// leavePool gives the space of a deleted blob back to its pool.
func (x *execution) leavePool(b Blob) *Error {
	before, err := ReadPool(x.state, b.Pool)
	if err != nil {
		return refuseDamaged(err)
	}
	p := before
	p.Used -= b.Storage.Size
	p.Count--
	x.changePool(before, p)
	return nil
}

// ExtendPool buys more epochs for one of the sender's pools and for all blobs in it. The sender must be able to
// pay for the whole size of the pool in all epochs, and the network must have space left in each.
type ExtendPool struct {
	Pool   Ref
	Epochs uint32 // to add after its present end, more than 0
}

func (ExtendPool) kind() byte { return kindExtendPool }

func (m ExtendPool) work() uint64 { return workPlain + workEpochs(m.Epochs) }

func (m *ExtendPool) listFields(c *codec) {
	m.Pool.listFields(c)
	c.u32(&m.Epochs)
}

func (m ExtendPool) apply(x *execution) *Error {
	before, err := x.ownedPool(m.Pool)
	if err != nil {
		return err
	}
	p := before
	if p.End, err = x.sellStorage(p.Size, p.End, m.Epochs); err != nil {
		return err
	}
	x.changePool(before, p)
	x.emit(PoolExtended{Epoch: x.system.Epoch, Pool: p.ID, Owner: p.Owner, End: p.End})
	return nil
}

// GrowPool adds one of the sender's storage resources to one of the sender's pools. The resource must cover the
// running epoch and end with the pool. It is used up.
type GrowPool struct {
	Pool    Ref
	Storage Ref
}

func (GrowPool) kind() byte { return kindGrowPool }

func (GrowPool) work() uint64 { return workPlain }

func (m *GrowPool) listFields(c *codec) {
	m.Pool.listFields(c)
	m.Storage.listFields(c)
}

func (m GrowPool) apply(x *execution) *Error {
	before, err := x.ownedPool(m.Pool)
	if err != nil {
		return err
	}
	s, err := x.ownedStorage(m.Storage)
	if err != nil {
		return err
	}
	if x.system.Epoch < s.Start {
		return refuse(CodeResourceBounds, "storage of epochs %d to %d in epoch %d", s.Start, s.End, x.system.Epoch)
	}
	if s.End != before.End {
		return refuse(CodeNotAdjacent, "storage until epoch %d for a pool until epoch %d", s.End, before.End)
	}
	p := before
	if p.Size, err = addChecked(p.Size, s.Size); err != nil {
		return err
	}
	x.dropStorage(s)
	x.changePool(before, p)
	x.emit(PoolResized{Epoch: x.system.Epoch, Pool: p.ID, Owner: p.Owner, Size: p.Size, Storage: s.ID})
	return nil
}

// ShrinkPool turns unused space of one of the sender's pools into a storage resource with the pool's epochs. It
// cannot take the whole pool: see DestroyPool.
type ShrinkPool struct {
	Pool Ref
	Size uint64 // bytes to take, more than 0 and less than the pool has
}

func (ShrinkPool) kind() byte { return kindShrinkPool }

func (ShrinkPool) work() uint64 { return workPlain }

func (m *ShrinkPool) listFields(c *codec) {
	m.Pool.listFields(c)
	c.u64(&m.Size)
}

func (m ShrinkPool) apply(x *execution) *Error {
	before, err := x.ownedPool(m.Pool)
	if err != nil {
		return err
	}
	if m.Size == 0 || m.Size == before.Size {
		return refuse(CodeBadSize, "%d bytes to take of %d", m.Size, before.Size)
	}
	if err := before.requireRoom(m.Size); err != nil {
		return err
	}
	p := before
	p.Size -= m.Size
	s := Storage{ID: x.newObject(), Owner: x.sender, Start: p.Start, End: p.End, Size: m.Size}
	x.addPart(s, Storage{Start: p.Start, End: p.End, Size: p.Size})
	x.changePool(before, p)
	x.emit(PoolResized{Epoch: x.system.Epoch, Pool: p.ID, Owner: p.Owner, Size: p.Size, Storage: s.ID})
	return nil
}

// DestroyPool turns one of the sender's pools into a storage resource again. The pool must be empty.
type DestroyPool struct{ Pool Ref }

func (DestroyPool) kind() byte { return kindDestroyPool }

func (DestroyPool) work() uint64 { return workPlain }

func (m *DestroyPool) listFields(c *codec) { m.Pool.listFields(c) }

func (m DestroyPool) apply(x *execution) *Error {
	p, err := x.ownedPool(m.Pool)
	if err != nil {
		return err
	}
	if p.Count != 0 {
		return refuse(CodePoolNotEmpty, "there are %d blobs in pool %v", p.Count, p.ID)
	}
	s := Storage{ID: x.newObject(), Owner: x.sender, Start: p.Start, End: p.End, Size: p.Size}
	x.moveDeposit(p.ID, s.ID)
	x.dropPool(p)
	x.addStorage(s)
	x.emit(PoolDestroyed{Epoch: x.system.Epoch, Pool: p.ID, Owner: p.Owner, Storage: s.ID})
	return nil
}
