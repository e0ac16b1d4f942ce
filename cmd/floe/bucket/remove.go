package bucket

import (
	"context"
	"fmt"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/node/bucket"
)

func newRmCommand(a *cli.App) *cobra.Command {
	var deep bool
	return withFlags(makeBucketPathCommand(a, &cobra.Command{
		Use:   "rm BUCKET:PATH",
		Short: "remove a file from a bucket",
		Long: `rm removes a file. It stays as an earlier version until floe bucket clean.

Examples:
  floe rm photos:2026/a.jpg
  floe rm -r photos:2025`,
	}, 1, func(ctx context.Context, b *bucket.Bucket, p bucketPath, _ []string) error {
		var paths []string
		switch _, ok := b.Tree().Lookup(p.path); {
		case ok && !p.folder:
			paths = []string{p.path}
		case !b.Tree().HasFolder(p.path) && p.path != "":
			return fmt.Errorf("%v: %w", p, fs.ErrNotExist)
		case !deep:
			return cli.WrongUsage(fmt.Errorf("%v is a folder", p), "-r removes it with all that is in it")
		default:
			for v := range b.Tree().WithPrefix(strings.TrimPrefix(p.path+"/", "/")) {
				paths = append(paths, v.Path)
			}
		}
		r, err := b.Delete(ctx, paths...)
		if err == nil {
			a.PrintNotice("%s removed for %s", cli.FormatCount(r.Files, "file"), cli.FormatAmount(r.Cost))
		}
		return err
	}), func(cmd *cobra.Command) {
		cmd.Flags().BoolVarP(&deep, "recursive", "r", false, "remove folders with all that is in them")
	})
}
