package ledger

import (
	"encoding/binary"
	"fmt"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/bls"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/bcs"
)

// Blob is a registered blob object with its storage. A proof of availability proves its canonical bytes.
//
// The record of a blob in a pool has no owner, and no epochs for its storage. Functions that read the state
// take them from the pool, see [Blob.In].
type Blob struct {
	ID         committee.ObjectID
	Owner      Address // zero if nobody owns it any more
	BlobID     shard.BlobID
	Size       uint64 // bytes before encoding
	Encoding   uint8  // 1: Red Stuff over Reed-Solomon
	Deletable  bool
	Shared     bool // anybody may pay for it, nobody can end it; the owner gets what is left of Funds
	Registered committee.Epoch
	Certified  committee.Epoch    // 0 if not yet certified
	Point      Point              // where it was certified: the point of availability
	Storage    Storage            // Owner is unused while a blob occupies it
	Pool       committee.ObjectID // pool that it is in; zero if none
	Attributes [32]byte           // AttributesHash of its attributes; zero if it has none
	Deposit    uint64             // FROST, until it is certified
	Funds      uint64             // FROST for more epochs of a shared blob
}

// Point is a place in the chain.
type Point struct {
	Height uint64
	Tx     [32]byte // hash of the transaction
	Event  uint32   // position of the event in the transaction
}

// In returns the blob with the owner and the epochs of the pool that it is in.
func (b Blob) In(p Pool) Blob {
	b.Owner, b.Storage.Start, b.Storage.End = p.Owner, p.Start, p.End
	return b
}

func (b *Blob) listFields(c *codec) {
	c.fixed(b.ID[:])
	c.fixed(b.Owner[:])
	c.fixed(b.BlobID[:])
	c.u64(&b.Size)
	c.u8(&b.Encoding)
	c.bool(&b.Deletable)
	c.bool(&b.Shared)
	c.epoch(&b.Registered)
	c.epoch(&b.Certified)
	b.Point.listFields(c)
	b.Storage.listFields(c)
	c.fixed(b.Pool[:])
	c.fixed(b.Attributes[:])
	c.u64(&b.Deposit)
	c.u64(&b.Funds)
}

func (p *Point) listFields(c *codec) {
	c.u64(&p.Height)
	c.fixed(p.Tx[:])
	c.u32(&p.Event)
}

func (b *Blob) moneyHeld() uint64 { return b.Deposit + b.Funds }

// BlobKey returns the state's key for a blob object.
func BlobKey(id committee.ObjectID) []byte { return objectKey(keyBlob, id) }

// ReadBlob returns a blob object. If there is none, the error is an *Error with CodeNotFound.
func ReadBlob(r Reader, id committee.ObjectID) (Blob, error) {
	b, err := readRecord[Blob](r, BlobKey(id), "blob object")
	if err != nil || b.Pool.IsZero() {
		return b, err
	}
	p, err := readRecord[Pool](r, PoolKey(b.Pool), "pool")
	if err != nil {
		return b, fmt.Errorf("blob object %v: %v", id, err) //nolint:errorlint // not as a refusal: the object is there
	}
	return b.In(p), nil
}

// CertificateKey returns the state's key for the certificate of a certified blob object.
func CertificateKey(id committee.ObjectID) []byte { return objectKey(keyCertificate, id) }

// ParseCertificate reads the value under the [CertificateKey] of a blob object. If the value is malformed, the
// error is [bcs.ErrMalformed]. b must be that object, and certified: the certificate's message follows from it.
// The signers are members of the committee of epoch b.Certified. ParseCertificate verifies nothing.
func ParseCertificate(value []byte, b Blob) (committee.Certificate, error) {
	e, err := parseRecord[endorsement](value, "certificate")
	if err != nil {
		return committee.Certificate{}, err
	}
	return committee.Certificate{Signers: e.Signers, Message: b.confirmationFor(b.Certified).Message(), Signature: e.Signature}, nil
}

// ReadCertificate returns the certificate of a blob object. If the object is not certified, the error is an
// *Error with CodeNotFound.
func ReadCertificate(r Reader, id committee.ObjectID) (committee.Certificate, error) {
	b, err := ReadBlob(r, id)
	if err != nil {
		return committee.Certificate{}, err
	}
	value := r.Get(CertificateKey(id))
	if value == nil {
		return committee.Certificate{}, refuse(CodeNotFound, "blob object %v is not certified", id)
	}
	return ParseCertificate(value, b)
}

