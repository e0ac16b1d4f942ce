package bucket

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"strings"

	"filippo.io/age"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/keyclient"
)

// A bucket can have a policy of the ledger. Then all that is stored in it is encrypted for the readers whom the policy
// allows, too, with a key of the network that changes daily and after each revocation. These readers do not get the bucket's
// own key, so a reader whom the policy no longer allows can open nothing that is stored later.

// bucketPolicy is the policy of a bucket.
type bucketPolicy struct {
	id     committee.ObjectID
	reader age.Identity // opens what the policy allows the session's account to read
}

// newKeyClient returns what gets keys from the network for the session's account, or nil without an account.
func newKeyClient(s *client.Session) (*keyclient.Client, error) {
	if s.Wallet == nil || s.Host == nil {
		return nil, nil //nolint:nilnil // see above
	}
	return keyclient.New(keyclient.Config{Host: s.Host, Ledger: s.Chain(), Account: s.Wallet, KeepKeys: true})
}

// policyOf returns the policy with an ID for the session's account.
func (b *Bucket) policyOf(id committee.ObjectID) *bucketPolicy {
	p := &bucketPolicy{id: id, reader: refusingIdentity{}}
	if b.keys != nil {
		p.reader = b.keys.Identity(b.ctx)
	}
	return p
}

// refusingIdentity opens nothing. It stands for readers without an account.
type refusingIdentity struct{}

// Unwrap implements [age.Identity].
func (refusingIdentity) Unwrap([]*age.Stanza) ([]byte, error) { return nil, age.ErrIncorrectIdentity }

// newSealer returns what encrypts for the readers of the bucket's policy, and for an owner. It returns nil if there is no
// policy.
func (b *Bucket) newSealer(ctx context.Context, about *bucketDescription, owner *age.X25519Identity) (*keyclient.Sealer, error) {
	if about.policy == nil {
		return nil, nil //nolint:nilnil // see above
	}
	return b.keys.NewSharedSealer(ctx, about.policy.id, owner)
}

// sealWith returns data as an age file for the readers of a policy and more recipients.
func sealWith(s *keyclient.Sealer, data []byte, more ...age.Recipient) ([]byte, error) {
	head, err := s.NewHead(more...)
	if err != nil {
		return nil, err
	}
	r, err := s.Seal(head, bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// encodePolicyAnchor is encodeAnchor for a bucket with a policy. It encrypts the bucket's keys once more, for the owner and
// the readers that are named, because the readers of the policy see the description.
func (d *bucketDescription) encodePolicyAnchor(s *keyclient.Sealer, owner age.Recipient) ([]byte, error) {
	recipients, err := d.recipients(owner)
	if err != nil {
		return nil, err
	}
	open := *d
	open.keys = nil
	var keys strings.Builder
	for _, k := range d.keys {
		fmt.Fprintln(&keys, k)
	}
	sealed, err := encrypt([]byte(keys.String()), recipients...)
	if err != nil {
		return nil, err
	}
	text := open.formatText() + keysLine + base64.StdEncoding.EncodeToString(sealed) + "\n"
	return sealWith(s, []byte(text), recipients[1:]...)
}

// readPolicyLines reads the lines about the policy from a description that was decrypted. If identity opens the keys of the
// bucket, the description gets them.
func (d *bucketDescription) readPolicyLines(text string, identity *age.X25519Identity, find func(committee.ObjectID) *bucketPolicy) error {
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		if id, ok := strings.CutPrefix(line, policyLine); ok {
			var object committee.ObjectID
			if err := object.UnmarshalText([]byte(id)); err != nil {
				return fmt.Errorf("%w: %w", errNotBucket, err)
			}
			d.policy = find(object)
		}
		if keys, ok := strings.CutPrefix(line, keysLine); ok && identity != nil {
			sealed, err := base64.StdEncoding.DecodeString(keys)
			if err != nil {
				return fmt.Errorf("%w: %w", errNotBucket, err)
			}
			opened, err := decrypt(sealed, identity)
			if _, other := errors.AsType[*age.NoIdentityMatchError](err); other {
				continue // the policy alone lets the account read
			}
			if err != nil {
				return fmt.Errorf("%w: %w", errNotBucket, err)
			}
			own, err := age.ParseIdentities(bytes.NewReader(opened))
			if err != nil {
				return fmt.Errorf("%w: its keys cannot be read", errNotBucket)
			}
			for _, k := range own {
				if key, ok := k.(*age.X25519Identity); ok {
					d.keys = append(d.keys, key)
				}
			}
		}
	}
	return nil
}

// Policy returns the policy whose readers can open the bucket. It returns false if the bucket has none.
func (b *Bucket) Policy() (committee.ObjectID, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.about.policy == nil {
		return committee.ObjectID{}, false
	}
	return b.about.policy.id, true
}
