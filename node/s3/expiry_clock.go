package s3

import (
	"context"
	"fmt"
	"time"

	"github.com/floe-storage/floe/node/bucket/tree"
)

// expiryClock says whether a version is old enough to expire. The ledger has to agree, so that nothing is deleted early because
// the gateway's clock is ahead or a writer's was behind.
type expiryClock struct {
	now       time.Time
	blockTime func(height uint64) time.Time // zero: it is not known
}

// readClock returns the clock for one run of the lifecycle rules. local is the time by this machine.
func (g *Gateway) readClock(ctx context.Context, local time.Time) (*expiryClock, error) {
	chain := g.cfg.Session.Ledger
	newest, err := chain.Header(ctx, 0)
	if err != nil {
		return nil, fmt.Errorf("read the ledger's time: %w", err)
	}
	times := map[uint64]time.Time{}
	clock := &expiryClock{now: local, blockTime: func(height uint64) time.Time {
		if _, isKnown := times[height]; !isKnown {
			times[height] = time.Time{}
			if h, err := chain.Header(ctx, height); err == nil { // peers do not keep old headers
				times[height] = h.Time
			}
		}
		return times[height]
	}}
	if newest.Time.Before(local) {
		clock.now = newest.Time
	}
	return clock, nil
}

// hasPassed reports whether a version has reached its end. endFrom returns that for the time of writing, or false if it has none.
func (c *expiryClock) hasPassed(v tree.Version, endFrom func(written time.Time) (time.Time, bool)) bool {
	isOver := func(written time.Time) bool {
		end, ok := endFrom(written)
		return ok && !c.now.Before(end)
	}
	if !isOver(v.Written) {
		return false
	}
	certified := c.blockTime(v.Height)
	return certified.IsZero() || isOver(certified)
}

// isOlder reports whether so many days have passed since a version was written.
func (c *expiryClock) isOlder(v tree.Version, days int32) bool {
	return c.hasPassed(v, func(written time.Time) (time.Time, bool) { return daysAfter(written, days), true })
}
