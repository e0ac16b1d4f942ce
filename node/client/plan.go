package client

import (
	"errors"
	"fmt"
	"slices"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/shard"
)

// ErrOptions says that options of a Store exclude each other.
var ErrOptions = errors.New("client: the options exclude each other")

const (
	// maxClaims bounds how many objects of a blob a plan looks at; each may take a round trip.
	// maxOwnClaims is the bound if the plan may reuse the account's own objects.
	maxClaims    = 50
	maxOwnClaims = 1000
	// maxStorages bounds how many storage resources of the account a plan looks at.
	maxStorages = 1000
)

// storeRequest is a request to store one blob.
type storeRequest struct {
	StoreOptions

	account ledger.Address // that pays
	id      shard.BlobID
	root    shard.Hash // of the metadata
	size    uint64     // bytes before encoding
	encoded uint64     // bytes of storage
	// registered is the object that an earlier attempt at the same request has recorded; zero:
	// none.
	registered committee.ObjectID
	// end is the epoch at whose start the blob must end, if that is settled; 0: it follows from
	// Epochs.
	end committee.Epoch
}

// storeAction is what a plan does.
type storeAction uint8

const (
	keepObject     storeAction = iota // do nothing: an object already fulfills the request
	changeObject                      // make the missing changes to a certified object
	certifyObject                     // upload and certify what an earlier attempt has registered
	registerObject                    // register a new object, upload and certify
)

// storePlan lists the messages that fulfill a request. Package ledger fixes what they cost.
type storePlan struct {
	request   *storeRequest
	net       *Network // that the plan is for
	end       committee.Epoch
	action    storeAction
	operation Operation
	object    ledger.Blob // the existing object; without an ID: the object to register
	register  []ledger.Message
	guard     []ledger.Message // see StoreOptions.Guard
	changes   objectChanges    // to the object, once it is certified
	resumed   bool             // an earlier attempt at the request has made the object
	signed    committee.Weight // weight of the signers of a resumed object's certificate
	balance   uint64           // FROST that the account has
	ordered   bool             // nodes take a new blob before it is registered
}

// objectChanges are the changes that a certified object needs to fulfill the request.
type objectChanges struct {
	epochs     uint32
	attributes []ledger.Attribute
	share      bool
	sendTo     ledger.Address // zero: it stays with its owner
}

// isEmpty reports whether there is nothing to change.
func (c objectChanges) isEmpty() bool { return len(c.messages(ledger.Ref{})) == 0 }

// messages returns the messages that make the changes.
func (c objectChanges) messages(object ledger.Ref) (messages []ledger.Message) {
	if c.epochs > 0 {
		messages = append(messages, ledger.ExtendBlob{Blob: object, Epochs: c.epochs})
	}
	if len(c.attributes) > 0 {
		messages = append(messages, ledger.SetAttributes{Blob: object, Set: c.attributes})
	}
	if c.share {
		messages = append(messages, ledger.ShareBlob{Blob: object})
	}
	if c.sendTo != (ledger.Address{}) {
		messages = append(messages, ledger.TransferObject{Object: object, To: c.sendTo})
	}
	return messages
}

// planStore finds the cheapest way to fulfill a request, from the state r of the network net. It
// only reads: the same state and request make the same plan. It refuses at once what the ledger
// would refuse only after the blob is paid for.
func planStore(r ledger.Reader, net *Network, q *storeRequest) (*storePlan, error) {
	if err := q.check(net.Params); err != nil {
		return nil, err
	}
	p := &storePlan{request: q, net: net, end: q.end}
	if p.end == 0 {
		p.end = net.System.Epoch + committee.Epoch(q.Epochs)
	}
	storage, pool, err := p.readRoom(r)
	if err != nil {
		return nil, err
	}
	status, err := ledger.ReadStatus(r, q.id)
	if err != nil {
		return nil, err
	}
	if status.Kind != ledger.StatusNone && status.Gone() {
		return nil, Readable(q.id, status)
	}
	if done, err := p.resumeObject(r); done || err != nil {
		return p, err
	}
	if status.Kind != ledger.StatusNone && !q.Force && q.newPool() < 0 {
		if done, err := p.useObject(r); done || err != nil {
			return p, err
		}
	}
	p.ordered = q.Deletable && net.System.TakesOrders() && q.size <= orderBytes && !ledger.WasDeleted(r, net.System.Epoch, q.id)
	if q.reusesResources() {
		if storage, err = p.findStorage(r); err != nil {
			return nil, err
		}
	}
	p.registerIn(storage, pool)
	return p, nil
}

