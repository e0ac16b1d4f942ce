package keyclient

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/floe-storage/floe/access/envelope"
	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/p2p"
)

// Account signs texts, as [ledgerrpc.Wallet] does. To read under a policy with the audit level strict, the account must also
// be a [Sender].
type Account interface {
	// SignText returns the account's public key, and its signature of a text.
	SignText(text string) (key [32]byte, signature [64]byte)
}

// Config configures a [Client].
type Config struct {
	Host    *p2p.Host        // required
	Ledger  ledgerrpc.Ledger // required
	Account Account          // the reader; nil for a client that only forwards requests of others
	// KeepKeys says that a file which the client has opened opens again without the network, also after the policy has
	// changed.
	KeepKeys bool
	// Lied gets what shows that a holder has sent a wrong part of a key. If somebody sends it to the ledger, the holder
	// loses stake, and everybody sees what the reader has opened. Nil: nobody needs it.
	Lied func(ledger.ReportKeyLie)
}

var errNoAccount = errors.New("keyclient: no account to read with")

// Client gets keys for an account.
type Client struct {
	cfg  Config
	kept keptKeys

	// mu guards the fields below.
	mu      sync.Mutex
	keys    map[[32]byte]*networkKey // by ID, and by currentID
	session *session                 // nil: none yet
}

// New returns a client. It need not be closed.
func New(cfg Config) (*Client, error) {
	if cfg.Host == nil || cfg.Ledger == nil {
		return nil, errors.New("keyclient: a host and a ledger are needed")
	}
	return &Client{cfg: cfg}, nil
}

// KeyResult is the key of one item, or the reason why there is none.
type KeyResult struct {
	Key ibe.IdentityKey
	Err error // [ErrDenied], [ErrUnavailable], or nil if there is a key
}

// Keys returns the keys of items, in the same order. Each has a key or a reason for itself. The error is about all of
// them: [ErrNoKey], or nobody answers for the ledger.
func (c *Client) Keys(ctx context.Context, items []request.Item) ([]KeyResult, error) {
	if c.cfg.Account == nil {
		return nil, errNoAccount
	}
	var out []KeyResult
	for chunk := range slices.Chunk(items, request.MaxItems) {
		keys, err := c.fetchKeys(ctx, currentID, chunk, untilDecided)
		if err != nil {
			return nil, err
		}
		out = append(out, keys...)
	}
	return out, nil
}

// fetchKeys gets the keys of as many items as one request may have.
func (c *Client) fetchKeys(ctx context.Context, id [32]byte, items []request.Item, until goal) ([]KeyResult, error) {
	k, err := c.networkKey(ctx, id)
	if err != nil {
		return nil, err
	}
	requester, err := ibe.NewRequester(rand.Reader)
	if err != nil {
		return nil, err
	}
	r, strict, err := c.newRequest(ctx, k, items, requester)
	if err == nil && strict && !k.isLost() {
		err = c.announceReleases(ctx, r)
	}
	if err != nil {
		return nil, err
	}
	found, err := c.collect(ctx, r, until)
	if err != nil {
		return nil, err
	}
	for _, lie := range found.Lies {
		if c.cfg.Lied != nil {
			c.cfg.Lied(lie)
		}
	}
	out := make([]KeyResult, len(items))
	for i, result := range found.Results {
		if out[i].Err = result.Err; result.Err == nil {
			out[i].Key = requester.Open(result.Key)
		}
	}
	return out, nil
}

// newRequest returns a signed request. Nodes decide about it by a ledger that is at least as new as the one that this
// client has seen. strict reports whether the client must announce some of the releases.
func (c *Client) newRequest(ctx context.Context, k *networkKey, items []request.Item, requester ibe.Requester) (r *request.Request, strict bool, err error) {
	var policies []policy.ID
	for _, item := range items {
		if !slices.Contains(policies, item.Policy) {
			policies = append(policies, item.Policy)
		}
	}
	s, err := c.sessionFor(policies)
	if err != nil {
		return nil, false, err
	}
	r = &request.Request{
		Permit: s.permit, Key: k.id, Items: items, To: requester.Key.Bytes(),
		Issued: uint64(time.Now().UnixMilli()),
	} //nolint:gosec // after 1970
	if err := ledgerrpc.ViewAhead(ctx, c.cfg.Ledger, ledger.AuditLevelWants(policies...), func(state ledger.Reader, height uint64) error {
		r.MinHeight = height
		strict = slices.ContainsFunc(policies, func(id policy.ID) bool { return ledger.ReadAuditLevel(state, id) == ledger.LevelStrict })
		return nil
	}); err != nil {
		return nil, false, err
	}
	if _, err := rand.Read(r.Nonce[:]); err != nil {
		return nil, false, err
	}
	r.Sign(s.key)
	return r, strict, nil
}

// Recipient returns the age recipient that encrypts a file to the readers whom a policy allows. If the network has no key
// yet, the error is [ErrNoKey].
func (c *Client) Recipient(ctx context.Context, item request.Item) (*envelope.Recipient, error) {
	k, err := c.currentKey(ctx)
	if err != nil {
		return nil, err
	}
	return &envelope.Recipient{Network: c.cfg.Host.Network(), Item: item, Key: k.points.Public()}, nil
}

// Identity returns the age identity that opens the files that the account may read. It asks the network while ctx lasts.
func (c *Client) Identity(ctx context.Context) *envelope.Identity {
	return &envelope.Identity{Derive: func(l envelope.Lock) (ibe.PublicKey, ibe.IdentityKey, error) {
		return c.deriveKey(ctx, l, untilDecided)
	}}
}

func (c *Client) deriveKey(ctx context.Context, l envelope.Lock, until goal) (public ibe.PublicKey, key ibe.IdentityKey, err error) {
	if own := c.cfg.Host.Network(); l.Network != own {
		return public, key, fmt.Errorf("%w: it is for network %q, and this is %q", ErrDenied, l.Network, own)
	}
	k, err := c.networkKey(ctx, l.Key)
	if errors.Is(err, envelope.ErrNoSuchKey) || err == nil && k.id != l.Key {
		return public, key, fmt.Errorf("%w: %w", ErrDenied, envelope.ErrNoSuchKey)
	}
	if err != nil {
		return public, key, err
	}
	if c.cfg.Account == nil {
		return public, key, errNoAccount
	}
	public = k.points.Public()
	fetch := func() (ibe.IdentityKey, error) {
		keys, err := c.fetchKeys(ctx, k.id, []request.Item{l.Item}, until)
		if err != nil {
			return ibe.IdentityKey{}, err
		}
		return keys[0].Key, keys[0].Err
	}
	if c.cfg.KeepKeys {
		key, err = c.kept.getOrFetch(keptName{l.Key, l.Item}, fetch)
	} else {
		key, err = fetch()
	}
	if errors.Is(err, ErrDenied) {
		err = fmt.Errorf("%w (policy 0x%x, decided by the nodes that hold the network's key)", err, l.Item.Policy)
	}
	return public, key, err
}
