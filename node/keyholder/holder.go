package keyholder

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/p2p"
)

const (
	// Protocol is the name of the protocol by which readers ask for keys.
	Protocol = "keys/1"
	// GenerationProtocol is the same for readers that name the generation of holders on which they count. Nodes have it
	// since holders pass the key on.
	GenerationProtocol = "keys/2"
)

// Sender sends transactions, as [ledgerrpc.Wallet] does.
type Sender interface {
	Send(ctx context.Context, messages ...ledger.Message) (ledgerrpc.Sent, error)
}

// Config configures a [Holder]. All fields but Dir and Logger are required.
type Config struct {
	Self     committee.NodeID
	Host     *p2p.Host
	Ledger   ledgerrpc.Backend // the node's own
	Wallet   Sender            // of the account that controls the node; pays for the ceremony
	Identity p2p.Identity      // of the host; signs answers
	// Dir is for the secrets that receive shares. The holder makes it when needed. "": the node takes no part in passing the
	// key on.
	Dir    string
	Logger *slog.Logger // nil: no log
	// Note notes the keys that an answer releases, before the reader gets it; nil: nobody does.
	Note func(context.Context, *request.Request, *request.Answer) error
}

// Holder holds one node's shares of the network's key.
type Holder struct {
	cfg    Config
	wake   chan struct{} // has an element when the ledger has something new for Run
	limits *requestLimits
	turns  chan struct{} // has an element for each request that is being answered

	// mu guards the fields below.
	mu      sync.Mutex
	keys    []*heldKey // by number, from 1 on
	isIdle  bool       // the node has computed the shares that follow from its ledger
	blockAt time.Time  // time of the last block that the node has seen
}

// New returns a holder without shares. It answers readers from now on, and takes part in making the key once Run runs.
func New(cfg Config) (*Holder, error) {
	if cfg.Host == nil || cfg.Ledger == nil || cfg.Wallet == nil {
		return nil, errors.New("keyholder: a host, a ledger and a wallet are needed")
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	h := &Holder{cfg: cfg, wake: make(chan struct{}, 1), limits: newRequestLimits(), turns: make(chan struct{}, mostAtOnce)}
	cfg.Host.Handle(Protocol, h.handleRequest)
	cfg.Host.Handle(GenerationProtocol, h.handleGenerationRequest)
	return h, nil
}

// Wake tells the holder that a policy or the key ceremony has changed on the ledger.
func (h *Holder) Wake() {
	select {
	case h.wake <- struct{}{}:
	default: // the last signal has not been received yet
	}
}

// SawBlock tells the holder the time of a new block.
func (h *Holder) SawBlock(at time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if at.After(h.blockAt) {
		h.blockAt = at
	}
}

// lastBlock returns the time of the last block.
func (h *Holder) lastBlock() time.Time {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.blockAt
}

// Run takes part in making the network's key until ctx ends. It returns ctx's error. Call it only once.
func (h *Holder) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		waits, err := h.takeSteps(ctx)
		if err != nil && ctx.Err() == nil {
			h.cfg.Logger.WarnContext(ctx, "the key for readers is not ready on this node", "err", err)
			waits = true
		}
		h.awaitNews(ctx, waits)
	}
	return fmt.Errorf("keyholder: %w", ctx.Err())
}

// takeSteps does what the ledger now wants of the node. It reports whether there is something to wait for.
func (h *Holder) takeSteps(ctx context.Context) (waits bool, err error) {
	h.setIdle(false)
	defer h.setIdle(true)
	keys, err := h.listKeys(ctx)
	faults := []error{err}
	for _, k := range slices.Backward(keys) {
		more, err := k.takeSteps(ctx)
		waits, faults = waits || more, append(faults, err)
	}
	return waits, errors.Join(faults...)
}

func (h *Holder) setIdle(idle bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.isIdle = idle
}

// awaitNews waits until the ledger has something new. With soon, it waits for a moment only.
func (h *Holder) awaitNews(ctx context.Context, soon bool) {
	var again <-chan time.Time
	if soon {
		timer := time.NewTimer(stepPause)
		defer timer.Stop()
		again = timer.C
	}
	select {
	case <-ctx.Done():
	case <-h.wake:
	case <-again:
	}
}
