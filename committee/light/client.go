package light

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	cmttypes "github.com/cometbft/cometbft/types"
)

const (
	maxTrusted      = 64               // remembered headers, not counting the root's
	sourceTimeout   = 10 * time.Second // for one answer
	witnessPatience = 3 * time.Second
	witnessRest     = time.Minute // how long a slow witness is not asked again
)

// Source is a peer that serves light blocks.
type Source interface {
	// LightBlock returns a header with its commit and validators, in CometBFT's protobuf form. Height 0 asks
	// for the newest. An error means only that the source could not be reached or does not have the block. The
	// client checks every block that it receives. A Source must be comparable and safe for concurrent use.
	LightBlock(ctx context.Context, height uint64) ([]byte, error)
}

// Config says how strict a client is. The zero value is ready to use.
type Config struct {
	// TrustPeriod is the age up to which a trusted header can vouch for later ones. Zero means
	// DefaultTrustPeriod.
	TrustPeriod time.Duration
	// Faulty, if not nil, is called with each source that the client drops, before the call that found the
	// fault returns. It must not call the client.
	Faulty func(*SourceError)
	// Forked, if not nil, is called with each fork that the client sees, like Faulty.
	Forked func(*ForkError)

	// Checkpoint is a light block that the caller has verified before, such as [Client.Checkpoint] returns. It is
	// believed. The client starts from it if it is higher than the root. Empty: none.
	Checkpoint []byte
	// Genesis, if not nil, returns the root of height 0. The client starts from that if no source has the root's
	// header: peers remove old headers, but keep the first.
	Genesis func(context.Context) (Root, error)
	// Resumed, if not nil, allows the weaker rule for a client whose newest header has expired; the package comment
	// describes it. Resumed gets that header when the rule is first used. It must not call the client.
	Resumed func(expired Header)
	// Witnesses are further sources, such as all former members. They are asked only before the client relies on
	// Genesis or on the weaker rule.
	Witnesses []Source
	// Stranger, if not nil, reports whether anybody could have become this source. A stranger's word does not
	// stop the weaker rule. Nil: the caller has chosen all sources.
	Stranger func(Source) bool
}

// Client verifies headers.
type Client struct {
	root Root
	cfg  Config

	turn chan struct{} // holds one token: the goroutine that has it verifies, and owns the next two fields
	// rivals are headers of the root's height that the root does not name.
	rivals     []*cmttypes.LightBlock
	hasResumed bool

	// mu guards the fields below. The slices are replaced, never changed.
	mu      sync.Mutex
	sources []Source
	trusted []*cmttypes.LightBlock // by height
	anchor  *cmttypes.LightBlock   // where the client began, or the highest header that it verified before it expired
	resting map[Source]time.Time   // slow sources, and until when they are not asked to confirm headers
}

// New returns a client that trusts root. It does not ask any source yet.
func New(root Root, sources []Source, cfg Config) (*Client, error) {
	if err := root.check(); err != nil {
		return nil, err
	}
	if cfg.TrustPeriod < 0 {
		return nil, fmt.Errorf("light: trust period %v is negative", cfg.TrustPeriod)
	}
	cfg.TrustPeriod = cmp.Or(cfg.TrustPeriod, DefaultTrustPeriod)
	c := &Client{root: root, cfg: cfg, turn: make(chan struct{}, 1), resting: map[Source]time.Time{}}
	if err := c.loadCheckpoint(); err != nil {
		return nil, err
	}
	c.Use(sources...)
	return c, nil
}

// Root returns what the client trusts.
func (c *Client) Root() Root { return c.root }

// Latest returns the highest height whose header is verified, 0 if there is none.
func (c *Client) Latest() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.trusted) == 0 {
		return 0
	}
	return uint64(c.trusted[len(c.trusted)-1].Height)
}

// Use adds sources to ask.
func (c *Client) Use(sources ...Source) {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := slices.Clone(c.sources)
	for _, s := range sources {
		if !slices.Contains(all, s) {
			all = append(all, s)
		}
	}
	c.sources = all
}

// Drop removes a source.
func (c *Client) Drop(s Source) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sources = slices.DeleteFunc(slices.Clone(c.sources), func(x Source) bool { return x == s })
	delete(c.resting, s)
}

