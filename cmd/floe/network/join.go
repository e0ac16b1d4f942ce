package network

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/cmd/floe/connect"
)

func newJoinCommand(a *cli.App) *cobra.Command {
	var dir, genesis string
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "join CARD",
		Short: "join a network by its card",
		Long: `join takes the card of a network, or a file that it is in, gets the genesis from its
peers and checks it and the trust root: what does not fit the card is not kept.
From then on it is the network that your commands talk to, unless a devnet runs.
With --dir the network is kept in the directory of a node instead, for floe node
run. --genesis takes the genesis from a file, for a network that does not run yet.
A newer card of the same network takes the place of the older. You need one only if
a command says so: each remembers the newest block and the nodes' addresses.` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitWrongNetwork, cli.ExitExists),
		Args: cli.ExactArgs(1, "the card of a network"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := config.ParseCard(a, args[0])
			if err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), timeout)
			defer cancel()
			if err := connect.Join(ctx, a, c, dir, genesis); err != nil {
				return err
			}
			if dir != "" {
				a.PrintNotice("next: floe node run --dir %s", dir)
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVar(&dir, "dir", "", "directory of a node that is to take part in the network")
	f.StringVar(&genesis, "genesis", "", "file with the genesis, instead of asking peers")
	f.DurationVar(&timeout, "timeout", time.Minute, "give up after this long")
	return cmd
}
