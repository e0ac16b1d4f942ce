package ledgerrpc

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/wire"
)

const (
	callTimeout  = 10 * time.Second // for one request, and for sending its answer
	viewTimeout  = 30 * time.Second // for everything that is read from one state
	awaitTimeout = 60 * time.Second
	busyPause    = 100 * time.Millisecond
	maxHeld      = 64 << 20 // bytes of answers that slow peers have not taken yet
	// maxAhead is how far above the last block a requested height may lie for the server to wait for it. A
	// client that asks for more was lied to.
	maxAhead = 1000 // blocks
)

// Backend is a ledger that a server answers from. It can prove the answers.
type Backend interface {
	Ledger
	// WaitHeight returns once the block of the given height is committed.
	WaitHeight(ctx context.Context, height uint64) error
	// LightBlock returns a header with its commit and validators, as light.Source does. Height 0 asks for the
	// newest. It returns an error if it does not have the block.
	LightBlock(ctx context.Context, height uint64) ([]byte, error)
	// Genesis returns the canonical bytes of the network's genesis. The caller must not modify them.
	Genesis() []byte
	// Prove calls read with the newest state that a header can prove. It waits until that state has at least
	// minHeight. The header of height+1 has the hash of the state.
	Prove(ctx context.Context, minHeight uint64, read func(p light.Prover, height uint64) error) error
	// ProveReceipt returns the light.ProveReceipt proof for a transaction of a block.
	ProveReceipt(ctx context.Context, height uint64, index uint32) ([]byte, error)
}

// Server answers the calls of other peers.
type Server struct {
	host    *p2p.Host
	backend Backend
	running sync.WaitGroup // one per call; Add only under mu while not closed

	// mu guards the fields below.
	mu     sync.Mutex
	closed bool
	calls  callLimiter
	held   int // bytes of answers being written
}

// Serve answers the protocol on host until Close is called.
func Serve(host *p2p.Host, backend Backend) *Server {
	s := &Server{host: host, backend: backend, calls: callLimiter{of: map[p2p.PeerID][]*runningCall{}}}
	host.Handle(Protocol, s.handle)
	return s
}

// Close refuses new calls, cancels the running ones and waits for them to end. It may be called more than once.
func (s *Server) Close() {
	s.host.Unhandle(Protocol)
	s.mu.Lock()
	s.closed = true
	for _, of := range s.calls.of {
		for _, call := range of {
			call.end()
		}
	}
	s.mu.Unlock()
	s.running.Wait()
}

func (s *Server) handle(ctx context.Context, from p2p.PeerID, stream *p2p.Stream) {
	ctx, cancel := context.WithCancel(p2p.WithCaller(ctx, from)) // lets the backend share its time fairly between peers
	defer cancel()
	_ = stream.SetDeadline(time.Now().Add(callTimeout)) // a stream without deadlines ends with ctx
	call := s.admitCall(from, cancel)
	if call == nil {
		_ = wire.Write(stream, &ledgerAnswer{fault: wire.Error{Code: wire.CodeBusy, Text: "too many calls at a time", RetryAfter: busyPause}}) // the stream ends anyway
		return
	}
	defer s.endCall(call)
	stop := context.AfterFunc(ctx, stream.Reset)
	defer stop()
	q, err := readRequest(stream)
	if err == nil {
		switch q.call {
		case callFollow:
			s.serveEvents(ctx, stream, q.minHeight)
			return
		case callGet, callRange:
			err = s.serveState(ctx, stream, q)
		default:
			err = s.answerOnce(ctx, stream, q)
		}
	}
	if err != nil {
		_ = stream.SetDeadline(time.Now().Add(callTimeout))
		_ = wire.Write(stream, &ledgerAnswer{fault: *wire.Answer(err)}) // if this fails, the peer has gone
	}
}

// readRequest reads a request from the stream.
func readRequest(stream *p2p.Stream) (*ledgerRequest, error) {
	var q ledgerRequest
	return &q, wire.Read(stream, &q)
}

