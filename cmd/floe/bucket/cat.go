package bucket

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/node/bucket"
)

func newCatCommand(a *cli.App) *cobra.Command {
	var net connect.Flags
	var version int
	cmd := &cobra.Command{
		Use:   "cat BUCKET:PATH",
		Short: "print a file of a bucket",
		Long: `cat writes the content of a file to standard output.

Examples:
  floe cat photos:notes.txt
  floe cat --version 2 photos:notes.txt` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitWrongNetwork),
		Args: cli.ExactArgs(1, "a file in a bucket"),
		RunE: func(cmd *cobra.Command, args []string) error {
			saveMemory(&net)
			return withOpenBucket(cmd.Context(), a, &net, args[0], func(ctx context.Context, b *bucket.Bucket, p bucketPath) error {
				v, err := versionOf(b, p, version)
				if err != nil {
					return err
				}
				c, err := b.Content(ctx, v)
				if err != nil {
					return err
				}
				_, err = c.WriteTo(ctx, a.Out, 0, c.Size())
				return err
			})
		},
	}
	cmd.Flags().IntVar(&version, "version", 1, "print an earlier version, as floe versions numbers them")
	net.AddFlags(cmd, true)
	return cmd
}
