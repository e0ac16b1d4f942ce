package bucket

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/internal/foldersync"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
)

// copyCommand is floe cp with its flags.
type copyCommand struct {
	net       connect.Flags
	deep, dry bool
	version   int
	at        atFlag
}

func newCpCommand(a *cli.App) *cobra.Command {
	var c copyCommand
	cmd := &cobra.Command{
		Use:   "cp SOURCE… TARGET",
		Short: "copy files into a bucket, or out of one",
		Long: `cp copies files between this machine and a bucket. One side is BUCKET:PATH. A
target that ends with a slash, or that is a folder, gets the files under their
own names. If it is interrupted, the same command goes on where it stopped.

Folders are copied as floe sync does it, with modes, links and empty folders. A file
in them that the bucket has never had is kept as a conflict copy before it is replaced.

Examples:
  floe cp holiday.jpg photos:2026/
  floe cp -r ~/Documents papers:
  floe cp photos:2026/holiday.jpg .
  floe cp -r --at 2d papers:Documents restored` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitFunds, cli.ExitWrongNetwork, cli.ExitRefused),
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) < 2 {
				return cli.ExactArgs(2, "what to copy, and where to")(cmd, args)
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.run(cmd.Context(), a, args[:len(args)-1], args[len(args)-1])
		},
	}
	cmd.Flags().BoolVarP(&c.deep, "recursive", "r", false, "copy folders with all that is in them")
	cmd.Flags().BoolVar(&c.dry, "dry-run", false, "print what copying into a bucket would cost, and do nothing")
	cmd.Flags().IntVar(&c.version, "version", 1, "copy an earlier version of a file, as floe versions numbers them")
	c.at.addFlag(cmd)
	c.net.AddFlags(cmd, true)
	return cmd
}

// checkFlags refuses flags that would have no effect.
func (c *copyCommand) checkFlags(isUp bool) error {
	switch {
	case c.version < 1:
		return cli.WrongUsage(fmt.Errorf("there is no version %d", c.version), "1 is the latest; floe versions lists them")
	case !isUp && c.dry:
		return cli.WrongUsage(errors.New("--dry-run is for copying into a bucket"), "reading costs nothing")
	case isUp && (c.version > 1 || c.at.isSet()):
		return cli.WrongUsage(errors.New("--version and --at are for copying from a bucket"), "a file on this machine has only one version")
	case c.version > 1 && c.at.isSet():
		return cli.WrongUsage(errors.New("--version and --at both choose a version"), "give one of them")
	}
	return nil
}

func (c *copyCommand) run(ctx context.Context, a *cli.App, sources []string, target string) error {
	isUp := isBucketPath(target)
	for _, s := range sources {
		if isBucketPath(s) == isUp {
			return cli.WrongUsage(fmt.Errorf("%q and %q are on the same side", s, target), "one of them is BUCKET:PATH, such as photos:2026/; floe mv gives files of a bucket other names")
		}
	}
	if err := c.checkFlags(isUp); err != nil {
		return err
	}
	texts := sources
	if isUp {
		texts = []string{target}
	}
	places, err := cli.ParseAll(texts, parseBucketPath)
	if err != nil {
		return err
	}
	for _, p := range places {
		if p.bucket != places[0].bucket || p.owner != places[0].owner {
			return cli.WrongUsage(fmt.Errorf("%s is another bucket than %s", path.Join(p.owner, p.bucket), path.Join(places[0].owner, places[0].bucket)), "copy from one bucket at a time")
		}
	}
	saveMemory(&c.net)
	return c.net.WithSession(ctx, a, true, func(ctx context.Context, s *client.Session) error {
		b, err := openBucket(ctx, a, &c.net, s, places[0])
		if err != nil {
			return err
		}
		if isUp {
			return c.copyUp(ctx, a, b, sources, places[0].findIn(b))
		}
		return c.copyDown(ctx, a, b, places, target)
	})
}

// copyUp copies files and folders from this machine into a bucket.
func (c *copyCommand) copyUp(ctx context.Context, a *cli.App, b *bucket.Bucket, sources []string, p bucketPath) error {
	uploads, folders, err := c.listSources(b, sources, p)
	if err != nil {
		return err
	}
	all, err := c.putFiles(ctx, a, b, uploads)
	if err != nil {
		return err
	}
	for _, cfg := range folders {
		cfg.KeysDir = keysDir(a)
		r, err := runPair(ctx, a, cfg)
		if err != nil {
			return err
		}
		all.Files, all.Same, all.Left = all.Files+r.Stored, all.Same+r.Same, all.Left+len(r.LeftOut)
		all.Bytes, all.Cost = all.Bytes+r.NewBytes, all.Cost+r.Cost
	}
	files, size, cost := cli.FormatCount(all.Files, "file"), cli.FormatSize(uint64(all.Bytes)), cli.FormatAmount(all.Cost)
	if c.dry {
		return tellChange(a, all, "%s to store (%s) for %s, %d are there; nothing was done", files, size, cost, all.Same)
	}
	err = tellChange(a, all, "%s: %s stored (%s) for %s, %d were there", b.Name(), files, size, cost, all.Same)
	if err == nil && all.Left > 0 {
		return cli.ExitWith(cli.ExitError)
	}
	return err
}

