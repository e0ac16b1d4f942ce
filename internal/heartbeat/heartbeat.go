// Package heartbeat counts the signs that this process gets on with its work. A command that sees the count stand still
// for long gives up.
//
// Work that may take long and moves no content over the network calls [Beat] as it goes. Waiting, polling and work in the
// background do not.
package heartbeat

import "sync/atomic"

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
