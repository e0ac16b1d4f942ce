// Package heartbeat counts the signs that this process gets on with its work. A command that sees the count stand still
// for long gives up.
//
// Work that may take long and moves no content over the network calls [Beat] as it goes. Waiting, polling and work in the
// background do not.
package heartbeat

import (
	"io"
	"slices"
	"sync/atomic"
)

var beats atomic.Int64

// Beat notes that some work is done.
func Beat() { beats.Add(1) }

// Count returns how often [Beat] was called.
func Count() int64 { return beats.Load() }

// Writer discards what is written to it, and beats.
type Writer struct{}

// Write implements [io.Writer].
func (Writer) Write(b []byte) (int, error) {
	Beat()
	return len(b), nil
}

// Through returns a writer that beats while w takes bytes, however slowly, as a player at the end of a pipe does.
func Through(w io.Writer) io.Writer { return beatingWriter{w} }

type beatingWriter struct{ to io.Writer }

// Write implements [io.Writer].
func (w beatingWriter) Write(b []byte) (written int, err error) {
	const pieceSize = 256 << 10
	for piece := range slices.Chunk(b, pieceSize) {
		n, err := w.to.Write(piece)
		written += n
		if err != nil {
			return written, err
		}
		Beat()
	}
	return written, nil
}
