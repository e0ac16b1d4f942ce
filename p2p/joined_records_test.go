package p2p

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"sync/atomic"
	"testing"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/sec"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
)

// countingConn counts writes.
type countingConn struct {
	net.Conn
	writes atomic.Int64
}

func (c *countingConn) Write(b []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(b)
}

// securePipe connects our TLS with libp2p's own, as a released peer has it. raw is below ours, and farRaw below theirs.
func securePipe(t *testing.T) (ours, theirs sec.SecureConn, raw *countingConn, farRaw net.Conn) {
	t.Helper()
	newKey := func() crypto.PrivKey {
		key, _, err := crypto.GenerateEd25519Key(nil)
		if err != nil {
			t.Fatal(err)
		}
		return key
	}
	joining, err := newJoiningTLS(libp2ptls.ID, newKey(), nil)
	if err != nil {
		t.Fatal(err)
	}
	plain, err := libp2ptls.New(libp2ptls.ID, newKey(), nil)
	if err != nil {
		t.Fatal(err)
	}
	near, farRaw := net.Pipe()
	t.Cleanup(func() { near.Close(); farRaw.Close() })
	raw = &countingConn{Conn: near}
	accepted := make(chan error, 1)
	go func() {
		var err error
		theirs, err = plain.SecureInbound(t.Context(), farRaw, "")
		accepted <- err
	}()
	ours, err = joining.SecureOutbound(t.Context(), raw, "")
	if err := errors.Join(err, <-accepted); err != nil {
		t.Fatal(err)
	}
	return ours, theirs, raw, farRaw
}

func TestRecordsAreJoined(t *testing.T) {
	t.Parallel()
	ours, theirs, raw, _ := securePipe(t)
	for _, tt := range []struct{ size, writes int }{{64 << 10, 1}, {1 << 20, 16}, {1, 1}, {recordSize, 1}, {recordSize + 1, 1}, {64 << 10, 1}} {
		want, got := make([]byte, tt.size), make([]byte, tt.size)
		rand.NewChaCha8([32]byte{}).Read(want)
		raw.writes.Store(0)
		written := make(chan error, 1)
		go func() {
			_, err := ours.Write(want)
			written <- err
		}()
		_, err := io.ReadFull(theirs, got)
		if err := errors.Join(err, <-written); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("%d bytes: got other bytes, or %v", tt.size, err)
		}
		if writes := int(raw.writes.Load()); writes > tt.writes+tt.writes/8 {
			t.Errorf("%d bytes: got %d writes, want about %d", tt.size, writes, tt.writes)
		}
	}
}

// A write that the peer does not read fails when either side closes the connection.
func TestJoinedWriteEndsWithConnection(t *testing.T) {
	t.Parallel()
	for _, side := range []string{"ours", "theirs"} {
		ours, _, _, farRaw := securePipe(t)
		written := make(chan error, 1)
		go func() {
			_, err := ours.Write(make([]byte, 64<<10))
			written <- err
		}()
		if _, err := farRaw.Read(make([]byte, 1)); err != nil { // the write has begun
			t.Fatal(err)
		}
		map[string]net.Conn{"ours": ours, "theirs": farRaw}[side].Close()
		if err := <-written; !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("%s was closed: got %v", side, err)
		}
	}
}
