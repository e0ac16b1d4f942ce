package store

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/dgraph-io/badger/v4"

	"github.com/floe-storage/floe/shard"
)

var (
	// ErrNotFound says that the store does not have the requested data: ask another node.
	ErrNotFound = errors.New("store: not here")
	// ErrCorrupt says that the disk returned something other than what was written. If a
	// value is corrupt, delete and repair it. If Open returns it, the error says what to do.
	ErrCorrupt = errors.New("store: corrupt")
	// ErrLocked says that the directory is open in another store.
	ErrLocked = errors.New("store: directory in use")
	// ErrClosed says that the store has been closed.
	ErrClosed = errors.New("store: closed")
	// ErrFull says that the disk has too little room for a write. Some of the write may have
	// been applied. Reads and deletes still work, and the same write works once there is
	// room.
	ErrFull = errors.New("store: disk full")
	// ErrBroken says that the disk once failed to keep what was written. Data that was
	// acknowledged before is safe. The store takes no more writes until it is opened again,
	// because nobody knows what else the disk has lost.
	ErrBroken = errors.New("store: disk does not keep what is written")
)

// DefaultReserve is the default for Config.Reserve: 64 MiB, enough for Badger to flush and
// compact.
const DefaultReserve = 64 << 20

// Config configures a store.
type Config struct {
	// Reserve is the number of bytes that must remain free on the disk after a write; a
	// write that would leave less fails with [ErrFull]. The reserve cannot be empty: Badger
	// writes through memory maps, and the system kills the process if a map finds no room.
	// Zero means [DefaultReserve].
	Reserve uint64
	// Free returns how many bytes are free on a directory's disk. Nil means [FreeBytes].
	Free func(dir string) (uint64, error)
	// Brief suits a store that is in use for hours, not years: it never compacts deleted
	// rows away. In return, Badger does not check 40 times a second whether there is
	// something to compact.
	Brief bool
	// RarelyRead reports whether readers rarely ask for a sliver. If such slivers are large,
	// the store writes them past the system's cache. Nil means that all go through the cache.
	RarelyRead func(a shard.Axis, i shard.SliverIndex) bool
	// Logger receives what an operator should know. Nil discards it.
	Logger *slog.Logger
}

// Store holds one node's slivers and metadata.
type Store struct {
	cfg    Config
	dir    string // Badger's directory
	unlock func() error
	db     *badger.DB
	free   func(dir string) (uint64, error)

	writes  chan *pendingWrite   // to the writer
	applied chan []*pendingWrite // from the writer to the syncer
	control chan func()          // to the writer, see runInWriter
	quit    chan struct{}        // Close closes it when nobody can send on the other channels any more
	wg      sync.WaitGroup

	logs     tableLogs     // owned by the syncer
	syncLogs func() error  // logs.sync, unless a test replaces it
	tables   atomic.Uint64 // bytes in Badger's tables when last measured
	written  atomic.Uint64 // groups that the writer has begun to apply
	settled  syncProgress  // groups that are on the disk

	segments segmentStore
	coming   atomic.Uint64 // bytes that running calls are about to append to segments

	slivers     atomic.Int64
	bytes       atomic.Int64
	quarantined atomic.Int64
	refused     atomic.Uint64 // writes refused for lack of space
	scrubbed    atomic.Uint64 // bytes
	scrubBad    atomic.Uint64
	// scrubbedDisk counts the scrubbed bytes that came from the disk itself.
	scrubbedDisk atomic.Uint64

	gc        sync.Mutex // held by Reclaim, so that only one runs at a time
	reclaimed atomic.Pointer[Reclaimed]

	closing  sync.Once
	closeErr error

	// mu guards the fields below.
	mu     sync.Mutex
	closed bool
	calls  sync.WaitGroup // running calls; Add only while !closed
}

