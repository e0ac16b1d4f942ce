package bucket

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/keyclient"
)

// bucketDescription is the content of a bucket's anchor: the bucket's name, its readers, its keys and its settings. The
// anchor of a public bucket is its text. A private bucket has the text encrypted for the owner and the readers.
type bucketDescription struct {
	format    int
	isNewer   bool // the format is a later one, and only the name is understood
	name      string
	readers   []string // age recipients
	keys      []*age.X25519Identity
	policy    *bucketPolicy // nil: none; otherwise its readers see the description, but not the keys
	retention time.Duration
	settings  []string // lines of settings, and lines that this program does not know

	recipient string
	pool      committee.ObjectID
	height    uint64
	signature string
	signer    ledger.Address // zero unless the signature is right
	signerKey [32]byte
}

const (
	maxDescription = 1 << 20 // bytes of an anchor
	maxReaders     = 200
	// maxUnsignedKeys is how many keys programs accept that know only format 1.
	maxUnsignedKeys = 100
)

// errNotBucket says that a blob is not the anchor of a bucket, or has a format that this program does not know.
var errNotBucket = errors.New("bucket: the anchor cannot be read")

func (d *bucketDescription) isPublic() bool { return len(d.keys) == 0 && d.policy == nil }

// isSigned reports whether the description has a format with a signature, whoever's that is.
func (d *bucketDescription) isSigned() bool { return d.format >= signedFormat }

// encodeAnchor returns the content of the anchor's blob.
func (d *bucketDescription) encodeAnchor(owner age.Recipient) ([]byte, error) {
	if d.isPublic() {
		return []byte(d.formatText()), nil
	}
	recipients, err := d.recipients(owner)
	if err != nil {
		return nil, err
	}
	return encrypt([]byte(d.formatText()), recipients...)
}

// recipients returns the owner and the readers who get the keys.
func (d *bucketDescription) recipients(owner age.Recipient) ([]age.Recipient, error) {
	recipients := []age.Recipient{owner}
	for _, text := range d.readers {
		r, err := parseRecipient(text)
		if err != nil {
			return nil, err
		}
		recipients = append(recipients, r)
	}
	return recipients, nil
}

// errNotShared says that the session's account is not among the readers of a bucket.
var errNotShared = errors.New("bucket: it is not shared with this account")

// readAnchor decodes the content of an anchor's blob. Without an identity it can read only public buckets. find returns a
// policy for the reader.
func readAnchor(b []byte, identity *age.X25519Identity, find func(committee.ObjectID) *bucketPolicy) (*bucketDescription, error) {
	if len(b) > maxDescription {
		return nil, fmt.Errorf("%w: it has %d bytes, at most %d are possible", errNotBucket, len(b), maxDescription)
	}
	if strings.HasPrefix(string(b), titleLine) {
		d, err := parseDescription(string(b))
		if err == nil && (!d.isPublic() || d.recipient != "") {
			return nil, fmt.Errorf("%w: it has keys that are not encrypted", errNotBucket)
		}
		return d, err
	}
	if identity == nil {
		return nil, errNotShared
	}
	text, err := decrypt(b, identity, find(committee.ObjectID{}).reader)
	if mismatch, other := errors.AsType[*age.NoIdentityMatchError](err); other {
		for _, reason := range mismatch.Errors {
			if errors.Is(reason, keyclient.ErrDenied) {
				return nil, fmt.Errorf("%w: %w", errNotShared, reason)
			}
		}
		return nil, errNotShared
	}
	if errors.Is(err, keyclient.ErrUnavailable) {
		return nil, err
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNotBucket, err)
	}
	d, err := parseDescription(string(text))
	if err != nil || d.isNewer {
		return d, err
	}
	if err := d.readPolicyLines(string(text), identity, find); err != nil {
		return nil, err
	}
	if d.isPublic() {
		return nil, fmt.Errorf("%w: it is encrypted and has no key", errNotBucket)
	}
	if len(d.keys) > 0 && d.newestRecipient() != d.recipient {
		d.signer = ledger.Address{} // the signature is not for this key
	}
	return d, nil
}

// identities returns the keys that decrypt the contents of a bucket.
func (d *bucketDescription) identities() []age.Identity {
	all := make([]age.Identity, len(d.keys))
	for i, k := range d.keys {
		all[i] = k
	}
	if len(all) == 0 && d.policy != nil {
		all = append(all, d.policy.reader)
	}
	return all
}

// decrypt returns the content of an age file, or the same bytes if the bucket is public.
func (d *bucketDescription) decrypt(data []byte) ([]byte, error) {
	if d.isPublic() {
		return data, nil
	}
	return decrypt(data, d.identities()...)
}

// withReader returns a copy of the description with one more reader.
func (d *bucketDescription) withReader(reader string) (*bucketDescription, error) {
	if _, err := parseRecipient(reader); err != nil {
		return nil, err
	}
	if slices.Contains(d.readers, reader) {
		return d, nil
	}
	if len(d.readers) >= maxReaders {
		return nil, fmt.Errorf("a bucket has at most %d readers", maxReaders)
	}
	next := *d
	next.readers = append(slices.Clone(d.readers), reader)
	return &next, nil
}

// withoutReader returns a copy of the description without a reader. The copy has a new key for everything that is
// written from now on.
func (d *bucketDescription) withoutReader(reader string) (*bucketDescription, error) {
	if !slices.Contains(d.readers, reader) {
		return nil, fmt.Errorf("%s is not a reader of bucket %s", reader, d.name)
	}
	if !d.isSigned() && len(d.keys) >= maxUnsignedKeys {
		return nil, fmt.Errorf("bucket %s has %d keys, and can have no more: %w", d.name, len(d.keys), ErrUnsigned)
	}
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return nil, err
	}
	next := *d
	next.readers = slices.DeleteFunc(slices.Clone(d.readers), func(r string) bool { return r == reader })
	next.keys = append([]*age.X25519Identity{key}, d.keys...)
	return &next, nil
}

const (
	minName = 3 // as in S3
	maxName = 63
)

// ErrName says that a text is not a valid name for a bucket.
var ErrName = errors.New("not a name for a bucket")

// CheckName returns an [ErrName] if a name is not valid for a bucket. The rule is the one of S3, so that the same
// name works there: 3 to 63 lower-case letters, digits, dots and hyphens.
func CheckName(name string) error {
	const letters = "abcdefghijklmnopqrstuvwxyz0123456789"
	if len(name) < minName || len(name) > maxName || strings.Trim(name, letters+".-") != "" ||
		strings.Trim(name[:1]+name[len(name)-1:], letters) != "" || strings.Contains(name, "..") {
		return fmt.Errorf("%w: %.80q: a name has %d to %d of a-z, 0-9, - and ., and begins and ends with a letter or digit", ErrName, name, minName, maxName)
	}
	return nil
}