// listSources returns the uploads of the files among sources, and the pairs of the folders.
func (c *copyCommand) listSources(b *bucket.Bucket, sources []string, p bucketPath) (uploads []bucket.Upload, folders []foldersync.Config, err error) {
	into, taken := p.folder || len(sources) > 1 || b.Tree().HasFolder(p.path), map[string]string{}
	for _, source := range sources {
		info, err := os.Stat(source)
		if err != nil {
			return nil, nil, err
		}
		to, name := p.path, filepath.Base(source)
		isContentOnly := info.IsDir() && (name == "." || name == ".." || strings.HasSuffix(source, "/"))
		if into && !isContentOnly {
			to = p.joinName(name)
		}
		if other, ok := taken[to]; ok && !isContentOnly {
			return nil, nil, cli.WrongUsage(fmt.Errorf("%s and %s would both be called %s", other, source, to), "copy them to different folders")
		}
		taken[to] = source
		switch {
		case info.IsDir() && !c.deep:
			return nil, nil, cli.WrongUsage(fmt.Errorf("%s is a directory", source), "-r copies it with all that is in it")
		case info.IsDir():
			folders = append(folders, foldersync.Config{Dir: source, Bucket: b, Prefix: to, Direction: foldersync.Up, IsCopy: true, DryRun: c.dry})
		case !info.Mode().IsRegular():
			return nil, nil, cli.WrongUsage(fmt.Errorf("%s is neither a file nor a folder", source), "write its content to a file first")
		default:
			uploads = append(uploads, foldersync.UploadOf(source, to, info))
		}
	}
	return uploads, folders, nil
}

// putTries is how often to try storing files that change meanwhile.
const putTries = 3

// putFiles stores single files. Of several, it leaves out those that cannot be read.
func (c *copyCommand) putFiles(ctx context.Context, a *cli.App, b *bucket.Bucket, uploads []bucket.Upload) (all changeReport, err error) {
	all.DryRun = c.dry
	progress, isAlone := a.NewProgress(), len(uploads) == 1
	defer progress.End()
	for try := 1; len(uploads) > 0; try++ {
		var mu sync.Mutex // guards again, err and all
		var again []bucket.Upload
		for i, u := range uploads {
			uploads[i].Skip = func(why error) {
				mu.Lock()
				defer mu.Unlock()
				switch {
				case errors.Is(why, bucket.ErrChanged) && try < putTries:
					again = append(again, u)
				case isAlone:
					err = why
				default:
					all.Left++
					progress.WriteWithoutBar(func() { a.PrintNotice("left out %s: %v", cli.QuoteUnprintable(u.Path), why) })
				}
			}
		}
		r, putErr := c.putOrPrice(ctx, b, uploads, progress)
		if err != nil || putErr != nil {
			return all, errors.Join(err, putErr)
		}
		all.Files, all.Same, all.Bytes, all.Cost = all.Files+r.Files, all.Same+r.Same, all.Bytes+r.Bytes, all.Cost+r.Cost
		uploads = again
	}
	return all, nil
}

func (c *copyCommand) putOrPrice(ctx context.Context, b *bucket.Bucket, uploads []bucket.Upload, progress *cli.Progress) (*bucket.Result, error) {
	if c.dry {
		return b.Cost(ctx, uploads)
	}
	return b.Put(ctx, uploads, func(done, all int64) { progress.ShowStep("store", done, all) })
}

// copyDown copies files and folders from a bucket to this machine.
func (c *copyCommand) copyDown(ctx context.Context, a *cli.App, b *bucket.Bucket, sources []bucketPath, target string) error {
	files, err := c.at.treeOf(ctx, b)
	if err != nil {
		return err
	}
	into := len(sources) > 1 || strings.HasSuffix(target, "/") || cli.IsDir(target)
	for _, p := range sources {
		p.path = files.Find(p.path)
		to := target
		if into && p.path != "" {
			to = filepath.Join(target, path.Base(p.path))
		}
		if p.path == "" || files.HasFolder(p.path) {
			err = c.fetchFolder(ctx, a, b, files, p, to)
		} else {
			err = c.fetchFile(ctx, a, b, p, to)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *copyCommand) fetchFile(ctx context.Context, a *cli.App, b *bucket.Bucket, p bucketPath, to string) error {
	v, err := chooseVersion(ctx, b, p, &c.at, c.version)
	if err != nil {
		return err
	}
	progress, done := a.NewProgress(), int64(0)
	defer progress.End()
	return foldersync.WriteFile(ctx, b, v, to, func(more int64) {
		done += more
		progress.ShowStep("read", min(done, v.Size), v.Size)
	})
}

func (c *copyCommand) fetchFolder(ctx context.Context, a *cli.App, b *bucket.Bucket, files *tree.Tree, p bucketPath, to string) error {
	if !c.deep {
		return cli.WrongUsage(fmt.Errorf("%v is a folder", p), "-r copies it with all that is in it")
	}
	if c.version > 1 {
		return cli.WrongUsage(fmt.Errorf("%v is a folder, and --version is for files", p), "--at copies a folder as it was at a time")
	}
	cfg := foldersync.Config{Dir: to, Bucket: b, Prefix: p.path, Direction: foldersync.Down, At: files, IsCopy: true, KeysDir: keysDir(a)}
	r, err := runPair(ctx, a, cfg)
	if err == nil {
		err = tellSynced(a, &cfg, &r)
	}
	if err != nil {
		return err
	}
	return exitIfLeftOut(&r)
}