// answerOnce answers a call that has a single answer.
func (s *Server) answerOnce(ctx context.Context, stream *p2p.Stream, q *ledgerRequest) error {
	limit := callTimeout
	if q.call == callAwait {
		limit = awaitTimeout
	}
	_ = stream.SetDeadline(time.Now().Add(limit + callTimeout))
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	a, err := s.answerCall(ctx, q)
	if err != nil {
		return err
	}
	return s.sendAnswer(stream, a, len(a.block)+len(a.next))
}

func (s *Server) answerCall(ctx context.Context, q *ledgerRequest) (a *ledgerAnswer, err error) {
	a = &ledgerAnswer{call: q.call}
	switch q.call {
	case callAwait:
		if a.receipt, err = s.backend.Await(ctx, q.hash); err == nil && a.receipt.Height > 0 {
			err = s.addProof(ctx, a)
		}
	case callBlock:
		if a.block, err = s.backend.LightBlock(ctx, q.minHeight); err != nil {
			err = wire.Errorf(wire.CodeNotFound, "no block of height %d here", q.minHeight)
		}
	case callGenesis:
		all := s.backend.Genesis()
		from := min(q.minHeight, uint64(len(all)))
		a.height, a.block = uint64(len(all)), all[from:min(from+maxGenesisPart, uint64(len(all)))]
	case callEvidence:
		err = s.takeEvidence(ctx, light.Evidence{Common: q.minHeight, Block: q.block})
	default:
		a.result, err = s.backend.Broadcast(ctx, q.tx)
	}
	return a, err
}

// addProof adds the proof of a receipt. It waits for the next header, which the proof needs.
func (s *Server) addProof(ctx context.Context, a *ledgerAnswer) error {
	height := a.receipt.Height
	if err := s.backend.WaitHeight(ctx, height+1); err != nil {
		return err
	}
	var errs [3]error
	a.proof, errs[0] = s.backend.ProveReceipt(ctx, height, a.receipt.Index)
	a.block, errs[1] = s.backend.LightBlock(ctx, height)
	a.next, errs[2] = s.backend.LightBlock(ctx, height+1)
	return errors.Join(errs[:]...)
}

// sendAnswer writes an answer of about the given size. It refuses if too many bytes are in flight.
func (s *Server) sendAnswer(stream *p2p.Stream, a *ledgerAnswer, size int) error {
	if !s.reserveBytes(size) {
		return &wire.Error{Code: wire.CodeBusy, Text: "too many bytes in flight", RetryAfter: busyPause}
	}
	defer s.reserveBytes(-size)
	return wire.Write(stream, a)
}

// serveState answers q and further requests from the state of one height, until the peer closes the stream.
func (s *Server) serveState(ctx context.Context, stream *p2p.Stream, q *ledgerRequest) error {
	ctx, cancel := context.WithTimeout(ctx, viewTimeout)
	defer cancel()
	_ = stream.SetDeadline(time.Now().Add(2 * callTimeout))
	if err := s.awaitHeight(ctx, q.minHeight); err != nil {
		return err
	}
	return s.backend.Prove(ctx, q.minHeight, func(r light.Prover, height uint64) error {
		for {
			if err := s.answerRead(ctx, stream, q, r, height); err != nil || ctx.Err() != nil {
				return errors.Join(err, ctx.Err())
			}
			_ = stream.SetDeadline(time.Now().Add(callTimeout))
			var err error
			if q, err = readRequest(stream); err != nil {
				if errors.Is(err, io.EOF) {
					return nil
				}
				return err
			}
			if q.call != callGet && q.call != callRange {
				return wire.Errorf(wire.CodeInvalid, "only what is read goes on")
			}
		}
	})
}

