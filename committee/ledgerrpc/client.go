package ledgerrpc

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/wire"
)

// defaultMaxAge is several times the interval at which an idle chain makes a block.
const defaultMaxAge = 2 * time.Minute

var (
	// ErrNoRoot says that a client has nothing to check its peers against.
	ErrNoRoot = errors.New("ledgerrpc: no trust root")
	// ErrStale says that a peer's state is older than the client accepts.
	ErrStale = errors.New("ledgerrpc: the state is old")
)

// ClientConfig says which host a client uses and what it trusts.
type ClientConfig struct {
	Host *p2p.Host // required
	// Root is the trust root that everything is checked against. It is required unless TrustPeers is set.
	Root light.Root
	// TrustPeers makes the client believe its peers without proof. Use it only with your own peers, such as a
	// devnet in the same process.
	TrustPeers bool
	// TrustPeriod is how old Root, and later the newest verified header, may be. Zero means
	// light.DefaultTrustPeriod.
	TrustPeriod time.Duration
	// MaxAge is how old a peer's newest header may be before the client asks other peers for a newer one. If
	// none has a newer one, the chain has stopped, and the client reads the old state. Zero means two minutes.
	MaxAge time.Duration
	// Trust lets the client outlive Root. Nil: it starts from Root, and stops when its newest header has expired.
	Trust *TrustOptions
}

// Client is a Ledger that asks other peers and verifies their answers. It stays with one peer as long as that
// peer answers, and never reads a state older than one it has seen. It does not ask a peer again that was
// caught lying.
type Client struct {
	host   *p2p.Host
	light  *light.Client // nil if the client trusts its peers
	maxAge time.Duration
	// horizon is how many blocks back events can be proven. Tests set a smaller one.
	horizon uint64

	// mu guards the fields below.
	mu     sync.Mutex
	peers  []p2p.PeerID // in the order in which they are asked
	liars  []caughtPeer // former peers that lied
	height uint64       // the highest verified height
	told   uint64       // the highest height that a trusted peer claimed
	// opening is the average time that it takes to open a peer's state.
	opening time.Duration
}

// caughtPeer is a peer that was caught lying, and its lie.
type caughtPeer struct {
	peer p2p.PeerID
	err  error
}

// NewClient returns a client of the given peers. The host must be able to find them. Use adds more peers later.
// NewClient does not ask any peer yet.
func NewClient(cfg ClientConfig, peers ...p2p.PeerID) (*Client, error) {
	c := &Client{host: cfg.Host, maxAge: cfg.MaxAge, horizon: horizon}
	if c.maxAge == 0 {
		c.maxAge = defaultMaxAge
	}
	switch {
	case cfg.Root.IsZero() && !cfg.TrustPeers:
		return nil, ErrNoRoot
	case !cfg.Root.IsZero():
		var err error
		c.light, err = light.New(cfg.Root, nil, c.lightConfig(cfg))
		if err != nil {
			return nil, err
		}
	}
	c.Use(peers...)
	return c, nil
}

// Use adds peers, to be asked if those before them do not answer. It ignores peers that were caught lying.
func (c *Client) Use(peers ...p2p.PeerID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range peers {
		lied := slices.ContainsFunc(c.liars, func(l caughtPeer) bool { return l.peer == p })
		if p == c.host.ID() || lied || slices.Contains(c.peers, p) {
			continue
		}
		c.peers = append(c.peers, p)
		if c.light != nil {
			c.light.Use(headerSource{c, p})
		}
	}
}

// View implements [Ledger]. Everything that one call of read gets comes from one peer and one height, and is
// proven by a header that the validators signed.
func (c *Client) View(ctx context.Context, read func(r ledger.Reader, height uint64) error) error {
	return c.viewPrefetched(ctx, ledger.Wants{}, read)
}

func (c *Client) viewPrefetched(ctx context.Context, w ledger.Wants, read func(r ledger.Reader, height uint64) error) error {
	verdict, err := c.viewOnce(ctx, w, read, c.maxAge)
	if errors.Is(err, ErrStale) {
		verdict, err = c.viewOnce(ctx, w, read, 0)
	}
	if err != nil {
		return err
	}
	return verdict
}

// viewOnce reads a state that is not older than maxAge. Zero allows any age.
func (c *Client) viewOnce(ctx context.Context, w ledger.Wants, read func(r ledger.Reader, height uint64) error, maxAge time.Duration) (verdict, err error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	var faults []error
	for left := c.peersToAsk(); len(left) > 0; {
		won, rest, lost, err := c.raceToOpen(ctx, left, maxAge, w)
		faults, left = append(faults, lost...), rest
		if err != nil {
			return nil, err
		}
		if won.reader == nil {
			break
		}
		verdict = read(won.reader, won.reader.height)
		err = won.reader.err
		won.reader.close()
		won.cancel()
		switch {
		case err == nil:
			return verdict, nil
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case failsWithAnyPeer(err):
			return nil, err
		}
		c.judgePeer(won.peer, err)
		faults = append(faults, err)
	}
	return nil, c.unavailableError(faults)
}

