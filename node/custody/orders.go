package custody

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/shard"
)

const (
	// accountOrders is how many bytes of an account the node keeps for orders that are not fulfilled yet. What an account
	// has ordered and not paid for counts until the epoch ends. An account without an allowance registers its blobs first.
	accountOrders = 64 << 20
	// allOrders is the same for all accounts together.
	allOrders = 512 << 20
)

// These errors say why the node takes no slivers for an order. The writer must register the blobs first.
var (
	// ErrOrder says that an order is not valid here and now.
	ErrOrder = errors.New("custody: the order is not valid")
	// ErrManyOrders says that too much is ordered and not paid for.
	ErrManyOrders = errors.New("custody: too much is ordered and not paid for")
)

// orderBook has the orders for which the node takes slivers before the ledger knows the blobs. An order is a claim
// until it expires, or a certified object of the blob is deleted: until then, the node's confirmations can certify it.
// The book is lost when the node stops; see [lostOrders].
type orderBook struct {
	// mu guards the fields below.
	mu      sync.Mutex
	blobs   map[shard.BlobID]map[committee.ObjectID]*orderedBlob // orders with the same salt name the same objects
	open    map[ledger.Address]openOrders
	bytes   uint64 // of all orders that are not fulfilled
	epoch   committee.Epoch
	arrived chan struct{} // closed when the next order comes
}

// orderedBlob is a blob that an account has ordered.
type orderedBlob struct {
	size    uint64 // of the blob, as the account says
	account ledger.Address
	expiry  uint64 // height
	bytes   uint64 // that this node stores
	price   uint64 // FROST for writing, with the deposit
	settled bool   // the ledger has the object, or the order is over
}

// openOrders is what an account has ordered and not paid for.
type openOrders struct {
	bytes  uint64 // that this node stores
	price  uint64 // FROST
	unpaid uint64 // bytes of orders that have expired in this epoch
}

func newOrderBook() *orderBook {
	return &orderBook{
		blobs: map[shard.BlobID]map[committee.ObjectID]*orderedBlob{}, open: map[ledger.Address]openOrders{},
		arrived: make(chan struct{}),
	}
}

// TakeOrder makes the node accept uploads for an order until the order expires. The account must be able to pay for
// everything that it has ordered here. Errors: [ErrOrder], [ErrManyOrders].
func (c *Custody) TakeOrder(ctx context.Context, order *ledger.SignedOrder) error {
	if len(order.Blobs) == 0 || !order.Verify() {
		return ErrOrder
	}
	var blobs []*orderedBlob
	var balance uint64
	var epoch committee.Epoch
	account := order.Account()
	if err := c.chain.Ledger.View(ctx, func(r ledger.Reader, height uint64) error {
		params, err := ledger.ReadParams(r)
		if err != nil {
			return err
		}
		system, err := ledger.ReadSystem(r)
		if err != nil {
			return err
		}
		if !system.TakesOrders() || order.ChainID != params.ChainID || order.Expiry <= height || order.Expiry-height > ledger.MaxOrderLifetime {
			return ErrOrder
		}
		sender, err := ledger.ReadAccount(r, account)
		if err != nil {
			return err
		}
		balance, epoch = sender.Balance, system.Epoch
		blobs, err = c.priceOrder(order, params)
		return err
	}); err != nil {
		return err
	}
	return c.orders.addOrder(order, account, blobs, balance, epoch)
}

// priceOrder returns the blobs of an order with what they cost the account and this node.
func (c *Custody) priceOrder(order *ledger.SignedOrder, params ledger.Params) ([]*orderedBlob, error) {
	members := c.chain.Committee()
	if members == nil {
		return nil, ErrOrder
	}
	out := make([]*orderedBlob, len(order.Blobs))
	for i, b := range order.Blobs {
		encoded, err := members.Params().EncodedSize(b.Size)
		if err != nil {
			return nil, ErrOrder
		}
		writing, err := params.WriteCost(encoded)
		if err != nil {
			return nil, ErrOrder
		}
		deposit, err := params.Deposit(encoded)
		if err != nil {
			return nil, ErrOrder
		}
		out[i] = &orderedBlob{
			size: b.Size, account: order.Account(), expiry: order.Expiry, bytes: encoded / uint64(len(members.Members())), price: writing + deposit,
		}
	}
	return out, nil
}

