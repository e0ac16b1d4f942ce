package bucket

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/internal/bucketlife"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
)

// watchPause is the time between two runs of sync --watch.
const watchPause = 3 * time.Second

// syncOptions configures how to synchronize a folder and a bucket.
type syncOptions struct {
	remove, dry, watch bool
	noExtend           bool
	which              fileFilter
}

func newSyncCommand(a *cli.App) *cobra.Command {
	var net connect.Flags
	var w syncOptions
	cmd := &cobra.Command{
		Use:   "sync SOURCE TARGET",
		Short: "make a bucket like a folder, or a folder like a bucket",
		Long: `sync copies what is new or has changed from a folder to a bucket, or from a
bucket to a folder. Files are compared by size and time. It keeps times, links
within the folder and whether a file can be executed. Empty folders are not
kept.

--delete also removes what the source does not have. --exclude and --include
take patterns; one without a slash is about names in every folder. --watch goes
on until Ctrl-C. It extends the bucket that it writes to before that ends, unless
--no-extend is given, and warns of an end that it does not prevent.

Examples:
  floe sync ~/Pictures photos: --exclude '*.tmp'
  floe sync photos: ~/Pictures --delete --dry-run` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitFunds, cli.ExitWrongNetwork, cli.ExitRefused),
		Args: cli.ExactArgs(2, "a folder and a bucket, or a bucket and a folder"),
		RunE: func(cmd *cobra.Command, args []string) error {
			up := isBucketPath(args[1])
			if isBucketPath(args[0]) == up {
				return cli.WrongUsage(errors.New("sync is between a folder and a bucket"), "such as floe sync ~/Pictures photos:")
			}
			if err := w.which.checkPatterns(); err != nil {
				return err
			}
			remote, dir := args[0], args[1]
			if up {
				remote, dir = args[1], args[0]
			}
			p, err := parseBucketPath(remote)
			if err != nil {
				return err
			}
			net.Endless = w.watch && !w.dry
			saveMemory(&net)
			return net.WithSession(cmd.Context(), a, true, func(ctx context.Context, s *client.Session) error {
				b, err := openBucket(ctx, a, &net, s, p)
				if err != nil {
					return err
				}
				return syncFolder(ctx, a, b, p.findIn(b), dir, up, w)
			})
		},
	}
	f := cmd.Flags()
	f.BoolVar(&w.remove, "delete", false, "remove from the target what the source does not have")
	f.BoolVar(&w.dry, "dry-run", false, "say what would be done, and do nothing")
	f.BoolVar(&w.watch, "watch", false, "go on, and copy changes as they come")
	f.BoolVar(&w.noExtend, "no-extend", false, "with --watch: pay for no more time, and only warn before the bucket ends")
	f.StringArrayVar(&w.which.exclude, "exclude", nil, "leave out files that match this pattern; may be given again")
	f.StringArrayVar(&w.which.include, "include", nil, "take files that match this pattern although they are excluded; may be given again")
	net.AddFlags(cmd, true)
	return cmd
}

func syncFolder(ctx context.Context, a *cli.App, b *bucket.Bucket, p bucketPath, dir string, up bool, w syncOptions) error {
	if w.watch && !w.dry {
		return watchFolder(ctx, a, b, p, dir, up, w)
	}
	left, err := copyChanges(ctx, a, b, p, dir, up, w)
	if err == nil && left > 0 {
		return cli.ExitWith(cli.ExitError)
	}
	return err
}

// watchFolder copies changes until ctx ends, and keeps the bucket from ending meanwhile.
func watchFolder(ctx context.Context, a *cli.App, b *bucket.Bucket, p bucketPath, dir string, up bool, w syncOptions) error {
	keeper := bucketlife.NewKeeper(bucketlife.Config{
		Session: b.Session(), Extend: up && !w.noExtend, Say: func(text string) { a.PrintNotice("%s", text) },
	})
	keeper.Writing(b)
	for {
		err := keeper.Check(ctx, b)
		if errors.Is(err, bucket.ErrEnded) {
			return withEndedHint(err)
		}
		err = cmp.Or(err, b.Refresh(ctx))
		if ctx.Err() != nil {
			return nil //nolint:nilerr // being stopped is the normal end
		}
		if err != nil {
			a.PrintNotice("%v; trying again", err)
		}
		if _, err := copyChanges(ctx, a, b, p, dir, up, w); err != nil {
			return err
		}
		select {
		case <-time.After(watchPause):
		case <-ctx.Done():
			return nil
		}
	}
}

// copyChanges copies the changes in a folder to a bucket, or back. It returns how many files it left out.
func copyChanges(ctx context.Context, a *cli.App, b *bucket.Bucket, p bucketPath, dir string, up bool, w syncOptions) (left int, err error) {
	if up {
		return syncUp(ctx, a, b, p, dir, w)
	}
	return syncDown(ctx, a, b, p, dir, w)
}

