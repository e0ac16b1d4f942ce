package envelope

import (
	"errors"

	"filippo.io/age"

	"github.com/floe-storage/floe/access/ibe"
)

var (
	// ErrDenied says that a policy does not allow the reader to open a file. Its text has the reason.
	ErrDenied = errors.New("envelope: the policy does not allow it")
	// ErrNoSuchKey says that a lock names a key that the network has never had.
	ErrNoSuchKey = errors.New("the network has no such key")
)

// Identity opens files whose policy allows the reader. It implements [age.Identity].
type Identity struct {
	// Derive returns the key for a lock, with the network's public key. If the policy does not allow the reader to
	// have it, the error is [ErrDenied], and the next lock is tried. Any other error ends the attempt.
	Derive func(l Lock) (ibe.PublicKey, ibe.IdentityKey, error)
	// Spares returns the file's header, and the spares for a lock of it; see [NewSpare]. They are tried before the lock
	// itself. Nil: there are none.
	Spares func(l Lock) (header []byte, spares []string, err error)
}

// Unwrap implements [age.Identity]. If the file has no lock, or if all of them are denied, the error is
// [age.ErrIncorrectIdentity], and in the second case [ErrDenied] as well.
func (i *Identity) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	var refusals []error
	for _, s := range stanzas {
		if s.Type != stanzaType {
			continue
		}
		l, err := parseLock(s)
		if err != nil {
			return nil, err
		}
		fileKey, spareErr := i.openSpares(l)
		if fileKey != nil {
			return fileKey, nil
		}
		public, key, err := i.Derive(l)
		if err != nil && !errors.Is(err, ErrDenied) && spareErr != nil { // the lock's own key may be dead, which is no news
			err = spareErr
		}
		if errors.Is(err, ErrDenied) {
			refusals = append(refusals, err)
			continue
		}
		if err != nil {
			return nil, err
		}
		return l.openFileKey(public, key)
	}
	if len(refusals) == 0 {
		return nil, age.ErrIncorrectIdentity
	}
	return nil, &deniedError{refusals}
}

// deniedError says why the policies of a file do not allow a reader to open it.
type deniedError struct{ refusals []error }

func (e *deniedError) Error() string { return errors.Join(e.refusals...).Error() }

// Unwrap returns the refusals, and what package age expects from an identity that opens nothing.
func (e *deniedError) Unwrap() []error {
	return append([]error{age.ErrIncorrectIdentity}, e.refusals...)
}

// lockCollector is an identity that notes the locks of a file and opens nothing.
type lockCollector struct {
	locks []Lock
	fault error
}

// Unwrap implements [age.Identity].
func (c *lockCollector) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	for _, s := range stanzas {
		if s.Type != stanzaType {
			continue
		}
		l, err := parseLock(s)
		if err != nil {
			c.fault = err
			break
		}
		c.locks = append(c.locks, l)
	}
	return nil, age.ErrIncorrectIdentity
}

// Locks returns the locks in the header of an age file; see [age.ExtractHeader]. A file without locks has none. Nothing
// is proven about them before the file is open.
func Locks(header []byte) ([]Lock, error) {
	var c lockCollector
	_, err := age.DecryptHeader(header, &c)
	if c.fault != nil {
		return nil, c.fault
	}
	if err != nil && !errors.Is(err, age.ErrIncorrectIdentity) {
		return nil, err
	}
	return c.locks, nil
}
