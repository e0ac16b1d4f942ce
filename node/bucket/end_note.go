package bucket

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/durable"
	"github.com/floe-storage/floe/node/describe"
)

// An end note is a file in the cache folder with what this machine last saw of a bucket's end, as JSON.
// It names buckets whose end the ledger does not remember. It can be deleted at any time, so errors are ignored.
const (
	maxEndNote  = 1 << 10              // bytes
	endNoteLife = 365 * 24 * time.Hour // after the end
)

type endNote struct {
	Chain string             `json:"chain"`
	Name  string             `json:"name"`
	Pool  committee.ObjectID `json:"pool"`
	End   committee.Epoch    `json:"endEpoch"`
	At    time.Time          `json:"ends"`
}

// endNoteDir returns the folder of the notes about an owner's buckets, or "" if there is no cache.
func (c Config) endNoteDir(owner ledger.Address) string {
	if c.CacheDir == "" {
		return ""
	}
	return filepath.Join(c.CacheDir, "ends", owner.String())
}

// endNoteFile returns the path of the note about a pool, or "" if there is no cache.
func (c Config) endNoteFile(pool ledger.Pool) string {
	if c.CacheDir == "" {
		return ""
	}
	return filepath.Join(c.endNoteDir(pool.Owner), pool.ID.String())
}

func readEndNote(path string) (note endNote, ok bool) {
	if info, err := os.Stat(path); err != nil || info.Size() > maxEndNote {
		return note, false
	}
	text, err := os.ReadFile(path)
	ok = err == nil && json.Unmarshal(text, &note) == nil && CheckName(note.Name) == nil
	return note, ok
}

// noteEnd notes when the bucket ends, unless the note says so already.
func (b *Bucket) noteEnd(params ledger.Params, sys ledger.System, end committee.Epoch) {
	pool := b.Pool()
	path := b.cfg.endNoteFile(pool)
	at, known := describe.NewCalendar(params, sys, time.Now()).StartOf(end)
	if path == "" || !known {
		return
	}
	if old, ok := readEndNote(path); ok && old.End == end && old.Name == b.Name() && old.At.Sub(at).Abs() < time.Minute {
		return
	}
	text, err := json.Marshal(endNote{params.ChainID, b.Name(), pool.ID, end, at})
	if err == nil && os.MkdirAll(filepath.Dir(path), 0o700) == nil {
		_ = durable.WriteFile(path, text, 0o600)
	}
}

// forgetEnd removes the note about a bucket that was deleted.
func (b *Bucket) forgetEnd() { _ = os.Remove(b.cfg.endNoteFile(b.Pool())) }

// addNotedEnds adds the buckets of c.Owner that have ended according to the notes, and that ended does not have.
func (c Config) addNotedEnds(r ledger.Reader, ended []*EndedError) ([]*EndedError, error) {
	files, _ := os.ReadDir(c.endNoteDir(c.Owner))
	if len(files) == 0 {
		return ended, nil
	}
	params, err := ledger.ReadParams(r)
	if err != nil {
		return nil, err
	}
	sys, err := ledger.ReadSystem(r)
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		path := filepath.Join(c.endNoteDir(c.Owner), f.Name())
		note, ok := readEndNote(path)
		if ok && time.Since(note.At) > endNoteLife {
			_ = os.Remove(path)
			continue
		}
		isOver := ok && note.Chain == params.ChainID && note.End <= sys.Epoch
		if !isOver || slices.ContainsFunc(ended, func(e *EndedError) bool { return e.Pool == note.Pool }) {
			continue
		}
		if _, err := ledger.ReadPool(r, note.Pool); !isNotFound(err) {
			continue // it was extended
		}
		if began := time.UnixMilli(int64(sys.EpochStart)); began.Before(note.At) {
			note.At = began // epochs were ended early
		}
		ended = append(ended, &EndedError{Name: note.Name, Pool: note.Pool, End: note.End, At: note.At})
	}
	return ended, nil
}
