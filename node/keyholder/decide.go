package keyholder

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/access/releases"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/wire"
)

const (
	// maxStale is how old the last block of a node's ledger may be. A reader whom a policy no longer allows can get
	// keys from nodes that lag for at most as long.
	maxStale = 30 * time.Second
	// heightPatience is how long a node waits for the height that a reader has seen already.
	heightPatience = 2 * time.Second
)

// decideRequest checks a request, the cheap checks first, and answers it.
func (h *Holder) decideRequest(ctx context.Context, from p2p.PeerID, g *GenerationRequest) (*request.Answer, error) {
	r := &g.Request
	key := h.findKey(r.Key)
	if key == nil {
		return nil, h.refuseWithoutShares()
	}
	now := time.Now()
	if err := r.Check(h.cfg.Host.Network(), now); err != nil {
		return nil, wire.Errorf(wire.CodeInvalid, "%v", err)
	}
	if wait := h.limits.takeRequest(from, r, now); wait > 0 {
		return nil, busy(wait, "too many keys in a short time")
	}
	to, err := ibe.ParseRequestKey(r.To[:])
	if err != nil {
		return nil, wire.Errorf(wire.CodeInvalid, "%v", err)
	}
	if err := h.awaitHeight(ctx, r.MinHeight); err != nil {
		return nil, err
	}
	block := h.lastBlock()
	if now.Sub(block) > maxStale {
		return nil, wire.Errorf(wire.CodeLacking, "this node's ledger has no block since %s", block.UTC().Format(time.RFC3339))
	}
	a, shares, err := key.decideItems(ctx, g, block)
	if err != nil {
		return nil, err
	}
	for i, item := range r.Items {
		if a.Releases[i].Code != request.Released {
			continue
		}
		identity := policy.Identity(h.cfg.Host.Network(), item.Policy, item.Resource)
		if a.Releases[i].Parts, err = releaseParts(shares, identity, to); err != nil {
			return nil, err
		}
	}
	if h.cfg.Note != nil {
		if err := h.cfg.Note(ctx, r, a); err != nil {
			return nil, err
		}
	}
	copy(a.Signature[:], h.cfg.Identity.Sign(a.SignedBytes(r)))
	return a, nil
}

// decideItems asks the node's ledger about each item, and returns the shares with which to answer. If a reader has to
// announce a release and the ledger does not have that yet, decideItems waits for the next blocks for a moment.
func (h *heldKey) decideItems(ctx context.Context, g *GenerationRequest, block time.Time) (a *request.Answer, shares []ibe.Share, err error) {
	patience, cancel := context.WithTimeout(ctx, heightPatience)
	defer cancel()
	for {
		waits := false
		if err := h.view(ctx, func(state ledger.Reader, height uint64) error {
			a, waits = &request.Answer{Height: height, Releases: make([]request.Release, len(g.Request.Items))}, false
			t, err := ledger.ReadKeyTerm(state)
			if err != nil {
				return err
			}
			if shares, err = h.sharesFor(state, t, g.Generation, g.Request.MinHeight); err != nil {
				return err
			}
			for i, item := range g.Request.Items {
				a.Releases[i] = judgeItem(state, item, ledger.AddressOf(g.Request.Permit.Account[:]), block)
				if a.Releases[i].Code == request.Released && !isAnnounced(state, &g.Request, i) {
					a.Releases[i], waits = request.Release{Code: request.Denied, Reason: notAnnounced}, true
				}
			}
			return nil
		}); err != nil || !waits || h.cfg.Ledger.WaitHeight(patience, a.Height+1) != nil {
			return a, shares, err
		}
	}
}

// notAnnounced is why a node releases no key to programs that do not know strict policies.
const notAnnounced = "the policy's audit level is strict, and the ledger has no announcement of this release: use a release of floe that sends one"

// isAnnounced reports whether a ledger has all that it needs to know before an item's key is released.
func isAnnounced(state ledger.Reader, r *request.Request, item int) bool {
	id := r.Items[item].Policy
	if ledger.ReadAuditLevel(state, id) != ledger.LevelStrict {
		return true
	}
	found, ok := ledger.FindAnnouncedRelease(state, id, releases.NameOf(r.Hash(), item))
	return ok && found.Account == ledger.AddressOf(r.Permit.Account[:])
}

// awaitHeight waits a moment until the node's ledger has a height.
func (h *Holder) awaitHeight(ctx context.Context, height uint64) error {
	ctx, cancel := context.WithTimeout(ctx, heightPatience)
	defer cancel()
	if err := h.cfg.Ledger.WaitHeight(ctx, height); err != nil {
		return wire.Errorf(wire.CodeLacking, "this node's ledger is behind height %d", height)
	}
	return nil
}

// judgeItem asks the ledger whether an account may read an item at the time of a block.
func judgeItem(r ledger.Reader, item request.Item, reader ledger.Address, at time.Time) request.Release {
	refusal, err := ledger.ReadingRefusal(r, item.Policy, reader, item.Resource, uint64(at.UnixMilli())) //nolint:gosec // after 1970
	switch {
	case isNotFound(err):
		return request.Release{Code: request.Unknown, Reason: "the ledger has no such policy"}
	case err != nil:
		return request.Release{Code: request.Failed, Reason: "this node cannot read the policy"}
	case refusal != "":
		return request.Release{Code: request.Denied, Reason: refusal}
	case isOfFutureDay(item.Resource, at):
		return request.Release{Code: request.Denied, Reason: "it is of a day that has not begun"}
	}
	return request.Release{Code: request.Released}
}

// isOfFutureDay reports whether a resource names a day that has not begun. The node's clock counts, too, because the last
// block can be of yesterday when the first file of a day is stored.
func isOfFutureDay(resource policy.Resource, block time.Time) bool {
	begin, _, dated := resource.Day()
	now := max(block.UnixMilli(), time.Now().UnixMilli())
	return dated && begin > uint64(now) //nolint:gosec // after 1970
}

// releaseParts returns the parts of an identity's key from all seats of the node.
func releaseParts(shares []ibe.Share, identity []byte, to ibe.RequestKey) ([]request.Part, error) {
	released, err := ibe.ReleaseAll(rand.Reader, shares, identity, to)
	parts := make([]request.Part, len(released))
	for i, p := range released {
		parts[i] = request.Part{Seat: p.Seat, Key: p.Key.Bytes()}
	}
	return parts, err
}
