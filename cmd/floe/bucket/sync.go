package bucket

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/internal/bucketlife"
	"github.com/floe-storage/floe/internal/foldersync"
	"github.com/floe-storage/floe/internal/ignore"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
)

// syncCommand is floe sync with its flags.
type syncCommand struct {
	net                   connect.Flags
	cfg                   foldersync.Config
	at                    atFlag
	remote                string // the place in the bucket, as it was given
	both, watch, noExtend bool
}

func newSyncCommand(a *cli.App) *cobra.Command {
	var c syncCommand
	cmd := &cobra.Command{
		Use:   "sync SOURCE TARGET",
		Short: "keep a folder and a bucket in step, one way or both",
		Long: `sync copies what is new or has changed from a folder to a bucket, or from a
bucket to a folder. With --both, each side gets the changes and removals of the
other. It keeps times, modes, links and empty folders.

A change in the folder that the bucket has never had is kept as a conflict copy
before it is replaced. A file that cannot be read or written is left out by name;
the others are done, and the exit status is 1.

--delete also removes what the source does not have. Patterns mean what they mean in
.gitignore, and files called .floeignore can hold them. --watch goes on until Ctrl-C.
It extends the bucket that it writes to before that ends, unless --no-extend is given,
and warns of an end that it does not prevent. See floe help sync-folders.

Examples:
  floe sync ~/Pictures photos: --exclude '*.tmp'
  floe sync photos: ~/Pictures --delete --dry-run
  floe sync ~/Notes notes: --both --watch` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitFunds, cli.ExitWrongNetwork, cli.ExitRefused, cli.ExitDeclined),
		Args: cli.ExactArgs(2, "a folder and a bucket, or a bucket and a folder"),
		RunE: func(cmd *cobra.Command, args []string) error { return c.run(cmd.Context(), a, args[0], args[1]) },
	}
	f := cmd.Flags()
	f.BoolVar(&c.both, "both", false, "give each side the changes and removals of the other")
	f.BoolVar(&c.cfg.Delete, "delete", false, "remove from the target what the source does not have")
	f.BoolVar(&c.cfg.Force, "force", false, "remove files even if the other side is empty, or if they are most of many")
	f.BoolVar(&c.cfg.Checksum, "checksum", false, "read all files, even those that seem not to have changed")
	f.BoolVar(&c.cfg.DryRun, "dry-run", false, "say what would be done, and do nothing")
	f.BoolVar(&c.watch, "watch", false, "go on, and copy changes as they come")
	f.BoolVar(&c.noExtend, "no-extend", false, "with --watch: pay for no more time, and only warn before the bucket ends")
	f.StringArrayVar(&c.cfg.Exclude, "exclude", nil, "leave out what matches this pattern; may be given again")
	f.StringArrayVar(&c.cfg.Include, "include", nil, "take what matches this pattern although it is excluded; may be given again")
	c.at.addFlag(cmd)
	c.net.AddFlags(cmd, true)
	return cmd
}

// checkFlags refuses flags that would have no effect.
func (c *syncCommand) checkFlags(isUp bool) error {
	refuse := func(what, hint string) error { return cli.WrongUsage(errors.New(what), hint) }
	switch {
	case c.both && c.cfg.Delete:
		return refuse("--delete is for one way", "--both passes removals on by itself")
	case c.cfg.Force && !c.both && !c.cfg.Delete:
		return refuse("--force without --delete or --both", "nothing is removed without these")
	case c.cfg.Force && c.watch:
		return refuse("--force with --watch would remove any number of files at any time", "run sync once with --force; a running --watch then goes on")
	case c.noExtend && !c.watch:
		return refuse("--no-extend without --watch", "only --watch extends a bucket")
	case c.at.isSet() && (isUp || c.both || c.watch):
		return refuse("--at is for one copy from a bucket", "floe bucket rollback takes the bucket itself back")
	}
	if _, err := ignore.New(c.cfg.Exclude, c.cfg.Include); err != nil {
		return cli.WrongUsage(err, "such as *.tmp, cache/, /build or doc/**/*.pdf")
	}
	return nil
}

