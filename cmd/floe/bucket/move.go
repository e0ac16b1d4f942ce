package bucket

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/node/bucket"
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
		to, err := parseBucketPath(p.bucket + ":" + strings.TrimPrefix(args[0], p.bucket+":"))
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
		moves := map[string]string{}
		if _, ok := now.Lookup(p.path); ok && !p.folder {
			moves[p.path] = to.path
		} else {
			for v := range now.WithPrefix(p.path + "/") {
				moves[v.Path] = to.path + strings.TrimPrefix(v.Path, p.path)
			}
		}
		if len(moves) == 0 {
			return fmt.Errorf("%v: %w", p, fs.ErrNotExist)
		}
		_, err = b.Move(ctx, moves)
		return err
	})
}
