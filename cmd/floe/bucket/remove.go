package bucket

import (
	"context"
	"fmt"
	"io/fs"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
)

func newRmCommand(a *cli.App) *cobra.Command {
	var deep bool
	return withFlags(makeBucketPathCommand(a, &cobra.Command{
		Use:   "rm BUCKET:PATH",
		Short: "remove a file from a bucket",
		Long: `rm removes a file. It stays as an earlier version until floe bucket clean:
floe ls --deleted lists it, and floe bucket rollback brings it back.

Examples:
  floe rm photos:2026/a.jpg
  floe rm -r photos:2025`,
	}, 1, func(ctx context.Context, b *bucket.Bucket, p bucketPath, _ []string) error {
		var gone []tree.Version
		switch v, ok := b.Tree().Lookup(p.path); {
		case ok && !p.folder:
			gone = []tree.Version{v}
		case !b.Tree().HasFolder(p.path) && p.path != "":
			return fmt.Errorf("%v: %w", p, fs.ErrNotExist)
		case !deep:
			return cli.WrongUsage(fmt.Errorf("%v is a folder", p), "-r removes it with all that is in it")
		default:
			gone = entriesAt(b.Tree(), p)
		}
		paths := make([]string, len(gone))
		for i, v := range gone {
			paths[i] = v.Path
		}
		r, err := b.Delete(ctx, paths...)
		if err != nil {
			return err
		}
		if a.JSON {
			return a.PrintJSON(struct {
				Removed int    `json:"removed"` // files and links
				Cost    uint64 `json:"cost"`    // FROST
			}{countNonFolders(gone), r.Cost})
		}
		a.PrintNotice("%s removed for %s", cli.FormatCount(countNonFolders(gone), "file"), cli.FormatAmount(r.Cost))
		return nil
	}), func(cmd *cobra.Command) {
		cmd.Flags().BoolVarP(&deep, "recursive", "r", false, "remove folders with all that is in them")
	})
}

func countNonFolders(entries []tree.Version) (count int) {
	for _, v := range entries {
		if v.Kind != tree.Folder {
			count++
		}
	}
	return count
}
