package bucket

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
)

func newMvCommand(a *cli.App) *cobra.Command {
	return makeBucketPathCommand(a, &cobra.Command{
		Use:   "mv BUCKET:PATH NEWPATH",
		Short: "give a file or folder of a bucket another name",
		Long: `mv gives a file or a folder another path in the same bucket. Nothing is stored again.

Examples:
  floe mv photos:a.jpg 2026/holiday.jpg
  floe mv photos:2026 archive/2026`,
	}, 2, func(ctx context.Context, b *bucket.Bucket, p bucketPath, args []string) error {
		if err := refuseOtherBucket(ctx, a, b, args[0]); err != nil {
			return err
		}
		target, isWhole := strings.CutPrefix(args[0], p.owner+"/"+p.bucket+":")
		if !isWhole {
			target = strings.TrimPrefix(target, p.bucket+":")
		}
		to, err := parseBucketPath(p.bucket + ":" + target)
		if err != nil {
			return err
		}
		if p.path == "" || to.path == "" && !to.folder {
			return cli.WrongUsage(errors.New("a bucket keeps its name"), "name a file or a folder in it")
		}
		now := b.Tree()
		if found := to.findIn(b); found.path != p.path { // else only the accents are to be written in another way
			to = found
		}
		if to.folder || now.HasFolder(to.path) {
			to.path = to.joinName(path.Base(p.path))
		}
		moved := entriesAt(now, p)
		if len(moved) == 0 {
			return fmt.Errorf("%v: %w", p, fs.ErrNotExist)
		}
		moves := map[string]string{}
		if v, ok := now.Lookup(p.path); ok && !p.folder {
			moved, moves[p.path] = []tree.Version{v}, to.path
		} else {
			for _, v := range moved {
				moves[v.Path] = to.path + strings.TrimPrefix(v.Path, p.path)
			}
		}
		r, err := b.Move(ctx, moves)
		if err != nil || !a.JSON {
			return err
		}
		return a.PrintJSON(struct {
			Moved int    `json:"moved"` // files and links
			Cost  uint64 `json:"cost"`  // FROST
		}{countNonFolders(moved), r.Cost})
	})
}

// refuseOtherBucket returns an error if the target of mv begins with the name of another bucket. Otherwise a colon is a part
// of a file's name.
func refuseOtherBucket(ctx context.Context, a *cli.App, b *bucket.Bucket, target string) error {
	name, _, hasColon := strings.Cut(target, ":")
	couldBeBucket := hasColon && bucket.CheckName(name) == nil
	if !couldBeBucket || name == b.Name() {
		return nil
	}
	cfg, err := connect.BucketConfig(a, &connect.Flags{}, "")
	if err != nil {
		return err
	}
	all, err := bucket.List(ctx, b.Session(), cfg)
	if slices.ContainsFunc(all, func(other *bucket.Bucket) bool { return other.Name() == name }) {
		return cli.WrongUsage(fmt.Errorf("mv stays within a bucket, and %s is another one", name), "copy the files out and in with floe cp; for a name with a colon, write "+b.Name()+":"+target)
	}
	return err
}
