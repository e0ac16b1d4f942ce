package bucket

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/internal/foldersync"
)

// changeReport is what --json prints after a change of a bucket or a folder.
type changeReport struct {
	Files   int    `json:"files"`   // stored or written
	Same    int    `json:"same"`    // already there
	Removed int    `json:"removed"` // from the target
	Left    int    `json:"leftOut"` // could not be stored or written
	Bytes   int64  `json:"bytes"`   // stored or written
	Cost    uint64 `json:"cost"`    // FROST
	DryRun  bool   `json:"dryRun"`  // nothing was done

	Conflicts []string `json:"conflicts,omitempty"` // the copies that were made
}

// tellChange prints what a change has done, as text or as JSON.
func tellChange(a *cli.App, r changeReport, format string, args ...any) error {
	if a.JSON {
		return a.PrintJSON(r)
	}
	a.PrintNotice(format, args...)
	return nil
}

// userDir returns floe's folder below the one that a variable names, or else below a path in the home folder.
func userDir(a *cli.App, variable string, fallback func() (string, error)) string {
	dir := a.Getenv(variable)
	if !filepath.IsAbs(dir) {
		var err error
		if dir, err = fallback(); err != nil {
			return ""
		}
	}
	return filepath.Join(dir, "floe")
}

func stateDir(a *cli.App) string {
	return userDir(a, "XDG_STATE_HOME", func() (string, error) {
		home, err := os.UserHomeDir()
		return filepath.Join(home, ".local", "state"), err
	})
}

// syncStateDir returns the folder that remembers what was in step, or "" if there is none.
func syncStateDir(a *cli.App) string {
	if stateDir(a) == "" {
		return ""
	}
	return filepath.Join(stateDir(a), "sync")
}

// ownFolders returns the folders that change whenever floe runs.
func ownFolders(a *cli.App) []string {
	return []string{stateDir(a), userDir(a, "XDG_CACHE_HOME", os.UserCacheDir)}
}

// keysDir returns the folder with the keys of accounts, or "" if there is none.
func keysDir(a *cli.App) string {
	dir, err := config.Dir(a)
	if err == nil {
		dir, _ = filepath.Abs(dir)
	}
	return dir
}

// runPair runs a pair once, shows its progress, and names what it has left out or moved aside.
func runPair(ctx context.Context, a *cli.App, cfg foldersync.Config) (foldersync.Report, error) {
	progress := a.NewProgress()
	cfg.Progress = func(step string, done, all int64) {
		if step != "" && step != "scan" {
			progress.ShowStep(step, done, all)
		}
	}
	pair, err := foldersync.Open(cfg)
	if err != nil {
		progress.End()
		return foldersync.Report{}, err
	}
	r, err := pair.Run(ctx)
	progress.End()
	tellDetails(a, &cfg, &r)
	return r, err
}

// tellDetails names the files that a person has to know about.
func tellDetails(a *cli.App, cfg *foldersync.Config, r *foldersync.Report) {
	for _, left := range r.LeftOut {
		a.PrintNotice("left out %s: %s", cli.QuoteUnprintable(left.Path), cli.PrintableText(left.Why))
	}
	for _, copied := range r.Conflicts {
		a.PrintNotice("conflict: the other version is kept as %s", cli.QuoteUnprintable(copied))
	}
	if len(r.Discarded) > 0 {
		a.PrintNotice("%s that the bucket has never had: moved to %s", cli.FormatCount(len(r.Discarded), "file"), filepath.Join(cfg.Dir, foldersync.RemovedFolder))
	}
	if r.SkippedKeys != "" {
		a.PrintNotice("%s is left out, because it has the keys of your accounts", cli.QuoteUnprintable(r.SkippedKeys))
	}
	if r.LostFolders > 0 {
		a.PrintNotice("%s not kept, and no modes, until floe bucket adopt %s", cli.FormatCount(r.LostFolders, "empty folder"), cfg.Bucket.Name())
	}
	for _, step := range r.Planned {
		tellStep(a, cfg, step)
	}
}

