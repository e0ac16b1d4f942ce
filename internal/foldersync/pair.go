package foldersync

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/floe-storage/floe/internal/heartbeat"
	"github.com/floe-storage/floe/internal/ignore"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
)

// Config says which two folders a pair has, and what a run may do to them.
type Config struct {
	Dir       string // the folder on this machine, or a link to it
	Bucket    *bucket.Bucket
	Prefix    string // the folder in the bucket, without a slash at its end; "": all of it
	Direction Direction
	// At is an earlier tree of the bucket to take for the present one, in the direction Down; nil: none.
	At *tree.Tree

	Delete   bool // one way: remove what the source does not have
	Checksum bool // read all files, even those that seem to be as they were
	Force    bool // go on instead of returning a *RemovalError
	DryRun   bool // only plan
	// IsCopy is for a single copy: no IgnoreFile counts, and a target folder that is there keeps its time and mode.
	IsCopy bool
	// MakesDir lets a run in both directions make Dir, unless it was in step before. The direction Down always does.
	MakesDir bool

	Exclude, Include []string // patterns: see package ignore
	// OwnFolders are folders that this program writes to while it runs. They are left out, as StateDir is.
	OwnFolders []string
	// KeysDir is the folder with the keys of accounts. It is left out if others could read or change it, or a run remove it.
	KeysDir string
	// StateDir is the folder that remembers what was in step. "": that is remembered only as long as the Pair.
	StateDir string
	// WritesAtOnce is how many files are fetched at a time. 0: 8.
	WritesAtOnce int
	// Progress is called with the bytes of a step, by one goroutine at a time; 0 and 0 if the step has none. The step ""
	// says only that work goes on. It may be nil.
	Progress func(step string, done, all int64)
	// BeforeLook is called by [Pair.Watch] before each look at the bucket. Its error counts as the run's. It may be nil.
	BeforeLook func(context.Context) error
}

// ErrNoSource says that the side from which files are to come is missing, or is no folder. It matches [fs.ErrNotExist].
var ErrNoSource error = noSourceError{}

// ErrUnmounted says that a folder was the top of a file system when it was last in step, and is none now.
var ErrUnmounted = errors.New("its disk is not mounted; if that is gone for good, run floe sync once with --force")

type noSourceError struct{}

func (noSourceError) Error() string { return "there is no such folder" }

// Is makes [errors.Is] accept fs.ErrNotExist.
func (noSourceError) Is(target error) bool { return target == fs.ErrNotExist }

// Report says what a run has done, or would do. It counts files and links, and no folders.
type Report struct {
	Stored, Written, Removed, Same int

	Bytes     int64  // of the files that were stored or written
	NewBytes  int64  // of the contents that the bucket did not have
	Cost      uint64 // FROST
	LeftOut   []LeftOut
	Conflicts []string // the paths of the conflict copies that it has made
	Discarded []string // the paths in RemovedFolder to which it has moved files
	Planned   []Step   // of a dry run
	// LostFolders counts the empty folders that a bucket of format 1 cannot keep.
	LostFolders int
	// SkippedKeys is the path of Config.KeysDir if that is in the folder, and was left out.
	SkippedKeys string
	// IsUnavailable says that a file was left out because the network has not delivered it.
	IsUnavailable bool
}

// Changed reports whether the run has done anything to a file.
func (r *Report) Changed() bool { return r.Stored+r.Written+r.Removed+len(r.Conflicts) > 0 }

// LeftOut is a path that a run could not bring in step.
type LeftOut struct{ Path, Why string }

// Step is an operation of a plan.
type Step struct {
	Action   Action
	Path     string // from the top of the pair
	From     string // of a Move
	IsFolder bool
}

// remoteFolder is what a pair needs of a bucket.
type remoteFolder interface {
	Refresh(context.Context) error
	Tree() *tree.Tree
	Height() uint64
	Own() bool
	StoredPath(path string) string
	Put(ctx context.Context, uploads []bucket.Upload, progress func(done, all int64)) (*bucket.Result, error)
	Cost(ctx context.Context, uploads []bucket.Upload) (*bucket.Result, error)
	Move(ctx context.Context, paths map[string]string) (*bucket.Result, error)

	keepsFolders() bool
	// hasReaders reports whether anybody but the owner can read the bucket.
	hasReaders() bool
	// writeContent writes the content of a version from an offset on.
	writeContent(ctx context.Context, v tree.Version, from int64, w io.Writer) error
}

type bucketFolder struct{ *bucket.Bucket }