func (c *syncCommand) run(ctx context.Context, a *cli.App, source, target string) error {
	isUp := isBucketPath(target)
	if isBucketPath(source) == isUp {
		return cli.WrongUsage(errors.New("sync is between a folder and a bucket"), "such as floe sync ~/Pictures photos:")
	}
	if err := c.checkFlags(isUp); err != nil {
		return err
	}
	c.remote = source
	c.cfg.Dir, c.cfg.Direction, c.cfg.MakesDir = target, foldersync.Down, !isUp
	if isUp {
		c.remote, c.cfg.Dir, c.cfg.Direction = target, source, foldersync.Up
	}
	if c.both {
		c.cfg.Direction = foldersync.Both
	}
	p, err := parseBucketPath(c.remote)
	if err != nil {
		return err
	}
	c.watch = c.watch && !c.cfg.DryRun // a dry run shows its first run
	c.net.Endless = c.watch
	saveMemory(&c.net)
	return c.net.WithSession(ctx, a, true, func(ctx context.Context, s *client.Session) error {
		b, err := openBucket(ctx, a, &c.net, s, p)
		if err != nil {
			return err
		}
		if err := c.findPlace(ctx, a, b, p, isUp); err != nil {
			return err
		}
		if c.watch {
			return c.keepInStep(ctx, a)
		}
		return c.runOnce(ctx, a)
	})
}

// findPlace completes the configuration for a place in a bucket.
func (c *syncCommand) findPlace(ctx context.Context, a *cli.App, b *bucket.Bucket, p bucketPath, isTarget bool) error {
	files, err := c.at.treeOf(ctx, b)
	if err != nil {
		return err
	}
	if c.at.isSet() {
		c.cfg.At = files
	}
	p.path = files.Find(p.path)
	_, isFile := files.Lookup(p.path)
	if isMissing := p.path != "" && !files.HasFolder(p.path); isMissing && (isFile || !isTarget) {
		return cli.WithHint(fmt.Errorf("%v: %w", p, foldersync.ErrNoSource), "floe ls "+p.bucket+": shows what there is, and floe cp copies single files")
	}
	c.cfg.Bucket, c.cfg.Prefix, c.cfg.StateDir, c.cfg.OwnFolders = b, p.path, syncStateDir(a), ownFolders(a)
	c.cfg.KeysDir = keysDir(a)
	return nil
}

func (c *syncCommand) runOnce(ctx context.Context, a *cli.App) error {
	r, err := runPair(ctx, a, c.cfg)
	if removal, ok := errors.AsType[*foldersync.RemovalError](err); ok && a.IsInteractive() && !c.cfg.DryRun {
		if err := a.AskYesNo(ctx, fmt.Sprintf("%v. Remove them?", removal)); err != nil {
			return err
		}
		c.cfg.Force = true
		r, err = runPair(ctx, a, c.cfg)
	}
	if err != nil {
		return c.withHint(err)
	}
	if err := tellSynced(a, &c.cfg, &r); err != nil {
		return err
	}
	return exitIfLeftOut(&r)
}

// withHint says what to do about a side that is missing, or has lost its files.
func (c *syncCommand) withHint(err error) error {
	const isMounted = "is the disk mounted, and the name right? If so, "
	fetch := fmt.Sprintf("floe sync %s %s fetches the files again", quoteForShell(c.remote), quoteForShell(c.cfg.Dir))
	removal, isRemoval := errors.AsType[*foldersync.RemovalError](err)
	switch {
	case isRemoval && removal.Side == "bucket":
		return cli.WrongUsage(err, isMounted+fetch+", and --force removes them")
	case isRemoval:
		return cli.WrongUsage(err, "is the name right? If so, floe bucket rollback brings them back to the bucket, and --force removes them here")
	case errors.Is(err, foldersync.ErrNoSource) && c.both && c.cfg.MakesDir:
		return cli.WithHint(err, isMounted+fetch)
	}
	return err
}

// keepInStep copies changes until ctx ends, and keeps the bucket from ending meanwhile.
func (c *syncCommand) keepInStep(ctx context.Context, a *cli.App) error {
	b := c.cfg.Bucket
	if c.cfg.Direction != foldersync.Down && !c.cfg.MakesDir && !cli.IsDir(c.cfg.Dir) { // later, it waits for the folder
		return fmt.Errorf("%s: %w", c.cfg.Dir, foldersync.ErrNoSource)
	}
	keeper := bucketlife.NewKeeper(bucketlife.Config{
		Session: b.Session(), Extend: c.cfg.Direction != foldersync.Down && !c.noExtend, Say: func(text string) { a.PrintNotice("%s", text) },
	})
	keeper.Writing(b)
	c.cfg.BeforeLook = func(ctx context.Context) error { return keeper.Check(ctx, b) }
	pair, err := foldersync.Open(c.cfg)
	if err != nil {
		return err
	}
	w := &watchPrinter{app: a, cfg: &c.cfg}
	err = pair.Watch(ctx, w.tell)
	if errors.Is(err, bucket.ErrEnded) {
		return withEndedHint(err)
	}
	return err
}
