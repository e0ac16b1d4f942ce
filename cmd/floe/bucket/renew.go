package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/cmd/floe/resolve"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/internal/bucketlife"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/describe"
)

func newRenewCommand(a *cli.App) *cobra.Command {
	var off bool
	var monthly monthlyFlag
	cmd := makeBucketCommand(a, &cobra.Command{
		Use:   "renew BUCKET",
		Short: "let the network keep a bucket paid from your account",
		Long: `renew lets the network keep a bucket paid half a year ahead, with the money of your
account, whether or not anything of yours is running. What is missing of that time
is paid at once. If the account runs empty, that leaves months of warnings.

The network pays while a month costs at most --monthly. Without that flag, a bucket
keeps the amount that it has, or gets one that lets it grow to four times its size,
and at least to 1 TiB of room. The renewal ends with --off, or when the bucket is
transferred.

Examples:
  floe bucket renew photos
  floe bucket renew photos --monthly 2WAL
  floe bucket renew photos --off`,
	}, cli.ExactArgs(1, "a bucket"), []int{cli.ExitFunds, cli.ExitRefused}, func(ctx context.Context, _ *connect.Flags, b *bucket.Bucket, _ []string) error {
		var err error
		if off {
			err = byRules(b.Renew(ctx, 0))
		} else {
			err = renewBucket(ctx, b, uint64(monthly))
		}
		if err != nil {
			return err
		}
		if err := tellLife(ctx, a, b); err != nil {
			return err
		}
		return printBuckets(ctx, a, b.Session(), []*bucket.Bucket{b})
	})
	cmd.Flags().Var(&monthly, "monthly", "what a month may cost at most, such as 2WAL")
	cmd.Flags().BoolVar(&off, "off", false, "stop renewing; what is paid stays")
	cmd.MarkFlagsMutuallyExclusive("monthly", "off")
	return cmd
}

// monthlyFlag is an amount of more than 0 FROST. 0: the flag was not given.
type monthlyFlag uint64

// Type names the flag's value in the help.
func (m *monthlyFlag) Type() string { return "amount" }

func (m *monthlyFlag) String() string {
	if *m == 0 {
		return ""
	}
	return cli.FormatWAL(uint64(*m)) + "WAL"
}

// Set parses the flag's value.
func (m *monthlyFlag) Set(text string) error {
	amount, err := cli.ParseAmount(text)
	if err == nil && amount == 0 {
		return errors.New("it must be more than 0; floe bucket renew --off stops a renewal")
	}
	*m = monthlyFlag(amount)
	return err
}

// renewBucket switches the renewal of a bucket on. If monthly is 0, the bucket keeps its amount or gets the usual one.
func renewBucket(ctx context.Context, b *bucket.Bucket, monthly uint64) error {
	status, err := bucketlife.ReadStatus(ctx, b)
	if err != nil {
		return err
	}
	return byRules(b.Renew(ctx, cmp.Or(monthly, status.Monthly, bucket.UsualMonthly(status.Params, status.Pool.Size))))
}

// tellLife says on standard error that a bucket is renewed, or when it ends.
func tellLife(ctx context.Context, a *cli.App, b *bucket.Bucket) error {
	status, err := bucketlife.ReadStatus(ctx, b)
	switch {
	case err != nil || a.JSON:
	case status.Monthly == 0 || bucketlife.InDanger(status.Life):
		a.PrintNotice("%s", status.Ending())
	default:
		a.PrintNotice("the network renews bucket %s from your account while a month costs at most %s WAL; now it costs %s WAL",
			b.Name(), cli.FormatWAL(status.Monthly), describe.RoundWAL(status.Month))
	}
	return err
}

// lifeFlags say how a new bucket is paid.
type lifeFlags struct {
	cmd     *cobra.Command
	epochs  string
	renew   bool
	monthly monthlyFlag
}

