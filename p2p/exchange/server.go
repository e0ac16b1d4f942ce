package exchange

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/tracing"
	"github.com/floe-storage/floe/p2p/wire"
	"github.com/floe-storage/floe/shard"
)

// ServerConfig configures a server.
type ServerConfig struct {
	// Params are the network's parameters. Required.
	Params shard.Params
	// PerPeer is how many calls of one peer may run at once. Zero: 64.
	PerPeer int
	// Budget limits the memory of all running calls, in bytes. Uploads may use half of it. Zero: 256
	// MiB.
	Budget int64
	// PullsPerPeer and PullBudget are the limits for calls with which other nodes repair. These
	// calls have their own slots and memory, so that they do not displace readers and writers. Zero:
	// 16 and 192 MiB, enough for the most expensive want of the largest blob.
	PullsPerPeer int
	PullBudget   int64
	// Room reports whether the node has room for slivers. Nil: it always has.
	Room Room
	// Judge answers the calls about blobs that were encoded wrongly. Nil: the host does not handle
	// them.
	Judge Judge
	// ProofsPerPeer and ProofBudget limit those calls. Zero: 2 and 128 MiB.
	ProofsPerPeer int
	ProofBudget   int64
	// Patience is how much longer a message may take than its size explains. Zero: 20 s.
	Patience time.Duration
	// Rate is the minimum rate of a body in bytes per second. Zero: 8 KiB/s.
	Rate int
	// Logger receives failed calls, at debug level. Nil: no logs.
	Logger *slog.Logger
}

// Room represents the place where a node stores slivers.
type Room interface {
	// Full reports whether the node can currently store no slivers.
	Full() bool
}

