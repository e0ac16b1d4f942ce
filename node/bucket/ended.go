package bucket

import (
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/describe"
)

// The name of a bucket is in its anchor, which ends with it. So its pool has the name as a label, which the ledger
// remembers after the end:
//
//	00 ‖ name                                  of a public bucket
//	01 ‖ nonce(12) ‖ AES-256-GCM(padded name)  of a private one; only its owner has the key
const (
	labelPlain  = 0
	labelSealed = 1
	labelTag    = "floe/bucket-label/1"

	maxEnded = 1000 // ended pools of an account that are read from the ledger
)

// EndedError says that a bucket has ended with all its files. It matches [ErrEnded] and [ErrNoBucket].
type EndedError struct {
	Name string             `json:"name"`
	Pool committee.ObjectID `json:"pool"`
	End  committee.Epoch    `json:"endEpoch"`
	At   time.Time          `json:"ended"`
	// Recorded says that the ledger remembers the end. Otherwise End and At are what this machine last saw, and another
	// one may have extended or deleted the bucket since.
	Recorded bool `json:"recorded"`
}

func (e *EndedError) Error() string {
	date := fmt.Sprintf("%s (epoch %d)", describe.Date(e.At, time.Now()), e.End)
	if !e.Recorded {
		return fmt.Sprintf("bucket %s has ended: when this machine last saw it, it was paid until %s", e.Name, date)
	}
	return fmt.Sprintf("bucket %s ended on %s: it was paid until then", e.Name, date)
}

// Unwrap returns the errors that e matches.
func (e *EndedError) Unwrap() []error { return []error{ErrEnded, ErrNoBucket} }

// ListEnded returns the buckets of an account that have ended, the latest first. It knows those that the ledger
// remembers, since version 8 of its rules, and those that were seen with the same Config.CacheDir. Of another account's,
// the ledger tells only the public ones.
func ListEnded(ctx context.Context, s *client.Session, cfg Config) ([]*EndedError, error) {
	var identity *age.X25519Identity
	if s.Wallet != nil {
		var err error
		if identity, err = Identity(s.Wallet); err != nil {
			return nil, err
		}
		cfg.Owner = cmp.Or(cfg.Owner, s.Wallet.Address())
	}
	if cfg.Owner == (ledger.Address{}) {
		return nil, client.ErrNoAccount
	}
	var ended []*EndedError
	err := s.Chain().View(ctx, func(r ledger.Reader, _ uint64) (err error) {
		if ended, err = readRecordedEnds(r, cfg.Owner, identity); err != nil {
			return err
		}
		ended, err = cfg.addNotedEnds(r, ended)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("ended buckets of %v: %w", cfg.Owner, err)
	}
	slices.SortStableFunc(ended, func(a, b *EndedError) int { return cmp.Compare(b.End, a.End) })
	return ended, nil
}

// readRecordedEnds returns the ended buckets that the ledger remembers, as far as identity can read their names.
func readRecordedEnds(r ledger.Reader, owner ledger.Address, identity *age.X25519Identity) (ended []*EndedError, err error) {
	seen := 0
	err = ledger.AscendEndedPools(r, owner, func(p ledger.EndedPool) bool {
		if name, ok := openLabel(p.Label, identity); ok {
			ended = append(ended, &EndedError{Name: name, Pool: p.Pool, End: p.End, At: time.UnixMilli(int64(p.Time)), Recorded: true})
		}
		seen++
		return seen < maxEnded
	})
	return ended, err
}

// explainMissing returns the error for a name that no bucket has: an [*EndedError] if one had it.
func explainMissing(ctx context.Context, s *client.Session, name string, cfg Config) error {
	ended, _ := ListEnded(ctx, s, cfg) // without them, it is still true that there is no such bucket
	if i := slices.IndexFunc(ended, func(e *EndedError) bool { return e.Name == name }); i >= 0 {
		return ended[i]
	}
	return fmt.Errorf("bucket %s: %w", name, ErrNoBucket)
}

// explainGone returns the error for an open bucket whose pool the ledger no longer has.
func (b *Bucket) explainGone(ctx context.Context, notFound error) error {
	pool, cfg := b.Pool(), b.cfg
	cfg.Owner = pool.Owner
	ended, _ := ListEnded(ctx, b.session, cfg) // as above
	if i := slices.IndexFunc(ended, func(e *EndedError) bool { return e.Pool == pool.ID }); i >= 0 {
		return ended[i]
	}
	return fmt.Errorf("bucket %s: %w", b.Name(), notFound)
}

// labelPool returns the message that gives a pool the bucket's name as its label.
func (b *Bucket) labelPool(pool ledger.Ref) (ledger.Message, error) {
	if b.Public() {
		return ledger.LabelPool{Pool: pool, Label: append([]byte{labelPlain}, b.Name()...)}, nil
	}
	label, err := sealLabel(b.Name(), b.identity)
	return ledger.LabelPool{Pool: pool, Label: label}, err
}

func sealLabel(name string, identity *age.X25519Identity) ([]byte, error) {
	sealer, err := newLabelCipher(identity)
	if err != nil {
		return nil, err
	}
	return sealer.Seal([]byte{labelSealed}, nil, fmt.Appendf(nil, "%-*s", maxName, name), nil), nil
}

// openLabel returns the name in a label. It returns false if the label is not a bucket's, or not for this identity.
func openLabel(label []byte, identity *age.X25519Identity) (name string, ok bool) {
	if len(label) == 0 || label[0] > labelSealed {
		return "", false
	}
	text := label[1:]
	if label[0] == labelSealed {
		opener, err := newLabelCipher(identity)
		if err != nil {
			return "", false
		}
		if text, err = opener.Open(nil, nil, text, nil); err != nil {
			return "", false
		}
	}
	name = strings.TrimRight(string(text), " ")
	return name, CheckName(name) == nil
}

func newLabelCipher(identity *age.X25519Identity) (cipher.AEAD, error) {
	if identity == nil {
		return nil, errors.New("the label of a private bucket needs its owner's key")
	}
	key := sha256.Sum256([]byte(labelTag + identity.String()))
	block, err := aes.NewCipher(key[:])
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
