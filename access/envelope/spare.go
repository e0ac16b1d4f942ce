package envelope

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"

	"filippo.io/age"

	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/access/request"
)

// A spare lock is kept beside a file whose header cannot change. It stands for a lock of that header under another key of the
// network, for the same policy and resource. Its text is KEY ‖ BODY in base64 without padding.

// NewSpare returns a spare for a lock of a header. author is an identity that opens the header.
func NewSpare(header []byte, l Lock, author age.Identity, key ibe.PublicKey) (string, error) {
	fileKey, err := age.DecryptHeader(header, author)
	if err != nil {
		return "", err
	}
	body, err := key.Wrap(rand.Reader, policy.Identity(l.Network, l.Item.Policy, l.Item.Resource), fileKey)
	if err != nil {
		return "", err
	}
	id := request.KeyID(key)
	return encodeText(append(id[:], body...)), nil
}

// WithSpare returns the lock that a spare stands for. It returns false if the text is no spare.
func (l Lock) WithSpare(spare string) (Lock, bool) {
	b, err := base64.RawStdEncoding.Strict().DecodeString(spare)
	if err != nil || len(b) != sha256.Size+fileKeySize+ibe.Overhead {
		return l, false
	}
	l.Key, l.body = [sha256.Size]byte(b), b[sha256.Size:]
	return l, true
}

// openSpares returns the file's key if a spare for a lock gives it. Anybody may have made a spare, so the header has to
// confirm the key. Without such a spare, the key is nil, and the error is the policy's refusal, or else the first that says
// why one could not be tried.
func (i *Identity) openSpares(l Lock) ([]byte, error) {
	if i.Spares == nil {
		return nil, nil
	}
	header, spares, fault := i.Spares(l)
	failed := map[[sha256.Size]byte]bool{} // keys of the network
	for _, text := range spares {
		spare, ok := l.WithSpare(text)
		if !ok || failed[spare.Key] {
			continue
		}
		public, key, err := i.Derive(spare)
		if err != nil {
			failed[spare.Key] = true
			saysMore := fault == nil || errors.Is(err, ErrDenied)
			if saysMore && !errors.Is(err, ErrNoSuchKey) {
				fault = err
			}
			continue
		}
		fileKey, err := spare.openFileKey(public, key)
		if err != nil {
			continue
		}
		if _, err := age.DecryptHeader(header, age.NewInjectedFileKeyIdentity(fileKey)); err == nil {
			return fileKey, nil
		}
	}
	return nil, fault
}
