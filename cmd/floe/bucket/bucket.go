// Package bucket has the commands for buckets, the files in them, links to files, and websites: floe bucket, ls, cp, cat,
// mv, rm, versions, sync, folder, share and site.
package bucket

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/cmd/floe/resolve"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
)

// bucketPath is a file, a folder or a whole bucket, written as BUCKET:PATH.
type bucketPath struct {
	owner  string // an address or the name of an account; "": the account that pays
	bucket string
	path   string // clean; "": the whole bucket
	folder bool   // the path ends with a slash, or stands for the whole bucket
}

func (p bucketPath) String() string { return p.bucket + ":" + p.path }

// isBucketPath reports whether a text names a place in a bucket, rather than a file on this machine.
func isBucketPath(text string) bool {
	before, _, ok := strings.Cut(text, ":")
	if owner, name, with := strings.Cut(before, "/"); with && owner != "" {
		before = name
	}
	return ok && bucket.CheckName(before) == nil && !strings.HasPrefix(text, ".")
}

// parseBucketPath parses BUCKET:PATH or OWNER/BUCKET:PATH.
func parseBucketPath(text string) (bucketPath, error) {
	before, path, ok := strings.Cut(text, ":")
	if !ok {
		return bucketPath{}, cli.WrongUsage(fmt.Errorf("%q names no bucket", text), "write BUCKET:PATH, such as photos:2026/a.jpg, or photos: for all of it")
	}
	p := bucketPath{bucket: before, folder: path == "" || strings.HasSuffix(path, "/")}
	if owner, name, with := strings.Cut(before, "/"); with {
		p.owner, p.bucket = owner, name
	}
	if err := bucket.CheckName(p.bucket); err != nil {
		return p, cli.WrongUsage(err, "floe bucket list shows your buckets")
	}
	if path = strings.TrimSuffix(path, "/"); path == "" {
		return p, nil
	}
	var err error
	if p.path, err = tree.CleanPath(path); err != nil {
		return p, cli.WrongUsage(err, "a path looks like 2026/a.jpg")
	}
	return p, nil
}

// findIn returns the place with its accents written as the bucket has them, if it has them in only one way.
func (p bucketPath) findIn(b *bucket.Bucket) bucketPath {
	p.path = b.Tree().Find(p.path)
	return p
}

// joinName returns the path of a file with that name in the folder.
func (p bucketPath) joinName(name string) string {
	if p.path == "" {
		return name
	}
	return p.path + "/" + name
}

// saveMemory limits the memory of commands that copy files of any size.
func saveMemory(n *connect.Flags) {
	const memory, garbage = 48 << 20, 50
	cli.AllowGarbage(garbage)
	n.Client.Memory, n.Client.CacheSize = memory, memory/4
}

// openBucket opens a bucket. If there is none, its error says how to find or create one. It warns of the bucket's end,
// unless the command runs until it is stopped: that one warns by itself.
func openBucket(ctx context.Context, a *cli.App, n *connect.Flags, s *client.Session, p bucketPath) (*bucket.Bucket, error) {
	cfg, err := connect.BucketConfig(a, n, p.owner)
	if err != nil {
		return nil, err
	}
	b, err := bucket.Open(ctx, s, p.bucket, cfg)
	if errors.Is(err, bucket.ErrEnded) {
		return nil, withEndedHint(err)
	}
	if errors.Is(err, bucket.ErrNoBucket) {
		return nil, cli.WithHint(err, "floe bucket list shows your buckets, floe bucket create "+p.bucket+" makes this one")
	}
	if err == nil && !n.Endless {
		warnOfEnd(ctx, a, b)
	}
	return b, err
}

// withOpenBucket joins the network, opens the bucket in BUCKET:PATH, and calls do.
func withOpenBucket(ctx context.Context, a *cli.App, n *connect.Flags, text string, do func(context.Context, *bucket.Bucket, bucketPath) error) error {
	p, err := parseBucketPath(text)
	if err != nil {
		return err
	}
	return n.WithSession(ctx, a, true, func(ctx context.Context, s *client.Session) error {
		b, err := openBucket(ctx, a, n, s, p)
		if err != nil {
			return err
		}
		return do(ctx, b, p.findIn(b))
	})
}