// Broadcast implements [Ledger]. If a peer refuses the transaction, the client asks a second one, if there is
// one: a single peer could otherwise suppress a transaction.
func (c *Client) Broadcast(ctx context.Context, tx []byte) (ledger.TxResult, error) {
	if len(tx) > ledger.MaxTxSize { // no peer would read it
		return ledger.TxResult{Code: uint32(ledger.CodeMalformed), Info: fmt.Sprintf("transaction of %d bytes, at most %d", len(tx), ledger.MaxTxSize)}, nil
	}
	var result ledger.TxResult
	refused := 0
	err := c.tryPeers(ctx, func(p p2p.PeerID) error {
		a, err := c.callPeer(ctx, p, callTimeout, &ledgerRequest{call: callBroadcast, tx: tx})
		if err != nil {
			return err
		}
		result = a.result
		if result.Code == uint32(ledger.CodeOK) {
			return nil
		}
		if refused++; refused < 2 {
			return errRefused
		}
		return nil
	})
	if refused > 0 && ctx.Err() == nil {
		return result, nil
	}
	return result, err
}

// errRefused makes Broadcast ask the next peer.
var errRefused = errors.New("ledgerrpc: the peer refuses the transaction")

// Await implements [Ledger]. A receipt with a height is proven, except for the text of a refusal. A receipt
// without a height is a peer's unproven claim that it refused the transaction.
func (c *Client) Await(ctx context.Context, hash [32]byte) (ledger.Receipt, error) {
	var receipt ledger.Receipt
	err := c.tryPeers(ctx, func(p p2p.PeerID) error {
		a, err := c.callPeer(ctx, p, awaitTimeout+callTimeout, &ledgerRequest{call: callAwait, hash: hash})
		if err != nil {
			return err
		}
		receipt = a.receipt
		return c.checkReceipt(ctx, p, a)
	})
	if err != nil {
		return ledger.Receipt{}, err
	}
	c.noteHeight(receipt.Height)
	return receipt, nil
}

// checkReceipt verifies the receipt that a peer sent.
func (c *Client) checkReceipt(ctx context.Context, p p2p.PeerID, a *ledgerAnswer) error {
	if a.receipt.Height == 0 {
		if a.receipt.Code == uint32(ledger.CodeOK) {
			return fmt.Errorf("%w: a receipt of no block", wire.ErrMalformed)
		}
		return nil
	}
	next, err := c.verifyHeader(ctx, p, a.receipt.Height+1, a.next)
	if err != nil {
		return err
	}
	header, err := c.verifyHeader(ctx, p, a.receipt.Height, a.block)
	if err != nil {
		return err
	}
	return light.VerifyReceipt(header, next, a.receipt, a.proof)
}

// verifyHeader returns the verified header of a height from the light block that a peer sent. block may be
// empty if the client has the header already.
func (c *Client) verifyHeader(ctx context.Context, p p2p.PeerID, height uint64, block []byte) (light.Header, error) {
	var h light.Header
	var err error
	switch {
	case c.light == nil:
		if h, err = light.ReadHeader(block); err != nil {
			err = fmt.Errorf("%w: %w", wire.ErrMalformed, err)
		}
	case len(block) == 0:
		if h, err = c.light.Header(ctx, height); err != nil && !failsWithAnyPeer(err) {
			err = fmt.Errorf("ledgerrpc: %v", err) //nolint:errorlint // other peers may have lied, not this one
		}
	default:
		h, err = c.light.Accept(ctx, headerSource{c, p}, block)
	}
	if err == nil && h.Height != height {
		err = fmt.Errorf("%w: the header of height %d instead of %d", wire.ErrMalformed, h.Height, height)
	}
	return h, err
}

// callPeer sends one request to a peer and returns the answer.
func (c *Client) callPeer(ctx context.Context, p p2p.PeerID, timeout time.Duration, q *ledgerRequest) (*ledgerAnswer, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	stream, err := c.host.Open(ctx, p, Protocol)
	if err != nil {
		return nil, err
	}
	defer stream.Reset() // the whole answer has arrived
	return askPeer(stream, q)
}

// tryPeers calls ask with one peer after the other until it succeeds.
func (c *Client) tryPeers(ctx context.Context, ask func(p2p.PeerID) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	var faults []error
	for _, p := range c.peersToAsk() {
		err := ask(p)
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if failsWithAnyPeer(err) {
			return err
		}
		c.judgePeer(p, err)
		faults = append(faults, err)
	}
	return c.unavailableError(faults)
}