// check refuses options that exclude each other, and values that the ledger refuses.
func (o *StoreOptions) check(params ledger.Params) error {
	pooled := !o.Pool.IsZero()
	switch {
	case o.Share && (o.Deletable || o.SendTo != (ledger.Address{}) || pooled):
		return fmt.Errorf("%w: a shared blob is permanent, in no pool and nobody else's", ErrOptions)
	case pooled && (!o.Storage.IsZero() || o.SendTo != (ledger.Address{})):
		return fmt.Errorf("%w: a blob goes into storage that is there or into a pool, and one in a pool belongs to the pool's owner", ErrOptions)
	case o.Epochs > params.MaxEpochsAhead:
		return &ledger.Error{
			Code: ledger.CodeBadEpochs, Info: fmt.Sprintf("%d epochs from now on; storage is sold for 1 to %d", o.Epochs, params.MaxEpochsAhead),
		}
	case len(o.Attributes) > 0:
		_, err := ledger.ChangeAttributes(nil, ledger.SetAttributes{Set: o.Attributes})
		return err
	}
	return nil
}

// newPool returns the index of the message in Before that makes a pool for the blob, or -1.
func (o *StoreOptions) newPool() int {
	return slices.IndexFunc(o.Before, func(m ledger.Message) bool {
		_, ok := m.(ledger.CreatePool)
		return ok
	})
}

// needsOwnObject reports whether NewObject is in effect: a deletable object of an earlier request
// then does not count as stored.
func (o *StoreOptions) needsOwnObject() bool { return o.NewObject && !o.ReuseResources && !o.Force }

// reusesResources reports whether the plan looks for storage and objects that the account already
// has.
func (o *StoreOptions) reusesResources() bool {
	return o.ReuseResources && !o.Force && o.Pool.IsZero() && o.Storage.IsZero()
}

// sendsToOther reports whether the blob object goes to another account.
func (q *storeRequest) sendsToOther() bool {
	return q.SendTo != (ledger.Address{}) && q.SendTo != q.account
}

// readRoom reads the requested storage or pool. The blob ends when that ends.
func (p *storePlan) readRoom(r ledger.Reader) (storage ledger.Storage, pool ledger.Pool, err error) {
	if id := p.request.Storage; !id.IsZero() {
		if storage, err = ledger.ReadStorage(r, id); err != nil {
			return storage, pool, fmt.Errorf("storage %v: %w", id, err)
		}
		p.end = storage.End
	}
	if id := p.request.Pool; !id.IsZero() {
		if pool, err = ledger.ReadPool(r, id); err != nil {
			return storage, pool, fmt.Errorf("pool %v: %w", id, err)
		}
		p.end = pool.End
	}
	return storage, pool, nil
}

// resumeObject plans to continue with the object that an earlier attempt at the request has made.
// It returns false if there is none.
func (p *storePlan) resumeObject(r ledger.Reader) (bool, error) {
	q := p.request
	if q.registered.IsZero() {
		return false, nil
	}
	b, err := ledger.ReadBlob(r, q.registered)
	if refusedWith(err, ledger.CodeNotFound) {
		return false, nil
	}
	gone := p.net.System.Epoch >= b.Storage.End || b.Certified == 0 && b.Owner != q.account
	if err != nil || b.BlobID != q.id || gone {
		return false, err
	}
	p.resumed = true
	if b.Certified == 0 {
		return true, p.planCertification(r, b)
	}
	p.object, p.operation = b, p.operationOf(b)
	if cert, err := ledger.ReadCertificate(r, b.ID); err == nil {
		p.signed = p.net.Committee.WeightOf(cert.Signers)
	}
	if b.Owner == q.account && !b.Shared {
		if p.changes, err = p.missingChanges(r, b); err != nil {
			return true, err
		}
	}
	if !p.changes.isEmpty() {
		p.action = changeObject
	}
	return true, nil
}

// operationOf returns how an earlier attempt got the storage of an object.
func (p *storePlan) operationOf(b ledger.Blob) Operation {
	switch {
	case !b.Pool.IsZero():
		return RegisteredInPool
	case !p.request.Storage.IsZero():
		return ReusedStorage
	default:
		return RegisteredFromScratch
	}
}