// addOrder adds an order, unless the account would have too many.
func (b *orderBook) addOrder(order *ledger.SignedOrder, account ledger.Address, blobs []*orderedBlob, balance uint64, epoch committee.Epoch) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if epoch > b.epoch {
		b.epoch = epoch
		b.forgiveUnpaid()
	}
	var added []uint32 // the places of the blobs that the book lacks
	var bytes, price uint64
	for i, o := range blobs {
		if b.blobs[order.Blobs[i].ID][order.Object(account, uint32(i))] == nil {
			added, bytes, price = append(added, uint32(i)), bytes+o.bytes, price+o.price
		}
	}
	if len(added) == 0 {
		return nil // it was sent again
	}
	open := b.open[account]
	if open.price+price > balance || open.bytes+open.unpaid+bytes > accountOrders || b.bytes+bytes > allOrders {
		return ErrManyOrders
	}
	open.bytes, open.price, b.bytes = open.bytes+bytes, open.price+price, b.bytes+bytes
	b.open[account] = open
	for _, i := range added {
		id := order.Blobs[i].ID
		if b.blobs[id] == nil {
			b.blobs[id] = map[committee.ObjectID]*orderedBlob{}
		}
		b.blobs[id][order.Object(account, i)] = blobs[i]
	}
	close(b.arrived)
	b.arrived = make(chan struct{})
	return nil
}

// forgiveUnpaid gives all accounts a new allowance. The caller holds mu.
func (b *orderBook) forgiveUnpaid() {
	for account, open := range b.open {
		if open.unpaid = 0; open == (openOrders{}) {
			delete(b.open, account)
		} else {
			b.open[account] = open
		}
	}
}

// settleBlob stops counting a blob as ordered and not paid for. The caller holds mu.
func (b *orderBook) settleBlob(o *orderedBlob, paid bool) {
	if o.settled {
		return
	}
	o.settled = true
	open := b.open[o.account]
	open.bytes, open.price, b.bytes = open.bytes-o.bytes, open.price-o.price, b.bytes-o.bytes
	if !paid {
		open.unpaid += o.bytes
	}
	if open == (openOrders{}) {
		delete(b.open, o.account)
	} else {
		b.open[o.account] = open
	}
}

// orderedSize returns the size that a living order names for a blob under the ID of an object.
func (b *orderBook) orderedSize(id shard.BlobID, object committee.ObjectID) (size uint64, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if o := b.blobs[id][object]; o != nil {
		return o.size, true
	}
	return 0, false
}

// orderedSizes returns the sizes that living orders name for a blob.
func (b *orderBook) orderedSizes(id shard.BlobID) (sizes []uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, o := range b.blobs[id] {
		sizes = append(sizes, o.size)
	}
	return sizes
}

// hasOtherSize reports whether the node knows that a blob has none of the given sizes. An order with a wrong size is no
// claim: its account has been charged for another number of bytes.
func (c *Custody) hasOtherSize(id shard.BlobID, sizes ...uint64) bool {
	md, err := c.store.Metadata(id)
	return err == nil && !slices.Contains(sizes, md.Size)
}

// isOrdered reports whether a living order calls for a blob.
func (c *Custody) isOrdered(id shard.BlobID) bool {
	sizes := c.orders.orderedSizes(id)
	return len(sizes) > 0 && !c.hasOtherSize(id, sizes...)
}

// CheckOrderedSize returns [ErrOrder] if a blob was ordered with another size than it has. Call it with the size from verified
// metadata, before anything is stored.
func (c *Custody) CheckOrderedSize(id shard.BlobID, p committee.Persistence, size uint64) error {
	if ordered, ok := c.orders.orderedSize(id, p.Object); ok && ordered != size {
		return ErrOrder
	}
	return nil
}

// nextArrival returns a channel that is closed when the next order comes.
func (b *orderBook) nextArrival() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.arrived
}

// NotePaid tells the custody that the ledger has an object of a blob. If that blob was ordered, it is paid for now.
func (c *Custody) NotePaid(id shard.BlobID, object committee.ObjectID) {
	b := c.orders
	b.mu.Lock()
	defer b.mu.Unlock()
	if o := b.blobs[id][object]; o != nil {
		b.settleBlob(o, true)
	}
}

// NoteRegistered is [Custody.NotePaid] for whatever blob was ordered under the ID of an object.
//
// Deprecated: Use NotePaid. An account can register a smaller blob than it has ordered.
func (c *Custody) NoteRegistered(object committee.ObjectID) {
	b := c.orders
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, objects := range b.blobs {
		if o := objects[object]; o != nil {
			b.settleBlob(o, true)
		}
	}
}

// CancelOrders ends the orders for a blob after one of its certified objects was deleted.
func (c *Custody) CancelOrders(id shard.BlobID) {
	b := c.orders
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, o := range b.blobs[id] {
		b.settleBlob(o, false)
	}
	delete(b.blobs, id)
}

// ExpireOrders ends the orders that no block after the given height can fulfill. It returns their blobs, which may have
// no claim any more.
func (c *Custody) ExpireOrders(height uint64) []shard.BlobID {
	ended := c.lost.takeSpared(height)
	b := c.orders
	b.mu.Lock()
	defer b.mu.Unlock()
	for id, objects := range b.blobs {
		for object, o := range objects {
			if o.expiry > height {
				continue
			}
			b.settleBlob(o, false)
			delete(objects, object)
			ended = append(ended, id)
		}
		if len(objects) == 0 {
			delete(b.blobs, id)
		}
	}
	return ended
}