func (b bucketFolder) keepsFolders() bool { return b.Standing() == bucket.Signed }

func (b bucketFolder) hasReaders() bool {
	_, hasPolicy := b.Policy()
	return b.Public() || hasPolicy || len(b.Readers()) > 0
}

func (b bucketFolder) writeContent(ctx context.Context, v tree.Version, from int64, w io.Writer) error {
	c, err := b.Content(ctx, v)
	if err == nil {
		_, err = c.WriteTo(ctx, w, from, c.Size()-from)
	}
	return err
}

// Pair is a folder on this machine and a folder of a bucket.
type Pair struct {
	cfg      Config
	remote   remoteFolder
	patterns ignore.Rules
	memory   *memory
	watcher  *folderWatcher // nil unless it is watched
	planned  *tree.Tree     // of the bucket, when the last pass began
	showing  sync.Mutex     // held while Progress is called
}

// Open returns a pair. It fails only if the configuration makes no sense.
func Open(cfg Config) (*Pair, error) {
	return openPair(cfg, bucketFolder{cfg.Bucket}, cfg.Bucket.Pool().ID)
}

func openPair(cfg Config, remote remoteFolder, pool [32]byte) (*Pair, error) {
	patterns, err := ignore.New(cfg.Exclude, cfg.Include)
	if err != nil {
		return nil, err
	}
	if cfg.At != nil && cfg.Direction != Down {
		return nil, errors.New("an earlier state of a bucket can only be copied from there")
	}
	if cfg.Dir, err = filepath.Abs(cfg.Dir); err != nil {
		return nil, err
	}
	cfg.Prefix = strings.TrimSuffix(cfg.Prefix, "/")
	stateDir := cfg.StateDir
	if cfg.At != nil { // what comes back is a change of the folder; as a base, the next run would take it away again
		stateDir = ""
	}
	return &Pair{cfg: cfg, remote: remote, patterns: patterns, memory: newMemory(stateDir, cfg.Dir, pool, cfg.Prefix)}, nil
}

// Forget deletes what earlier pairs of the same two folders have saved. A first run in both directions then removes nothing.
func (p *Pair) Forget() error {
	if err := os.Remove(p.memory.file); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// maxPasses is how many passes a run has at most.
const maxPasses = 4

// Run brings the pair in step once. The report counts even with an error. A file that cannot be read or written is no error:
// the report names it, and the others are done.
//
// Errors: [ErrNoSource], [ErrUnmounted], *[RemovalError], and the bucket's.
func (p *Pair) Run(ctx context.Context) (Report, error) {
	var all Report
	for number := 1; ; number++ {
		s, err := p.runPass(ctx)
		all.add(&s.report, number == 1)
		isOutrun := errors.Is(err, errOutrun)
		mayHelp := isOutrun || err == nil && (s.leavesWork || s.sawChanges && p.watcher == nil)
		if !mayHelp || number == maxPasses {
			slices.SortFunc(all.LeftOut, func(a, b LeftOut) int { return strings.Compare(a.Path, b.Path) })
			return all, err
		}
	}
}

// add adds what a pass has done. What it has left out replaces what earlier ones have.
func (r *Report) add(pass *Report, isFirst bool) {
	if isFirst {
		*r = *pass
		return
	}
	r.Stored, r.Written, r.Removed = r.Stored+pass.Stored, r.Written+pass.Written, r.Removed+pass.Removed
	r.Bytes, r.NewBytes, r.Cost = r.Bytes+pass.Bytes, r.NewBytes+pass.NewBytes, r.Cost+pass.Cost
	r.Conflicts, r.Discarded, r.LeftOut = append(r.Conflicts, pass.Conflicts...), append(r.Discarded, pass.Discarded...), pass.LeftOut
	r.IsUnavailable = pass.IsUnavailable
}

func (p *Pair) runPass(ctx context.Context) (*pass, error) {
	s := newPass(p)
	unlock, err := p.memory.lock(ctx)
	if err != nil && ctx.Err() == nil && p.cfg.Direction != Both { // one way needs no memory
		p.memory.file, unlock, err = "", func() error { return nil }, nil
	}
	if err != nil {
		return s, fmt.Errorf("remember what is in step: %w", err)
	}
	err = s.run(ctx)
	return s, errors.Join(err, unlock())
}

func (p *Pair) showProgress(step string, done, all int64) {
	heartbeat.Beat()
	if p.cfg.Progress == nil {
		return
	}
	p.showing.Lock()
	defer p.showing.Unlock()
	p.cfg.Progress(step, done, all)
}