// useObject looks for an object of the blob that fulfills the request, or that can be changed to
// fulfill it with less than a new object needs. It returns false if there is none. It also looks
// behind the strongest claim, which may belong to somebody else and be of no use. walrus-service.md
// §1.6
func (p *storePlan) useObject(r ledger.Reader) (bool, error) {
	q, most := p.request, maxClaims
	if q.reusesResources() {
		most = maxOwnClaims
	}
	var fault error
	var kept, short, left ledger.Blob // kept suffices, short is certified, left is registered; zero ID: none
	var changes objectChanges         // to kept
	count := 0
	err := ledger.AscendObjects(r, q.id, func(b ledger.Blob) bool {
		count++
		switch {
		case p.isSufficient(b):
			var lacks objectChanges
			var usable bool
			if lacks, usable, fault = p.usableChanges(r, b); usable && (kept.ID.IsZero() || lacks.isEmpty()) {
				kept, changes = b, lacks
			}
		case q.needsOwnObject():
			return b.Certified != 0 && !b.Deletable // the permanent ones come first
		case short.ID.IsZero() && p.canExtend(b):
			short = b
		case left.ID.IsZero() && p.canResume(b):
			left = b
		}
		return fault == nil && count < most && (kept.ID.IsZero() || !changes.isEmpty())
	})
	if err = errors.Join(err, fault); err != nil {
		return false, err
	}
	switch {
	case !kept.ID.IsZero():
		if p.object, p.changes = kept, changes; !changes.isEmpty() {
			p.action = changeObject
		}
	case !left.ID.IsZero() && (short.ID.IsZero() || left.Storage.End >= short.Storage.End):
		return true, p.planCertification(r, left)
	case !short.ID.IsZero():
		p.action, p.operation, p.object = changeObject, ExtendedCertified, short
		p.changes, err = p.missingChanges(r, short)
	default:
		return false, nil
	}
	return true, err
}

// isSufficient reports whether an object keeps the blob in the requested way and for long enough. A
// deletable object counts only if it belongs to the future owner: others may delete theirs. A blob
// that is requested in a pool must be in that pool, or it would not end with the pool.
// walrus-service.md §1.6
func (p *storePlan) isSufficient(b ledger.Blob) bool {
	q := p.request
	if !q.Pool.IsZero() && b.Pool != q.Pool {
		return false
	}
	owner := q.account
	if q.sendsToOther() {
		owner = q.SendTo
	}
	return b.Certified != 0 && b.Storage.End >= p.end && (!b.Deletable || q.Deletable && b.Owner == owner && !q.needsOwnObject())
}

// usableChanges returns the changes that an object needs to fulfill the request. usable is false if
// it needs changes that the account cannot make.
func (p *storePlan) usableChanges(r ledger.Reader, b ledger.Blob) (c objectChanges, usable bool, err error) {
	q := p.request
	c, err = p.missingChanges(r, b)
	if refusedWith(err, ledger.CodeBadAttribute) { // there are too many on it already
		return c, false, nil
	}
	c.sendTo = ledger.Address{} // an existing object keeps its owner
	own := b.Owner == q.account && !b.Shared && !q.needsOwnObject() && !q.sendsToOther() && (b.Pool.IsZero() || !q.Share)
	return c, err == nil && (own || c.isEmpty()), err
}

// canExtend reports whether a certified object of the account may be extended to fulfill the
// request.
func (p *storePlan) canExtend(b ledger.Blob) bool {
	q := p.request
	return q.reusesResources() && b.Certified != 0 && b.Owner == q.account && !q.sendsToOther() && b.Deletable == q.Deletable && b.Pool.IsZero() && !b.Shared
}

// canResume reports whether an object is a registration that an earlier attempt of the account has
// left uncertified. To certify it costs less than a new registration.
func (p *storePlan) canResume(b ledger.Blob) bool {
	q := p.request
	return b.Certified == 0 && b.Owner == q.account && b.Deletable == q.Deletable && b.Pool == q.Pool &&
		(b.Storage.End >= p.end || q.Storage.IsZero())
}

