package keyclient

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/floe-storage/floe/access/envelope"
	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/keyholder"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/wire"
	"github.com/floe-storage/floe/shard/bcs"
)

const (
	holderTimeout = 12 * time.Second       // for one holder to answer
	hedgeAfter    = 300 * time.Millisecond // then one more holder is asked

	// readyPatience is how long a reader waits for holders that are starting, behind or busy. It is less than request.Window.
	readyPatience = 40 * time.Second
	readyPause    = 500 * time.Millisecond // until they are asked again; it doubles, up to 4 times as much
)

// goal says how long a collection goes on.
type goal bool

const (
	untilDecided goal = false // each item has a key, or cannot get one
	untilQuorum  goal = true  // besides, enough holders have answered to show that the network's key can be used
)

// Receipt is the answer that a holder has signed.
type Receipt struct {
	Holder p2p.PeerID
	Answer *request.Answer
}

// Collection is what the holders have answered to a request.
type Collection struct {
	Results  []Result // one for each item, in the same order
	Receipts []Receipt
	Lies     []ledger.ReportKeyLie // show that holders have sent wrong parts of keys
}

// Collect sends a request to as many holders as needed. It cannot open the keys unless it has made the request. It waits
// for holders that may soon be ready, if the others are too few. The error is
// about the whole request: it is malformed, or nobody answers for the ledger.
func (c *Client) Collect(ctx context.Context, r *request.Request) (*Collection, error) {
	return c.collect(ctx, r, untilDecided)
}

func (c *Client) collect(ctx context.Context, r *request.Request, until goal) (*Collection, error) {
	if err := r.Check(c.cfg.Host.Network(), time.Now()); err != nil {
		return nil, err
	}
	k, err := c.networkKey(ctx, r.Key)
	if errors.Is(err, envelope.ErrNoSuchKey) || err == nil && k.id != r.Key {
		return nil, fmt.Errorf("%w: it names another key of the network", request.ErrPermit)
	}
	if err != nil {
		return nil, err
	}
	to, err := ibe.ParseRequestKey(r.To[:])
	if err == nil && !to.Matches() { // else honest answers would look wrong
		err = errors.New("the two halves of the request key do not match")
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", request.ErrPermit, err)
	}
	deadline := time.Now().Add(readyPatience)
	for {
		run := &collection{client: c, key: k, request: r, to: to, until: until}
		for _, item := range r.Items {
			run.items = append(run.items, itemTally{identity: policy.Identity(c.cfg.Host.Network(), item.Policy, item.Resource)})
		}
		if k = run.askPatiently(ctx, deadline); k == nil {
			return run.finish(), nil
		}
	}
}

// askPatiently asks the holders, and then again those that may soon be ready. If the key has other holders meanwhile, it
// returns them.
func (r *collection) askPatiently(ctx context.Context, deadline time.Time) (changed *networkKey) {
	order := r.key.activeHolders()
	for pause := readyPause; ; pause = min(2*pause, 4*readyPause) {
		if !r.key.isLost() {
			r.ask(ctx, order)
		}
		if r.decided() {
			return nil
		}
		k, err := r.client.readNetworkKey(ctx, r.key.id)
		if err == nil && (k.term.Generation != r.key.term.Generation || !slices.Equal(k.record.Holders, r.key.record.Holders)) && time.Now().Before(deadline) {
			return k
		}
		mayBeEnough := len(r.unready) > 0 && r.answered+r.key.seatsOf(r.unready) >= r.key.points.Threshold()
		if !mayBeEnough || time.Until(deadline) < pause {
			return nil
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(pause):
		}
		order, r.unready, r.delays = r.unready, nil, nil
	}
}

// collection is one request with the answers so far. One goroutine owns it.
type collection struct {
	client   *Client
	key      *networkKey
	request  *request.Request
	to       ibe.RequestKey
	items    []itemTally
	receipts []Receipt
	lies     []ledger.ReportKeyLie
	faults   []error
	until    goal
	answered int     // seats of the holders that have signed an answer
	unready  []int   // holders that may answer soon
	delays   []error // why these have not
}

// holderAnswer is what one holder answers.
type holderAnswer struct {
	holder int // its place among the holders
	answer *request.Answer
	err    error
}

// ask asks holders until each item has a result or all of them have answered.
func (r *collection) ask(ctx context.Context, order []int) {
	ctx, cancel := context.WithCancel(ctx)
	rand.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	answers := make(chan holderAnswer, len(order))
	open, seats := 0, r.answered
	askNext := func() {
		if len(order) == 0 {
			return
		}
		next := order[0]
		order = order[1:]
		open++
		seats += int(r.key.record.Holders[next].Seats)
		go func() { answers <- r.askHolder(ctx, next) }() // ends with ctx; ask waits for its answer
	}
	for len(order) > 0 && (open == 0 || seats < r.key.points.Threshold()) {
		askNext()
	}
	hedge := time.NewTicker(hedgeAfter)
	defer hedge.Stop()
	for open > 0 && !r.decided() {
		select {
		case a := <-answers:
			open--
			if !r.add(a) || open == 0 && !r.decided() {
				askNext()
			}
		case <-hedge.C:
			askNext()
		}
	}
	cancel()
	for ; open > 0; open-- {
		<-answers
	}
}

