package bucket

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
)

// resolveRecipient returns the age recipient that a text stands for: a recipient, or the name of an account on this
// machine.
func resolveRecipient(a *cli.App, n *connect.Flags, text string) (string, error) {
	if strings.HasPrefix(text, "age1") {
		return text, nil
	}
	if config.IsAddress(text) {
		return "", cli.WrongUsage(fmt.Errorf("the address %s says nothing of who may read", text), "ask its owner for the line that floe bucket key --mine prints; it begins with age1")
	}
	if err := n.Accounts.SetDefaultDir(a); err != nil {
		return "", err
	}
	key, err := n.Accounts.LoadKey(text)
	if err != nil {
		return "", err
	}
	return bucket.RecipientOf(key)
}

// changeReaders calls change for the age recipient of each reader.
func changeReaders(ctx context.Context, a *cli.App, n *connect.Flags, readers []string, change func(ctx context.Context, recipient string) error) error {
	for _, text := range readers {
		recipient, err := resolveRecipient(a, n, text)
		if err == nil {
			err = change(ctx, recipient)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func newShareCommand(a *cli.App) *cobra.Command {
	var with []string
	cmd := makeBucketCommand(a, &cobra.Command{
		Use:   "share BUCKET --with RECIPIENT",
		Short: "let somebody else read a private bucket",
		Long: `share lets other people read a private bucket: all that is in it and all that
will be. They say who they are by an age recipient, which floe bucket key --mine
prints for an account of Floe. They read it as OWNER/BUCKET:, with your address.

Examples:
  floe bucket share photos --with age1…
  floe bucket share photos --with bob       # an account on this machine`,
	}, cli.ExactArgs(1, "a bucket"), []int{cli.ExitFunds, cli.ExitRefused}, func(ctx context.Context, n *connect.Flags, b *bucket.Bucket, _ []string) error {
		if len(with) == 0 {
			return cli.WrongUsage(fmt.Errorf("nobody to share %s with", b.Name()), "name them with --with")
		}
		if err := changeReaders(ctx, a, n, with, b.Share); err != nil {
			return err
		}
		a.PrintNotice("they read it with: floe ls %v/%s:", b.Owner(), b.Name())
		return nil
	})
	cmd.Flags().StringArrayVar(&with, "with", nil, "who may read it: an age recipient, or an account on this machine; may be given again")
	return cmd
}

func newUnshareCommand(a *cli.App) *cobra.Command {
	var with []string
	cmd := makeBucketCommand(a, &cobra.Command{
		Use:   "unshare BUCKET --with RECIPIENT",
		Short: "no longer let somebody read what a bucket gets",
		Long: `unshare takes a reader away. What is stored from now on is encrypted with
another key. What they could read before, they may have kept.

Examples:
  floe bucket unshare photos --with age1…
  floe bucket unshare photos --with bob     # an account on this machine`,
	}, cli.ExactArgs(1, "a bucket"), []int{cli.ExitFunds, cli.ExitRefused}, func(ctx context.Context, n *connect.Flags, b *bucket.Bucket, _ []string) error {
		if len(with) == 0 {
			return cli.WrongUsage(fmt.Errorf("nobody to take %s away from", b.Name()), "name them with --with; floe bucket list --json has the readers")
		}
		return changeReaders(ctx, a, n, with, b.Unshare)
	})
	cmd.Flags().StringArrayVar(&with, "with", nil, "who may read it no longer; may be given again")
	return cmd
}

func newKeyCommand(a *cli.App) *cobra.Command {
	var net connect.Flags
	var mine, yes bool
	cmd := &cobra.Command{
		Use:   "key BUCKET | --mine",
		Short: "print the key that opens a private bucket, or your own recipient",
		Long: `key prints the secret age keys that open the contents of a private bucket, the
newest first. With them every age program can decrypt a content, without Floe.

With --mine it prints the recipient of your account instead, which others need
to share their buckets with you. That is no secret.

Examples:
  floe bucket key --mine
  floe bucket key photos --yes > photos.key; age -d -i photos.key content` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitDeclined),
		Args: cli.MaxArgs(1, "a bucket"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if mine {
				key, err := net.LoadAccount(a, config.DevnetDir(a))
				if err != nil {
					return err
				}
				recipient, err := bucket.RecipientOf(key)
				if err != nil {
					return err
				}
				_, err = fmt.Fprintln(a.Out, recipient)
				return err
			}
			if len(args) == 0 {
				return cli.WrongUsage(errors.New("no bucket"), "name one, or say --mine")
			}
			p, err := parseBucketPath(args[0] + ":")
			if err != nil {
				return err
			}
			if err := a.ConfirmSecret(cmd.Context(), yes, "bucket "+p.bucket); err != nil {
				return err
			}
			return net.WithSession(cmd.Context(), a, true, func(ctx context.Context, s *client.Session) error {
				b, err := openBucket(ctx, a, &net, s, p)
				if err != nil {
					return err
				}
				_, err = fmt.Fprintln(a.Out, strings.Join(b.Keys(), "\n"))
				return err
			})
		},
	}
	cmd.Flags().BoolVar(&mine, "mine", false, "print the recipient of your account")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	net.AddFlags(cmd, true)
	return cmd
}
