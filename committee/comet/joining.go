package comet

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/cometbft/cometbft/types"

	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/durable"
)

const (
	checkedTurns = 8               // heights after the snapshot whose proposers are checked
	fetchers     = 8               // chunks fetched at once: 8 MiB
	lendRetry    = time.Second     // after all peers with the snapshot were busy
	lendPatience = 2 * time.Minute // for one chunk, from all of them
)

// joinAttempt fetches, checks and restores one snapshot. Its directory keeps the chunks, so that a later attempt
// continues where this one stopped.
type joinAttempt struct {
	n      *Node
	c      *chain
	client *light.Client
	offer  snapshotOffer
	m      snapshotManifest

	mu       sync.Mutex       // mu guards the fields below.
	from     []snapshotSource // peers that have it, and have not lied
	failures map[snapshotSource]int
}

// snapshotProof holds the headers, with commits and validators, that a snapshot needs.
type snapshotProof struct {
	first *types.LightBlock   // of the chain, to pass it on; nil if nobody had it
	last  *types.LightBlock   // the snapshot's height
	later []*types.LightBlock // the two after it, and some more to check the proposers' turns
}

// run leaves a complete database at nextPath, or returns an error.
func (j *joinAttempt) run(ctx context.Context) error {
	p, err := j.verifyHeaders(ctx)
	if err != nil {
		return err
	}
	if err := checkTurns(p.later); err != nil {
		return err // one peer sent the priorities, and the next attempt asks the peers in another order
	}
	if err := j.fetchManifest(ctx); err != nil {
		return err
	}
	if want := p.later[0].AppHash; !bytes.Equal(j.m.hash[:], want) {
		return j.banSources(fmt.Errorf("%w: its state hashes to %x, the header says %x", errSnapshot, j.m.hash[:8], want))
	}
	if err := j.removeLeftovers(); err != nil {
		return err
	}
	if err := j.fetchChunks(ctx); err != nil {
		return err
	}
	restored, err := j.restoreDatabase(ctx, p)
	if errors.Is(err, errSnapshot) || errors.Is(err, errExport) {
		return j.banSources(errors.Join(err, os.RemoveAll(j.dir())))
	}
	if err != nil {
		return err
	}
	if err := durable.Rename(restored, nextPath(j.n.cfg.Dir)); err != nil {
		return fmt.Errorf("keep the restored state: %w", err)
	}
	return j.keepSnapshot()
}

// verifyHeaders fetches and verifies the headers that prove the snapshot.
func (j *joinAttempt) verifyHeaders(ctx context.Context) (p *snapshotProof, err error) {
	beforeRoot, err := j.walkBack(ctx)
	if err != nil {
		return nil, err
	}
	blockAt := func(height uint64) (*types.LightBlock, error) {
		if root, ok := beforeRoot[height]; ok {
			return j.namedBlock(ctx, root)
		}
		return j.client.Block(ctx, height)
	}
	p = &snapshotProof{}
	if p.last, err = blockAt(j.offer.height); err != nil {
		return nil, err
	}
	for i := range uint64(checkedTurns) {
		b, err := blockAt(j.offer.height + 1 + i)
		if err != nil && i >= 2 { // there may be no more yet
			break
		}
		if err != nil {
			return nil, err
		}
		p.later = append(p.later, b)
	}
	if p.first, err = j.client.Block(ctx, initialHeight); err != nil {
		p.first = nil // it was pruned, or trust begins later
	}
	return p, ctx.Err()
}

// banSources bans all peers with the snapshot.
func (j *joinAttempt) banSources(err error) error {
	for _, s := range j.rankedSources() {
		j.c.sw.banLiar(s.id, err)
	}
	return err
}

// rankedSources returns the peers that have the snapshot, starting with those that have failed least.
func (j *joinAttempt) rankedSources() []snapshotSource {
	j.mu.Lock()
	defer j.mu.Unlock()
	out := slices.Clone(j.from)
	rand.Shuffle(len(out), func(a, b int) { out[a], out[b] = out[b], out[a] })
	slices.SortStableFunc(out, func(a, b snapshotSource) int { return j.failures[a] - j.failures[b] })
	return out
}

