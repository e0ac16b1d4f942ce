package bucket

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/internal/bucketlife"
	"github.com/floe-storage/floe/internal/foldersync"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/shard/store"
)

const (
	folderPoll      = time.Second // between two looks at the list of folders, and two writes of a status
	firstFolderWait = 2 * time.Second
	lastFolderWait  = 2 * time.Minute // between two tries to open a folder
	lifeCheckEvery  = time.Minute
)

func newFolderRunCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "run",
		Short: "keep all folders in step until it is stopped",
		Long: `run is what the service runs. Start it yourself where there is no service manager,
for instance from cron or as the command of a container. It notices folders that are
added, paused and removed, outlasts every error, and logs to standard error.

Examples:
  floe folder run
  floe folder run --verbose` + cli.ExitHelp(cli.ExitLocked),
		Args: cli.ExactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error { return runFolders(cmd.Context(), a) },
	}
}

// lockRunner takes the lock that only one floe folder run can have.
func lockRunner(folders config.Folders) (release func() error, err error) {
	path, err := folders.LockPath()
	if err != nil {
		return nil, err
	}
	return store.LockFile(path)
}

// isRunnerThere reports whether floe folder run may be running.
func isRunnerThere(folders config.Folders) bool {
	release, err := lockRunner(folders)
	return err != nil || release() != nil || runtime.GOOS == "windows" // which has no such locks
}

func runFolders(ctx context.Context, a *cli.App) error {
	folders, err := config.OpenFolders(a)
	if err != nil {
		return err
	}
	release, err := lockRunner(folders)
	if errors.Is(err, store.ErrLocked) {
		return cli.WithHint(cli.WithText(err, "floe folder run is running already"), "floe folder list says what it does")
	}
	if err != nil {
		return err
	}
	defer release() //nolint:errcheck // it was only held
	var running sync.WaitGroup
	defer running.Wait()
	workers := map[string]*folderWorker{}
	said := ""
	for {
		all, err := folders.List()
		if err != nil && err.Error() != said {
			said = err.Error()
			a.PrintNotice("%v", err)
		}
		for _, f := range all {
			if w := workers[f.Dir]; !f.Paused && (w == nil || w.hasEnded()) {
				w = newFolderWorker(a, folders, f)
				workers[f.Dir] = w
				running.Go(func() { w.run(ctx) })
			}
		}
		if !sleep(ctx, folderPoll) {
			return nil
		}
	}
}

// sleep reports whether ctx has lasted for a time.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// folderWorker keeps one folder in step until its record changes.
type folderWorker struct {
	app     *cli.App // with the folder's variables
	folders config.Folders
	folder  config.Folder
	ended   chan struct{}

	mu     sync.Mutex // mu guards the field below.
	status config.FolderStatus
}

func newFolderWorker(a *cli.App, folders config.Folders, f config.Folder) *folderWorker {
	own := &cli.App{Environment: cli.Environment{Out: a.Out, Err: a.Err}, Verbose: a.Verbose}
	own.Getenv = func(name string) string {
		if value, ok := f.Env[name]; ok {
			return value
		}
		return a.Getenv(name)
	}
	last := folders.Status(f)
	status := config.FolderStatus{LastSuccess: last.LastSuccess, InStepSince: last.InStepSince, Conflict: last.Conflict, Step: "starting"}
	return &folderWorker{app: own, folders: folders, folder: f, ended: make(chan struct{}), status: status}
}

func (w *folderWorker) hasEnded() bool {
	select {
	case <-w.ended:
		return true
	default:
		return false
	}
}

func (w *folderWorker) say(text string) {
	w.app.PrintNotice("%s: %s", cli.QuoteUnprintable(w.folder.Dir), text)
}

// change changes the status, and returns it.
func (w *folderWorker) change(edit func(*config.FolderStatus)) config.FolderStatus {
	w.mu.Lock()
	defer w.mu.Unlock()
	edit(&w.status)
	return w.status
}

func (w *folderWorker) snapshot() config.FolderStatus {
	return w.change(func(*config.FolderStatus) {})
}

func (w *folderWorker) save(status config.FolderStatus, seenAt time.Time) {
	status.SeenAt = seenAt
	if err := w.folders.SaveStatus(w.folder, status); err != nil {
		w.say(err.Error())
	}
}

func (w *folderWorker) isWanted() bool {
	now, err := w.folders.Read(w.folder.ID())
	return err == nil && reflect.DeepEqual(now, w.folder)
}

// run writes the status before it looks at the record again, and pause does the reverse. So one sees the other.
func (w *folderWorker) run(ctx context.Context) {
	defer close(w.ended)
	saved, savedAt := w.snapshot(), time.Now()
	w.save(saved, savedAt)
	ctx, stop := context.WithCancel(ctx)
	var working sync.WaitGroup
	if w.isWanted() {
		working.Go(func() { w.keepTrying(ctx) })
	}
	for sleep(ctx, folderPoll) && w.isWanted() {
		if now := w.snapshot(); now != saved || time.Since(savedAt.Round(0)) >= config.StatusEvery { // Round: also after the machine has slept
			saved, savedAt = now, time.Now()
			w.save(saved, savedAt)
		}
	}
	stop()
	working.Wait()
	w.save(w.snapshot(), time.Time{})
}