// syncUp copies the changes in a folder to a bucket. It returns how many files it left out.
func syncUp(ctx context.Context, a *cli.App, b *bucket.Bucket, p bucketPath, dir string, w syncOptions) (left int, err error) {
	found, err := folderFiles(dir, w.which, func(name string) string { return b.StoredPath(p.joinName(name)) }, func(name, why string) {
		left++
		a.PrintNotice("left out %s: %s", cli.QuoteUnprintable(name), why)
	})
	if err != nil {
		return left, err
	}
	now := b.Tree()
	here := make(map[string]bool, len(found))
	var changed []bucket.Upload
	bytes := int64(0)
	for _, u := range found {
		here[u.Path] = true
		if v, ok := now.Lookup(u.Path); !ok || !sameFile(v.Entry, u.Entry) {
			changed = append(changed, u)
			bytes += u.Size
		}
	}
	var gone []string
	if w.remove {
		for v := range now.WithPrefix(strings.TrimPrefix(p.path+"/", "/")) {
			if name := strings.TrimPrefix(strings.TrimPrefix(v.Path, p.path), "/"); !here[v.Path] && w.which.acceptsName(name) {
				gone = append(gone, v.Path)
			}
		}
	}
	if w.dry {
		for _, u := range changed {
			a.PrintNotice("would store %s", cli.QuoteUnprintable(u.Path))
		}
		for _, path := range gone {
			a.PrintNotice("would remove %s", cli.QuoteUnprintable(path))
		}
		r, err := b.Cost(ctx, append(changed, removalUploads(gone)...))
		if err == nil {
			report := changeReport{Files: len(changed), Same: len(found) - len(changed), Removed: len(gone), Left: left, Bytes: bytes, Cost: r.Cost, DryRun: true}
			err = tellChange(a, report, "%s to store (%s), %d to remove, %d are the same: that costs %s; nothing was done", cli.FormatCount(len(changed), "file"), cli.FormatSize(uint64(bytes)), len(gone), len(found)-len(changed), cli.FormatAmount(r.Cost))
		}
		return left, err
	}
	r, err := putFiles(ctx, a, b, append(changed, removalUploads(gone)...))
	if err != nil {
		return left, err
	}
	if !w.watch || len(changed)+len(gone) > 0 {
		report := changeReport{Files: len(changed), Same: len(found) - len(changed), Removed: len(gone), Left: left, Bytes: bytes, Cost: r.Cost}
		err = tellChange(a, report, "%s: %s stored (%s), %d removed, %d were the same, for %s", b.Name(), cli.FormatCount(len(changed), "file"), cli.FormatSize(uint64(bytes)), len(gone), len(found)-len(changed), cli.FormatAmount(r.Cost))
	}
	return left, err
}

// removalUploads returns uploads that remove files.
func removalUploads(paths []string) []bucket.Upload {
	out := make([]bucket.Upload, len(paths))
	for i, path := range paths {
		out[i] = bucket.Upload{Entry: tree.Entry{Path: path, Kind: tree.Removed}}
	}
	return out
}

// sameFile reports whether a bucket already has a file. It compares sizes and times, not contents.
func sameFile(there, here tree.Entry) bool {
	if there.Kind != here.Kind || there.Kind == tree.Link {
		return there.Kind == here.Kind && there.Target == here.Target
	}
	return there.Size == here.Size && there.Modified.Equal(here.Modified) && there.Executable == here.Executable
}

// syncDown copies the changes in a bucket to a folder. It returns how many files it left out.
func syncDown(ctx context.Context, a *cli.App, b *bucket.Bucket, p bucketPath, dir string, w syncOptions) (left int, err error) {
	folder, err := openLocalFolder(dir)
	if err != nil {
		return 0, err
	}
	defer folder.Close() //nolint:errcheck // files were synced one by one
	progress := a.NewProgress()
	defer progress.End()
	there := map[string]bool{}
	copied, same, bytes := 0, 0, int64(0)
	for v := range b.Tree().WithPrefix(strings.TrimPrefix(p.path+"/", "/")) {
		name := strings.TrimPrefix(strings.TrimPrefix(v.Path, p.path), "/")
		if !w.which.acceptsName(name) {
			continue
		}
		there[tree.Normalize(name)] = true // some file systems write accents in their own way
		if v.Normalized {
			name = folder.findName(name)
		}
		if folder.hasVersion(v, name) {
			same++
			continue
		}
		if w.dry {
			a.PrintNotice("would write %s", cli.QuoteUnprintable(name))
			continue
		}
		if err := folder.writeVersion(ctx, b, v, name); err != nil {
			if ctx.Err() != nil {
				return left, err
			}
			left++
			progress.WriteWithoutBar(func() { a.PrintNotice("left out %s: %v", cli.QuoteUnprintable(name), err) })
			continue
		}
		copied++
		bytes += v.Size
		progress.ShowStep("read", bytes, 0)
	}
	removed := 0
	if w.remove {
		if removed, err = removeLocal(a, folder, dir, w.which, there, w.dry); err != nil {
			return left, err
		}
	}
	progress.End()
	report := changeReport{Files: copied, Same: same, Removed: removed, Left: left, Bytes: bytes, DryRun: w.dry}
	return left, tellChange(a, report, "%s: %s written (%s), %d removed, %d were the same", dir, cli.FormatCount(copied, "file"), cli.FormatSize(uint64(bytes)), removed, same)
}

// removeLocal removes the files in a folder that a bucket does not have.
func removeLocal(a *cli.App, folder *localFolder, dir string, which fileFilter, there map[string]bool, dry bool) (removed int, err error) {
	err = filepath.WalkDir(dir, func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		rel, err := filepath.Rel(dir, file)
		if err != nil {
			return err
		}
		name := filepath.ToSlash(rel)
		clean, err := tree.CleanPath(name)
		if err != nil || there[tree.Normalize(clean)] || !which.acceptsName(name) {
			return nil //nolint:nilerr // a name that no bucket can have is none of ours
		}
		removed++
		if dry {
			a.PrintNotice("would remove %s", cli.QuoteUnprintable(name))
			return nil
		}
		return folder.root.Remove(rel)
	})
	return removed, err
}
