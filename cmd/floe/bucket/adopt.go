package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
)

func newAdoptCommand(a *cli.App) *cobra.Command {
	var net connect.Flags
	var name string
	var yes bool
	cmd := &cobra.Command{
		Use:   "adopt BUCKET|POOL",
		Short: "sign a bucket as yours: an older one, or one that was handed over",
		Long: `adopt signs a bucket's name, readers and key with your account. Anybody can
transfer a pool to you, so only that shows that a bucket is yours.

A bucket that another account has handed over has no name until you adopt it. It
then loses its readers and its policy, and new files get a new key. A public one
stays public.

A bucket that an earlier version of Floe has made gets today's format, with
checkpoints, repacking and a retention. Earlier versions no longer find it, so update
all machines that use it first. If two have one name, name the pool of the right one.

On a terminal adopt says who can read the bucket, and asks. Elsewhere, a bucket that
was handed over needs --yes.

Examples:
  floe bucket adopt photos
  floe bucket adopt 0x1f… --name gift` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitFunds, cli.ExitWrongNetwork, cli.ExitExists, cli.ExitRefused, cli.ExitDeclined),
		Args: cli.ExactArgs(1, "a bucket or its pool"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := bucket.CheckName(name); err != nil && cmd.Flags().Changed("name") {
				return cli.WrongUsage(err, "such as photos")
			}
			return net.WithSession(cmd.Context(), a, true, func(ctx context.Context, s *client.Session) error {
				cfg, err := connect.BucketConfig(a, &net, "")
				if err != nil {
					return err
				}
				b, err := findToAdopt(ctx, s, cfg, strings.TrimSuffix(args[0], ":"))
				if err != nil {
					return err
				}
				return adopt(ctx, a, b, cmp.Or(name, b.Name()), yes)
			})
		},
	}
	cmd.Flags().StringVar(&name, "name", "", "the name that it gets (default: the one that it has)")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	net.AddFlags(cmd, true)
	return cmd
}

// findToAdopt returns the one bucket of the account that has a name or is in a pool.
func findToAdopt(ctx context.Context, s *client.Session, cfg bucket.Config, text string) (*bucket.Bucket, error) {
	var pool committee.ObjectID
	if err := bucket.CheckName(text); err != nil && pool.UnmarshalText([]byte(text)) != nil {
		return nil, cli.WrongUsage(err, "floe bucket list shows your buckets, and those that were handed over")
	}
	own, err := bucket.List(ctx, s, cfg)
	if err != nil {
		return nil, err
	}
	foreign, err := bucket.ListHandedOver(ctx, s, cfg)
	if err != nil {
		return nil, err
	}
	found := slices.DeleteFunc(append(own, foreign...), func(b *bucket.Bucket) bool { return b.Name() != text && b.Pool().ID != pool })
	if len(found) == 0 {
		return nil, cli.WithHint(fmt.Errorf("bucket %s: %w", text, bucket.ErrNoBucket), "floe bucket list shows your buckets; a private one that was handed over must have been shared with you before")
	}
	if len(found) == 1 {
		return found[0], found[0].Refresh(ctx)
	}
	choices := make([]string, len(found))
	for i, b := range found {
		choices[i] = fmt.Sprintf("%v (%v, %s)", b.Pool().ID, b.Standing(), describeReaders(b))
	}
	return nil, cli.WrongUsage(fmt.Errorf("%d buckets are called %s", len(found), text), "name the pool of one: "+strings.Join(choices, " or "))
}

// describeReaders says who can read a bucket.
func describeReaders(b *bucket.Bucket) string {
	if b.Public() {
		return "everybody can read it"
	}
	text := "private"
	if readers := b.Readers(); len(readers) > 0 {
		text += ", shared with " + strings.Join(readers, ", ")
	}
	if policy, ok := b.Policy(); ok {
		text += fmt.Sprintf(", open to the readers of policy %v", policy)
	}
	return text
}

func adopt(ctx context.Context, a *cli.App, b *bucket.Bucket, name string, yes bool) error {
	what := fmt.Sprintf("bucket %s (%v, %s, %s)", b.Name(), b.Standing(), cli.FormatCount(b.Tree().Len(), "file"), describeReaders(b))
	switch {
	case yes || b.Standing() == bucket.Signed:
	case a.IsInteractive():
		if err := a.AskYesNo(ctx, fmt.Sprintf("adopt %s as %s?", what, name)); err != nil {
			return err
		}
	case b.Standing() == bucket.HandedOver:
		return cli.WrongUsage(fmt.Errorf("another account has made %s", what), "confirm with --yes that it is to be yours")
	}
	err := b.Adopt(ctx, name)
	if errors.Is(err, bucket.ErrExists) {
		return cli.WithHint(fmt.Errorf("%s %w", name, cli.ErrExists), "give it another name with --name")
	}
	if err != nil {
		return err
	}
	a.PrintNotice("bucket %s is signed as yours: %s", b.Name(), describeReaders(b))
	return printBuckets(ctx, a, b.Session(), []*bucket.Bucket{b})
}

// handedOverReport is what --json prints of a bucket that another account has handed over.
type handedOverReport struct {
	Name   string             `json:"name"` // which that account has chosen
	Pool   committee.ObjectID `json:"pool"`
	Public bool               `json:"public"`
}

// listHandedOver returns the buckets that others have handed over to an account.
func listHandedOver(ctx context.Context, s *client.Session, cfg bucket.Config) (reports []handedOverReport, err error) {
	all, err := bucket.ListHandedOver(ctx, s, cfg)
	for _, b := range all {
		reports = append(reports, handedOverReport{b.Name(), b.Pool().ID, b.Public()})
	}
	return reports, err
}
