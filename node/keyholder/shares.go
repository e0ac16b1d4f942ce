package keyholder

import (
	"context"
	"slices"
	"time"

	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/p2p/wire"
)

const (
	// grace is how long former holders go on answering after new ones have taken over.
	grace = 15 * time.Second
	// oldView is for how long readers that do not name a generation may still count on the former holders.
	oldView = time.Minute
)

// heldShares are a node's shares of one generation.
type heldShares struct {
	id      [32]byte // request.KeyID of the network's key
	key     ibe.NetworkKey
	shares  []ibe.Share
	attempt uint32 // of the ceremony or resharing
}

// keepShares keeps the shares of a generation in memory.
func (h *heldKey) keepShares(ctx context.Context, k ibe.NetworkKey, shares []ibe.Share, generation, attempt uint32) {
	h.cfg.Logger.InfoContext(ctx, "this node holds a part of the key for readers", "key", h.number, "seats", len(shares), "generation", generation)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.awaitsProofs = false
	h.held[generation] = heldShares{request.KeyID(k.Public()), k, shares, attempt}
}

// hasShares reports whether the node has its shares from an attempt to make a generation.
func (h *heldKey) hasShares(generation, attempt uint32) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	held, ok := h.held[generation]
	return ok && held.attempt == attempt
}

func (h *heldKey) sharesOfGeneration(generation uint32) []ibe.Share {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.held[generation].shares
}

// keyOfGeneration returns the network's key as a generation has it. It returns false if the node has no shares of it.
func (h *heldKey) keyOfGeneration(generation uint32) (ibe.NetworkKey, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	held, ok := h.held[generation]
	return held.key, ok
}

// dropShares forgets the shares of all generations before the given one.
func (h *heldKey) dropShares(before uint32) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for generation := range h.held {
		if generation < before {
			delete(h.held, generation)
		}
	}
}

// switchGeneration records which generation of holders answers readers.
func (h *heldKey) switchGeneration(t ledger.KeyTerm) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.serving = t.Generation
}

// Seats returns how many shares of the network's current key the node can use.
func (h *Holder) Seats() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.keys) == 0 {
		return 0
	}
	k := h.keys[len(h.keys)-1]
	return len(k.held[k.serving].shares)
}

// inGrace reports whether former holders still answer.
func (h *heldKey) inGrace(t ledger.KeyTerm) bool {
	return h.lastBlock().Before(time.UnixMilli(int64(t.Time)).Add(grace)) //nolint:gosec // of a valid block: below 2^63
}

// findKey returns the node's part in the key with a request.KeyID, or nil if it has no shares of it.
func (h *Holder) findKey(id [32]byte) *heldKey {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, k := range slices.Backward(h.keys) {
		for _, held := range k.held {
			if held.id == id {
				return k
			}
		}
	}
	return nil
}

// refuseWithoutShares returns the answer of a node that lacks the shares for a request. Readers wait if it may be about to
// compute them.
func (h *Holder) refuseWithoutShares() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.isIdle || time.Since(h.blockAt) > maxStale {
		return busy(stepPause, "this node has no part of that key yet")
	}
	return wire.Errorf(wire.CodeNotFound, "this node has no part of that key")
}

// sharesFor returns the shares with which the node answers a reader that counts on the holders of a generation. 0 means
// that the reader does not say. Then it is an older program, which may have read the holders a while ago. It can use the new
// shares all the same if they are of the seats that the node had before.
func (h *heldKey) sharesFor(state ledger.Reader, t ledger.KeyTerm, generation uint32, minHeight uint64) ([]ibe.Share, error) {
	if generation == 0 {
		changed := time.UnixMilli(int64(t.Time)) //nolint:gosec // of a valid block: below 2^63
		if wait := changed.Add(oldView).Sub(h.lastBlock()); t.Generation > 1 && minHeight >= t.Height && wait > 0 && !h.keepsSeats(state, t) {
			return nil, busy(wait, "the network's key has new holders")
		}
		if generation = t.Generation; minHeight < t.Height {
			generation--
		}
	}
	former := generation+1 == t.Generation && h.inGrace(t)
	if shares := h.sharesOfGeneration(generation); len(shares) > 0 && (generation == t.Generation || former) {
		return shares, nil
	}
	if generation == t.Generation {
		return nil, h.refuseWithoutShares()
	}
	return nil, wire.Errorf(wire.CodeNotFound, "this node has no part of that key now")
}

// keepsSeats reports whether the node has the same seats as before the key was last passed on.
func (h *heldKey) keepsSeats(state ledger.Reader, t ledger.KeyTerm) bool {
	before, err := ledger.ReadKeyOf(state, t.Generation-1)
	if err != nil {
		return false
	}
	now, err := ledger.ReadNetworkKey(state)
	return err == nil && ledger.KeepsSeats(before, now, h.cfg.Self)
}
