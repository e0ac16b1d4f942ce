package comet

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/floe-storage/floe/durable"
)

// Snapshots take at most a tenth of the time, apart from short ones. Otherwise a busy chain with a large state would
// write one after the other.
const (
	snapshotShare = 10
	snapshotBurst = 10 * time.Second
)

// snapshotMaker writes a snapshot now and then, beside the chain. The chain never waits for it: it leaves out the
// snapshots that are due while it writes one, or rests after one that took long.
type snapshotMaker struct {
	every  uint64
	shelf  *snapshotDir
	db     *database
	log    *slog.Logger
	stop   <-chan struct{}
	states chan heldState
	pace   snapshotPace
}

// snapshotPace decides whether there is time for a snapshot.
type snapshotPace struct {
	mu      sync.Mutex // mu guards the fields below.
	writing bool
	spent   timeBudget
	rests   time.Time // until then none is begun
}

// begin reports whether a snapshot may begin now. If so, end must follow.
func (p *snapshotPace) begin(now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.writing || now.Before(p.rests) {
		return false
	}
	p.writing = true
	return true
}

// end notes that a snapshot took some time and has ended now.
func (p *snapshotPace) end(now time.Time, took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.writing, p.rests = false, now.Add(p.spent.spend(now, took))
}

// heldState is a state that is not pruned until release is called.
type heldState struct {
	height  uint64
	hash    [32]byte
	release func()
}

// newSnapshotMaker has c's application report each commit to it. It returns nil if the configuration asks for no
// snapshots.
func newSnapshotMaker(cfg *Config, c *chain, s *snapshotDir) *snapshotMaker {
	if cfg.SnapshotEvery == 0 {
		return nil
	}
	m := &snapshotMaker{every: cfg.SnapshotEvery, shelf: s, db: c.db, log: cfg.Logger, stop: c.stopping, states: make(chan heldState, 1)}
	m.pace.spent = timeBudget{share: snapshotShare, burst: snapshotBurst}
	c.app.onCommit = func() { m.offerState(c.app.tree) }
	return m
}

// offerState is called after each commit. It does not block.
func (m *snapshotMaker) offerState(t *stateTree) {
	r, height, release, ok := t.holdLast()
	if !ok || height == 0 || height%m.every != 0 {
		release()
		return
	}
	if !m.pace.begin(time.Now()) {
		m.log.Debug("snapshot left out: the last one took too long", "height", height)
		release()
		return
	}
	m.states <- heldState{height, [32]byte(r.t.Hash()), release} // has room: nothing is being written
}

// run writes snapshots until the chain stops.
func (m *snapshotMaker) run() {
	for {
		select {
		case <-m.stop:
			return
		case s := <-m.states:
			began := time.Now()
			err := m.writeSnapshot(s)
			s.release()
			m.pace.end(time.Now(), time.Since(began))
			if err != nil && !errors.Is(err, ErrClosed) {
				m.log.Warn("snapshot not written", "height", s.height, "err", err)
			}
		}
	}
}

func (m *snapshotMaker) writeSnapshot(s heldState) error {
	path, err := m.shelf.beginSnapshot(s.height)
	if err != nil {
		return err
	}
	w := &chunkWriter{dir: path, m: snapshotManifest{height: s.height, hash: s.hash}}
	err = exportTree(w, m.db, int64(s.height)+1, m.stop)
	if err == nil {
		err = w.flush()
	}
	if err == nil {
		err = m.shelf.put(path, w.m)
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(path))
	}
	m.log.Debug("snapshot written", "height", s.height, "size", w.m.size)
	return nil
}

// chunkWriter cuts what is written to it into files.
type chunkWriter struct {
	dir string
	m   snapshotManifest
	buf []byte
}

// Write implements [io.Writer].
func (w *chunkWriter) Write(b []byte) (int, error) {
	n := len(b)
	for len(b) > 0 {
		take := min(len(b), chunkSize-len(w.buf))
		w.buf = append(w.buf, b[:take]...)
		b = b[take:]
		if len(w.buf) == chunkSize {
			if err := w.flush(); err != nil {
				return 0, err
			}
		}
	}
	return n, nil
}

// flush writes the current chunk.
func (w *chunkWriter) flush() error {
	if len(w.buf) == 0 {
		return nil
	}
	i := len(w.m.chunks)
	if i == maxChunks {
		return fmt.Errorf("%w: more than %d chunks", errManifest, maxChunks)
	}
	if err := durable.WriteFile(filepath.Join(w.dir, strconv.Itoa(i)), w.buf, 0o600); err != nil {
		return err
	}
	w.m.chunks = append(w.m.chunks, sha256.Sum256(w.buf))
	w.m.size += uint64(len(w.buf))
	w.buf = w.buf[:0]
	return nil
}