// finish returns the results when no more answers come.
func (r *collection) finish() *Collection {
	out := &Collection{Receipts: r.receipts, Lies: r.lies}
	for _, t := range r.items {
		if r.lacksQuorum() {
			t.result, t.reasons = nil, nil
		}
		if r.key.isLost() {
			t.result = &Result{Err: ErrKeyLost}
		}
		out.Results = append(out.Results, t.finish(slices.Concat(r.faults, r.delays)))
	}
	return out
}

func (r *collection) lacksQuorum() bool {
	return r.until == untilQuorum && r.answered < r.key.points.Threshold()
}

// decided reports whether the collection has reached its goal.
func (r *collection) decided() bool {
	for _, t := range r.items {
		if t.result == nil {
			return false
		}
	}
	return !r.lacksQuorum()
}

// add adds a holder's answer. It returns false if the answer is of no use for some item.
func (r *collection) add(a holderAnswer) bool {
	h := r.key.record.Holders[a.holder]
	if a.err != nil {
		fault := fmt.Errorf("node %v: %w", h.Node, a.err)
		if mayPass(a.err) {
			r.unready, r.delays = append(r.unready, a.holder), append(r.delays, fault)
		} else {
			r.faults = append(r.faults, fault)
		}
		return false
	}
	r.answered += int(h.Seats)
	r.receipts = append(r.receipts, Receipt{h.Peer, a.answer})
	useful := true
	for i := range r.items {
		t := &r.items[i]
		if t.result != nil {
			continue
		}
		if !t.addRelease(a.answer.Releases[i], h, r.key.firstSeat(a.holder)) {
			r.accuse(a.holder)
			useful = false
		}
		for _, seat := range t.decide(r.key.points, r.to, r.key.seats) {
			r.accuse(r.key.holderOf(seat))
			r.noteLie(i, seat)
			useful = false
		}
		useful = useful && a.answer.Releases[i].Code == request.Released
	}
	return useful
}

// mayPass reports whether a holder that has failed with an error may soon answer.
func mayPass(err error) bool {
	code := wire.CodeOf(err)
	return code == wire.CodeBusy || code == wire.CodeLacking || errors.Is(err, p2p.ErrUnreachable) || errors.Is(err, p2p.ErrNoProtocol)
}

// noteLie keeps what shows that a seat's part of an item's key is wrong.
func (r *collection) noteLie(item int, seat uint16) {
	h := r.key.record.Holders[r.key.holderOf(seat)]
	for _, receipt := range r.receipts {
		if receipt.Holder != h.Peer {
			continue
		}
		part := slices.IndexFunc(receipt.Answer.Releases[item].Parts, func(p request.Part) bool { return p.Seat == seat })
		var e bcs.Encoder
		r.request.EncodeTo(&e)
		r.lies = append(r.lies, ledger.ReportKeyLie{
			Node: h.Node, Request: e.Data(), Answer: receipt.Answer.Bytes(), Item: uint8(item), Part: uint8(part), //nolint:gosec // at most 32 and 100
		})
	}
}

// accuse reports a holder that has lied to the host, which then avoids it.
func (r *collection) accuse(holder int) {
	h := r.key.record.Holders[holder]
	r.client.cfg.Host.Report(h.Peer, p2p.Lie)
	r.faults = append(r.faults, fmt.Errorf("node %v has sent a wrong part of a key", h.Node))
}

// askHolder sends the request to one holder.
func (r *collection) askHolder(ctx context.Context, holder int) holderAnswer {
	ctx, cancel := context.WithTimeout(ctx, holderTimeout)
	defer cancel()
	a, err := exchangeRequest(ctx, r.client.cfg.Host, r.key.record.Holders[holder], r.key.term.Generation, r.request)
	if err == nil && a.Height < r.request.MinHeight {
		err = fmt.Errorf("it has decided by the ledger of height %d, and the reader has seen height %d", a.Height, r.request.MinHeight)
	}
	return holderAnswer{holder, a, err}
}

func exchangeRequest(ctx context.Context, host *p2p.Host, h ledger.KeyHolder, generation uint32, r *request.Request) (*request.Answer, error) {
	protocol, message := keyholder.Protocol, wire.Message(r)
	if generation > 1 { // nodes of earlier releases never see another one
		protocol, message = keyholder.GenerationProtocol, &keyholder.GenerationRequest{Generation: generation, Request: *r}
	}
	a := &request.Answer{}
	if err := callHolder(ctx, host, h.Peer, protocol, message, a); err != nil {
		return nil, err
	}
	return a, a.Verify(r, h.Peer)
}

// callHolder sends a question to a holder and reads the answer.
func callHolder(ctx context.Context, host *p2p.Host, holder p2p.PeerID, protocol string, question, answer wire.Message) error {
	stream, err := host.Open(ctx, holder, protocol)
	if err != nil {
		return err
	}
	defer stream.Reset() // the whole answer has arrived, or nobody needs it
	return wire.Ask(stream, question, answer)
}
