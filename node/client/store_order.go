package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/node/orders"
	"github.com/floe-storage/floe/p2p/tracing"
)

const (
	// orderBytes is how many bytes of blobs an order has at most. With more, the upload takes so long
	// that it costs nothing to register first.
	orderBytes = 8 << 20
	// orderLifetime is how many blocks an order lasts. It is less than the most, because the ledger of
	// a node may be behind.
	orderLifetime = ledger.MaxOrderLifetime * 2 / 3
	// orderPause is how long the client registers its blobs first after nodes have refused an order.
	orderPause = 30 * time.Second
)

// errOrderRefused says that so many nodes refuse an order that no quorum is possible.
var errOrderRefused = errors.New("client: the nodes take no order")

// orderPauses remembers when nodes have refused an order.
type orderPauses struct {
	mu    sync.Mutex // mu guards the field below.
	until time.Time
}

func (p *orderPauses) beginPause() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.until = time.Now().Add(orderPause)
}

func (p *orderPauses) isOver() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Now().After(p.until)
}

// blobOrder is an order for the new blobs of a group. Nodes take their slivers before the blobs are
// registered. So one transaction is enough.
type blobOrder struct {
	ledger.SignedOrder
	numbers map[*storeRun]uint32 // of the blobs in the order
	next    uint32               // number of the blob after the last one that was registered
}

// isOrdered reports whether nodes take the blob of a plan before it is registered.
func (p *storePlan) isOrdered() bool { return p.action == registerObject && p.ordered }

// canOrder reports whether nodes may take the blobs of the group before they are registered.
func (g storeGroup) canOrder() bool {
	size, messages := uint64(0), len(g[0].opt.Before)
	for _, s := range g {
		if s.plan.action == registerObject && !s.plan.isOrdered() {
			return false
		}
		size += s.result.Size
		messages += len(s.plan.register) + len(s.plan.certificationMessages(ledger.Ref{}, committee.Certificate{}))
	}
	return size <= orderBytes && messages < ledger.MaxMessages && g[0].client.orders.isOver()
}

// storeByOrder uploads the blobs of the group for an order, and registers and certifies them with
// one transaction. It returns false if the blobs must be registered first.
func (g storeGroup) storeByOrder(ctx context.Context) bool {
	order := g.newOrder()
	if !g.uploadForOrder(ctx, &order.SignedOrder) {
		g[0].client.orders.beginPause()
		g.forgetObjects()
		return false
	}
	confirmed := g.filterByError(func(err error) bool { return err == nil })
	g.filterByError(func(err error) bool { return err != nil }).forgetObjects()
	if len(confirmed) == 0 {
		return true
	}
	confirmed.fulfillOrder(ctx, order)
	late := g.filterByError(func(err error) bool {
		return refusedWith(err, ledger.CodeOrderExpired) || refusedWith(err, ledger.CodeOrderUsed)
	})
	return len(late) < len(g)
}

// newOrder signs an order for the new blobs of the group.
func (g storeGroup) newOrder() *blobOrder {
	wallet := g[0].client.wallet
	o := g.numberBlobs()
	o.ChainID, o.Order = g[0].net.Params.ChainID, ledger.Order{Salt: rand.Uint64(), Expiry: g[0].net.Height + orderLifetime}
	for s, n := range o.numbers {
		s.expectObject(o.Object(wallet.Address(), n))
	}
	wallet.SignOrder(&o.SignedOrder)
	return o
}

// numberBlobs returns an order for the new blobs of the group that has no terms yet.
func (g storeGroup) numberBlobs() *blobOrder {
	o := &blobOrder{numbers: make(map[*storeRun]uint32, len(g))}
	for _, s := range g {
		if s.plan.action == registerObject {
			o.numbers[s] = uint32(len(o.Blobs))
			o.Blobs = append(o.Blobs, ledger.OrderedBlob{ID: s.result.BlobID, Size: s.result.Size})
		}
	}
	return o
}

