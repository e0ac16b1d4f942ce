package light

import (
	"errors"
	"fmt"
)

var (
	// ErrExpired says that the newest trusted header is older than the trust period, so it cannot vouch for
	// later ones. The user has to get a new root.
	ErrExpired = errors.New("light: the trust root is too old: get a fresh one")
	// ErrBeforeRoot says that a header is older than the root, so the root cannot vouch for it.
	ErrBeforeRoot = errors.New("light: the height lies before the trust root")
	// ErrUnavailable says that none of the remaining sources has a header. One may have it later.
	ErrUnavailable = errors.New("light: no source has the header")
	// ErrClock says that a header's time lies in the future. Either this machine's clock is slow, or the clocks
	// of nearly all validators are fast.
	ErrClock = errors.New("light: the header is of the future: check this machine's clock")
	// ErrFar says that verifying a header would take more headers in between than one call may fetch.
	ErrFar = errors.New("light: too many headers lie between the trust root and the header")
)

// SourceError names a source that served invalid data. The client does not ask it again.
type SourceError struct {
	Source Source
	Err    error
}

func (e *SourceError) Error() string { return fmt.Sprintf("light: source %v: %v", e.Source, e.Err) }

// Unwrap returns what was wrong with the data.
func (e *SourceError) Unwrap() error { return e.Err }

// ForkError says that enough validators signed two different headers of one height: at least a third of them
// signed both. Do not believe anything of this height, whichever source serves it.
type ForkError struct {
	Height uint64
	Hashes [2][32]byte

	evidence *[]Evidence // behind a pointer, so that errors can be compared
}

// Evidence returns the headers of both sides of the fork. A node finds out which of them are not on its chain, and
// has their signers punished.
func (e *ForkError) Evidence() []Evidence {
	if e.evidence == nil {
		return nil
	}
	return *e.evidence
}

func (e *ForkError) Error() string {
	return fmt.Sprintf("light: validators have signed two headers of height %d, %x and %x", e.Height, e.Hashes[0], e.Hashes[1])
}
