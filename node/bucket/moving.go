package bucket

import (
	"context"
	"errors"
	"io"
	"sync"

	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/shard"
)

// movingBytes is the stored content of a version, which cleaning may move to another blob at any moment. The bytes are the
// same there.
type movingBytes struct {
	bucket *Bucket

	mu      sync.Mutex // mu guards the fields below.
	version tree.Version
	stored  storedBytes
}

// open opens the content where it is now.
func (m *movingBytes) open(ctx context.Context) error {
	for {
		stored, err := m.bucket.openStored(ctx, &m.version.Entry)
		if err == nil {
			m.stored = stored
			return nil
		}
		if !m.findMoved(ctx, err) {
			return err
		}
	}
}

// findMoved reports whether the version has another location now, which explains an error.
func (m *movingBytes) findMoved(ctx context.Context, err error) bool {
	mayBeGone := errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrUnavailable)
	if !mayBeGone || m.version.Content.Patch == "" || m.bucket.Refresh(ctx) != nil {
		return false
	}
	id := m.version.ID()
	for _, v := range m.bucket.Tree().Versions(m.version.Path) {
		if v.Content != m.version.Content && v.ID() == id {
			m.version = v
			return true
		}
	}
	return false
}

func (m *movingBytes) current() storedBytes {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.stored
}

// follow reports whether the content is open at another place than the one that has failed.
func (m *movingBytes) follow(ctx context.Context, failed storedBytes, err error) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.stored != failed || m.findMoved(ctx, err) && m.open(ctx) == nil
}

func (m *movingBytes) length() int64 { return m.current().length() }

func (m *movingBytes) writeRange(ctx context.Context, w io.Writer, off, n int64) (written int64, err error) {
	for {
		stored := m.current()
		more, err := stored.writeRange(ctx, w, off+written, n-written)
		written += more
		if err == nil || !m.follow(ctx, stored, err) {
			return written, err
		}
	}
}

func (m *movingBytes) writeAll(ctx context.Context, w io.Writer, _ shard.Check) (int64, error) {
	return m.writeRange(ctx, w, 0, m.length())
}
