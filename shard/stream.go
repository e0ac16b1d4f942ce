package shard

import (
	"errors"
	"fmt"
	"io"
	"iter"
)

// StreamConfig limits the resources for blobs that do not fit in memory.
type StreamConfig struct {
	// TempDir is the directory for temporary files; empty means the system's
	// default. The files have no name while they are in use, and Close removes
	// them.
	TempDir string
	// Memory is about how many bytes of memory to use; 0 means DefaultMemory. It is
	// a target: one row of the matrix always has to fit.
	Memory int
	// Hold reports whether NewEncoder may keep that many bytes in memory until
	// Close. They hold the blob and its slivers, which otherwise go to files. Nil
	// means no.
	Hold func(bytes int64) bool
	// Recycle lets other blobs reuse that memory after Close. Then nobody may use a
	// sliver in an array of the Encoder after Close.
	Recycle bool
	// Stop is called regularly. If it returns an error, the work ends with that
	// error. Many goroutines may call it at once. Nil means that the work always
	// runs to its end.
	Stop func() error
}

func (c StreamConfig) checkStopped() error {
	if c.Stop == nil {
		return nil
	}
	return c.Stop()
}

// DefaultMemory replaces a StreamConfig.Memory of zero.
const DefaultMemory = 96 << 20

func (c StreamConfig) memoryLimit() int {
	if c.Memory <= 0 {
		return DefaultMemory
	}
	return c.Memory
}

// Encoder encodes a blob from a reader and returns its metadata and sliver pairs.
// It belongs to one goroutine.
//
// It keeps a small blob in memory, with its pairs. It does the same with a large
// one if StreamConfig.Hold allows it. Otherwise temporary files take the blob, the
// columns right of it and the rows below it: four fifths of all slivers. NewEncoder
// makes two passes:
//
//  1. once over the input, row by row, for the columns right of the blob
//  2. once over the files, column by column, for the hashes and the rows below
//
// So the memory depends on the number of shards and hardly on the size of the blob:
// up to 32 bytes per symbol of the expanded matrix for hashes, one row of the blob,
// and some MiB per core.
type Encoder struct {
	md     *Metadata
	pairs  []SliverPair  // of a small blob
	matrix *storedMatrix // of a large one
}

// NewEncoder encodes the next size bytes of r and reads no further. To stop early,
// let r fail: NewEncoder returns its error. Other errors are io.ErrUnexpectedEOF if
// r ends early, a *TooLargeError, ErrParams, and errors of the temporary files. The
// caller must close the Encoder.
func NewEncoder(p Params, r io.Reader, size uint64, cfg StreamConfig) (*Encoder, error) {
	md, pairs, matrix, err := encodeStream(p, r, size, cfg, true)
	if err != nil {
		return nil, err
	}
	return &Encoder{md: md, pairs: pairs, matrix: matrix}, nil
}

// ComputeMetadataFrom returns the metadata of the blob in the next size bytes of r,
// like ComputeMetadata, but its memory does not depend on size. It makes one pass
// over the input and, for a large blob, one over a temporary file. It returns the
// same errors as NewEncoder.
func ComputeMetadataFrom(p Params, r io.Reader, size uint64, cfg StreamConfig) (*Metadata, error) {
	md, _, _, err := encodeStream(p, r, size, cfg, false)
	return md, err
}

// Metadata returns the metadata. The caller must not change it.
func (e *Encoder) Metadata() *Metadata { return e.md }

// Close removes the temporary files. It may be called again.
func (e *Encoder) Close() error {
	m := e.matrix
	e.matrix, e.pairs = nil, nil
	return m.close()
}

// smallFactor is how many bytes of memory one byte of a small blob needs: for the
// blob, its pairs and the columns right of it.
const smallFactor = 8

func encodeStream(p Params, r io.Reader, size uint64, cfg StreamConfig, keep bool) (*Metadata, []SliverPair, *storedMatrix, error) {
	symbolSize, err := p.SymbolSize(size)
	if err != nil {
		return nil, nil, nil, err
	}
	if size <= uint64(cfg.memoryLimit()/smallFactor) {
		blob := make([]byte, size)
		if _, err := io.ReadFull(r, blob); err != nil {
			return nil, nil, nil, readError(err)
		}
		if keep {
			md, pairs, err := Encode(p, blob)
			return md, pairs, nil, err
		}
		md, err := ComputeMetadata(p, blob)
		return md, nil, nil, err
	}
	md, m, err := encodeLarge(p, r, size, symbolSize, cfg, keep)
	return md, nil, m, err
}

func readError(err error) error {
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return fmt.Errorf("read blob: %w", err)
}

// Pairs yields all pairs in order. The data of a pair is valid until the next
// iteration and must not be changed. The first error ends the sequence.
func (e *Encoder) Pairs() iter.Seq2[SliverPair, error] {
	return func(yield func(SliverPair, error) bool) {
		var row, col []byte // memory for the slivers of a pair
		for i := range e.md.Shards() {
			pair, err := e.readPair(i, row, col)
			if !yield(pair, err) || err != nil {
				return
			}
			if !e.Shared(Primary, pair.Primary.Index) {
				row = pair.Primary.Data
			}
			if !e.Shared(Secondary, pair.Secondary.Index) {
				col = pair.Secondary.Data
			}
		}
	}
}

// readPair returns pair i. Its data is in row and col where these are needed and large enough.
func (e *Encoder) readPair(i int, row, col []byte) (pair SliverPair, err error) {
	if pair.Primary, err = e.Sliver(Primary, SliverIndex(i), row); err != nil {
		return pair, err
	}
	pair.Secondary, err = e.Sliver(Secondary, SliverIndex(e.md.Shards()-1-i), col)
	return pair, err
}

// Pair returns one pair, which belongs to the caller. Its error is ErrClosed, an
// *InvalidError with ErrIndex, or an error of the temporary files.
func (e *Encoder) Pair(i PairIndex) (SliverPair, error) {
	if int(i) >= e.md.Shards() {
		return SliverPair{}, newInvalidError(ErrIndex, "sliver pair %d of %d", i, e.md.Shards())
	}
	pair, err := e.readPair(int(i), nil, nil)
	if err != nil {
		return SliverPair{}, err
	}
	return pair.clone(), nil
}

// Sliver reads one sliver. Its data is in buf if buf is large enough, or in an
// array that belongs to the Encoder; the caller must not change it. Unlike the
// other methods, Sliver may be called from many goroutines at once, as long as the
// Encoder is open. Its error is ErrClosed, an *InvalidError with ErrIndex or
// ErrAxis, or an error of the temporary files.
func (e *Encoder) Sliver(a Axis, i SliverIndex, buf []byte) (Sliver, error) {
	switch {
	case !a.valid():
		return Sliver{}, newInvalidError(ErrAxis, "%s", sliverName(a, i))
	case int(i) >= e.md.Shards():
		return Sliver{}, newInvalidError(ErrIndex, "%s of %d", sliverName(a, i), e.md.Shards())
	case e.pairs != nil && a == Primary:
		return e.pairs[i].Primary, nil
	case e.pairs != nil:
		return e.pairs[e.md.Shards()-1-int(i)].Secondary, nil
	case e.matrix == nil:
		return Sliver{}, ErrClosed
	}
	return e.matrix.readSliver(a, int(i), buf)
}

// Shared reports whether Sliver returns this sliver in an array that belongs to the
// Encoder. Then Sliver needs no buf.
func (e *Encoder) Shared(a Axis, i SliverIndex) bool {
	return e.matrix == nil || a.valid() && int(i) < e.md.Shards() && e.matrix.isShared(a, int(i))
}
