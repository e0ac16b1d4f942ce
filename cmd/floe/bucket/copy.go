package bucket

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
)

func newCpCommand(a *cli.App) *cobra.Command {
	var net connect.Flags
	var deep, dry bool
	var version int
	cmd := &cobra.Command{
		Use:   "cp SOURCE… TARGET",
		Short: "copy files into a bucket, or out of one",
		Long: `cp copies files between this machine and a bucket. One side is BUCKET:PATH. A
target that ends with a slash, or that is a folder, gets the files under their
own names.

Examples:
  floe cp holiday.jpg photos:2026/
  floe cp -r ~/Documents papers:
  floe cp photos:2026/holiday.jpg .` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitFunds, cli.ExitWrongNetwork, cli.ExitRefused),
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) < 2 {
				return cli.ExactArgs(2, "what to copy, and where to")(cmd, args)
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			sources, target := args[:len(args)-1], args[len(args)-1]
			up := isBucketPath(target)
			for _, s := range sources {
				if isBucketPath(s) == up {
					return cli.WrongUsage(fmt.Errorf("%q and %q are on the same side", s, target), "one of them is BUCKET:PATH, such as photos:2026/; floe mv gives files of a bucket other names")
				}
			}
			text := target
			if !up {
				text = sources[0]
				if dry {
					return cli.WrongUsage(errors.New("--dry-run is for copying into a bucket"), "reading costs nothing")
				}
			}
			p, err := parseBucketPath(text)
			if err != nil {
				return err
			}
			saveMemory(&net)
			return net.WithSession(cmd.Context(), a, true, func(ctx context.Context, s *client.Session) error {
				b, err := openBucket(ctx, a, &net, s, p)
				if err != nil {
					return err
				}
				if up {
					return copyUp(ctx, a, b, sources, p.findIn(b), deep, dry)
				}
				return copyDown(ctx, a, b, sources, target, deep, version)
			})
		},
	}
	cmd.Flags().BoolVarP(&deep, "recursive", "r", false, "copy folders with all that is in them")
	cmd.Flags().BoolVar(&dry, "dry-run", false, "print what copying into a bucket would cost, and do nothing")
	cmd.Flags().IntVar(&version, "version", 1, "copy an earlier version, as floe versions numbers them")
	net.AddFlags(cmd, true)
	return cmd
}

// copyUp copies files from this machine into a bucket.
func copyUp(ctx context.Context, a *cli.App, b *bucket.Bucket, sources []string, p bucketPath, deep, dry bool) error {
	into := p.folder || len(sources) > 1 || b.Tree().HasFolder(p.path)
	var uploads []bucket.Upload
	left := 0
	for _, source := range sources {
		info, err := os.Stat(source)
		if err != nil {
			return err
		}
		if !info.IsDir() {
			to := p.path
			if into {
				to = p.joinName(filepath.Base(source))
			}
			uploads = append(uploads, uploadOf(source, to, info))
			continue
		}
		if !deep {
			return cli.WrongUsage(fmt.Errorf("%s is a directory", source), "-r copies it with all that is in it")
		}
		base := ""
		if name := filepath.Base(source); into && name != "." && name != ".." && !strings.HasSuffix(source, "/") {
			base = name + "/"
		}
		found, err := folderFiles(source, fileFilter{}, func(name string) string { return b.StoredPath(p.joinName(base + name)) }, func(name, why string) {
			left++
			a.PrintNotice("left out %s: %s", cli.QuoteUnprintable(name), why)
		})
		if err != nil {
			return err
		}
		uploads = append(uploads, found...)
	}
	if dry {
		r, err := b.Cost(ctx, uploads)
		if err != nil {
			return err
		}
		return tellChange(a, changeReport{Files: r.Files, Same: r.Same, Left: left, Bytes: r.Bytes, Cost: r.Cost, DryRun: true},
			"%s to store (%s) for %s, %d are there; nothing was done", cli.FormatCount(r.Files, "file"), cli.FormatSize(uint64(r.Bytes)), cli.FormatAmount(r.Cost), r.Same)
	}
	r, err := putFiles(ctx, a, b, uploads)
	if err != nil {
		return err
	}
	err = tellChange(a, changeReport{Files: r.Files, Same: r.Same, Left: left, Bytes: r.Bytes, Cost: r.Cost},
		"%s: %s stored (%s) for %s, %d were there", b.Name(), cli.FormatCount(r.Files, "file"), cli.FormatSize(uint64(r.Bytes)), cli.FormatAmount(r.Cost), r.Same)
	if err == nil && left > 0 {
		return cli.ExitWith(cli.ExitError)
	}
	return err
}