// awaitHeight waits a short time for a height and for the header after it.
func (s *Server) awaitHeight(ctx context.Context, height uint64) error {
	var now uint64
	err := s.backend.View(ctx, func(_ ledger.Reader, h uint64) error {
		now = h
		return nil
	})
	if err != nil || height < now {
		return err
	}
	if height-now > maxAhead {
		return wire.Errorf(wire.CodeUnavailable, "height %d is far ahead of %d", height, now)
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return s.backend.WaitHeight(ctx, height+1) // a timeout becomes CodeUnavailable
}

// answerRead answers one request for keys or a range.
func (s *Server) answerRead(ctx context.Context, stream *p2p.Stream, q *ledgerRequest, r light.Prover, height uint64) error {
	a, size, err := s.collectState(ctx, q, r, height)
	if err != nil {
		return err
	}
	return s.sendAnswer(stream, a, size)
}

// collectState returns the answer to a request for keys or a range, with proofs, and its size in bytes.
func (s *Server) collectState(ctx context.Context, q *ledgerRequest, r light.Prover, height uint64) (a *ledgerAnswer, size int, err error) {
	a = &ledgerAnswer{call: q.call, height: height}
	add := func(start, end []byte, limit int) error {
		span, err := light.ProveRange(r, start, end, limit, maxValues)
		if err != nil {
			return err
		}
		if size += len(span); size > maxSpans {
			return wire.Errorf(wire.CodeTooLarge, "the values are too large for one answer")
		}
		a.spans = append(a.spans, span)
		return nil
	}
	if q.call == callRange {
		end := q.end
		if len(end) == 0 {
			end = nil
		}
		if err := add(q.start, end, min(int(q.limit), maxRange)); err != nil {
			return nil, 0, err
		}
	}
	for _, k := range q.keys {
		if err := add(k, keyAfter(k), 1); err != nil {
			return nil, 0, err
		}
	}
	if q.known != height+1 {
		if a.block, err = s.backend.LightBlock(ctx, height+1); err != nil {
			return nil, 0, err
		}
	}
	return a, size + len(a.block), nil
}

// serveEvents sends the events of each block until the peer or the host closes the stream.
func (s *Server) serveEvents(ctx context.Context, stream *p2p.Stream, from uint64) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var watch sync.WaitGroup
	watch.Go(func() { // ends when the stream does, at the latest by the Reset below
		_ = stream.SetReadDeadline(time.Time{})
		_, _ = stream.Read(make([]byte, 1)) // a client sends nothing more, so this returns when it has gone
		cancel()
	})
	for block, err := range s.backend.Events(ctx, from) {
		if err != nil {
			break
		}
		if err := writeBlock(stream, block); err != nil {
			break
		}
	}
	stream.Reset()
	watch.Wait()
}

// writeBlock sends the events of a block in as many frames as necessary.
func writeBlock(stream *p2p.Stream, block ledger.BlockEvents) error {
	for rest := block.Events; ; {
		n, size := 0, 0
		for n < len(rest) && size < maxPart {
			size += eventSize(rest[n])
			n++
		}
		block.Events, rest = rest[:n], rest[n:]
		_ = stream.SetWriteDeadline(time.Now().Add(callTimeout))
		if err := wire.Write(stream, &ledgerAnswer{call: callFollow, more: len(rest) > 0, events: block}); err != nil {
			return err
		}
		if len(rest) == 0 {
			return nil
		}
	}
}

// admitCall admits a call, or returns nil if there is no room or the server is closed. The server may call end
// to cancel the call later.
func (s *Server) admitCall(from p2p.PeerID, end context.CancelFunc) *runningCall {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil
	}
	call := s.calls.add(from, end)
	if call != nil {
		s.running.Add(1)
	}
	return call
}

func (s *Server) endCall(call *runningCall) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls.remove(call)
	s.running.Done()
}

// reserveBytes reserves bytes of the budget for answers in flight. It returns false if too few are left. A
// negative number gives bytes back.
func (s *Server) reserveBytes(bytes int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if bytes > 0 && s.held+bytes > maxHeld {
		return false
	}
	s.held += bytes
	return true
}
