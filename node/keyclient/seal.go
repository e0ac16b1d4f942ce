package keyclient

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"time"

	"filippo.io/age"

	"github.com/floe-storage/floe/access/envelope"
	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/committee"
)

// ErrNobody says that nobody could ever open a file under a policy.
var ErrNobody = errors.New("keyclient: nobody can satisfy the policy's rule")

// Sealer encrypts files for the readers whom a policy allows. All files of a sealer have the same key of the network, so
// readers need to ask for it only once. It is safe for concurrent use.
type Sealer struct {
	to      *envelope.Recipient
	owner   *age.X25519Identity
	network age.Identity // opens files as a reader does; nil if the policy does not allow the client's account

	lastLoss string // see policyView.lastLoss
}

// NewSealer returns a sealer. owner can open the files, too, even if the network or the policy is gone. If the policy
// allows the client's account to read, the sealer checks that the network opens each file; otherwise, that enough
// holders have their shares. Errors: [ErrNobody], [ErrNoKey], [ErrUnavailable],
// and a *ledger.Error with CodeNotFound if there is no such policy.
func (c *Client) NewSealer(ctx context.Context, id committee.ObjectID, owner *age.X25519Identity) (*Sealer, error) {
	return c.newSealer(ctx, id, owner, withinSealer)
}

// NewSharedSealer is [Client.NewSealer] for many files that are stored at different times. The files of an owner and a day
// have the same key of the network, until somebody stops being a reader. Make a new sealer for each change that you store.
func (c *Client) NewSharedSealer(ctx context.Context, id committee.ObjectID, owner *age.X25519Identity) (*Sealer, error) {
	return c.newSealer(ctx, id, owner, withinOwner)
}

// NewDailySealer is [Client.NewSealer] with the same key of the network for all files of a day. So a revoked reader can open
// what is stored until the day ends, which [Client.NewSharedSealer] prevents.
func (c *Client) NewDailySealer(ctx context.Context, id committee.ObjectID, owner *age.X25519Identity) (*Sealer, error) {
	return c.newSealer(ctx, id, owner, withinDay)
}

func (c *Client) newSealer(ctx context.Context, id committee.ObjectID, owner *age.X25519Identity, sharing keySharing) (*Sealer, error) {
	view, err := c.viewPolicy(ctx, id)
	if err != nil {
		return nil, err
	}
	resource, err := view.newResource(owner, sharing)
	if err != nil {
		return nil, err
	}
	if !view.rule.Possible(view.now, resource) {
		return nil, fmt.Errorf("%w: policy %v", ErrNobody, id)
	}
	to, err := c.Recipient(ctx, request.Item{Policy: id, Resource: resource})
	if err != nil {
		return nil, err
	}
	s := &Sealer{to: to, owner: owner, lastLoss: view.lastLoss()}
	public, key, err := c.deriveKey(ctx, envelope.Lock{Network: to.Network, Item: to.Item, Key: request.KeyID(to.Key)}, untilQuorum)
	if errors.Is(err, ErrDenied) {
		return s, nil
	}
	if errors.Is(err, ErrUnavailable) {
		if k, fault := c.currentKey(ctx); errors.Is(fault, ErrNoKey) || fault == nil && k.points.Public() != to.Key {
			return nil, fmt.Errorf("%w: the last one was retired a moment ago", ErrNoKey)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("try to open a file before it is stored: %w", err)
	}
	s.network = &envelope.Identity{Derive: func(envelope.Lock) (ibe.PublicKey, ibe.IdentityKey, error) { return public, key, nil }}
	return s, nil
}

// NewHead returns the head of a file; see [envelope.Seal]. more are recipients besides the policy's readers and the owner.
func (s *Sealer) NewHead(more ...age.Recipient) ([]byte, error) {
	head, err := envelope.NewHead(append([]age.Recipient{s.to, s.owner.Recipient()}, more...)...)
	if err != nil {
		return nil, err
	}
	return head, s.tryHead(head)
}

// Scope names the readers for whom the sealer encrypts: the readers of a policy since it last lost one, and the day if the
// key has one. A head that another sealer of the same scope has made is as good as a new one, and has the same size.
func (s *Sealer) Scope() string {
	scope := fmt.Sprintf("%s %x %x %s", s.to.Network, s.to.Item.Policy, request.KeyID(s.to.Key), s.owner.Recipient())
	if begin, _, ok := s.to.Item.Resource.Day(); ok {
		scope += fmt.Sprintf(" %d %d", begin, len(s.to.Item.Resource))
	}
	return scope + s.lastLoss
}

// Seal returns the age file with a head and a content. The same head must not be used for another content.
func (s *Sealer) Seal(head []byte, content io.Reader) (io.Reader, error) {
	return envelope.Seal(head, content, s.owner)
}

// tryHead opens a head as its owner and as a reader. Both must give the same key.
func (s *Sealer) tryHead(head []byte) error {
	header := envelope.HeaderOf(head)
	want, err := age.DecryptHeader(header, s.owner)
	if err != nil || s.network == nil {
		return err
	}
	got, err := age.DecryptHeader(header, s.network)
	if err == nil && subtle.ConstantTimeCompare(got, want) != 1 {
		err = envelope.ErrLock
	}
	if err != nil {
		return fmt.Errorf("the encrypted file does not open, so it is not stored: %w", err)
	}
	return nil
}

// NewHead returns the head of one file for the readers whom a policy allows, as a [Sealer] does.
func (c *Client) NewHead(ctx context.Context, id committee.ObjectID, owner *age.X25519Identity) ([]byte, error) {
	s, err := c.NewSealer(ctx, id, owner)
	if err != nil {
		return nil, err
	}
	return s.NewHead()
}

// AwaitSealer is [Client.NewSealer] for a network whose first policy was made a moment ago. It waits for the network's key
// while ctx lasts, and calls waits once if it has to.
func (c *Client) AwaitSealer(ctx context.Context, id committee.ObjectID, owner *age.X25519Identity, waits func()) (*Sealer, error) {
	const pause = 500 * time.Millisecond
	s, err := c.NewSealer(ctx, id, owner)
	if errors.Is(err, ErrNoKey) {
		waits()
	}
	for errors.Is(err, ErrNoKey) {
		timer := time.NewTimer(pause)
		select {
		case <-ctx.Done():
			timer.Stop()
			return nil, errors.Join(ctx.Err(), err)
		case <-timer.C:
		}
		s, err = c.NewSealer(ctx, id, owner)
	}
	return s, err
}
