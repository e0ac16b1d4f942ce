package bucket

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/internal/heartbeat"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
)

func newCatCommand(a *cli.App) *cobra.Command {
	var net connect.Flags
	var version int
	var at atFlag
	cmd := &cobra.Command{
		Use:   "cat BUCKET:PATH",
		Short: "print a file of a bucket",
		Long: `cat writes the content of a file to standard output.

Examples:
  floe cat photos:notes.txt
  floe cat --at 2d photos:notes.txt
  floe cat --version 2 photos:notes.txt` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitWrongNetwork),
		Args: cli.ExactArgs(1, "a file in a bucket"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if at.isSet() && cmd.Flags().Changed("version") {
				return cli.WrongUsage(errors.New("--at and --version both choose a version"), "leave out one of them")
			}
			if version < 1 {
				return cli.WrongUsage(fmt.Errorf("there is no version %d", version), "1 is the latest; floe versions lists them")
			}
			saveMemory(&net)
			return withOpenBucket(cmd.Context(), a, &net, args[0], func(ctx context.Context, b *bucket.Bucket, p bucketPath) error {
				v, err := chooseVersion(ctx, b, p, &at, version)
				if err != nil {
					return err
				}
				c, err := b.Content(ctx, v)
				if err != nil {
					return err
				}
				_, err = c.WriteTo(ctx, heartbeat.Through(a.Out), 0, c.Size())
				return err
			})
		},
	}
	cmd.Flags().IntVar(&version, "version", 1, "print an earlier version, as floe versions numbers them")
	at.addFlag(cmd)
	net.AddFlags(cmd, true)
	return cmd
}

// chooseVersion returns the version of a file that --at or --version selects.
func chooseVersion(ctx context.Context, b *bucket.Bucket, p bucketPath, at *atFlag, number int) (tree.Version, error) {
	if !at.isSet() {
		return versionOf(b, p, number)
	}
	then, err := at.treeOf(ctx, b)
	if err != nil {
		return tree.Version{}, err
	}
	v, ok := then.Lookup(p.path)
	if !ok {
		return v, cli.WithHint(fmt.Errorf("%v at %v: %w", p, at, fs.ErrNotExist), "floe bucket log "+quoteForShell(p.String())+" shows when it was there")
	}
	return v, nil
}
