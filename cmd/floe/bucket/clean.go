package bucket

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/node/bucket"
)

// usualKeep is how long cleaning leaves earlier versions in a bucket without a retention.
const usualKeep = 24 * time.Hour

// cleanReport is what --json prints after cleaning.
type cleanReport struct {
	Deleted  int    `json:"deleted"`  // blobs
	Repacked int    `json:"repacked"` // of these
	Skipped  int    `json:"skipped"`  // quilts of the first format
	Freed    uint64 `json:"freed"`    // encoded bytes of room
	Size     uint64 `json:"size"`     // encoded bytes of room that the bucket has now
}

func newCleanCommand(a *cli.App) *cobra.Command {
	var period string
	var keep time.Duration
	var opt bucket.CleanOptions
	cmd := makeBucketCommand(a, &cobra.Command{
		Use:   "clean BUCKET",
		Short: "delete removed files and earlier versions for good",
		Long: `clean deletes the versions that were replaced or removed longer ago than --keep,
and ends the links to them. It moves the small files that share their blobs to new
ones, and gives up the free room, so that the month costs less. Other machines may
use the bucket meanwhile, and clean may be interrupted.

Blobs from before floe bucket adopt stay while they hold any file that is needed.
--repack-old moves these files, too. Links to them then stop working.

Before version 8 of the network's rules, clean deletes only blobs in which nothing
is needed. Keep at least 13h there, unless no other machine writes.

Examples:
  floe bucket clean photos
  floe bucket clean photos --keep 30d`,
	}, cli.ExactArgs(1, "a bucket"), []int{cli.ExitFunds, cli.ExitRefused}, func(ctx context.Context, _ *connect.Flags, b *bucket.Bucket, _ []string) error {
		if period == "" {
			keep = usualKeep
		}
		if period == "" && b.Retention() != bucket.KeepForever {
			keep = b.Retention()
		}
		if opt.Released {
			a.PrintNotice("links to small files from before floe bucket adopt stop working; floe share makes new ones")
		}
		opt.Before = time.Now().Add(-keep)
		done, err := b.CleanWith(ctx, opt)
		if err != nil {
			return err
		}
		return tellCleaned(a, b, done)
	})
	cmd.PreRunE = func(*cobra.Command, []string) (err error) {
		if cmd.Flags().Changed("keep") {
			keep, err = cli.ParsePeriod(period)
		}
		return err
	}
	cmd.Flags().StringVar(&period, "keep", "", "how long earlier versions stay (default: as floe bucket keep says, or 24h)")
	cmd.Flags().BoolVar(&opt.Released, "repack-old", false, "repack the blobs of the first format, too, which ends the links to small files in them")
	return cmd
}

func tellCleaned(a *cli.App, b *bucket.Bucket, done bucket.Cleaned) error {
	size := b.Pool().Size
	if a.JSON {
		return a.PrintJSON(cleanReport{done.Blobs, done.Repacked, done.Skipped, done.Freed, size})
	}
	a.PrintNotice("%s deleted; the bucket has %s of room, %s less than before", cli.FormatCount(done.Blobs, "blob"), cli.FormatSize(size), cli.FormatSize(done.Freed))
	switch {
	case b.Standing() != bucket.Signed:
		a.PrintNotice("removed small files stay while others share their blobs; to delete them, run floe bucket adopt %[1]s, then floe bucket clean %[1]s --repack-old", b.Name())
	case !b.Repacks():
		a.PrintNotice("removed small files stay while others share their blobs, until the network has version 8 of its rules")
	case done.Skipped > 0:
		a.PrintNotice("removed small files may stay in %s of the first format; --repack-old deletes them", cli.FormatCount(done.Skipped, "blob"))
	}
	return nil
}

func newKeepCommand(a *cli.App) *cobra.Command {
	var keep time.Duration
	cmd := makeBucketCommand(a, &cobra.Command{
		Use:   "keep BUCKET [PERIOD]",
		Short: "say for how long earlier versions stay",
		Long: `keep sets for how long a bucket keeps a file after it was replaced or removed.
Whatever writes to the bucket then deletes older versions for good, and frees their
room. A new bucket keeps them forever. Without PERIOD, keep prints the setting.

Examples:
  floe bucket keep photos 30d
  floe bucket keep photos forever`,
	}, cobra.MatchAll(cli.MaxArgs(2, "a bucket and a period"), needBucket), []int{cli.ExitFunds, cli.ExitRefused}, func(ctx context.Context, _ *connect.Flags, b *bucket.Bucket, args []string) error {
		if len(args) > 0 {
			if err := b.SetRetention(ctx, keep); err != nil {
				return err
			}
		}
		if a.JSON {
			return a.PrintJSON(struct {
				Keep string `json:"keep"`
			}{formatRetention(b.Retention())})
		}
		_, err := fmt.Fprintln(a.Out, formatRetention(b.Retention()))
		return err
	})
	cmd.PreRunE = func(_ *cobra.Command, args []string) (err error) {
		if len(args) > 1 {
			keep, err = cli.ParseRetention(args[1])
		}
		return err
	}
	return cmd
}

// needBucket refuses a command without arguments.
func needBucket(cmd *cobra.Command, args []string) error {
	return cli.ExactArgs(1, "a bucket")(cmd, args[:min(len(args), 1)])
}

func formatRetention(keep time.Duration) string {
	if keep == bucket.KeepForever {
		return "forever"
	}
	return cli.FormatPeriod(keep)
}