// Header returns the verified header of a height. Height 0 asks for the newest that a source has. If every
// source fails, the error says how each one did.
func (c *Client) Header(ctx context.Context, height uint64) (Header, error) {
	b, err := c.Block(ctx, height)
	if err != nil {
		return Header{}, err
	}
	return headerOf(b), nil
}

// Block is like Header, and returns the commit and the validators too. Callers share the block and must not
// modify it. Proposer priorities are not verified, because no header covers them.
func (c *Client) Block(ctx context.Context, height uint64) (*cmttypes.LightBlock, error) {
	if b := c.trustedAt(height); b != nil {
		return b, nil
	}
	var faults []error
	for _, s := range c.currentSources() {
		b, err := c.verifyFrom(ctx, s, height)
		if err == nil {
			return b, nil
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if isFatal(err) || height != 0 && errors.Is(err, ErrBeforeRoot) {
			return nil, err
		}
		faults = append(faults, err)
	}
	if i := slices.IndexFunc(faults, func(err error) bool { return errors.Is(err, ErrExpired) }); i >= 0 {
		return nil, faults[i]
	}
	return nil, fmt.Errorf("%w: height %d: %w", ErrUnavailable, height, errors.Join(faults...))
}

// isFatal reports whether asking another source cannot help. Only signatures can prove that.
func isFatal(err error) bool {
	_, fork := errors.AsType[*ForkError](err)
	return fork || errors.Is(err, ErrClock)
}

// verifyFrom verifies a header that one source serves.
func (c *Client) verifyFrom(ctx context.Context, s Source, height uint64) (*cmttypes.LightBlock, error) {
	b, err := c.fetchBlock(ctx, s, height)
	if err != nil {
		return nil, c.blameSource(s, err)
	}
	return c.acceptBlock(ctx, s, b)
}

// Accept verifies a light block that a source sent along with another answer. It asks the same source for the
// headers needed in between. If the source is at fault, the error is a *[SourceError].
func (c *Client) Accept(ctx context.Context, s Source, block []byte) (Header, error) {
	b, err := ParseBlock(c.root.ChainID, block)
	if err == nil {
		b, err = c.acceptBlock(ctx, s, b)
	} else {
		err = c.blameSource(s, err)
	}
	if err != nil {
		return Header{}, err
	}
	return headerOf(b), nil
}

// acceptBlock verifies b, which s served, asks other sources to confirm it and remembers it. If the height was
// verified before, it returns the remembered block.
func (c *Client) acceptBlock(ctx context.Context, s Source, b *cmttypes.LightBlock) (*cmttypes.LightBlock, error) {
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if same := c.trustedAt(uint64(b.Height)); same != nil {
		if string(same.Hash()) != string(b.Hash()) {
			return nil, c.settleConflict(ctx, []*cmttypes.LightBlock{same}, s, b)
		}
		return same, nil
	}
	trace, err := c.traceTo(ctx, s, b)
	if err != nil {
		return nil, c.blameSource(s, err)
	}
	if err := c.crossCheck(ctx, s, trace); err != nil {
		return nil, err
	}
	c.remember(trace)
	return b, nil
}

// traceTo verifies b. It returns the headers that are trusted as a result, with b last. The caller holds the turn.
func (c *Client) traceTo(ctx context.Context, s Source, b *cmttypes.LightBlock) ([]*cmttypes.LightBlock, error) {
	switch first := max(c.root.Height, 1); {
	case uint64(b.Height) < first:
		return nil, fmt.Errorf("%w: %d before %d", ErrBeforeRoot, b.Height, first)
	case uint64(b.Height) == first:
		return []*cmttypes.LightBlock{b}, c.root.checkRoot(b)
	}
	if c.currentAnchor() == nil {
		if err := c.fetchStart(ctx, s); err != nil {
			return nil, err
		}
	}
	anchor, ground := c.currentAnchor(), c.trustedBelow(uint64(b.Height))
	switch {
	case ground != nil && c.isFresh(ground):
		return c.skipTo(ctx, s, ground, b)
	case c.isFresh(anchor):
		return c.traceBelow(ctx, s, anchor, b)
	case c.cfg.Resumed == nil:
		return nil, expiredError(anchor)
	}
	return c.resume(ctx, s, anchor, b)
}

// skipTo verifies b from a trusted header below it, with the headers in between that s serves.
func (c *Client) skipTo(ctx context.Context, s Source, ground, b *cmttypes.LightBlock) ([]*cmttypes.LightBlock, error) {
	return verifySkipping(ctx, c.fetchFrom(s), ground, b, c.cfg.TrustPeriod, time.Now())
}

// isFresh reports whether a trusted header can still vouch for others.
func (c *Client) isFresh(b *cmttypes.LightBlock) bool {
	return !isExpired(b, c.cfg.TrustPeriod, time.Now())
}

func (c *Client) fetchFrom(s Source) func(ctx context.Context, height uint64) (*cmttypes.LightBlock, error) {
	return func(ctx context.Context, height uint64) (*cmttypes.LightBlock, error) {
		return c.fetchBlock(ctx, s, height)
	}
}

// unavailableError marks the error of a source that could not answer. The source is not dropped for it.
type unavailableError struct{ error }

func (u unavailableError) Unwrap() error { return u.error }

// fetchBlock asks a source for a light block and checks its form.
func (c *Client) fetchBlock(ctx context.Context, s Source, height uint64) (*cmttypes.LightBlock, error) {
	ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	raw, err := s.LightBlock(ctx, height)
	if err != nil {
		return nil, unavailableError{err}
	}
	b, err := ParseBlock(c.root.ChainID, raw)
	if err != nil {
		return nil, err
	}
	if height != 0 && uint64(b.Height) != height {
		return nil, fmt.Errorf("%w: height %d instead of %d", ErrBlock, b.Height, height)
	}
	return b, nil
}

// blameSource drops the source if err is its fault. Otherwise it only adds the source's name to the error.
func (c *Client) blameSource(s Source, err error) error {
	_, unavailable := errors.AsType[unavailableError](err)
	outOfReach := errors.Is(err, ErrFar) || errors.Is(err, ErrExpired) || errors.Is(err, ErrBeforeRoot)
	if unavailable || outOfReach || isFatal(err) {
		return fmt.Errorf("source %v: %w", s, err)
	}
	return c.dropSource(s, err)
}

// dropSource removes a source and reports it to the Faulty callback.
func (c *Client) dropSource(s Source, err error) error {
	fault := &SourceError{Source: s, Err: err}
	c.Drop(s)
	if c.cfg.Faulty != nil {
		c.cfg.Faulty(fault)
	}
	return fault
}

// currentSources returns the sources in the order in which they are asked.
func (c *Client) currentSources() []Source {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.sources
}

// demoteSource moves a source to the end of the list. If it was slow, it is not asked to confirm headers for
// witnessRest.
func (c *Client) demoteSource(s Source, slow bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.Index(c.sources, s); i >= 0 {
		c.sources = append(slices.Delete(slices.Clone(c.sources), i, i+1), s)
		if slow {
			c.resting[s] = time.Now().Add(witnessRest)
		}
	}
}

// isResting reports whether a source was too slow a moment ago.
func (c *Client) isResting(s Source) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Now().Before(c.resting[s])
}