// makeBucketCommand completes a command whose first argument is a bucket. The command opens the bucket and calls do.
func makeBucketCommand(a *cli.App, cmd *cobra.Command, args cobra.PositionalArgs, codes []int, do func(ctx context.Context, n *connect.Flags, b *bucket.Bucket, args []string) error) *cobra.Command {
	var net connect.Flags
	cmd.Args = args
	cmd.Long += cli.ExitHelp(append(codes, cli.ExitNotFound, cli.ExitUnavailable, cli.ExitWrongNetwork)...)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return withOpenBucket(cmd.Context(), a, &net, withColon(args[0]), func(ctx context.Context, b *bucket.Bucket, _ bucketPath) error {
			return do(ctx, &net, b, args[1:])
		})
	}
	net.AddFlags(cmd, true)
	return cmd
}

// withFlags adds flags to a command and returns it.
func withFlags(cmd *cobra.Command, add func(*cobra.Command)) *cobra.Command {
	add(cmd)
	return cmd
}

// makeBucketPathCommand completes a command whose first argument is BUCKET:PATH. The command opens the bucket and
// calls do.
func makeBucketPathCommand(a *cli.App, cmd *cobra.Command, args int, do func(ctx context.Context, b *bucket.Bucket, p bucketPath, args []string) error) *cobra.Command {
	var net connect.Flags
	cmd.Args = cli.ExactArgs(args, "a place in a bucket")
	cmd.Long += cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitFunds, cli.ExitWrongNetwork, cli.ExitRefused)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return withOpenBucket(cmd.Context(), a, &net, args[0], func(ctx context.Context, b *bucket.Bucket, p bucketPath) error {
			return do(ctx, b, p, args[1:])
		})
	}
	net.AddFlags(cmd, true)
	return cmd
}

// Commands returns the commands for buckets, the files in them, links to files, and websites.
func Commands(a *cli.App) []*cobra.Command {
	return []*cobra.Command{newBucketCommand(a), newLsCommand(a), newCpCommand(a), newCatCommand(a), newMvCommand(a), newRmCommand(a), newVersionsCommand(a), newSyncCommand(a), newFolderCommand(a), newFileLinkCommand(a), newSiteCommand(a)}
}

func newBucketCommand(a *cli.App) *cobra.Command {
	return cli.NewGroupCommand("bucket", "make buckets, which keep files with names", `A bucket is a tree of files with names. It belongs to an account. With the
account's key, or its 24 words, every file is found again on any machine.

  floe bucket create photos
  floe cp holiday.jpg photos:2026/
  floe ls photos:2026
  floe sync ~/Pictures photos:

A private bucket is encrypted on this machine. Only how many files it has, their
sizes and when they were written is public.`,
		newCreateCommand(a), newListCommand(a), newExtendCommand(a), newShareCommand(a), newUnshareCommand(a),
		newKeyCommand(a), newCleanCommand(a), newKeepCommand(a), newLogCommand(a), newRollbackCommand(a),
		newAdoptCommand(a), newRenewCommand(a), newFundCommand(a), newLimitCommand(a), newDeleteCommand(a))
}