// changeReport is what --json prints after a change of a bucket or a folder.
type changeReport struct {
	Files   int    `json:"files"`   // stored or written
	Same    int    `json:"same"`    // already there
	Removed int    `json:"removed"` // from the target
	Left    int    `json:"leftOut"` // could not be stored or written
	Bytes   int64  `json:"bytes"`   // stored or written
	Cost    uint64 `json:"cost"`    // FROST
	DryRun  bool   `json:"dryRun"`  // nothing was done
}

// tellChange prints what a change has done, as text or as JSON.
func tellChange(a *cli.App, r changeReport, format string, args ...any) error {
	if a.JSON {
		return a.PrintJSON(r)
	}
	a.PrintNotice(format, args...)
	return nil
}

// putTries is how often to try storing files that change meanwhile.
const putTries = 3

// putFiles stores files and shows the progress.
func putFiles(ctx context.Context, a *cli.App, b *bucket.Bucket, uploads []bucket.Upload) (*bucket.Result, error) {
	progress := a.NewProgress()
	defer progress.End()
	var cost uint64
	for try := 1; ; try++ {
		r, err := b.Put(ctx, uploads, func(done, all int64) { progress.ShowStep("store", done, all) })
		if r != nil {
			r.Cost += cost
			cost = r.Cost
		}
		if !errors.Is(err, bucket.ErrChanged) || try == putTries {
			return r, err
		}
	}
}

// copyDown copies files from a bucket to this machine.
func copyDown(ctx context.Context, a *cli.App, b *bucket.Bucket, sources []string, target string, deep bool, version int) error {
	info, err := os.Stat(target)
	into := len(sources) > 1 || strings.HasSuffix(target, "/") || err == nil && info.IsDir()
	for _, source := range sources {
		p, err := parseBucketPath(source)
		if err != nil {
			return err
		}
		if p.bucket != b.Name() {
			return cli.WrongUsage(fmt.Errorf("%s is another bucket than %s", p.bucket, b.Name()), "copy from one bucket at a time")
		}
		p = p.findIn(b)
		if p.path == "" || b.Tree().HasFolder(p.path) {
			if !deep {
				return cli.WrongUsage(fmt.Errorf("%v is a folder", p), "-r copies it with all that is in it")
			}
			dir := target
			if p.path != "" && into {
				dir = filepath.Join(target, path.Base(p.path))
			}
			if err := fetchFolder(ctx, a, b, p, dir); err != nil {
				return err
			}
			continue
		}
		v, err := versionOf(b, p, version)
		if err != nil {
			return err
		}
		dir, name := filepath.Split(filepath.Clean(target))
		if into {
			dir, name = target, path.Base(p.path)
		}
		if err := writeLocal(ctx, b, v, dir, name); err != nil {
			return err
		}
	}
	return nil
}

func writeLocal(ctx context.Context, b *bucket.Bucket, v tree.Version, dir, name string) error {
	if dir == "" {
		dir = "."
	}
	folder, err := openLocalFolder(dir)
	if err != nil {
		return err
	}
	return errors.Join(folder.writeVersion(ctx, b, v, name), folder.Close())
}

// fetchFolder copies a folder of a bucket and everything in it to this machine.
func fetchFolder(ctx context.Context, a *cli.App, b *bucket.Bucket, p bucketPath, dir string) error {
	left, err := syncDown(ctx, a, b, p, dir, syncOptions{})
	if err == nil && left > 0 { // syncDown has reported each of them
		err = cli.ExitWith(cli.ExitError)
	}
	return err
}