func (f *lifeFlags) addFlags(cmd *cobra.Command, what string) {
	f.cmd = cmd
	cmd.Flags().StringVar(&f.epochs, "epochs", "", "how many epochs "+what+" is paid for, the running one included (default: half a year, or as long as can be)")
	cmd.Flags().BoolVar(&f.renew, "renew", false, "let the network keep it paid from your account; see floe bucket renew (default: ask on a terminal)")
	cmd.Flags().Var(&f.monthly, "monthly", "renew it while a month costs at most this, such as 2WAL")
}

// wantsRenewal reports whether the flags ask for a renewal.
func (f *lifeFlags) wantsRenewal() bool { return f.renew || f.monthly > 0 }

// createOptions returns how a new bucket is paid.
func (f *lifeFlags) createOptions(ctx context.Context, s *client.Session) (opt bucket.CreateOptions, err error) {
	if f.cmd.Flags().Changed("renew") && !f.renew && f.monthly > 0 {
		return opt, cli.WrongUsage(errors.New("--monthly asks for a renewal, and --renew=false for none"), "give one of them")
	}
	net, err := s.Network(ctx)
	if err != nil {
		return opt, err
	}
	opt = bucket.UsualOptions(net)
	switch {
	case !f.wantsRenewal():
		opt.Monthly = 0
	case net.System.Version() < ledger.AutoRenewalVersion:
		return opt, byRules(bucket.ErrNoRenewal)
	case f.monthly > 0:
		opt.Monthly = uint64(f.monthly)
	}
	if f.cmd.Flags().Changed("epochs") {
		opt.Epochs, err = resolve.ParseEpochs(f.epochs)
	}
	return opt, err
}

// offerRenewal asks on a terminal whether a new bucket is to be renewed, unless the flags have said it.
func (f *lifeFlags) offerRenewal(ctx context.Context, a *cli.App, b *bucket.Bucket) error {
	if !a.IsInteractive() || slices.ContainsFunc([]string{"renew", "monthly", "fund"}, f.cmd.Flags().Changed) {
		return nil
	}
	status, err := bucketlife.ReadStatus(ctx, b)
	if err != nil || status.System.Version() < ledger.AutoRenewalVersion {
		return err
	}
	monthly := bucket.UsualMonthly(status.Params, status.Pool.Size)
	a.PrintNotice("bucket %s is paid until %s; a month costs %s WAL, and more when it grows", b.Name(), status.FormatEnd(), describe.RoundWAL(status.Month))
	err = a.AskYesNo(ctx, fmt.Sprintf("keep it paid from your account, for at most %s WAL a month?", cli.FormatWAL(monthly)))
	if errors.Is(err, cli.ErrDeclined) {
		return nil
	}
	if err != nil {
		return err
	}
	return b.Renew(ctx, monthly)
}

// listEnded returns the ended buckets of an account whose names are not in use again, the latest of each name.
func listEnded(ctx context.Context, s *client.Session, cfg bucket.Config, living []*bucket.Bucket) ([]*bucket.EndedError, error) {
	ended, err := bucket.ListEnded(ctx, s, cfg)
	taken := map[string]bool{}
	for _, b := range living {
		taken[b.Name()] = true
	}
	return slices.DeleteFunc(ended, func(e *bucket.EndedError) bool {
		wasTaken := taken[e.Name]
		taken[e.Name] = true
		return wasTaken
	}), err
}

// obstacles says in a few words why the network cannot renew a bucket.
var obstacles = map[string]string{
	ledger.NoFunds: "the account has too little", ledger.NoMonthly: "a month costs more than --monthly",
	ledger.NoPrice: "storage costs more than the limit", ledger.NoCapacity: "the network has no space left",
}

// formatRenewal returns the state of a renewal for a table.
func formatRenewal(monthly uint64, obstacle string) string {
	switch {
	case monthly == 0:
		return "off"
	case obstacle != "":
		return "fails: " + obstacles[obstacle]
	}
	return fmt.Sprintf("up to %s WAL a month", cli.FormatWAL(monthly))
}
