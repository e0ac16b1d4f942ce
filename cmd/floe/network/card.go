package network

import (
	"context"
	"math/rand/v2"
	"slices"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/cmd/floe/networkfile"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/node/card"
)

func newCardCommand(a *cli.App) *cobra.Command {
	var net connect.Flags
	var offline bool
	cmd := &cobra.Command{
		Use:   "card",
		Short: "print a network's card, which others join by",
		Long: `card prints the card of a network on one line: the newest block as trust root, and
some of its nodes as peers. Give it to those who trust you; no shell and no mail
program changes it. Which network is meant is said by --dir, the directory of a node
or of a devnet, or by --network; else it is your last devnet, or the network that
you joined last. With the directory of a node, the card comes from that node's own
ledger, however old the card is that it has joined by.` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitWrongNetwork),
		Args: cli.ExactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, cancel, err := net.PrepareContext(cmd.Context(), a)
			if err != nil {
				return err
			}
			defer cancel()
			c, err := connect.DefaultCard(a, &net, net.NodeDir)
			if err != nil {
				return err
			}
			if !offline {
				if c, err = freshCard(ctx, &net, a, c); err != nil {
					return err
				}
			}
			if err := c.Validate(); err != nil {
				return cli.WithHint(err, "its nodes have to declare addresses: floe node update NODE --addr ADDRESS")
			}
			return printCard(a, c)
		},
	}
	net.AddFlags(cmd, false)
	cmd.Flags().StringVar(&net.NodeDir, "dir", "", "directory of a node or of a devnet")
	cmd.Flags().BoolVar(&offline, "offline", false, "print the card as it was when it was joined, asking nobody")
	return cmd
}

// freshCard returns a newer card, with the newest block as trust root and with current nodes as peers.
func freshCard(ctx context.Context, n *connect.Flags, a *cli.App, c card.Card) (card.Card, error) {
	ctx, cancel := context.WithTimeout(ctx, connect.DialTimeout)
	defer cancel()
	s, err := n.DialCard(ctx, a, c)
	if err != nil {
		return c, connect.ExplainCardError(err)
	}
	defer s.Close() //nolint:errcheck // nothing was written
	h, err := s.Ledger.Header(ctx, 0)
	if err != nil {
		return c, connect.ExplainCardError(err)
	}
	now, err := s.Network(ctx)
	if err != nil {
		return c, err
	}
	c.Root = light.Root{ChainID: c.ChainID, Height: h.Height, Hash: h.Hash}
	members := slices.Clone(now.Committee.Members())
	rand.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	var peers []string
	for _, m := range members {
		if len(m.Addrs) > 0 && len(peers) < config.CardPeers {
			peers = append(peers, networkfile.FullAddr(m.Addrs[0], m.NetworkKey))
		}
	}
	if len(peers) > 0 {
		c.Peers = peers
	}
	return c, nil
}
