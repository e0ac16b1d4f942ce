package bucket

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"hash/maphash"
	"io"
	"slices"
)

// pieceSums computes a checksum for each piece of a content, with a seed that only this process knows. A file may
// change between its hashing and its storing. Such changed bytes must not be encrypted: a resumed upload uses the
// same key again, and that is safe only for the same bytes.
type pieceSums struct {
	sum  maphash.Hash
	read int // bytes of the present piece
	done []uint64
}

var pieceSeed = maphash.MakeSeed() //nolint:gochecknoglobals // it does not change

// Write implements [io.Writer].
func (p *pieceSums) Write(b []byte) (int, error) {
	for rest := b; len(rest) > 0; {
		if p.read == 0 {
			p.sum.SetSeed(pieceSeed)
		}
		n := min(len(rest), pieceSize-p.read)
		_, _ = p.sum.Write(rest[:n]) // hashes never fail
		rest = rest[n:]
		if p.read += n; p.read == pieceSize {
			p.done, p.read = append(p.done, p.sum.Sum64()), 0
		}
	}
	return len(b), nil
}

func (p *pieceSums) all() []uint64 {
	if p.read > 0 {
		return append(p.done, p.sum.Sum64())
	}
	return p.done
}

// verifiedReader reads a content and checks that it is the same as when it was hashed.
type verifiedReader struct {
	io.ReadCloser

	content *pendingContent
	sum     hash.Hash
	buffer  []byte
	piece   []byte // the rest of the present piece
	number  int    // of the next piece
	read    int64
	err     error
}

// sourceError says that a content could not be read as it was hashed.
type sourceError struct{ error }

// Unwrap returns the reason.
func (e sourceError) Unwrap() error { return e.error }

// skip leaves a content out because of an error, if it is the content's own and all its files allow that. It reports whether
// it has.
func (w *bucketWrite) skip(c *pendingContent, err error) bool {
	why, isOwn := errors.AsType[sourceError](err)
	if !isOwn || slices.ContainsFunc(c.skips, func(skip func(error)) bool { return skip == nil }) {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, skip := range c.skips {
		skip(why.error)
		w.skipped = append(w.skipped, c.entries[i].Path)
	}
	w.skippedBytes += c.size
	return true
}

// openVerified opens a content for reading. If the bytes differ from those that were hashed, Read returns an
// [ErrChanged].
func (c *pendingContent) openVerified() (io.ReadCloser, error) {
	in, err := c.open()
	if err != nil {
		return nil, sourceError{err}
	}
	if c.fixed {
		return in, nil
	}
	return &verifiedReader{ReadCloser: in, content: c, sum: sha256.New(), buffer: make([]byte, min(c.size+1, pieceSize))}, nil
}

// Read implements [io.Reader].
func (v *verifiedReader) Read(b []byte) (int, error) {
	for len(v.piece) == 0 {
		if v.err != nil {
			return 0, v.err
		}
		v.err = v.next()
		if v.err != nil && !errors.Is(v.err, io.EOF) {
			v.err = sourceError{v.err}
		}
	}
	n := copy(b, v.piece)
	v.piece = v.piece[n:]
	return n, nil
}

// next reads and checks a piece. With the last piece it returns io.EOF.
func (v *verifiedReader) next() error {
	n, err := io.ReadFull(v.ReadCloser, v.buffer)
	ended := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
	if err != nil && !ended {
		return err
	}
	data := v.buffer[:n]
	_, _ = v.sum.Write(data) // hashes never fail
	v.read += int64(n)
	size := v.content.size // many callers stop reading there
	changed := v.read > size || ended && v.read != size || v.read == size && [32]byte(v.sum.Sum(nil)) != v.content.hash
	if pieces := v.content.pieces; pieces != nil && n > 0 && !changed {
		changed = v.number >= len(pieces) || maphash.Bytes(pieceSeed, data) != pieces[v.number]
	}
	if changed {
		return fmt.Errorf("%s: %w", v.content.entries[0].Path, ErrChanged)
	}
	v.number++
	v.piece = data
	if ended {
		return io.EOF
	}
	return nil
}