// confirmationFor returns what nodes sign in an epoch to confirm that they hold the blob for this object.
func (b *Blob) confirmationFor(e committee.Epoch) committee.Confirmation {
	c := committee.Confirmation{Epoch: e, Blob: b.BlobID}
	if b.Deletable {
		c.Persistence = committee.Persistence{Deletable: true, Object: b.ID}
	}
	return c
}

// endorsement is the part of a certificate that the state keeps. The rest follows from the blob.
type endorsement struct {
	Signers   []byte
	Signature bls.Signature
}

func (e *endorsement) listFields(c *codec) {
	c.bytes(&e.Signers, maxBitmap)
	c.fixed(e.Signature[:])
}

// parseRecord reads the canonical bytes of a record.
func parseRecord[T any, P fieldListerOf[T]](value []byte, what string) (T, error) {
	d := bcs.NewDecoder(value)
	v := decode[T, P](d)
	if err := d.Finish(); err != nil {
		return v, fmt.Errorf("%s: %w", what, err)
	}
	return v, nil
}

// Ranks order the objects of a blob ID, strongest claim first. Among objects of equal strength, those in pools
// come last.
const (
	rankPermanent           byte = iota << 1 // certified, cannot be deleted
	rankDeletable                            // certified, can be deleted
	rankRegisteredPermanent                  // not certified, cannot be deleted
	rankRegisteredDeletable                  // not certified, can be deleted

	rankPooled byte = 1 // added to a rank for an object in a pool
)

func (b *Blob) claimRank() byte {
	rank := rankPermanent
	switch {
	case b.Certified == 0 && b.Deletable:
		rank = rankRegisteredDeletable
	case b.Certified == 0:
		rank = rankRegisteredPermanent
	case b.Deletable:
		rank = rankDeletable
	}
	if !b.Pool.IsZero() {
		rank |= rankPooled
	}
	return rank
}

// indexKeySize is the length of a key of the blob index.
const indexKeySize = 1 + shard.BlobIDSize + 1 + 4 + 32

// indexKey returns the object's key in the blob index. For an object in a pool, the key has no end, because the
// pool has it.
func (b *Blob) indexKey() []byte {
	k := append([]byte{keyBlobIndex}, b.BlobID[:]...)
	k = append(k, b.claimRank())
	end := uint32(b.Storage.End)
	if !b.Pool.IsZero() {
		end = 0
	}
	k = binary.BigEndian.AppendUint32(k, ^end)
	return append(k, b.ID[:]...)
}

func (b *Blob) recordKey() []byte { return BlobKey(b.ID) }

// recordBytes returns the canonical bytes of the record, without what comes from the pool.
func (b *Blob) recordBytes() []byte {
	record := *b
	if !b.Pool.IsZero() {
		record = record.In(Pool{})
	}
	return encode(record)
}

func (b *Blob) indexEntries() []stateWrite {
	if !b.Pool.IsZero() {
		return []stateWrite{{key: b.indexKey(), value: b.Pool[:]}, {key: pooledKey(b.Pool, b.BlobID), value: b.ID[:]}}
	}
	out := []stateWrite{{key: b.indexKey()}, {key: expiryKey(b.Storage.End, b.ID)}}
	if b.Owner != (Address{}) {
		out = append(out, stateWrite{key: ownerKey(b.Owner, KindBlob, b.ID)})
	}
	return out
}

func (x *execution) addBlob(b Blob) { replaceRecord(x.state, nil, &b) }

func (x *execution) changeBlob(before, after Blob) { replaceRecord(x.state, &before, &after) }

func (x *execution) dropBlob(b Blob) {
	x.logDropped(b)
	dropBlob(x.state, b)
}

// dropBlob removes a blob object with its certificate and its attributes.
func dropBlob(s Store, b Blob) {
	replaceRecord(s, &b, nil)
	if b.Certified != 0 {
		s.Delete(CertificateKey(b.ID))
	}
	if b.Attributes != ([32]byte{}) {
		s.Delete(objectKey(keyAttributes, b.ID))
	}
}