// Open opens the store in dir, and creates it if there is none. It repairs an index that a
// power cut or a disk fault has damaged; slivers that are lost with it no longer have a
// holding. It returns [ErrLocked] if the store is already open, here or in another process,
// [ErrFormat] if another version has written it, and [ErrCorrupt] if the index is beyond
// repair. Each error says what is wrong and what to do. The caller must close the store.
func Open(dir string, cfg Config) (*Store, error) {
	if cfg.Reserve == 0 {
		cfg.Reserve = DefaultReserve
	}
	if cfg.Free == nil {
		cfg.Free = FreeBytes
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if err := os.MkdirAll(filepath.Join(dir, "db"), 0o700); err != nil {
		return nil, fmt.Errorf("open store %s: %w", dir, err)
	}
	unlock, err := LockFile(filepath.Join(dir, "lock"))
	if err != nil {
		return nil, fmt.Errorf("open store %s: %w", dir, err)
	}
	s := &Store{
		cfg: cfg, dir: filepath.Join(dir, "db"), unlock: unlock, free: cfg.Free,
		writes: make(chan *pendingWrite), applied: make(chan []*pendingWrite, maxApplied), control: make(chan func()), quit: make(chan struct{}),
	}
	s.syncLogs = s.logs.sync
	if err := s.open(); err != nil {
		_ = unlock()
		return nil, fmt.Errorf("open store %s: %w", dir, err)
	}
	s.wg.Go(s.runWriter)                                      // ends when Close closes quit
	s.wg.Go(s.runSyncer)                                      // ends after the writer
	if err := s.matchRows(context.Background()); err != nil { //nolint:forbidigo // reads local disk; Open has no context
		cfg.Logger.Warn("rows of the store's index are compared at the next start", "err", err)
	}
	return s, nil
}

// corruptHint says what an operator can do about damaged files.
const corruptHint = "check the disk, move the directory away and start again: " +
	"an empty store is filled from the other nodes"

// explainOpenError adds what to do about files that could not be opened. If the system kept
// the process from reading them, the result is not [ErrCorrupt]: the files may be fine.
func explainOpenError(err error) error {
	if h := accessError(err); h != nil {
		return fmt.Errorf("%w: %s", h, err.Error())
	}
	return fmt.Errorf("%w (%s)", err, corruptHint)
}

func (s *Store) open() error {
	root := filepath.Dir(s.dir)
	if free, err := s.free(s.dir); err == nil && free < openRoom {
		return fmt.Errorf("%w: %d bytes free, opening needs %d: make room", ErrFull, free, openRoom)
	}
	err := undoSetAside(root)
	if err == nil {
		err = recoverIndex(s.dir, s.cfg.Logger)
	}
	if err == nil && isNew(s.dir) {
		err = setSegmentsAside(root)
	}
	if err == nil {
		err = dropMark(s.dir)
	}
	if err != nil {
		return err
	}
	db, err := openBadger(s.dir, s.cfg)
	if err != nil {
		return explainOpenError(fmt.Errorf("%w: %w", ErrCorrupt, err))
	}
	s.db = db
	s.measureTables()
	err = s.logs.start(s.dir)
	if err == nil {
		err = s.segments.load(filepath.Join(root, segmentsName))
	}
	if err == nil {
		err = s.countRows()
	}
	if err != nil {
		_ = db.Close()
	}
	return err
}

// Close closes the store. It waits for running calls and iterations, and until everything
// acknowledged is on the disk. Later calls return [ErrClosed]. Close may be called more than
// once. [ErrFull] means that the disk has no room to close properly: nothing is lost, but
// the directory stays locked until the process ends.
func (s *Store) Close() error {
	s.closing.Do(func() {
		s.stopCalls()
		if free, err := s.free(s.dir); err == nil && free < openRoom {
			// Badger would write a table through a memory map, and the system would kill the
			// process. The logs have all data.
			s.closeErr = fmt.Errorf("close store %s: %w: %d bytes free: it is put in order by the next start", s.dir, ErrFull, free)
			return
		}
		err := s.db.Close()
		if err == nil {
			err = setMark(s.dir)
		}
		s.closeErr = errors.Join(err, s.unlock())
	})
	return s.closeErr
}

// stopCalls refuses new calls, and returns when the running ones have ended and their writes
// are on the disk.
func (s *Store) stopCalls() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.calls.Wait()
	close(s.quit)
	s.wg.Wait()
	s.segments.close()
}

// beginCall registers a call. The caller must call s.calls.Done when it ends.
func (s *Store) beginCall() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return ErrClosed
	}
	s.calls.Add(1)
	return nil
}