// planCertification plans to certify a registered object, and to extend it if it ends too early.
func (p *storePlan) planCertification(r ledger.Reader, b ledger.Blob) (err error) {
	p.action, p.operation, p.object = certifyObject, ReusedRegistration, b
	if p.changes, err = p.missingChanges(r, b); p.changes.epochs > 0 {
		p.operation = ExtendedRegistration
	}
	return err
}

// missingChanges returns the changes that an object needs to fulfill the request.
func (p *storePlan) missingChanges(r ledger.Reader, b ledger.Blob) (c objectChanges, err error) {
	q := p.request
	if b.Storage.End < p.end && b.Pool.IsZero() && q.Storage.IsZero() {
		c.epochs = uint32(p.end - b.Storage.End)
	}
	c.share = q.Share && !b.Shared
	if q.sendsToOther() {
		c.sendTo = q.SendTo
	}
	if len(q.Attributes) == 0 || q.KeepAttributes && b.Certified != 0 {
		return c, nil
	}
	var have []ledger.Attribute
	if b.Attributes != ([32]byte{}) {
		if have, err = ledger.ReadAttributes(r, b.ID); err != nil {
			return c, err
		}
	}
	after, err := ledger.ChangeAttributes(have, ledger.SetAttributes{Set: q.Attributes})
	if err == nil && !slices.Equal(have, after) {
		c.attributes = q.Attributes
	}
	return c, err
}

// findStorage returns the smallest idle storage of the account that is large enough and lasts long
// enough. The result has a zero ID if there is none.
func (p *storePlan) findStorage(r ledger.Reader) (best ledger.Storage, err error) {
	now, count := p.net.System.Epoch, 0
	ledger.AscendOwned(r, p.request.account, ledger.KindStorage, committee.ObjectID{}, func(kind ledger.ObjectKind, id committee.ObjectID) bool {
		if kind != ledger.KindStorage {
			return false
		}
		var s ledger.Storage
		if s, err = ledger.ReadStorage(r, id); err != nil {
			return false
		}
		fits := s.Size >= p.request.encoded && s.Start <= now && s.End >= p.end
		if fits && (best.ID.IsZero() || s.Size < best.Size || s.Size == best.Size && s.End < best.End) {
			best = s
		}
		count++
		return count < maxStorages
	})
	return best, err
}

// registerIn plans to register a new object in the given storage or pool. If both have a zero ID,
// the plan buys storage.
func (p *storePlan) registerIn(storage ledger.Storage, pool ledger.Pool) {
	q := p.request
	m := ledger.RegisterBlob{BlobID: q.id, Root: q.root, Size: q.size, Deletable: q.Deletable, Storage: ledger.Object(storage.ID)}
	p.action = registerObject
	p.object = ledger.Blob{BlobID: q.id, Size: q.size, Deletable: q.Deletable, Storage: ledger.Storage{Size: q.encoded, End: p.end}, Pool: pool.ID}
	p.changes = objectChanges{attributes: q.Attributes, share: q.Share}
	if q.sendsToOther() {
		p.changes.sendTo = q.SendTo
	}
	made := q.newPool()
	switch {
	case !pool.ID.IsZero() || made >= 0:
		in := ledger.Object(pool.ID)
		if made >= 0 {
			in = ledger.Result(uint16(made))
		}
		p.operation = RegisteredInPool
		p.register = []ledger.Message{ledger.RegisterPooledBlob{
			Pool: in, BlobID: m.BlobID, Root: m.Root, Size: m.Size, Deletable: m.Deletable,
		}}
	case storage.ID.IsZero():
		p.operation = RegisteredFromScratch
		m.Storage = ledger.Result(0)
		p.register = []ledger.Message{ledger.ReserveStorage{Size: q.encoded, Epochs: p.epochsToBuy()}, m}
	case storage.Size > q.encoded: // what the blob does not need stays with the account
		p.operation = ReusedStorage
		p.register = []ledger.Message{ledger.SplitStorageBySize{Storage: m.Storage, Size: q.encoded}, m}
	default:
		p.operation = ReusedStorage
		p.register = []ledger.Message{m}
	}
}

// epochsToBuy returns how many epochs are bought for a new object.
func (p *storePlan) epochsToBuy() uint32 { return uint32(p.end - p.net.System.Epoch) }

// refusedWith reports whether an error is a refusal by the ledger with this code.
func refusedWith(err error, code ledger.Code) bool {
	var refusal *ledger.Error
	return errors.As(err, &refusal) && refusal.Code == code
}