func newCreateCommand(a *cli.App) *cobra.Command {
	var net connect.Flags
	var public bool
	var fund, policy string
	var life lifeFlags
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "make an empty bucket",
		Long: `create makes an empty bucket. It grows by itself when files are stored, and all
files in it end together when its paid time is over. With --renew, the network keeps
it paid from your account. On a terminal, create offers that.

The names of files, their contents and times are encrypted, unless --public
lets everybody read them. With --policy, whoever the policy allows can read them, too,
as OWNER/BUCKET: with your address. See floe policy.

Examples:
  floe bucket create photos --renew
  floe bucket create drafts --epochs 10
  floe bucket create website --public
  floe bucket create minutes --policy 0x1f…` + cli.ExitHelp(cli.ExitUnavailable, cli.ExitFunds, cli.ExitWrongNetwork, cli.ExitExists, cli.ExitRefused),
		Args: cli.ExactArgs(1, "the name of a bucket"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := bucket.CheckName(args[0]); err != nil {
				return cli.WrongUsage(err, "such as photos")
			}
			amount := uint64(0)
			if fund != "" {
				var err error
				if amount, err = cli.ParseAmount(fund); err != nil {
					return err
				}
			}
			return net.WithSession(cmd.Context(), a, true, func(ctx context.Context, s *client.Session) error {
				cfg, err := connect.BucketConfig(a, &net, "")
				if err != nil {
					return err
				}
				opt, err := life.createOptions(ctx, s)
				if err != nil {
					return err
				}
				opt.Public = public
				if policy != "" {
					if opt.Policy, _, err = findSealer(ctx, a, s, policy); err != nil {
						return err
					}
				}
				b, err := bucket.Create(ctx, s, args[0], opt, cfg)
				if errors.Is(err, bucket.ErrExists) {
					return cli.WithHint(fmt.Errorf("%s %w", args[0], cli.ErrExists), "choose another name")
				}
				if err == nil && amount > 0 {
					err = byRules(b.Fund(ctx, amount))
				}
				if err == nil {
					err = life.offerRenewal(ctx, a, b)
				}
				if err == nil {
					err = tellLife(ctx, a, b)
				}
				if err != nil {
					return err
				}
				return printBuckets(ctx, a, s, []*bucket.Bucket{b})
			})
		},
	}
	life.addFlags(cmd, "it")
	cmd.Flags().StringVar(&fund, "fund", "", "money from which the network extends it, such as 10WAL; see floe bucket fund")
	cmd.Flags().BoolVar(&public, "public", false, "let everybody read it")
	cmd.Flags().StringVar(&policy, "policy", "", "let the readers of this policy read it")
	cmd.MarkFlagsMutuallyExclusive("public", "policy")
	net.AddFlags(cmd, true)
	return cmd
}

func newListCommand(a *cli.App) *cobra.Command {
	var net connect.Flags
	cmd := &cobra.Command{
		Use:   "list [ADDRESS]",
		Short: "list buckets, how full they are and when they end",
		Long: `list prints the buckets that an address, or one of your accounts by its name,
has and that your account can read. It also says which have ended, and when.

Examples:
  floe bucket list
  floe bucket list --json` + cli.ExitHelp(cli.ExitUnavailable, cli.ExitWrongNetwork),
		Args: cli.MaxArgs(1, "at most one address or name"),
		RunE: func(cmd *cobra.Command, args []string) error {
			owner := strings.Join(args, "")
			return net.WithSession(cmd.Context(), a, true, func(ctx context.Context, s *client.Session) error {
				cfg, err := connect.BucketConfig(a, &net, owner)
				if err != nil {
					return err
				}
				all, err := bucket.List(ctx, s, cfg)
				if err != nil {
					return err
				}
				ended, err := listEnded(ctx, s, cfg, all)
				if err != nil {
					return err
				}
				handedOver, err := listHandedOver(ctx, s, cfg)
				if err != nil {
					return err
				}
				return printBucketsAndOthers(ctx, a, s, all, otherBuckets{ended, handedOver})
			})
		},
	}
	net.AddFlags(cmd, true)
	return cmd
}

func newExtendCommand(a *cli.App) *cobra.Command {
	return makeBucketCommand(a, &cobra.Command{
		Use:   "extend BUCKET EPOCHS",
		Short: "keep a bucket and its files for longer",
		Long: `extend pays for more epochs after the present end, for all files at once.

Examples:
  floe bucket extend photos 10
  floe bucket extend photos 1 --account alice`,
	}, cli.ExactArgs(2, "a bucket and a number of epochs"), []int{cli.ExitFunds, cli.ExitRefused}, func(ctx context.Context, _ *connect.Flags, b *bucket.Bucket, args []string) error {
		n, err := resolve.ParseEpochs(args[0])
		if err != nil {
			return err
		}
		if err := b.Extend(ctx, n); err != nil {
			return err
		}
		return printBuckets(ctx, a, b.Session(), []*bucket.Bucket{b})
	})
}