// unavailableError returns an error that says how each peer failed, including those caught lying earlier.
func (c *Client) unavailableError(faults []error) error {
	c.mu.Lock()
	c.told = 0 // if it was a lie, the client would wait for that height forever
	for _, l := range c.liars {
		faults = append(faults, fmt.Errorf("peer %v is not asked any more: %w", l.peer, l.err))
	}
	c.mu.Unlock()
	if len(faults) == 0 {
		faults = append(faults, errNobody)
	}
	return fmt.Errorf("%w: %w", ErrUnavailable, errors.Join(faults...))
}

var errNobody = errors.New("ledgerrpc: no peers are known")

// failsWithAnyPeer reports whether asking another peer cannot help: the root is too old, a clock is wrong, the
// validators signed two chains, or the state no longer has what was asked for. A header before the root is not
// among these: any peer can send one.
func failsWithAnyPeer(err error) bool {
	_, fork := errors.AsType[*light.ForkError](err)
	return fork || errors.Is(err, light.ErrExpired) || errors.Is(err, light.ErrClock) || errors.Is(err, ErrHorizon)
}

// judgePeer moves a peer that failed to the end of the list. If an honest peer could not have sent its answer,
// judgePeer drops it.
func (c *Client) judgePeer(p p2p.PeerID, err error) {
	if !errors.Is(err, light.ErrProof) && !errors.Is(err, errEvents) && !errors.Is(err, wire.ErrMalformed) && !errors.Is(err, wire.ErrTooLarge) {
		c.demotePeer(p)
		return
	}
	c.dropLiar(p, err)
	if c.light != nil {
		c.light.Drop(headerSource{c, p})
	}
}

// dropFaultySource drops a peer that served an invalid header. The light client calls it.
func (c *Client) dropFaultySource(e *light.SourceError) {
	if s, ok := e.Source.(headerSource); ok {
		c.dropLiar(s.peer, e)
	}
}

// dropLiar removes a peer that lied, and remembers it with its lie.
func (c *Client) dropLiar(p p2p.PeerID, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.Index(c.peers, p); i >= 0 {
		c.peers = slices.Delete(c.peers, i, i+1)
		c.liars = append(c.liars, caughtPeer{p, err})
	}
}

// askPeer sends a request and reads the answer. A busy server may answer and close the stream before it has
// read the request. That answer counts.
func askPeer(stream *p2p.Stream, q *ledgerRequest) (*ledgerAnswer, error) {
	return readAnswer(stream, q, wire.Write(stream, q))
}

// readAnswer reads the answer to a request. sent is the error of sending the request, or nil.
func readAnswer(stream *p2p.Stream, q *ledgerRequest, sent error) (*ledgerAnswer, error) {
	var a ledgerAnswer
	if err := wire.Read(stream, &a); err != nil {
		return nil, fmt.Errorf("ask peer %v: %w", stream.Peer(), errors.Join(sent, err))
	}
	if a.fault.Code != wire.CodeOK {
		return nil, fmt.Errorf("ask peer %v: %w", stream.Peer(), &a.fault)
	}
	if err := a.checkShape(q); err != nil {
		return nil, fmt.Errorf("ask peer %v: %w", stream.Peer(), err)
	}
	return &a, nil
}

func (c *Client) peersToAsk() []p2p.PeerID {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.peers)
}

// demotePeer moves a peer that did not answer to the end of the list.
func (c *Client) demotePeer(p p2p.PeerID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.Index(c.peers, p); i >= 0 {
		c.peers = append(slices.Delete(c.peers, i, i+1), p)
	}
}

// noteHeight remembers the height of a state that was read. The client does not read older states from then on.
func (c *Client) noteHeight(height uint64) {
	if c.light == nil {
		c.noteClaimedHeight(height)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.height = max(c.height, height)
}

// noteClaimedHeight remembers a height that a peer claimed without proof.
func (c *Client) noteClaimedHeight(height uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.told = max(c.told, height)
}

func (c *Client) highestSeen() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return max(c.height, c.told)
}

// headerSource serves headers from a peer.
type headerSource struct {
	client *Client
	peer   p2p.PeerID
}

// String returns the peer's ID.
func (s headerSource) String() string { return s.peer.String() }

// LightBlock implements [light.Source].
func (s headerSource) LightBlock(ctx context.Context, height uint64) ([]byte, error) {
	a, err := s.client.callPeer(ctx, s.peer, callTimeout, &ledgerRequest{call: callBlock, minHeight: height})
	if err != nil {
		return nil, err
	}
	return a.block, nil
}
