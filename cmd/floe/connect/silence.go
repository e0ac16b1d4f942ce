package connect

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/floe-storage/floe/internal/heartbeat"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/wire"
)

const (
	silenceLimit = 10 * time.Minute // without progress, after which a command without --timeout gives up
	silenceCheck = 5 * time.Second
	// leastTraffic is how many bytes of content count as progress. Questions that are asked in vain are fewer.
	leastTraffic = 256 << 10
)

// silenceError says that a command has made no progress for long. It matches [context.DeadlineExceeded].
type silenceError struct{}

func (silenceError) Error() string {
	return fmt.Sprintf("no progress for %.0f minutes", silenceLimit.Minutes())
}

func (silenceError) Unwrap() error { return context.DeadlineExceeded }

// silenceContext ends when the command has made no progress for silenceLimit. It is not made by [context.WithCancel],
// because that could only end as canceled, which means Ctrl-C.
type silenceContext struct {
	context.Context //nolint:containedctx // it is a context

	done chan struct{}

	mu    sync.Mutex // mu guards the fields below.
	err   error
	hosts []trafficSource
}

// trafficSource is a [*p2p.Host].
type trafficSource interface {
	Traffic() map[string]p2p.Traffic
}

// untilSilence returns a context that ends when neither the heartbeat nor the content that its hosts move grows any more.
func untilSilence(parent context.Context, beats func() int64) (*silenceContext, context.CancelFunc) {
	parent, cancel := context.WithCancel(parent)
	c := &silenceContext{Context: parent, done: make(chan struct{})}
	go func() { // ends with the parent
		err := c.awaitSilence(beats)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.err = err
		close(c.done)
	}()
	return c, cancel
}

// Done implements [context.Context].
func (c *silenceContext) Done() <-chan struct{} { return c.done }

// Err implements [context.Context].
func (c *silenceContext) Err() error {
	if c.Context.Err() != nil {
		<-c.done // at once: a context ends with its parent
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

// awaitSilence counts checks instead of reading the clock, so that the time in which the machine sleeps is no silence.
func (c *silenceContext) awaitSilence(beats func() int64) error {
	tick := time.NewTicker(silenceCheck)
	defer tick.Stop()
	lastBeats, lastMoved := beats(), int64(0)
	for silent := time.Duration(0); silent < silenceLimit; {
		select {
		case <-c.Context.Done():
			return c.Context.Err()
		case <-tick.C:
		}
		silent += silenceCheck
		if nowBeats, moved := beats(), c.movedContent(); nowBeats != lastBeats || moved-lastMoved >= leastTraffic {
			silent, lastBeats, lastMoved = 0, nowBeats, moved
		}
	}
	return silenceError{}
}

// countTrafficOf makes the content that a host moves count as progress.
func (c *silenceContext) countTrafficOf(h trafficSource) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hosts = append(c.hosts, h)
}

// movedContent leaves out the ledger and libp2p's own protocols, which talk while a command is stuck, too.
func (c *silenceContext) movedContent() (sum int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, h := range c.hosts {
		traffic := h.Traffic()
		for _, name := range []string{wire.BlobProtocol, wire.UploadsProtocol, wire.SymbolsProtocol} {
			sum += traffic[name].Sent + traffic[name].Received
		}
	}
	return sum
}

// limitTime returns a context that ends after the timeout, or after a silence if there is none.
func (n *Flags) limitTime(ctx context.Context) (context.Context, context.CancelFunc) {
	switch {
	case n.Timeout > 0:
		return context.WithTimeout(ctx, n.Timeout)
	case n.Endless:
		return context.WithCancel(ctx)
	}
	var cancel context.CancelFunc
	n.silence, cancel = untilSilence(ctx, heartbeat.Count)
	return n.silence, cancel
}
