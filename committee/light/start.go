package light

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	cmttypes "github.com/cometbft/cometbft/types"
)

const (
	// forever is a trust period that never ends.
	forever = time.Duration(math.MaxInt64)
	// maxRivals is how many headers that contradict the root a client keeps.
	maxRivals = 64
)

// Checkpoint returns the light block from which a later client with the same root should start, for
// [Config.Checkpoint]. It returns nil if nothing is verified yet.
func (c *Client) Checkpoint() []byte {
	anchor := c.currentAnchor()
	if anchor == nil {
		return nil
	}
	return marshalBlock(anchor)
}

// marshalBlock returns a block that ParseBlock has read in the form that it reads.
func marshalBlock(b *cmttypes.LightBlock) []byte {
	pb, err := b.ToProto()
	if err != nil {
		panic(err) //nolint:forbidigo // invariant: the block was made from this form
	}
	raw, err := pb.Marshal()
	if err != nil {
		panic(err) //nolint:forbidigo // invariant: as above
	}
	return raw
}

// loadCheckpoint trusts the configured checkpoint, unless the root is newer.
func (c *Client) loadCheckpoint() error {
	if len(c.cfg.Checkpoint) == 0 {
		return nil
	}
	b, err := ParseBlock(c.root.ChainID, c.cfg.Checkpoint)
	if err != nil {
		return fmt.Errorf("checkpoint: %w", err)
	}
	if uint64(b.Height) > max(c.root.Height, 1) || c.root.names(b) {
		c.remember([]*cmttypes.LightBlock{b})
	}
	return nil
}

func (c *Client) currentAnchor() *cmttypes.LightBlock {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.anchor
}

// fetchStart gets the first header that the client trusts: the root's or, if nobody has that, the first of the chain.
// The caller holds the turn.
func (c *Client) fetchStart(ctx context.Context, s Source) error {
	start, err := c.fetchNamed(ctx, s, c.root)
	_, lacking := errors.AsType[unavailableError](err)
	if lacking && c.root.Height > 1 && c.cfg.Genesis != nil && ctx.Err() == nil {
		start, err = c.fetchFirst(ctx, s)
	}
	if err != nil {
		return err
	}
	c.remember([]*cmttypes.LightBlock{start})
	return nil
}

// fetchNamed returns the header that a root names. If s lacks it, it asks all other sources. An error is about s. The
// caller holds the turn.
func (c *Client) fetchNamed(ctx context.Context, s Source, root Root) (*cmttypes.LightBlock, error) {
	check := func(b *cmttypes.LightBlock) error {
		err := root.checkRoot(b)
		if err != nil && root == c.root && len(c.rivals) < maxRivals {
			c.rivals = append(c.rivals, b)
		}
		return err
	}
	height := max(root.Height, 1)
	b, err := c.fetchBlock(ctx, s, height)
	if err == nil {
		return b, check(b)
	}
	if _, lacking := errors.AsType[unavailableError](err); !lacking {
		return nil, err
	}
	for _, r := range c.askSources(ctx, c.allWitnesses(s), height) {
		if r.err == nil && check(r.block) == nil {
			return r.block, nil
		}
	}
	return nil, err
}

// fetchFirst returns the first header of the chain, in place of the root's. It refuses if it has seen that the chain
// has another header than the root names. The caller holds the turn.
func (c *Client) fetchFirst(ctx context.Context, s Source) (*cmttypes.LightBlock, error) {
	genesis, err := c.cfg.Genesis(ctx)
	if err != nil {
		return nil, unavailableError{fmt.Errorf("no source has the header of the trust root, and of the genesis: %s", err.Error())}
	}
	first, err := c.fetchNamed(ctx, s, genesis)
	if _, lacking := errors.AsType[unavailableError](err); lacking && ctx.Err() == nil {
		return nil, fmt.Errorf("%w: no source has its header any more, nor the first one", ErrExpired)
	}
	if err != nil {
		return nil, err
	}
	for _, rival := range c.rivals {
		if _, err := verifySkipping(ctx, c.fetchFrom(s), first, rival, forever, time.Now()); err == nil {
			return nil, unavailableError{fmt.Errorf("the header of height %d is not the one that the trust root names", rival.Height)}
		}
	}
	return first, nil
}

// errTooEarly says that no header that is still trusted vouches for an old one.
var errTooEarly = errors.New("light: the header is too far below the trusted ones")

// traceBelow verifies a header below the anchor, if no fresh header lies below it. The caller holds the turn.
func (c *Client) traceBelow(ctx context.Context, s Source, anchor, b *cmttypes.LightBlock) ([]*cmttypes.LightBlock, error) {
	err := verifyEarlier(anchor, b, c.cfg.TrustPeriod, time.Now())
	if !errors.Is(err, errGap) {
		return []*cmttypes.LightBlock{b}, err
	}
	root, err := c.fetchNamed(ctx, s, c.root)
	if err != nil {
		return nil, err
	}
	if !c.isFresh(root) {
		return nil, unavailableError{fmt.Errorf("%w: height %d", errTooEarly, b.Height)}
	}
	return c.skipTo(ctx, s, root, b)
}