// tellStep prints a step of a dry run.
func tellStep(a *cli.App, cfg *foldersync.Config, s foldersync.Step) {
	name := s.Path
	if s.Action >= foldersync.Store {
		name = path.Join(cfg.Prefix, name)
	}
	if s.IsFolder {
		name = path.Clean(name) + "/"
	}
	format := map[foldersync.Action]string{
		foldersync.SetAside: "would keep %s as a conflict copy", foldersync.Discard: "would move %s to " + foldersync.RemovedFolder,
		foldersync.Remove: "would remove %s", foldersync.MakeFolder: "would make %s", foldersync.Write: "would write %s",
		foldersync.SetMetadata: "would set time and mode of %s", foldersync.Store: "would store %s", foldersync.Unstore: "would remove %s",
		foldersync.Untangle: "would keep the file %s as a conflict copy in the bucket",
	}[s.Action]
	switch {
	case s.Action == foldersync.Move:
		a.PrintNotice("would move %s to %s", cli.QuoteUnprintable(s.From), cli.QuoteUnprintable(name))
	case s.Action == foldersync.Unstore && cfg.Direction == foldersync.Both:
		a.PrintNotice(format+" from the bucket", cli.QuoteUnprintable(name))
	default:
		a.PrintNotice(format, cli.QuoteUnprintable(name))
	}
}

// tellSynced prints the sums of a run.
func tellSynced(a *cli.App, cfg *foldersync.Config, r *foldersync.Report) error {
	report := changeReport{r.Stored + r.Written, r.Same, r.Removed, len(r.LeftOut), r.Bytes, r.Cost, cfg.DryRun, r.Conflicts}
	files, size, cost := cli.FormatCount(report.Files, "file"), cli.FormatSize(uint64(r.Bytes)), cli.FormatAmount(r.Cost)
	switch {
	case cfg.DryRun && cfg.Direction == foldersync.Down:
		return tellChange(a, report, "%s to write (%s), %d to remove, %d are the same; nothing was done", files, size, r.Removed, r.Same)
	case cfg.DryRun && cfg.Direction == foldersync.Up:
		return tellChange(a, report, "%s to store (%s), %d to remove, %d are the same: that costs %s; nothing was done", files, size, r.Removed, r.Same, cost)
	case cfg.DryRun:
		return tellChange(a, report, "%d to store and %d to write (%s), %d to remove, %d are the same: that costs %s; nothing was done", r.Stored, r.Written, size, r.Removed, r.Same, cost)
	case cfg.Direction == foldersync.Down:
		return tellChange(a, report, "%s: %s written (%s), %d removed, %d were the same", cfg.Dir, files, size, r.Removed, r.Same)
	case cfg.Direction == foldersync.Up:
		return tellChange(a, report, "%s: %s stored (%s), %d removed, %d were the same, for %s", cfg.Bucket.Name(), files, size, r.Removed, r.Same, cost)
	}
	return tellChange(a, report, "%s: %d stored and %d written (%s), %d removed, %d were the same, for %s", cfg.Bucket.Name(), r.Stored, r.Written, size, r.Removed, r.Same, cost)
}

// exitIfLeftOut returns the error of a command that has done all but the files that it has named.
func exitIfLeftOut(r *foldersync.Report) error {
	if r.IsUnavailable {
		return cli.ExitWith(cli.ExitUnavailable)
	}
	if len(r.LeftOut) > 0 {
		return cli.ExitWith(cli.ExitError)
	}
	return nil
}

// watchPrinter prints what the runs of --watch do. It says each trouble once, as long as that lasts.
type watchPrinter struct {
	app     *cli.App
	cfg     *foldersync.Config
	trouble string
	leftOut []foldersync.LeftOut
	hasRun  bool
}

func (w *watchPrinter) tell(r foldersync.Report, err error) {
	news := r
	news.LeftOut = slices.DeleteFunc(slices.Clone(r.LeftOut), func(l foldersync.LeftOut) bool {
		_, wasSaid := slices.BinarySearchFunc(w.leftOut, l.Path, func(said foldersync.LeftOut, path string) int { return strings.Compare(said.Path, path) })
		return wasSaid
	})
	if w.hasRun {
		news.LostFolders, news.SkippedKeys = 0, ""
	}
	tellDetails(w.app, w.cfg, &news)
	trouble := ""
	if err != nil {
		trouble = cli.PlainError(err) + "; trying again"
	}
	if _, ok := errors.AsType[*foldersync.RemovalError](err); ok {
		trouble = err.Error() + "; if that is right, run this command once with --force in the place of --watch"
	}
	if trouble != w.trouble {
		w.app.PrintNotice("%s", cmp.Or(trouble, "it works again"))
	}
	w.trouble = trouble
	if err != nil {
		return
	}
	w.leftOut, w.hasRun = r.LeftOut, true
	if r.Changed() {
		_ = tellSynced(w.app, w.cfg, &r) // files are kept in step even if nobody reads this
	}
}
