package foldersync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/floe-storage/floe/internal/ignore"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
)

var (
	// errChanged says that something in the folder is no longer as the pass saw it.
	errChanged = errors.New("it has changed meanwhile")
	// errOutrun says that something in the bucket is no longer as the pass saw it.
	errOutrun = fmt.Errorf("%w: other machines change the same files at the moment", client.ErrUnavailable)
)

// pass is one look at a pair, and what follows from it.
type pass struct {
	pair   *Pair
	memory *memory
	began  time.Time
	tree   *tree.Tree
	dir    string   // without links
	root   *os.Root // nil: a dry run, and there is no such folder yet
	isNew  bool     // the pass has made the folder

	ownFolders, ownPaths []string // see Config.OwnFolders: on the disk, and those in the pair from its top

	nodes    nodes
	patterns map[string]ignore.Rules  // for what is in each folder
	skipped  map[string]scannedFolder // excluded folders that may have included files
	parts    []string                 // incomplete files of earlier runs

	mu         sync.Mutex // mu guards the fields below, and the memory.
	report     Report
	unseen     map[*node]error
	leavesWork bool // another pass has more to do
	sawChanges bool // a file was left out because it has changed
}

func newPass(p *Pair) *pass {
	return &pass{
		pair: p, memory: p.memory, began: time.Now(), nodes: make(nodes, len(p.memory.bases)),
		patterns: map[string]ignore.Rules{}, skipped: map[string]scannedFolder{}, unseen: map[*node]error{},
	}
}

func nameOnDisk(path string) string {
	if path == "" {
		return "."
	}
	return filepath.FromSlash(path)
}

func (s *pass) pathOnDisk(path string) string { return filepath.Join(s.dir, nameOnDisk(path)) }

func (s *pass) pathInBucket(path string) string { return joinPath(s.pair.cfg.Prefix, path) }

func (s *pass) run(ctx context.Context) error {
	cfg := &s.pair.cfg
	if err := s.readBucket(ctx); err != nil {
		return err
	}
	if err := s.openFolder(); err != nil {
		return err
	}
	if s.root != nil {
		defer s.root.Close() //nolint:errcheck // files and folders were synced one by one
	}
	if err := s.compare(ctx); err != nil {
		return err
	}
	p := makePlan(s.nodes[""], rules{
		direction: cfg.Direction, deletes: cfg.Delete, keepsFolders: s.pair.remote.keepsFolders(),
		skipsTop: cfg.IsCopy && (cfg.Direction == Down && !s.isNew || cfg.Direction == Up && cfg.Prefix == ""),
	})
	s.report.Same = p.same
	s.noteUnseen(p)
	if err := checkRemovals(p, s.nodes); err != nil && !cfg.Force {
		return err
	}
	if cfg.DryRun {
		return s.describe(ctx, p)
	}
	return s.carryOut(ctx, p)
}

// readBucket gets the bucket's tree, and checks that it can be the other side.
func (s *pass) readBucket(ctx context.Context) error {
	cfg, remote := &s.pair.cfg, s.pair.remote
	if err := remote.Refresh(ctx); err != nil {
		return err
	}
	if remote.Height() < s.memory.height && cfg.Direction == Both { // what was stored since would look as if it were removed
		return fmt.Errorf("%w: the peer knows the ledger up to height %d, and the last run saw %d", client.ErrUnavailable, remote.Height(), s.memory.height)
	}
	s.pair.planned = remote.Tree()
	s.tree = cmp.Or(cfg.At, s.pair.planned)
	if cfg.Direction == Down && cfg.Prefix != "" && !s.tree.HasFolder(cfg.Prefix) {
		return fmt.Errorf("%s in the bucket: %w", cfg.Prefix, ErrNoSource)
	}
	return nil
}

// openFolder opens the folder on this machine. It makes it if it may.
func (s *pass) openFolder() (err error) {
	cfg := &s.pair.cfg
	info, err := os.Stat(cfg.Dir)
	mayBeNew := cfg.Direction == Down || cfg.Direction == Both && cfg.MakesDir && len(s.memory.bases) == 0
	isMissing := errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
	switch {
	case isMissing && mayBeNew:
		s.isNew, s.dir = true, cfg.Dir
		if cfg.DryRun {
			return nil
		}
		err = os.MkdirAll(cfg.Dir, 0o777)
	case isMissing, err == nil && !info.IsDir() && cfg.Direction != Down:
		return fmt.Errorf("%s: %w", cfg.Dir, ErrNoSource)
	}
	if err != nil {
		return err
	}
	if s.dir, err = filepath.EvalSymlinks(cfg.Dir); err != nil {
		return err
	}
	s.findOwnFolders()
	s.root, err = os.OpenRoot(s.dir)
	return err
}

func (s *pass) findOwnFolders() {
	cfg := &s.pair.cfg
	for _, dir := range append([]string{cfg.StateDir}, cfg.OwnFolders...) {
		s.skipOwnFolder(dir)
	}
	if s.endangersKeys() {
		s.report.SkippedKeys = s.skipOwnFolder(cfg.KeysDir)
	}
}

// endangersKeys reports whether a pass could show keys to others, take them from others, or remove them. A copy in the bucket
// does not save a key that is needed to read it.
func (s *pass) endangersKeys() bool {
	cfg, remote := &s.pair.cfg, s.pair.remote
	switch cfg.Direction {
	case Up:
		return remote.hasReaders()
	case Down:
		return cfg.Delete || !remote.Own()
	default:
		return true
	}
}