func (c *ServerConfig) validate() error {
	if c.Params.Shards() == 0 {
		return fmt.Errorf("exchange: config: %w", shard.ErrParams)
	}
	if c.PerPeer < 0 || c.Budget < 0 || c.PullsPerPeer < 0 || c.PullBudget < 0 || c.ProofsPerPeer < 0 || c.ProofBudget < 0 || c.Patience < 0 || c.Rate < 0 {
		return errors.New("exchange: config: limits cannot be negative")
	}
	if c.PerPeer == 0 {
		c.PerPeer = 64
	}
	if c.Budget == 0 {
		c.Budget = 256 << 20
	}
	if c.PullsPerPeer == 0 {
		c.PullsPerPeer = 16
	}
	if c.PullBudget == 0 {
		c.PullBudget = 192 << 20
	}
	if c.ProofsPerPeer == 0 {
		c.ProofsPerPeer = 2
	}
	if c.ProofBudget == 0 {
		c.ProofBudget = 128 << 20
	}
	if c.Patience == 0 {
		c.Patience = defaultPatience
	}
	if c.Rate == 0 {
		c.Rate = defaultRate
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	return nil
}

// Server answers calls with a handler.
type Server struct {
	host      *p2p.Host
	handler   Handler
	cfg       ServerConfig
	admission *callAdmission // for blob/1 and uploads/1
	pulls     *callAdmission // for symbols/2 and shard/1
	proofs    *callAdmission // for invalid/1
	lane      *repairLimiter // limits symbols/2 in favor of blob/1
	buffers   bufferPool

	mu      sync.Mutex // mu guards the fields below.
	cancels map[*servedCall]context.CancelFunc
}

// Serve answers the calls to h until Close. A host can have only one server.
func Serve(h *p2p.Host, hd Handler, cfg ServerConfig) (*Server, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	s := &Server{
		host: h, handler: hd, cfg: cfg,
		admission: newCallAdmission(cfg.PerPeer, cfg.Budget),
		pulls:     newCallAdmission(cfg.PullsPerPeer, cfg.PullBudget),
		proofs:    newCallAdmission(cfg.ProofsPerPeer, cfg.ProofBudget),
		lane:      newRepairLimiter(newProcessorLoad().isShort),
		cancels:   map[*servedCall]context.CancelFunc{},
	}
	h.Handle(wire.BlobProtocol, func(ctx context.Context, from p2p.PeerID, st *p2p.Stream) {
		s.serveCall(ctx, from, st, s.admission, (*servedCall).serveBlob)
	})
	h.Handle(wire.UploadsProtocol, func(ctx context.Context, from p2p.PeerID, st *p2p.Stream) {
		s.serveCall(ctx, from, st, s.admission, (*servedCall).serveUploads)
	})
	h.Handle(wire.SymbolsProtocol, func(ctx context.Context, from p2p.PeerID, st *p2p.Stream) {
		s.serveCall(ctx, from, st, s.pulls, (*servedCall).serveSymbols)
	})
	h.Handle(wire.ShardProtocol, func(ctx context.Context, from p2p.PeerID, st *p2p.Stream) {
		s.serveCall(ctx, from, st, s.pulls, (*servedCall).syncShard)
	})
	if cfg.Judge != nil {
		h.Handle(wire.InvalidProtocol, func(ctx context.Context, from p2p.PeerID, st *p2p.Stream) {
			s.serveCall(ctx, from, st, s.proofs, (*servedCall).serveInvalid)
		})
	}
	return s, nil
}

// Close refuses new calls, cancels the running ones and waits for their handlers.
func (s *Server) Close() error {
	s.host.Unhandle(wire.BlobProtocol)
	s.host.Unhandle(wire.UploadsProtocol)
	s.host.Unhandle(wire.SymbolsProtocol)
	s.host.Unhandle(wire.ShardProtocol)
	s.host.Unhandle(wire.InvalidProtocol)
	s.admission.close()
	s.pulls.close()
	s.proofs.close()
	s.mu.Lock()
	for _, cancel := range s.cancels {
		cancel()
	}
	s.mu.Unlock()
	s.admission.calls.Wait()
	s.pulls.calls.Wait()
	s.proofs.calls.Wait()
	return nil
}

// Serving returns how many calls of readers and writers are running. Calls with which other nodes
// repair do not count.
func (s *Server) Serving() int { return s.admission.atWork() }

// servedCall is a call that the server is answering.
type servedCall struct {
	*conn
	server    *Server
	admission *callAdmission
	from      p2p.PeerID
	span      *tracing.Span
	upload    bool // otherwise it reads
	reserved  int64
	waited    time.Duration // time spent waiting for readers
}

// serveCall admits a call and answers it.
func (s *Server) serveCall(ctx context.Context, from p2p.PeerID, st *p2p.Stream, a *callAdmission, answer func(*servedCall, context.Context) error) {
	c := &servedCall{conn: s.buffers.newConn(st, messageDeadlines{s.cfg.Patience, s.cfg.Rate}), server: s, admission: a, from: from}
	defer s.buffers.release(c.conn)
	ctx, c.span = tracing.Start(ctx, "serve")
	tracing.Note(c.span, "node", s.host.ID())
	tracing.Note(c.span, "peer", from)
	var err error
	defer func() {
		c.span.Count("sent", st.Sent())
		c.span.Count("received", st.Received())
		c.span.End(err)
	}()
	if full := a.enter(from); full != nil {
		if a == s.pulls && full.Code == wire.CodeBusy { // no repair needs so many calls at once
			s.host.Report(from, p2p.Flood)
		}
		err = c.refuse(full)
	} else {
		ctx, cancel := context.WithCancel(ctx)
		stop := context.AfterFunc(ctx, st.Reset)
		s.mu.Lock()
		s.cancels[c] = cancel
		s.mu.Unlock()
		if a.isClosing() { // Close may have run between enter and the entry in cancels
			cancel()
		}
		err = answer(c, ctx)
		s.mu.Lock()
		delete(s.cancels, c)
		s.mu.Unlock()
		stop()
		cancel()
		c.releaseBytes()
		a.leave(from)
	}
	if err != nil {
		st.Reset()
		reportFault(s.host, from, err)
		s.cfg.Logger.LogAttrs(ctx, slog.LevelDebug, "call failed", slog.Any("peer", from), slog.Any("err", err))
	}
}

// traceRequest adds the kind of request and its blob to the trace.
func (c *servedCall) traceRequest(what string, blob shard.BlobID) {
	c.span.Rename(what)
	tracing.Note(c.span, "blob", blob)
}

// refuse answers with only a status. It returns an error only if the stream fails.
func (c *servedCall) refuse(e *wire.Error) error {
	if err := c.writeRefusal(e); err != nil {
		return err
	}
	return c.flush()
}

// writeRefusal writes a status to the buffer.
func (c *servedCall) writeRefusal(e *wire.Error) error {
	if c.span != nil {
		c.span.Text("refused", e.Error())
	}
	return c.write(e)
}

// answerResult answers with CodeOK and m, or with a status for err.
func (c *servedCall) answerResult(ctx context.Context, m wire.Message, err error) error {
	if err := c.writeResult(ctx, m, err); err != nil {
		return err
	}
	return c.flush()
}

// writeResult writes the answer of answerResult to the buffer.
func (c *servedCall) writeResult(ctx context.Context, m wire.Message, err error) error {
	if err != nil {
		c.server.cfg.Logger.LogAttrs(ctx, slog.LevelDebug, "call refused", slog.Any("peer", c.from), slog.Any("err", err))
		return c.writeRefusal(wire.Answer(err))
	}
	if err := c.write(&wire.Error{}); err != nil {
		return err
	}
	return c.write(m)
}

// serveBlob answers one call of blob/1.
func (c *servedCall) serveBlob(ctx context.Context) error {
	var r wire.Request
	if err := c.read(&r); err != nil {
		return c.badRequest(err)
	}
	switch r := r.Call.(type) {
	case *wire.Upload:
		c.traceRequest("serve upload", r.Blob)
		return c.receiveUpload(ctx, r)
	case *wire.Metadata:
		c.traceRequest("serve metadata", r.Blob)
		return c.serveMetadata(ctx, r)
	case *wire.Slivers:
		c.traceRequest("serve slivers", r.Blob)
		return c.serveSlivers(ctx, r)
	case *wire.Status:
		c.span.Rename("serve status")
		held, err := c.server.handler.Status(ctx, c.from, r.Blobs)
		if err == nil && len(held) != len(r.Blobs) {
			err = fmt.Errorf("exchange: handler gave %d holdings for %d blobs", len(held), len(r.Blobs))
		}
		return c.answerResult(ctx, &wire.Holdings{Blobs: held}, err)
	case *wire.Confirm:
		c.traceRequest("serve confirmation", r.Blob)
		signed, err := c.server.handler.Confirm(ctx, c.from, r.Blob, r.Persistence)
		return c.answerResult(ctx, (*wire.Confirmation)(&signed), err)
	}
	return c.refuse(wire.Errorf(wire.CodeInvalid, "unknown request"))
}

// badRequest tells the peer what is wrong with its bytes, if that is the reason for err.
func (c *servedCall) badRequest(err error) error {
	if errors.Is(err, wire.ErrMalformed) || errors.Is(err, wire.ErrTooLarge) {
		reportFault(c.server.host, c.from, err)
		return c.refuse(wire.Answer(err))
	}
	return err
}

func (c *servedCall) serveMetadata(ctx context.Context, r *wire.Metadata) error {
	size := c.server.cfg.Params.MetadataSize()
	if full := c.holdBytes(int64(size)); full != nil {
		return c.refuse(full)
	}
	md, err := c.server.handler.Metadata(ctx, c.from, r.Blob)
	if err != nil {
		return c.answerResult(ctx, nil, err)
	}
	body, err := md.AppendBinary(make([]byte, 0, size))
	if err != nil {
		return c.answerResult(ctx, nil, err)
	}
	c.server.lane.recordServed(size, time.Now())
	return c.answerBody(body)
}

// answerBody answers with a body.
func (c *servedCall) answerBody(body []byte) error {
	if err := c.write(&wire.Error{}); err != nil {
		return err
	}
	if err := c.write(&wire.Length{Bytes: uint32(len(body))}); err != nil {
		return err
	}
	if err := c.writeBody(body); err != nil {
		return err
	}
	return c.flush()
}

func (c *servedCall) serveSlivers(ctx context.Context, r *wire.Slivers) error {
	if err := c.write(&wire.Error{}); err != nil {
		return err
	}
	for _, id := range r.IDs {
		if err := c.serveSliver(ctx, r.Blob, id); err != nil {
			return err
		}
	}
	return c.flush()
}

// serveSliver writes a sliver, or why there is none. It returns only errors of the stream.
func (c *servedCall) serveSliver(ctx context.Context, blob shard.BlobID, id SliverID) error {
	p := c.server.cfg.Params
	if int(id.Index) >= p.Shards() {
		return c.writeSliver(shard.Sliver{}, wire.Errorf(wire.CodeInvalid, "no sliver %d", id.Index))
	}
	defer c.releaseBytes()
	s, giveBack, err := c.borrowSliver(ctx, blob, id)
	defer giveBack()
	if err != nil {
		return c.writeSliver(s, err)
	}
	if want := p.SliverSize(id.Axis, s.SymbolSize); len(s.Data) != want || s.Axis != id.Axis || s.Index != id.Index {
		return c.writeSliver(s, fmt.Errorf("exchange: handler gave %v of %d bytes for %v %d of %d", &s, len(s.Data), id.Axis, id.Index, want))
	}
	c.server.lane.recordServed(len(s.Data), time.Now())
	return c.writeSliver(s, nil)
}

// borrowSliver gets a sliver from the handler. The caller must call giveBack.
func (c *servedCall) borrowSliver(ctx context.Context, blob shard.BlobID, id SliverID) (s shard.Sliver, giveBack func(), err error) {
	if lender, ok := c.server.handler.(SliverLender); ok {
		return lender.LendSliver(ctx, c.from, blob, id, c.reserveSliver)
	}
	s, err = c.server.handler.Sliver(ctx, c.from, blob, id, c.reserveSliver)
	return s, func() {}, err
}

// holdBytes takes bytes of the budget until the call ends or releases them.
func (c *servedCall) holdBytes(bytes int64) *wire.Error {
	full := c.admission.reserve(c.from, bytes, c.upload)
	if full == nil {
		c.reserved += bytes
	}
	return full
}

func (c *servedCall) releaseBytes() { c.releaseAllBut(0) }

// releaseAllBut releases all but the given number of the held bytes.
func (c *servedCall) releaseAllBut(bytes int64) {
	c.admission.release(c.from, c.reserved-bytes, c.upload)
	c.reserved = bytes
}

// reserveSliver implements Reserve for the slivers of this call.
func (c *servedCall) reserveSliver(bytes int) error {
	c.releaseBytes()
	if full := c.holdBytes(int64(bytes)); full != nil {
		return full
	}
	return nil
}

func (c *servedCall) writeSliver(s shard.Sliver, err error) error {
	if werr := c.write(wire.Answer(err)); werr != nil || err != nil {
		return werr
	}
	if err := c.write(&wire.Item{
		Sliver:     SliverID{Axis: s.Axis, Index: s.Index},
		SymbolSize: uint16(s.SymbolSize), Length: uint32(len(s.Data)),
	}); err != nil {
		return err
	}
	return c.writeBody(s.Data)
}

// isFull reports whether the node has no room for slivers.
func (s *Server) isFull() bool { return s.cfg.Room != nil && s.cfg.Room.Full() }
