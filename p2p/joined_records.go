package p2p

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/core/sec"
	"github.com/libp2p/go-libp2p/p2p/net/upgrader"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"

	"github.com/floe-storage/floe/buffers"
)

// TLS cuts what it sends into records, and makes a system call for each. For slivers, these calls take longer than the
// encryption. So the records of one write are joined. The bytes on the wire are the same.

const (
	// recordSize is how many bytes a record of TLS carries at most.
	recordSize = 16 << 10
	// joinedSize is how many bytes are sent together at most. The records of a whole frame of yamux fit.
	joinedSize = 68 << 10
)

// securityOptions returns libp2p's default protocols for the security of TCP, with joined records.
func securityOptions() libp2p.Option {
	return libp2p.ChainOptions(libp2p.Security(libp2ptls.ID, newJoiningTLS), libp2p.Security(noise.ID, noise.New))
}

// joiningTLS is libp2p's TLS with connections that join records.
type joiningTLS struct{ sec.SecureTransport }

func newJoiningTLS(id protocol.ID, key crypto.PrivKey, muxers []upgrader.StreamMuxer) (*joiningTLS, error) {
	t, err := libp2ptls.New(id, key, muxers)
	if err != nil {
		return nil, err
	}
	return &joiningTLS{t}, nil
}

// SecureInbound implements [sec.SecureTransport].
func (t *joiningTLS) SecureInbound(ctx context.Context, raw net.Conn, p peer.ID) (sec.SecureConn, error) {
	below := &recordJoiner{Conn: raw}
	return below.wrapSecured(t.SecureTransport.SecureInbound(ctx, below, p))
}

// SecureOutbound implements [sec.SecureTransport].
func (t *joiningTLS) SecureOutbound(ctx context.Context, raw net.Conn, p peer.ID) (sec.SecureConn, error) {
	below := &recordJoiner{Conn: raw}
	return below.wrapSecured(t.SecureTransport.SecureOutbound(ctx, below, p))
}

// joiningConn is the connection above TLS. It tells the one below when a large write begins and ends.
type joiningConn struct {
	sec.SecureConn

	below   *recordJoiner
	large   sync.Mutex  // held during a large write
	writing atomic.Bool // a large write is running
}

// Write implements [net.Conn]. After an error, the peer may have less than it says.
func (c *joiningConn) Write(b []byte) (int, error) {
	if len(b) <= recordSize {
		return c.SecureConn.Write(b)
	}
	c.large.Lock()
	defer c.large.Unlock()
	c.writing.Store(true)
	defer c.writing.Store(false)
	c.below.beginJoining()
	n, err := c.SecureConn.Write(b)
	if fault := c.below.endJoining(); err == nil {
		err = fault
	}
	return n, err
}

// Close implements [net.Conn]. Like TLS, it interrupts a running write instead of waiting for it.
func (c *joiningConn) Close() error {
	if !c.writing.Load() {
		return c.SecureConn.Close()
	}
	err := c.below.Close()
	if fault := c.SecureConn.Close(); !errors.Is(fault, net.ErrClosed) {
		err = errors.Join(err, fault)
	}
	return err
}

// recordJoiner is the connection below TLS.
type recordJoiner struct {
	net.Conn

	mu     sync.Mutex // mu guards the field below, and is held while it is sent.
	joined []byte     // records that wait; nil outside of large writes
}

// wrapSecured takes the results of a handshake over j.
func (j *recordJoiner) wrapSecured(c sec.SecureConn, err error) (sec.SecureConn, error) {
	if err != nil {
		return nil, err
	}
	return &joiningConn{SecureConn: c, below: j}, nil
}

// Write implements [net.Conn].
func (j *recordJoiner) Write(record []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.joined == nil {
		return j.Conn.Write(record)
	}
	if len(j.joined)+len(record) > joinedSize {
		if err := j.sendLocked(); err != nil {
			return 0, err
		}
	}
	j.joined = append(j.joined, record...)
	return len(record), nil
}

// beginJoining makes records wait until endJoining.
func (j *recordJoiner) beginJoining() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.joined = buffers.Take(joinedSize)[:0]
}

// endJoining sends the records that wait.
func (j *recordJoiner) endJoining() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	err := j.sendLocked()
	buffers.Recycle(j.joined)
	j.joined = nil
	return err
}

func (j *recordJoiner) sendLocked() error {
	if len(j.joined) == 0 {
		return nil
	}
	_, err := j.Conn.Write(j.joined)
	j.joined = j.joined[:0]
	return err
}
