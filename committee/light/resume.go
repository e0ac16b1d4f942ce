package light

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	cmttypes "github.com/cometbft/cometbft/types"
)

// quorumTries is how many headers in a row are searched for a quorum of the old validators. A commit need not have the
// signatures of all that run.
const quorumTries = 8

// resume verifies b by the weaker rule, which the package comment describes. The caller holds the turn.
func (c *Client) resume(ctx context.Context, s Source, expired, b *cmttypes.LightBlock) ([]*cmttypes.LightBlock, error) {
	if err := verifyCommit(b); err != nil {
		return nil, err
	}
	trace, err := c.findQuorum(ctx, s, expired, b)
	if errors.Is(err, errGap) {
		return nil, fmt.Errorf("%w, and too few of its validators still sign", expiredError(expired))
	}
	if err != nil {
		return nil, err
	}
	if err := checkClock(b, time.Now()); err != nil {
		return nil, err
	}
	objector := c.findObjector(ctx, s, b)
	if ctx.Err() != nil {
		return nil, unavailableError{ctx.Err()}
	}
	if objector != nil {
		return nil, fmt.Errorf("%w, and source %v contradicts the header of height %d", expiredError(expired), objector, b.Height)
	}
	if !c.hasResumed {
		c.hasResumed = true
		c.cfg.Resumed(headerOf(expired))
	}
	return trace, nil
}

// findQuorum checks that a quorum of an expired header's validators has signed b, or a fresh header just before that
// vouches for b. It returns errGap if none has.
func (c *Client) findQuorum(ctx context.Context, s Source, expired, b *cmttypes.LightBlock) ([]*cmttypes.LightBlock, error) {
	if err := verifySigners(expired, b, quorumLevel); !errors.Is(err, errGap) {
		return []*cmttypes.LightBlock{b}, err
	}
	for height := b.Height - 1; height > max(expired.Height, b.Height-quorumTries); height-- {
		before, err := c.fetchBlock(ctx, s, uint64(height))
		if ctx.Err() != nil {
			return nil, unavailableError{ctx.Err()}
		}
		if err != nil || !c.isFresh(before) {
			break
		}
		if verifySigners(expired, before, quorumLevel) == nil {
			trace, err := c.skipTo(ctx, s, before, b)
			return append([]*cmttypes.LightBlock{before}, trace...), err
		}
	}
	return nil, errGap
}

// findObjector returns a source that contradicts b, which s served, or nil. What the source says need not follow from
// the expired header: the true validators may all be others by now, and the headers in between may be gone.
func (c *Client) findObjector(ctx context.Context, s Source, b *cmttypes.LightBlock) Source {
	known := c.allWitnesses(s)
	if c.cfg.Stranger != nil {
		known = slices.DeleteFunc(known, c.cfg.Stranger)
	}
	var lacking []Source
	for _, r := range c.askSources(ctx, known, uint64(b.Height)) {
		switch {
		case r.isSlow:
			c.demoteSource(r.source, true)
		case r.err != nil:
			lacking = append(lacking, r.source)
		case !bytes.Equal(r.block.Hash(), b.Hash()):
			return r.source
		}
	}
	// A forger can choose a height that the true chain has not reached, or has removed.
	for _, r := range c.askSources(ctx, lacking, 0) {
		if r.err == nil && c.isFresh(r.block) && !c.vouchesFor(ctx, s, r.block, b) {
			return r.source
		}
	}
	return nil
}

// vouchesFor reports whether a client that trusts one fresh header would accept b from s.
func (c *Client) vouchesFor(ctx context.Context, s Source, trusted, b *cmttypes.LightBlock) bool {
	switch {
	case trusted.Height == b.Height:
		return bytes.Equal(trusted.Hash(), b.Hash())
	case trusted.Height > b.Height:
		return verifyEarlier(trusted, b, c.cfg.TrustPeriod, time.Now()) == nil
	}
	_, err := c.skipTo(ctx, s, trusted, b)
	return err == nil
}
