package exchange

import (
	"bufio"
	"errors"
	"io"
	"sync"
	"time"

	"github.com/floe-storage/floe/buffers"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/wire"
)

const (
	// bufferSize is for small frames, which are joined into one write. Larger bodies bypass the
	// buffer.
	bufferSize = 16 << 10
	// growStep is how much memory a peer's claim about the size of a body can allocate at first.
	// More follows as bytes arrive.
	growStep = 1 << 20
	// defaultPatience is how much longer a message may take than its size explains.
	defaultPatience = 20 * time.Second
	// defaultRate is the minimum rate of a body in bytes per second. A writer with a slow line
	// sends to a whole committee at once, and each member gets a small part of the line.
	defaultRate = 8 << 10
)

// messageDeadlines computes the deadlines of messages.
type messageDeadlines struct {
	patience time.Duration
	rate     int
}

func (p messageDeadlines) deadline(size int) time.Time {
	return time.Now().Add(p.patience + time.Duration(size)*time.Second/time.Duration(p.rate))
}

// conn is a stream with buffers and deadlines. One goroutine may read while another writes.
type conn struct {
	s    *p2p.Stream
	r    *bufio.Reader
	w    *bufio.Writer
	pace messageDeadlines
}

// bufferPool holds buffers that are reused between calls.
type bufferPool struct{ readers, writers sync.Pool }

func (b *bufferPool) newConn(s *p2p.Stream, p messageDeadlines) *conn {
	r, ok := b.readers.Get().(*bufio.Reader)
	if !ok {
		r = bufio.NewReaderSize(nil, bufferSize)
	}
	w, ok := b.writers.Get().(*bufio.Writer)
	if !ok {
		w = bufio.NewWriterSize(nil, bufferSize)
	}
	r.Reset(s)
	w.Reset(s)
	return &conn{s: s, r: r, w: w, pace: p}
}

// release returns the buffers to the pool. The caller must not use k any more.
func (b *bufferPool) release(k *conn) {
	k.r.Reset(nil)
	k.w.Reset(nil)
	b.readers.Put(k.r)
	b.writers.Put(k.w)
	k.r, k.w = nil, nil
}

// readPatiently reads a message and waits as long as necessary for its first byte.
func (k *conn) readPatiently(m wire.Message) error {
	if _, err := k.r.Peek(1); err != nil {
		return noEOF(err)
	}
	return k.read(m)
}

func (k *conn) read(m wire.Message) error {
	if err := k.s.SetReadDeadline(k.pace.deadline(m.MaxSize())); err != nil {
		return err
	}
	err := noEOF(wire.Read(k.r, m))
	if derr := k.s.SetReadDeadline(time.Time{}); err == nil {
		err = derr
	}
	return err
}

// readBody reads size bytes into a slice that belongs to the caller, who may recycle it.
func (k *conn) readBody(size int) ([]byte, error) {
	if err := k.s.SetReadDeadline(k.pace.deadline(size)); err != nil {
		return nil, err
	}
	body, ok := buffers.TakeRecycled(size)
	if !ok {
		body = buffers.Take(min(size, growStep))
	}
	for read := 0; ; {
		if _, err := io.ReadFull(k.r, body[read:]); err != nil {
			return nil, noEOF(err)
		}
		if read = len(body); read == size {
			return body, k.s.SetReadDeadline(time.Time{})
		}
		larger := buffers.Take(min(size, 4*read))
		copy(larger, body)
		buffers.Recycle(body)
		body = larger
	}
}

func (k *conn) write(m wire.Message) error {
	if err := k.s.SetWriteDeadline(k.pace.deadline(m.MaxSize())); err != nil {
		return err
	}
	return wire.Write(k.w, m)
}

func (k *conn) writeBody(b []byte) error {
	if err := k.s.SetWriteDeadline(k.pace.deadline(len(b))); err != nil {
		return err
	}
	_, err := k.w.Write(b)
	return err
}

// readHead reads the head of an answer to a want. It waits as long as necessary for the first
// byte.
func (k *conn) readHead(sources int) (wire.Head, []bool, error) {
	if _, err := k.r.Peek(1); err != nil {
		return 0, nil, noEOF(err)
	}
	if err := k.s.SetReadDeadline(k.pace.deadline(sources)); err != nil {
		return 0, nil, err
	}
	h, have, err := wire.ReadHead(k.r, sources)
	if derr := k.s.SetReadDeadline(time.Time{}); err == nil {
		err = derr
	}
	return h, have, noEOF(err)
}

func (k *conn) writeHead(have []bool) error {
	if err := k.s.SetWriteDeadline(k.pace.deadline(len(have))); err != nil {
		return err
	}
	return wire.WriteHead(k.w, have)
}

func (k *conn) flush() error {
	if err := k.s.SetWriteDeadline(k.pace.deadline(bufferSize)); err != nil {
		return err
	}
	return k.w.Flush()
}

// noEOF replaces io.EOF, because the stream must not end here.
func noEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
