package ledger

import (
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard"
)

const (
	encodingRedStuff = 1       // walrus-encoding.md §1.2
	maxBitmap        = 1 << 13 // bytes: a committee of 65,536
	maxSigned        = 128     // bytes of a signed message
)

// RegisterBlob registers a blob, so that nodes accept its slivers from now on. It uses up one of the sender's
// storage resources, which must cover the running epoch and have room for the encoded blob, and makes a blob
// object. The sender pays for the writing and leaves a deposit. CertifyBlob pays the deposit back, as far as
// nodes have confirmed the blob. The blob ID must follow from root and size, and must not be recorded as
// invalid.
type RegisterBlob struct {
	Storage   Ref
	BlobID    shard.BlobID
	Root      shard.Hash // of the metadata; proves that BlobID is of this size
	Size      uint64     // bytes before encoding
	Deletable bool

	// encoding is the number of the encoding minus encodingRedStuff, modulo 256. Zero is the only one that is
	// supported.
	encoding uint8
}

func (RegisterBlob) kind() byte { return kindRegister }

func (RegisterBlob) work() uint64 { return workPlain }

func (m *RegisterBlob) listFields(c *codec) {
	m.Storage.listFields(c)
	c.fixed(m.BlobID[:])
	c.fixed(m.Root[:])
	c.u64(&m.Size)
	encodingOf(c, &m.encoding)
	c.bool(&m.Deletable)
}

// encodingOf reads or writes the number of an encoding. v is that number minus encodingRedStuff.
func encodingOf(c *codec, v *uint8) {
	encoding := encodingRedStuff + *v
	c.u8(&encoding)
	*v = encoding - encodingRedStuff
}

func (m RegisterBlob) apply(x *execution) *Error {
	s, err := x.ownedStorage(m.Storage)
	if err != nil {
		return err
	}
	if x.system.Epoch < s.Start {
		return refuse(CodeResourceBounds, "storage of epochs %d to %d in epoch %d", s.Start, s.End, x.system.Epoch)
	}
	encoded, err := x.encodedSize(m.encoding, m.Size)
	if err != nil {
		return err
	}
	if encoded > s.Size {
		return refuse(CodeResourceSize, "the blob takes %d bytes, the storage has %d", encoded, s.Size)
	}
	if err := x.checkBlobID(m.BlobID, m.Root, m.Size); err != nil {
		return err
	}
	x.dropStorage(s)
	return x.registerBlob(Blob{
		Owner: x.sender, BlobID: m.BlobID, Size: m.Size, Deletable: m.Deletable, Storage: s,
	}, encoded)
}

// encodedSize returns the bytes of storage that a blob takes; see encodingOf.
func (x *execution) encodedSize(encoding uint8, size uint64) (uint64, *Error) {
	if encoding != 0 {
		return 0, refuse(CodeBadEncoding, "encoding %d is not Red Stuff over Reed-Solomon", encoding+encodingRedStuff)
	}
	encoded, fault := x.shape.EncodedSize(size)
	if fault != nil {
		return 0, refuse(CodeBadSize, "%v", fault)
	}
	return encoded, nil
}

// checkBlobID refuses a blob ID that does not follow from root and size, or that is recorded as invalid.
func (x *execution) checkBlobID(id shard.BlobID, root shard.Hash, size uint64) *Error {
	if shard.DeriveBlobID(root, size) != id {
		return refuse(CodeBadBlobID, "blob ID %v does not follow from root and size", id)
	}
	return x.requireValidBlob(id)
}

// registerBlob charges for the writing and the deposit, and makes the blob object.
func (x *execution) registerBlob(b Blob, encoded uint64) *Error {
	fee, err := x.params.writeCost(encoded)
	if err != nil {
		return err
	}
	b.Deposit = x.params.depositOf(fee)
	all, err := addChecked(fee, b.Deposit)
	if err != nil {
		return err
	}
	if err := x.chargeSender(all); err != nil {
		return err
	}
	epoch := x.system.Epoch
	if err := x.addRevenue(epoch, fee); err != nil {
		return err
	}
	if b.ID, err = x.newBlobObject(b.BlobID); err != nil {
		return err
	}
	b.Registered, b.Encoding = epoch, encodingRedStuff
	x.addBlob(b)
	x.emit(BlobRegistered{
		Epoch: epoch, BlobID: b.BlobID, Size: b.Size, End: b.Storage.End, Deletable: b.Deletable, Object: b.ID,
		Owner: b.Owner, Pool: b.Pool, Deposit: b.Deposit,
	})
	return nil
}

// CertifyBlob proves, with the confirmations of a quorum, that one of the sender's blobs is available. This is
// the blob's point of availability. The certificate must be for the running epoch and for this blob, and say
// deletable or permanent as the blob was registered. For a deletable blob, it must also name this object. The
// ledger keeps the certificate as long as the object exists. The sender gets back a part of the deposit: the
// part of all shards that the signers hold. The rest becomes revenue.
type CertifyBlob struct {
	Blob        Ref
	Certificate committee.Certificate
}

func (CertifyBlob) kind() byte { return kindCertify }

func (CertifyBlob) work() uint64 { return workPlain + workCertificate }

func (m *CertifyBlob) listFields(c *codec) {
	m.Blob.listFields(c)
	certificateFields(c, &m.Certificate)
}

func certificateFields(c *codec, v *committee.Certificate) {
	c.bytes(&v.Signers, maxBitmap)
	c.bytes(&v.Message, maxSigned)
	c.fixed(v.Signature[:])
}

