package keyclient

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/floe-storage/floe/access/envelope"
	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/p2p"
)

var (
	// ErrNoKey says that the network has no key for readers yet. Its nodes make one within minutes after the first policy,
	// and after a key was retired.
	ErrNoKey = errors.New("keyclient: the network has no key for readers yet")
	// ErrKeyLost says that too few holders have their shares of a key. It is an [ErrUnavailable], too.
	ErrKeyLost = fmt.Errorf("%w: the others have lost their shares", ErrUnavailable)
)

// keyLife is how long the client uses the holders without reading them again.
const keyLife = time.Minute

// networkKey is one of the network's keys, as the ledger has it.
type networkKey struct {
	id     [32]byte // request.KeyID
	record ledger.NetworkKey
	term   ledger.KeyTerm
	points ibe.NetworkKey
	seats  int
	read   time.Time
}

// currentID stands for the ID of the key under which files are encrypted now.
var currentID [32]byte

// networkKey returns the key with an ID, which may be retired. Errors: [ErrNoKey] and envelope.ErrNoSuchKey.
func (c *Client) networkKey(ctx context.Context, id [32]byte) (*networkKey, error) {
	c.mu.Lock()
	k := c.keys[id]
	c.mu.Unlock()
	if k != nil && time.Since(k.read) < keyLife {
		return k, nil
	}
	return c.readNetworkKey(ctx, id)
}

// readerOfKey returns a state in which the key with an ID seems to be the current one.
func readerOfKey(r ledger.Reader, id [32]byte) (ledger.Reader, error) {
	current, err := ledger.ReadNetworkKey(r)
	if refusal, ok := errors.AsType[*ledger.Error](err); ok && refusal.Code == ledger.CodeNotFound {
		err = ErrNoKey
	} else if err != nil {
		return nil, err
	}
	if id == currentID || err == nil && idOf(current) == id {
		return r, err
	}
	if number, ok := ledger.FindRetiredKey(r, id); ok {
		return ledger.KeyReader(r, number), nil
	}
	return nil, cmp.Or(err, envelope.ErrNoSuchKey)
}

// idOf returns the request.KeyID of a key without parsing its points.
func idOf(k ledger.NetworkKey) [32]byte {
	const publicSize = 96 // of the first point
	return sha256.Sum256(k.Points[:min(len(k.Points), publicSize)])
}

// readNetworkKey reads a key and its present holders from the ledger.
func (c *Client) readNetworkKey(ctx context.Context, id [32]byte) (*networkKey, error) {
	k := &networkKey{read: time.Now()}
	if err := c.cfg.Ledger.View(ctx, func(r ledger.Reader, _ uint64) error {
		r, err := readerOfKey(r, id)
		if err != nil {
			return err
		}
		if k.record, err = ledger.ReadNetworkKey(r); err != nil {
			return err
		}
		if k.term, err = ledger.ReadKeyTerm(r); err != nil {
			return err
		}
		for _, h := range k.record.Holders { // a node may have left
			if n, err := ledger.ReadNode(r, h.Node); err == nil {
				c.cfg.Host.AddAddrs(h.Peer, n.Addrs)
			}
		}
		return nil
	}); err != nil {
		return nil, err
	}
	var err error
	if k.points, err = ibe.ParseNetworkKey(k.record.Points); err != nil {
		return nil, fmt.Errorf("the network's key: %w", err)
	}
	k.id = idOf(k.record)
	for _, h := range k.record.Holders {
		k.seats += int(h.Seats)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.keys == nil {
		c.keys = map[[32]byte]*networkKey{}
	}
	c.keys[id], c.keys[k.id] = k, k
	return k, nil
}

// currentKey returns the key under which files are encrypted now. It asks the ledger each time, because the key may have
// been retired a moment ago. If there is none, the error is [ErrNoKey].
func (c *Client) currentKey(ctx context.Context) (*networkKey, error) {
	began := time.Now()
	k, err := c.networkKey(ctx, currentID)
	if err != nil || !k.read.Before(began) {
		return k, err
	}
	isCurrent := false
	if err := c.cfg.Ledger.View(ctx, func(r ledger.Reader, _ uint64) error {
		record, err := ledger.ReadNetworkKey(r)
		isCurrent = err == nil && idOf(record) == k.id
		return nil
	}); err != nil || isCurrent {
		return k, err
	}
	return c.readNetworkKey(ctx, currentID)
}

// NetworkKeyWithID returns the network's key with a request.KeyID, also if it is retired. It returns false if the network
// has none.
func (c *Client) NetworkKeyWithID(ctx context.Context, id [32]byte) (ibe.NetworkKey, bool, error) {
	k, err := c.networkKey(ctx, id)
	if errors.Is(err, envelope.ErrNoSuchKey) || errors.Is(err, ErrNoKey) {
		return ibe.NetworkKey{}, false, nil
	}
	if err != nil {
		return ibe.NetworkKey{}, false, err
	}
	return k.points, k.id == id, nil
}

// NetworkKey returns the key under which files are encrypted. If there is none yet, the error is [ErrNoKey].
func (c *Client) NetworkKey(ctx context.Context) (ibe.NetworkKey, error) {
	k, err := c.currentKey(ctx)
	if err != nil {
		return ibe.NetworkKey{}, err
	}
	return k.points, nil
}

// Holders returns the peers that hold the network's key, and how many of their seats are needed.
func (c *Client) Holders(ctx context.Context) (peers []p2p.PeerID, threshold int, err error) {
	k, err := c.networkKey(ctx, currentID)
	if err != nil {
		return nil, 0, err
	}
	for _, h := range k.record.Holders {
		peers = append(peers, h.Peer)
	}
	return peers, k.points.Threshold(), nil
}

// activeHolders returns the places of the holders that have confirmed their shares.
func (k *networkKey) activeHolders() []int {
	var out []int
	for i, h := range k.record.Holders {
		if h.Active {
			out = append(out, i)
		}
	}
	return out
}

// seatsOf returns the number of seats of some holders.
func (k *networkKey) seatsOf(holders []int) (seats int) {
	for _, i := range holders {
		seats += int(k.record.Holders[i].Seats)
	}
	return seats
}

// isLost reports whether too few holders have their shares.
func (k *networkKey) isLost() bool { return k.seatsOf(k.activeHolders()) < k.points.Threshold() }

// firstSeat returns the first seat of a holder.
func (k *networkKey) firstSeat(holder int) uint16 {
	seat := uint16(1)
	for _, h := range k.record.Holders[:holder] {
		seat += h.Seats
	}
	return seat
}

// holderOf returns the holder of a seat.
func (k *networkKey) holderOf(seat uint16) int {
	for i := range k.record.Holders {
		if seat < k.firstSeat(i)+k.record.Holders[i].Seats {
			return i
		}
	}
	return len(k.record.Holders) - 1
}