// messagesBefore returns the messages that must come before the registration of a blob, so that its
// object gets the ordered ID.
func (o *blobOrder) messagesBefore(s *storeRun) (messages []ledger.Message) {
	if n := o.numbers[s]; n == 0 || n != o.next {
		messages = append(messages, ledger.FulfillOrder{Order: o.Order, First: n})
	}
	o.next = o.numbers[s] + 1
	return messages
}

// forgetObjects forgets the objects that an order would have made.
func (g storeGroup) forgetObjects() {
	for _, s := range g {
		if s.plan.action == registerObject {
			s.object, s.end, s.anew = ledger.Blob{}, 0, false
		}
	}
}

// uploadForOrder places an order with all nodes, and uploads the blobs at the same time. It returns
// false if so many nodes refuse the order that no quorum is possible.
func (g storeGroup) uploadForOrder(ctx context.Context, order *ledger.SignedOrder) bool {
	client, members := g[0].client, g[0].net.Committee
	placing, stop := context.WithCancel(ctx)
	defer stop()
	uploading, refuse := context.WithCancelCause(ctx)
	defer refuse(nil)
	var mu sync.Mutex // guards left
	left := committee.Weight(members.Shards())
	for _, m := range members.Members() {
		go func() { // ends with the answer, or when enough nodes have confirmed
			if orders.Place(placing, client.host, m.NetworkKey, order) == nil || placing.Err() != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			if left -= m.Weight(); !committee.Quorum(left, members.Shards()) {
				refuse(errOrderRefused)
			}
		}()
	}
	g.collectCertificates(uploading)
	return !errors.Is(context.Cause(uploading), errOrderRefused)
}

// orderMessages returns the messages that register and certify the blobs of the group. made has, for
// each blob, the index of the message that makes its object, or -1 if the object exists.
func (g storeGroup) orderMessages(order *blobOrder, certificate func(s *storeRun) committee.Certificate) (messages []ledger.Message, made []int) {
	messages, made = g.registrationMessages(order)
	for i, s := range g {
		object := ledger.Object(s.object.ID)
		if made[i] >= 0 {
			object = ledger.Result(uint16(made[i]))
		}
		messages = append(messages, s.plan.certificationMessages(object, certificate(s))...)
	}
	return messages, made
}

// fulfillOrder registers and certifies the blobs with one transaction, and adds the costs.
func (g storeGroup) fulfillOrder(ctx context.Context, order *blobOrder) {
	messages, made := g.orderMessages(order, func(s *storeRun) committee.Certificate { return s.cert })
	for _, s := range g {
		s.opt.Progress(Progress{Step: StepCertify})
	}
	if len(g) == 1 {
		defer g[0].uploaded()
	}
	note, ended := g.registrationHooks()
	began := time.Now()
	var p *ledgerrpc.Pending
	var sent ledgerrpc.Sent
	var blobs []ledger.Blob
	err := tracing.Do(ctx, string(StepCertify), func(ctx context.Context) error {
		return g[0].whileRoom(ctx, func(ctx context.Context) (err error) {
			if p, err = g[0].client.wallet.Begin(ctx, g[0].guardNonce(note), messages...); err == nil {
				sent, err = p.Wait(ctx)
			}
			return err
		})
	})
	ended(err)
	if p == nil { // nothing was sent
		g.forgetObjects()
		g.failRegistration(err)
		return
	}
	var unread error
	if err == nil {
		blobs, unread = g.readCertified(ctx, sent)
	}
	fees := divideEvenly(sent.Fee, len(g))
	for i, s := range g {
		s.result.Times.Certify += time.Since(began)
		switch {
		case made[i] >= 0:
			s.settleRegistration(txOutcome{sent, err}, made[i], fees())
		case err != nil:
			s.spent += int64(fees())
			s.err = fmt.Errorf("certify blob %v: %w", s.result.BlobID, markUnavailable(err))
		}
		if s.err == nil {
			s.err = unread
		}
		if s.err == nil {
			s.settleCertification(blobs[i])
		}
	}
}