func (w *folderWorker) keepTrying(ctx context.Context) {
	for wait := firstFolderWait; ; wait = min(2*wait, lastFolderWait) {
		net := connect.Flags{Endless: true, Quiet: true}
		saveMemory(&net)
		err := net.WithSession(ctx, w.app, true, func(ctx context.Context, s *client.Session) error { return w.watch(ctx, &net, s) })
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			w.noteError(err)
		}
		if !sleep(ctx, wait) {
			return
		}
	}
}

func (w *folderWorker) watch(ctx context.Context, net *connect.Flags, s *client.Session) error {
	f := w.folder
	if s.Wallet.Address() != f.Owner {
		return cli.WithHint(errors.New("the account has another key than when the folder was added"), "put the key back, or remove the folder and add it again")
	}
	b, err := openBucket(ctx, w.app, net, s, bucketPath{bucket: f.Bucket})
	if err != nil {
		return err
	}
	configDir, _ := config.Dir(w.app) // OpenFolders has found it; the keys and the list of folders stay on this machine
	direction := map[string]foldersync.Direction{"": foldersync.Both, "up": foldersync.Up, "down": foldersync.Down}[f.OneWay]
	pair, err := foldersync.Open(foldersync.Config{
		Dir: f.Dir, Prefix: f.Prefix, Bucket: b, Direction: direction, Delete: f.Delete,
		OwnFolders: append(ownFolders(w.app), configDir), StateDir: syncStateDir(w.app),
		Progress: func(step string, done, all int64) {
			if step != "" {
				w.change(func(s *config.FolderStatus) { s.Step, s.Done, s.All = step, done, all })
			}
		},
	})
	if err != nil {
		return err
	}
	w.change(func(s *config.FolderStatus) { s.Step, s.Error, s.Hint = "starting", "", "" })
	ctx, stop := context.WithCancel(ctx)
	var keeping sync.WaitGroup
	defer keeping.Wait()
	defer stop()
	keeping.Go(func() { w.keepAlive(ctx, b) })
	return pair.Watch(ctx, func(r foldersync.Report, err error) {
		if ctx.Err() == nil {
			w.noteRun(r, err)
		}
	})
}

// keepAlive extends the bucket before it ends, and warns of an end that it does not prevent.
func (w *folderWorker) keepAlive(ctx context.Context, b *bucket.Bucket) {
	keeper := bucketlife.NewKeeper(bucketlife.Config{Session: b.Session(), Extend: w.folder.OneWay != "down", Say: w.say})
	keeper.Writing(b)
	for ok := true; ok; ok = sleep(ctx, lifeCheckEvery) {
		_ = keeper.Check(ctx, b) // the runs report an outage or the end, and the warning says the rest
		if life, err := bucketlife.ReadStatus(ctx, b); err == nil {
			w.change(func(s *config.FolderStatus) { s.Warning = life.Warning() })
		}
	}
}

func (w *folderWorker) noteRun(r foldersync.Report, err error) {
	if r.Changed() {
		w.say(fmt.Sprintf("%d stored, %d written, %d removed, for %s", r.Stored, r.Written, r.Removed, cli.FormatAmount(r.Cost)))
	}
	for _, path := range r.Conflicts {
		w.say("two edits met; one is kept as " + cli.QuoteUnprintable(path))
		w.change(func(s *config.FolderStatus) { s.Conflict = path })
	}
	if err != nil {
		w.noteError(err)
		return
	}
	if len(r.LeftOut) != w.snapshot().LeftOut {
		for _, left := range r.LeftOut {
			w.say("left out " + cli.QuoteUnprintable(left.Path+": "+left.Why))
		}
	}
	w.change(func(s *config.FolderStatus) {
		s.LastSuccess, s.Step, s.Done, s.All, s.Error, s.Hint = time.Now(), "", 0, 0, "", ""
		s.LeftOut, s.FirstLeft = len(r.LeftOut), ""
		switch {
		case s.LeftOut > 0:
			s.InStepSince, s.FirstLeft = time.Time{}, r.LeftOut[0].Path+": "+r.LeftOut[0].Why
		case r.Changed() || s.InStepSince.IsZero():
			s.InStepSince = s.LastSuccess
		}
	})
}

func (w *folderWorker) noteError(err error) {
	text, hint := cli.PlainError(err), w.hintFor(err)
	if text != w.snapshot().Error {
		w.say(text)
	}
	w.change(func(s *config.FolderStatus) {
		s.Error, s.Hint, s.InStepSince, s.Step, s.Done, s.All = text, hint, time.Time{}, "", 0, 0
	})
}

func (w *folderWorker) hintFor(err error) string {
	code, hint := cli.ClassifyError(err)
	_, isRemoval := errors.AsType[*foldersync.RemovalError](err)
	switch {
	case isRemoval, errors.Is(err, foldersync.ErrUnmounted):
		return "if that is meant: " + w.forcingCommand()
	case errors.Is(err, foldersync.ErrNoSource):
		return "it goes on when that is back, for instance when its disk is mounted"
	case code == cli.ExitUnavailable:
		return "it goes on when the network answers"
	}
	return hint
}

// forcingCommand returns the command that makes one run of the folder, and removes whatever that takes.
func (w *folderWorker) forcingCommand() string {
	f := w.folder
	from, to, flag := quoteForShell(f.Dir), quoteForShell(f.Place()), "--delete"
	switch f.OneWay {
	case "":
		flag = "--both"
	case "down":
		from, to = to, from
	}
	return fmt.Sprintf("floe sync %s %s %s --force", from, to, flag)
}