func (m CertifyBlob) apply(x *execution) *Error {
	before, err := x.ownedBlob(m.Blob)
	if err != nil {
		return err
	}
	if before.Certified != 0 {
		return refuse(CodeAlreadyCertified, "blob object %v is certified since epoch %d", before.ID, before.Certified)
	}
	if err := x.requireValidBlob(before.BlobID); err != nil {
		return err
	}
	if err := x.checkConfirmation(m.Certificate.Message, before); err != nil {
		return err
	}
	if err := x.verifyCertificate(m.Certificate, committee.Quorum); err != nil {
		return err
	}
	b := before
	b.Certified = x.system.Epoch
	b.Point = Point{Height: x.height, Tx: x.hash, Event: uint32(len(x.events))}
	b.Deposit = 0
	x.changeBlob(before, b)
	x.logCertified(b)
	x.state.Set(CertificateKey(b.ID), encode(endorsement{Signers: m.Certificate.Signers, Signature: m.Certificate.Signature}))
	x.emit(BlobCertified{
		Epoch: b.Certified, BlobID: b.BlobID, End: b.Storage.End, Deletable: b.Deletable, Object: b.ID,
		Owner: b.Owner, Pool: b.Pool,
	})
	return x.settleDeposit(before, x.params.Refund(before.Deposit, x.committee.WeightOf(m.Certificate.Signers)))
}

// checkConfirmation refuses a signed message that does not confirm the blob in the running epoch.
func (x *execution) checkConfirmation(message []byte, b Blob) *Error {
	c, fault := committee.ParseConfirmation(message)
	if fault != nil {
		return refuse(CodeBadCertificate, "%v", fault)
	}
	switch {
	case c.Epoch != x.system.Epoch:
		return refuse(CodeWrongEpoch, "confirmations of epoch %d in epoch %d", c.Epoch, x.system.Epoch)
	case c.Blob != b.BlobID:
		return refuse(CodeBadCertificate, "confirmations of blob %v for blob %v", c.Blob, b.BlobID)
	case c.Persistence.Deletable != b.Deletable:
		return refuse(CodeBadPersistence, "confirmed as deletable: %t, registered as deletable: %t", c.Persistence.Deletable, b.Deletable)
	case b.Deletable && c.Persistence.Object != b.ID:
		return refuse(CodeBadCertificate, "confirmations of object %v for object %v", c.Persistence.Object, b.ID)
	}
	return nil
}

// DeleteBlob deletes one of the sender's blobs and gives its storage back as a resource for the remaining
// epochs. If the blob is in a pool, the pool gets the space back. The blob must be deletable, unless it is
// recorded as invalid. Then it may also be permanent or shared, and its remaining funds go to the account that
// shared it. If the blob was not certified, its deposit is lost.
type DeleteBlob struct{ Blob Ref }

func (DeleteBlob) kind() byte { return kindDelete }

func (DeleteBlob) work() uint64 { return workPlain }

func (m *DeleteBlob) listFields(c *codec) { m.Blob.listFields(c) }

func (m DeleteBlob) apply(x *execution) *Error {
	b, err := x.ownedBlob(m.Blob)
	if err != nil {
		return err
	}
	if x.requireValidBlob(b.BlobID) == nil {
		if err := notShared(b); err != nil {
			return err
		}
		if !b.Deletable {
			return refuse(CodeNotDeletable, "blob object %v is permanent until epoch %d", b.ID, b.Storage.End)
		}
	}
	if b.Certified != 0 {
		x.noteDeleted(b.BlobID)
	}
	x.dropBlob(b)
	gone := BlobDeleted{
		Epoch: x.system.Epoch, BlobID: b.BlobID, End: b.Storage.End, Object: b.ID, Owner: b.Owner,
		Certified: b.Certified != 0, Pool: b.Pool,
	}
	if b.Pool.IsZero() {
		s := b.Storage
		s.ID, s.Owner = x.newObject(), x.sender
		x.addStorage(s)
		gone.Storage = s.ID
	} else if err := x.leavePool(b); err != nil {
		return err
	}
	x.emit(gone)
	if err := x.settleDeposit(b, 0); err != nil {
		return err
	}
	return x.returnFunds(b)
}

// BurnBlob gives up one of the sender's blob objects without deleting it. From then on nobody owns the object,
// and the blob stays available until its end. The blob must be neither shared nor in a pool.
type BurnBlob struct{ Blob Ref }

func (BurnBlob) kind() byte { return kindBurnBlob }

func (BurnBlob) work() uint64 { return workPlain }

func (m *BurnBlob) listFields(c *codec) { m.Blob.listFields(c) }

func (m BurnBlob) apply(x *execution) *Error {
	before, err := x.standaloneBlob(m.Blob)
	if err != nil {
		return err
	}
	b := before
	b.Owner = Address{}
	x.changeBlob(before, b)
	x.emit(BlobBurned{Epoch: x.system.Epoch, BlobID: b.BlobID, Object: b.ID, Owner: before.Owner})
	return nil
}

// standaloneBlob returns a blob that the sender owns and that is neither shared nor in a pool.
func (x *execution) standaloneBlob(r Ref) (Blob, *Error) {
	b, err := x.ownedBlob(r)
	if err != nil {
		return b, err
	}
	if err := notShared(b); err != nil {
		return b, err
	}
	return b, notPooled(b)
}

func notShared(b Blob) *Error {
	if b.Shared {
		return refuse(CodeShared, "blob object %v is shared", b.ID)
	}
	return nil
}

func notPooled(b Blob) *Error {
	if !b.Pool.IsZero() {
		return refuse(CodePooled, "blob object %v is in pool %v", b.ID, b.Pool)
	}
	return nil
}
