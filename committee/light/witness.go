package light

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	cmttypes "github.com/cometbft/cometbft/types"
)

const (
	witnesses = 2  // other sources that are asked to confirm a verified header
	maxAsked  = 64 // sources that are asked at once
)

// Evidence is one of the headers of a fork, in the form that a node can check.
type Evidence struct {
	// Common is the height of a header below, whose validators with more than a third of the power have signed Block.
	Common uint64 `json:"common"`
	// Block is a light block.
	Block []byte `json:"block"`
}

// sourceReply is what a source answered when it was asked for a header.
type sourceReply struct {
	source Source
	block  *cmttypes.LightBlock
	err    error
	isSlow bool // it did not answer in time
}

// otherSources returns a new list of all sources but one.
func (c *Client) otherSources(except Source) []Source {
	return slices.DeleteFunc(slices.Clone(c.currentSources()), func(s Source) bool { return s == except })
}

// allWitnesses is otherSources with [Config.Witnesses].
func (c *Client) allWitnesses(except Source) []Source {
	all := c.otherSources(except)
	for _, w := range c.cfg.Witnesses {
		if w != except && !slices.Contains(all, w) {
			all = append(all, w)
		}
	}
	return all
}

// askSources asks sources for a header, all at once. It verifies no signature.
func (c *Client) askSources(ctx context.Context, sources []Source, height uint64) []sourceReply {
	ctx, cancel := context.WithTimeout(ctx, witnessPatience)
	defer cancel()
	replies := make([]sourceReply, min(len(sources), maxAsked))
	var work sync.WaitGroup
	for i := range replies {
		work.Go(func() {
			b, err := c.fetchBlock(ctx, sources[i], height)
			replies[i] = sourceReply{sources[i], b, err, err != nil && ctx.Err() != nil}
		})
	}
	work.Wait()
	return replies
}

// crossCheck asks other sources for the last header of a trace that was just verified. A source that does not have it
// is asked last from then on. The caller holds the turn.
func (c *Client) crossCheck(ctx context.Context, from Source, trace []*cmttypes.LightBlock) error {
	b := trace[len(trace)-1]
	asked := slices.DeleteFunc(c.otherSources(from), c.isResting)
	for _, r := range c.askSources(ctx, asked[:min(len(asked), witnesses)], uint64(b.Height)) {
		switch {
		case r.err != nil:
			_ = c.blameSource(r.source, r.err) // drops a source that sent an invalid block
			c.demoteSource(r.source, r.isSlow)
		case !bytes.Equal(r.block.Hash(), b.Hash()):
			err := c.settleConflict(ctx, trace, r.source, r.block)
			if _, fork := errors.AsType[*ForkError](err); fork {
				return err
			}
		}
	}
	return ctx.Err()
}

// settleConflict handles a source that serves another header than the last of a verified trace. If the other header
// can be verified too, the chain has forked. Otherwise, the source is dropped. The caller holds the turn.
func (c *Client) settleConflict(ctx context.Context, trace []*cmttypes.LightBlock, s Source, other *cmttypes.LightBlock) error {
	mine := trace[len(trace)-1]
	common, otherTrace, err := c.traceRival(ctx, s, mine, other)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return c.dropSource(s, fmt.Errorf("%w: a header of height %d that conflicts with what the validators have signed: %w", ErrBlock, mine.Height, err))
	}
	evidence := slices.Concat(evidenceOf(common, trace), evidenceOf(common, otherTrace))
	fork := &ForkError{Height: uint64(mine.Height), Hashes: [2][32]byte{[32]byte(mine.Hash()), [32]byte(other.Hash())}, evidence: &evidence}
	if c.cfg.Forked != nil {
		c.cfg.Forked(fork)
	}
	return fork
}

// traceRival verifies another header of the height of a verified one. It returns the height from which it did.
func (c *Client) traceRival(ctx context.Context, s Source, mine, other *cmttypes.LightBlock) (common uint64, trace []*cmttypes.LightBlock, err error) {
	below := uint64(other.Height) - 1
	if ground := c.trustedBelow(below); ground != nil && c.isFresh(ground) {
		trace, err = c.skipTo(ctx, s, ground, other)
		return uint64(ground.Height), trace, err
	}
	if !c.isFresh(mine) {
		return 0, nil, errors.New("it is too old to be judged")
	}
	return below, []*cmttypes.LightBlock{other}, verifyEarlier(mine, other, c.cfg.TrustPeriod, time.Now())
}

// evidenceOf returns each step of a trace that begins above a height. The first step that is not on the true chain
// convicts its signers.
func evidenceOf(common uint64, trace []*cmttypes.LightBlock) (steps []Evidence) {
	for _, b := range trace {
		steps = append(steps, Evidence{Common: min(common, uint64(b.Height)-1), Block: marshalBlock(b)})
		common = uint64(b.Height)
	}
	return steps
}
