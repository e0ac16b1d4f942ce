package bucket

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/internal/bucketlife"
	"github.com/floe-storage/floe/node/bucket"
)

// byRules adds a hint to an error if the network's rules do not extend buckets yet.
func byRules(err error) error {
	if errors.Is(err, bucket.ErrNoRenewal) {
		return cli.WithHint(err, "until its operators have voted for that, floe bucket fund keeps a bucket")
	}
	if errors.Is(err, bucket.ErrRules) {
		return cli.WithHint(err, fmt.Sprintf("its operators vote for them with floe params upgrade %d EPOCH DIGEST --node NODE; until then floe bucket extend keeps a bucket", ledger.RenewalVersion))
	}
	return err
}

func newFundCommand(a *cli.App) *cobra.Command {
	var back bool
	cmd := makeBucketCommand(a, &cobra.Command{
		Use:   "fund BUCKET AMOUNT",
		Short: "give a bucket money from which the network extends it",
		Long: `fund gives a bucket money of your account. Whenever less than three epochs are
paid for, the network buys more with it, whether or not anything of yours is
running. floe bucket list says how long it lasts. --back takes money out again.
For a bucket that is renewed from an account, this money is the reserve.

Examples:
  floe bucket fund photos 10WAL
  floe bucket fund photos 2WAL --back`,
	}, cli.ExactArgs(2, "a bucket and an amount"), []int{cli.ExitFunds, cli.ExitRefused}, func(ctx context.Context, _ *connect.Flags, b *bucket.Bucket, args []string) error {
		amount, err := cli.ParseAmount(args[0])
		if err != nil {
			return err
		}
		change := b.Fund
		if back {
			change = b.Unfund
		}
		if err := change(ctx, amount); err != nil {
			return byRules(err)
		}
		return printBuckets(ctx, a, b.Session(), []*bucket.Bucket{b})
	})
	cmd.Flags().BoolVar(&back, "back", false, "take money out of the bucket")
	return cmd
}

func newLimitCommand(a *cli.App) *cobra.Command {
	return makeBucketCommand(a, &cobra.Command{
		Use:   "limit BUCKET AMOUNT",
		Short: "say how dear storage may get for a bucket",
		Long: `limit has the network extend a bucket only while a month of it, as large as it is
now, costs at most AMOUNT. When the bucket grows, the limit grows with it. 0WAL
takes the limit away.

Examples:
  floe bucket limit photos 1.5WAL
  floe bucket limit photos 0WAL             # no limit`,
	}, cli.ExactArgs(2, "a bucket and an amount"), []int{cli.ExitFunds, cli.ExitRefused}, func(ctx context.Context, _ *connect.Flags, b *bucket.Bucket, args []string) error {
		amount, err := cli.ParseAmount(args[0])
		if err != nil {
			return err
		}
		if err := b.Limit(ctx, amount); err != nil {
			return byRules(err)
		}
		return printBuckets(ctx, a, b.Session(), []*bucket.Bucket{b})
	})
}

func newDeleteCommand(a *cli.App) *cobra.Command {
	var yes bool
	cmd := makeBucketCommand(a, &cobra.Command{
		Use:   "delete BUCKET",
		Short: "delete a bucket with all its files",
		Long: `delete deletes a bucket, its files and their earlier versions. Nobody can bring
them back. What is left of the bucket's money comes back to you, and what is left
of its time becomes storage that you can use for other files.

On a terminal it asks first; elsewhere it needs --yes.

Examples:
  floe bucket delete photos
  floe bucket delete photos --yes           # without being asked`,
	}, cli.ExactArgs(1, "a bucket"), []int{cli.ExitRefused, cli.ExitDeclined}, func(ctx context.Context, _ *connect.Flags, b *bucket.Bucket, _ []string) error {
		files := b.Tree().Len()
		switch {
		case yes || files == 0:
		case !a.IsInteractive():
			return cli.WrongUsage(fmt.Errorf("bucket %s has %s", b.Name(), cli.FormatCount(files, "file")), "confirm with --yes that they are to be deleted")
		default:
			if err := a.AskYesNo(ctx, fmt.Sprintf("delete %s with %s for good?", b.Name(), cli.FormatCount(files, "file"))); err != nil {
				return err
			}
		}
		if err := b.Destroy(ctx); err != nil {
			return err
		}
		a.PrintNotice("%s is deleted", b.Name())
		return nil
	})
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	return cmd
}

// warnOfEnd warns on standard error if a bucket ends soon, or cannot be renewed.
func warnOfEnd(ctx context.Context, a *cli.App, b *bucket.Bucket) {
	if a.JSON {
		return
	}
	status, err := bucketlife.ReadStatus(ctx, b)
	if err == nil && status.Warning() != "" {
		a.PrintNotice("%s", status.Warning())
	}
}

// withEndedHint adds a hint to the error about a bucket that has ended.
func withEndedHint(err error) error {
	return cli.WithHint(err, "its files are gone; floe bucket create NAME --renew makes one that the network keeps paid")
}