// noteFailure counts a failure against a peer, and drops the peer if it lied.
func (j *joinAttempt) noteFailure(s snapshotSource, err error) {
	if isLie(err) {
		j.c.sw.banLiar(s.id, err)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.failures[s]++
	if isLie(err) {
		j.from = slices.DeleteFunc(j.from, func(o snapshotSource) bool { return o == s })
	}
}

// dir returns the directory of the chunks. Its name is the manifest's hash.
func (j *joinAttempt) dir() string {
	return filepath.Join(joinPath(j.n.cfg.Dir), fmt.Sprintf("%x", j.offer.id))
}

func (j *joinAttempt) chunkPath(i int) string { return filepath.Join(j.dir(), strconv.Itoa(i)) }

// removeLeftovers removes the files of earlier attempts, except the chunks of this snapshot.
func (j *joinAttempt) removeLeftovers() error {
	entries, err := os.ReadDir(joinPath(j.n.cfg.Dir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, e := range entries {
		if path := filepath.Join(joinPath(j.n.cfg.Dir), e.Name()); path != j.dir() {
			if err := os.RemoveAll(path); err != nil {
				return err
			}
		}
	}
	return makeDir(j.dir())
}

// fetchManifest asks one peer after another. It accepts only the manifest that was offered.
func (j *joinAttempt) fetchManifest(ctx context.Context) error {
	return j.askSources(ctx, func(ctx context.Context, s snapshotSource) (err error) {
		j.m, err = s.fetchManifest(ctx, j.offer)
		return err
	})
}

// askSources asks the peers that have the snapshot until one has answered. It bans a peer that lies, and asks it no
// more.
func (j *joinAttempt) askSources(ctx context.Context, question func(context.Context, snapshotSource) error) error {
	ctx, cancel := context.WithTimeout(ctx, lendPatience)
	defer cancel()
	for {
		var faults []error
		again := false
		for _, s := range j.rankedSources() {
			err := question(ctx, s)
			if err == nil {
				return nil
			}
			j.noteFailure(s, err)
			again = again || errors.Is(err, errLentBusy)
			faults = append(faults, fmt.Errorf("%v: %w", s, err))
		}
		if !again || ctx.Err() != nil {
			return errors.Join(errNoSnapshot, errors.Join(faults...))
		}
		timer := time.NewTimer(lendRetry/2 + rand.N(lendRetry))
		select {
		case <-ctx.Done():
			timer.Stop()
		case <-timer.C:
		}
	}
}

// fetchChunks fetches the missing chunks from all peers that have them.
func (j *joinAttempt) fetchChunks(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	todo := make(chan int)
	var workers sync.WaitGroup
	for range min(fetchers, len(j.m.chunks)) {
		workers.Go(func() { // returns when todo is closed
			for i := range todo {
				if err := j.fetchChunk(ctx, i); err != nil {
					cancel(err)
				}
			}
		})
	}
	for i := range j.m.chunks {
		if ctx.Err() != nil {
			break
		}
		todo <- i
	}
	close(todo)
	workers.Wait()
	return context.Cause(ctx)
}

func (j *joinAttempt) fetchChunk(ctx context.Context, i int) error {
	if err := ctx.Err(); err != nil {
		return err // another chunk has failed
	}
	if b, err := os.ReadFile(j.chunkPath(i)); err == nil && sha256.Sum256(b) == j.m.chunks[i] {
		return nil // from an earlier attempt
	}
	return j.askSources(ctx, func(ctx context.Context, s snapshotSource) error {
		b, err := s.fetchChunk(ctx, &j.m, i)
		if err != nil {
			return err
		}
		return durable.WriteFile(j.chunkPath(i), b, 0o600)
	})
}

// keepSnapshot keeps the chunks, to lend them to others, or removes them.
func (j *joinAttempt) keepSnapshot() error {
	if j.n.shelf.dir == "" {
		return os.RemoveAll(joinPath(j.n.cfg.Dir))
	}
	return errors.Join(j.n.shelf.put(j.dir(), j.m), os.RemoveAll(joinPath(j.n.cfg.Dir)))
}

// chunkReader reads the chunks of a directory one after another.
type chunkReader struct {
	alive func() error // returns why to stop early
	j     *joinAttempt
	next  int
	file  io.ReadCloser
}

// Read implements [io.Reader].
func (r *chunkReader) Read(b []byte) (int, error) {
	for {
		if err := r.alive(); err != nil {
			return 0, err
		}
		if r.file == nil {
			if r.next == len(r.j.m.chunks) {
				return 0, io.EOF
			}
			f, err := os.Open(r.j.chunkPath(r.next))
			if err != nil {
				return 0, err
			}
			r.file = f
			r.next++
		}
		n, err := r.file.Read(b)
		if n > 0 || err != nil && !errors.Is(err, io.EOF) {
			return n, err
		}
		r.close()
	}
}

func (r *chunkReader) close() {
	if r.file != nil {
		_ = r.file.Close() // was only read
		r.file = nil
	}
}
