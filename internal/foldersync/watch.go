package foldersync

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fsnotify/fsnotify"

	"github.com/floe-storage/floe/node/bucket"
)

const (
	settleTime = 200 * time.Millisecond // after a notification, for a program to finish saving
	runPause   = time.Second            // at least, between two runs
	lookPause  = 3 * time.Second        // between two looks at the bucket
	scanPause  = 15 * time.Minute       // between two scans of all folders, which find what no notification has said
	// scanRest is how many times as long as a run has taken the next scan waits, if the system cannot notify.
	scanRest     = 10
	longestRetry = time.Minute // after a run that has failed or left something out
	// lookTimeout ends a look at the bucket whose connection has died unnoticed, as after sleep or a change of address.
	lookTimeout = 2 * time.Minute
)

// Watch runs the pair whenever it may be out of step, until ctx ends. It calls told after each run. It outlasts every error
// except the end of the bucket.
func (p *Pair) Watch(ctx context.Context, told func(Report, error)) error {
	p.watcher = newFolderWatcher()
	defer func() {
		p.watcher.close()
		p.watcher = nil
	}()
	for retry := time.Duration(0); ; {
		began := time.Now()
		var report Report
		err := p.look(ctx)
		if err == nil {
			report, err = p.Run(ctx)
		}
		if ctx.Err() != nil {
			return nil // being stopped is the normal end
		}
		if errors.Is(err, bucket.ErrEnded) {
			return err
		}
		told(report, err)
		p.cfg.Checksum = p.cfg.Checksum && err != nil // once is enough
		retry = min(max(2*retry, lookPause), longestRetry)
		if err == nil && len(report.LeftOut) == 0 {
			retry = 0
		}
		if err != nil {
			p.watcher.forgetBelow("")
		}
		p.waitForChange(ctx, retry, time.Since(began), err != nil)
	}
}

// hasNews reports whether the bucket has changed since the last pass began. The pass's own changes count, because other
// machines' changes may have come with them.
func (p *Pair) hasNews() bool { return p.remote.Tree() != p.planned }

// look asks the network for news.
func (p *Pair) look(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	if p.cfg.BeforeLook != nil {
		if err := p.cfg.BeforeLook(ctx); err != nil {
			return err
		}
	}
	return p.remote.Refresh(ctx)
}

// waitForChange returns when a side may have changed, or after retry unless that is 0. The last run has taken a time.
func (p *Pair) waitForChange(ctx context.Context, retry, took time.Duration, hasFailed bool) {
	w, ended := p.watcher, time.Now()
	tick := time.NewTicker(lookPause)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-w.notified:
			select {
			case <-time.After(max(settleTime, runPause-time.Since(ended))):
			case <-ctx.Done():
			}
			return
		case <-tick.C:
		}
		if w.isScanDue(p.cfg.Dir, max(lookPause, scanRest*took)) {
			w.forgetBelow("")
			return
		}
		if retry > 0 && time.Since(ended) >= retry || !hasFailed && (p.look(ctx) != nil || p.hasNews()) {
			return
		}
	}
}

// folderWatcher remembers the listings of folders until the system says that they have changed. A nil one remembers nothing.
type folderWatcher struct {
	system   *fsnotify.Watcher // nil: it cannot notify
	notified chan struct{}     // has an element if something has changed
	reading  sync.WaitGroup

	mu        sync.Mutex // mu guards the fields below.
	dir       string
	listings  map[string]*listing // nil for a folder that is being read
	watched   map[string]bool     // the names on the disk that were folders
	isDeaf    bool                // some folder cannot be watched
	scannedAt time.Time           // by the wall clock, which goes on during sleep
}

func newFolderWatcher() *folderWatcher {
	w := &folderWatcher{notified: make(chan struct{}, 1), listings: map[string]*listing{}, watched: map[string]bool{}, scannedAt: time.Now().Round(0)}
	system, err := fsnotify.NewWatcher()
	if err != nil {
		w.isDeaf = true
		return w
	}
	w.system = system
	w.reading.Go(w.readNotifications) // ends with close
	return w
}

func (w *folderWatcher) close() {
	if w.system != nil {
		_ = w.system.Close() // nothing is lost with it
		w.reading.Wait()
	}
}

func (w *folderWatcher) readNotifications() {
	for {
		select {
		case event, isOpen := <-w.system.Events:
			if !isOpen {
				return
			}
			if isPart(filepath.Base(event.Name)) {
				continue
			}
			w.noteEvent(event)
		case _, isOpen := <-w.system.Errors: // some notifications are lost
			if !isOpen {
				return
			}
			w.forgetBelow("")
		}
		select {
		case w.notified <- struct{}{}:
		default:
		}
	}
}

func (w *folderWatcher) noteEvent(event fsnotify.Event) {
	w.mu.Lock()
	path, _ := filepath.Rel(w.dir, event.Name)
	isFolder := w.watched[event.Name]
	w.mu.Unlock()
	if path = filepath.ToSlash(path); path == "." {
		path = ""
	}
	if isFolder && event.Has(fsnotify.Create|fsnotify.Remove|fsnotify.Rename) {
		w.forgetBelow(path)
	}
	w.forget(path)
	w.forget(parentOf(path))
}

// isScanDue reports whether all folders have to be read again. pause holds if the system cannot notify.
func (w *folderWatcher) isScanDue(dir string, pause time.Duration) bool {
	now, _ := filepath.EvalSymlinks(dir)
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.isDeaf {
		pause = scanPause
	}
	return now != w.dir && now != "" || time.Since(w.scannedAt).Abs() > pause
}

// watch asks for notifications about a folder that is about to be read. dir is the top folder.
func (w *folderWatcher) watch(dir, path string) {
	if w == nil || w.system == nil {
		return
	}
	name := filepath.Join(dir, nameOnDisk(path))
	w.mu.Lock()
	w.dir, w.listings[path], w.watched[name] = dir, nil, true
	w.mu.Unlock()
	if err := w.system.Add(name); err != nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.listings, path)
		w.isDeaf = w.isDeaf || !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission)
	}
}

func (w *folderWatcher) knownListing(path string) *listing {
	if w == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.listings[path]
}

// keepListing keeps the listing of a folder, unless that has changed since watch was called.
func (w *folderWatcher) keepListing(path string, l *listing) {
	if w == nil {
		return
	}
	isSettled := !slices.ContainsFunc(l.names, func(n listedName) bool { return n.item.isRacy || isPart(n.name) })
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, isUnchanged := w.listings[path]; isUnchanged && isSettled {
		w.listings[path] = l
	}
}

func (w *folderWatcher) forget(path string) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.listings, path)
}

// forgetBelow forgets a folder and all that are in it.
func (w *folderWatcher) forgetBelow(path string) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.listings, func(other string, _ *listing) bool {
		return path == "" || other == path || strings.HasPrefix(other, path+"/")
	})
	if path == "" {
		w.scannedAt, w.watched = time.Now().Round(0), map[string]bool{}
	}
}