// trustedAt returns the trusted header of a height, or nil if it is not verified yet.
func (c *Client) trustedAt(height uint64) *cmttypes.LightBlock {
	if b := c.trustedBelow(height); b != nil && uint64(b.Height) == height {
		return b
	}
	return nil
}

// trustedBelow returns the highest trusted header at or below a height, or nil if there is none.
func (c *Client) trustedBelow(height uint64) *cmttypes.LightBlock {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, b := range slices.Backward(c.trusted) {
		if uint64(b.Height) <= height {
			return b
		}
	}
	return nil
}

// remember adds verified headers. When there are too many, it forgets the lowest ones, except the first.
func (c *Client) remember(blocks []*cmttypes.LightBlock) {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := slices.Clone(c.trusted)
	for _, b := range blocks {
		i, found := slices.BinarySearchFunc(all, b.Height, func(x *cmttypes.LightBlock, h int64) int { return int(min(max(x.Height-h, -1), 1)) })
		if !found {
			all = slices.Insert(all, i, b)
		}
		if c.anchor == nil || b.Height > c.anchor.Height && c.isFresh(b) {
			c.anchor = b
		}
	}
	if extra := len(all) - 1 - maxTrusted; extra > 0 {
		all = slices.Delete(all, 1, 1+extra)
	}
	c.trusted = all
}