// skipOwnFolder leaves out a folder on the disk, and returns its path. That is "" if it is not below the pair's.
func (s *pass) skipOwnFolder(dir string) string {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil || !filepath.IsAbs(dir) {
		return ""
	}
	path, err := filepath.Rel(s.dir, dir)
	if err != nil || !filepath.IsLocal(path) || path == "." {
		return ""
	}
	path = filepath.ToSlash(path)
	s.ownFolders, s.ownPaths = append(s.ownFolders, dir), append(s.ownPaths, path)
	return path
}

// compare puts the three trees over each other.
func (s *pass) compare(ctx context.Context) error {
	s.nodes.at("").local = item{kind: folder}
	if s.root != nil {
		if err := s.scanFolder(ctx, "", s.pair.patterns); err != nil {
			return fmt.Errorf("%s: %w", s.pair.cfg.Dir, err)
		}
	}
	s.addBases()
	s.addBucket()
	if err := s.checkMounts(); err != nil {
		return err
	}
	if err := s.hashFiles(ctx); err != nil {
		return err
	}
	if s.pair.cfg.Direction == Down {
		s.markSaved()
	}
	return nil
}

// checkMounts loses sight of the folders at which a disk is missing, if the pass may remove files. At the top, that is an error.
func (s *pass) checkMounts() error {
	cfg := &s.pair.cfg
	if mayRemove := cfg.Direction == Both || cfg.Delete; !mayRemove || cfg.Force {
		return nil
	}
	for _, n := range s.nodes {
		if !n.base.local.isMounted || n.local.isMounted || n.local.kind == unknown {
			continue
		}
		if n.path == "" {
			return fmt.Errorf("%s: %w", cfg.Dir, ErrUnmounted)
		}
		s.loseSight(n, ErrUnmounted)
	}
	return nil
}

// noteUnseen reports what could not be looked at, and what the bucket cannot keep.
func (s *pass) noteUnseen(p *plan) {
	for n, why := range s.unseen {
		if p.direction != Down || n.remote.kind != absent {
			s.leaveOut(n.path, why)
		}
	}
	if p.keepsFolders || p.direction == Down {
		return
	}
	for _, n := range s.nodes {
		if n.local.kind == folder && n.remote.kind == absent && len(n.children) == 0 {
			s.report.LostFolders++
		}
	}
}

// leaveOut reports a path that stays as it is.
func (s *pass) leaveOut(path string, why error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	reason := strings.TrimPrefix(reasonOf(why), s.pathInBucket(path)+": ")
	s.report.LeftOut = append(s.report.LeftOut, LeftOut{path, reason})
	s.report.IsUnavailable = s.report.IsUnavailable || errors.Is(why, client.ErrUnavailable)
	s.sawChanges = s.sawChanges || errors.Is(why, errChanged) || errors.Is(why, bucket.ErrChanged)
}

// describe reports what a plan would do and cost.
func (s *pass) describe(ctx context.Context, p *plan) error {
	for i := range p.operations {
		op := &p.operations[i]
		step := Step{Action: op.action, Path: op.node.path, IsFolder: op.subject().kind == folder}
		if op.from != nil {
			step.From = op.from.path
		}
		s.report.Planned = append(s.report.Planned, step)
		s.count(op)
	}
	uploads, _ := s.listUploads(p)
	if len(uploads) == 0 {
		return nil
	}
	r, err := s.pair.remote.Cost(ctx, uploads)
	if err == nil {
		s.report.Cost, s.report.NewBytes = r.Cost, r.Bytes
	}
	return err
}

// subject returns the item that an operation brings or takes away.
func (op *operation) subject() *item {
	switch op.action {
	case MakeFolder, Move, Write, SetMetadata:
		return &op.node.remote
	case Store:
		return &op.node.local
	default:
		return &op.was
	}
}

// count counts an operation that is done. The caller holds s.mu, if others may count.
func (s *pass) count(op *operation) {
	subject, r := op.subject(), &s.report
	if !subject.isLeaf() {
		return
	}
	switch op.action {
	case Store:
		r.Stored, r.Bytes = r.Stored+1, r.Bytes+subject.size
	case Write, SetMetadata:
		r.Written, r.Bytes = r.Written+1, r.Bytes+subject.size
	case Move:
		r.Written, r.Bytes, r.Removed = r.Written+1, r.Bytes+subject.size, r.Removed+1
	case Discard, Remove, Unstore:
		r.Removed++
	default:
	}
}

// carryOut carries a plan out, and remembers what is in step afterwards, even if it has failed.
func (s *pass) carryOut(ctx context.Context, p *plan) error {
	for _, n := range p.forgotten {
		s.memory.forget(n.path)
	}
	for _, n := range p.agreed {
		s.memory.agree(n.path, base{n.local, n.remote})
	}
	err := s.changeFolder(ctx, p)
	if err == nil {
		err = s.changeBucket(ctx, p)
	}
	if saveErr := s.memory.save(s.pair.remote.Height()); saveErr != nil && p.direction == Both {
		err = errors.Join(err, fmt.Errorf("remember what is in step: %w", saveErr))
	}
	return err
}
