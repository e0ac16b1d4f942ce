package foldersync

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/shard"
)

// fakeBucket is a bucket in memory. It records each entry by itself, in the order that a real one would rarely have.
type fakeBucket struct {
	isOld     bool // it has format 1
	isShared  bool
	isForeign bool

	mu       sync.Mutex
	tree     *tree.Tree
	height   uint64
	contents map[[32]byte][]byte
	fetched  int64 // bytes
}

func newFakeBucket() *fakeBucket {
	return &fakeBucket{tree: tree.New(nil), contents: map[[32]byte][]byte{}}
}

func (b *fakeBucket) record(x tree.Entry, content []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.height++
	if x.Kind == tree.File {
		x.Size, x.Hash = int64(len(content)), sha256.Sum256(content)
		b.contents[x.Hash] = content
	}
	if b.isOld {
		x.Path, x.Normalized, x.Mode = tree.Normalize(x.Path), true, 0
	}
	changes := tree.Changes{Time: time.Now(), Entries: []tree.Entry{x}}
	b.tree = b.tree.With([]tree.Record{{Blob: shard.BlobID{1}, Height: b.height, Changes: changes}})
}

// fakeMachine is a machine's view of a fakeBucket.
type fakeMachine struct {
	*fakeBucket

	seen   *tree.Tree
	seenAt uint64
	fails  func(isRead bool) error // may be nil
}

func (m *fakeMachine) check(ctx context.Context, isRead bool) error {
	if ctx.Err() != nil || m.fails == nil {
		return ctx.Err()
	}
	return m.fails(isRead)
}

func (m *fakeMachine) look() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.seen, m.seenAt = m.tree, m.height
}

func (m *fakeMachine) Refresh(ctx context.Context) error {
	m.look()
	return m.check(ctx, false)
}

func (m *fakeMachine) Tree() *tree.Tree   { return m.seen }
func (m *fakeMachine) Height() uint64     { return m.seenAt }
func (m *fakeMachine) Own() bool          { return !m.isForeign }
func (m *fakeMachine) hasReaders() bool   { return m.isShared }
func (m *fakeMachine) keepsFolders() bool { return !m.isOld }

func (m *fakeMachine) StoredPath(path string) string {
	if m.isOld {
		return tree.Normalize(path)
	}
	return path
}

func (m *fakeMachine) Cost(context.Context, []bucket.Upload) (*bucket.Result, error) {
	return &bucket.Result{}, nil
}

func (m *fakeMachine) Put(ctx context.Context, uploads []bucket.Upload, progress func(done, all int64)) (*bucket.Result, error) {
	defer m.look()
	for i := len(uploads) - 1; i >= 0; i-- {
		u := &uploads[i]
		content, err := m.readUpload(u)
		if err != nil {
			u.Skip(err)
			continue
		}
		progress(0, 0)
		if err := m.Refresh(ctx); err != nil {
			return nil, err
		}
		if u.If != nil && !strings.HasSuffix(u.Path, "/") {
			if err := u.If(m.seen.Lookup(u.Path)); err != nil {
				return nil, err
			}
		}
		m.record(u.Entry, content)
	}
	return &bucket.Result{}, nil
}

func (m *fakeMachine) readUpload(u *bucket.Upload) ([]byte, error) {
	if u.Kind != tree.File || u.Hashed {
		m.mu.Lock()
		defer m.mu.Unlock()
		return m.contents[u.Hash], nil
	}
	var readings [2][]byte
	for i := range readings {
		in, err := u.Open()
		if err != nil {
			return nil, err
		}
		readings[i], err = io.ReadAll(in)
		if err = errors.Join(err, in.Close()); err != nil {
			return nil, err
		}
	}
	if string(readings[0]) != string(readings[1]) {
		return nil, bucket.ErrChanged
	}
	u.Size, u.Hash = int64(len(readings[0])), sha256.Sum256(readings[0])
	return readings[0], nil
}

func (m *fakeMachine) Move(ctx context.Context, paths map[string]string) (*bucket.Result, error) {
	if err := m.Refresh(ctx); err != nil {
		return nil, err
	}
	defer m.look()
	for from, to := range paths {
		v, ok := m.seen.Lookup(from)
		if !ok {
			return nil, fmt.Errorf("no file %s", from)
		}
		v.Path = to
		m.record(v.Entry, m.contents[v.Hash])
		m.record(tree.Entry{Path: from, Kind: tree.Removed}, nil)
	}
	return &bucket.Result{}, nil
}

func (m *fakeMachine) writeContent(ctx context.Context, v tree.Version, from int64, w io.Writer) error {
	m.mu.Lock()
	content := m.contents[v.Hash][from:]
	m.mu.Unlock()
	for _, half := range [][]byte{content[:len(content)/2], content[len(content)/2:]} {
		if err := m.check(ctx, true); err != nil {
			return err
		}
		if _, err := w.Write(half); err != nil {
			return err
		}
		m.mu.Lock()
		m.fetched += int64(len(half))
		m.mu.Unlock()
	}
	return nil
}
