package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/audit"
	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/cmd/floe/resolve"
	"github.com/floe-storage/floe/durable"
	"github.com/floe-storage/floe/node/admin"
)

// operatorTimeout is how long a node may take to report its status.
const operatorTimeout = 10 * time.Second

func newStatusCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "status [NODE]",
		Short: "say how a node that runs here is",
		Long: `status asks a node that runs on this machine how it is, and prints one line that
says whether it is ready or what is missing, and then a name and a value each. NODE
is the node's directory, or the name or ID of a node of your last devnet, such as
node-03. Without it status prints the one line for each node of that devnet. The exit
status says whether all that was asked for is ready. Of a node that is stopped it
prints what the directory says.

With --json it prints one object, with a list of nodes if no NODE is named.` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable),
		Args: cli.MaxArgs(1, "at most one node"),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, cancel := context.WithTimeout(cmd.Context(), operatorTimeout)
			defer cancel()
			if len(args) == 1 {
				return nodeStatus(ctx, a, args[0])
			}
			return nodeStatuses(ctx, a)
		},
	}
	resolve.AcceptNodeDir(cmd, 1, false)
	return cmd
}

func nodeStatus(ctx context.Context, a *cli.App, node string) error {
	dir, err := resolve.FindNodeDir(a, node)
	if err != nil {
		return err
	}
	s, err := admin.Dial(dir).Status(ctx)
	if errors.Is(err, admin.ErrNotRunning) {
		return printStopped(a, dir, err)
	}
	if err != nil {
		return err
	}
	if err := a.PrintAnswer(cli.Answer{JSON: s, Text: func(w io.Writer) { describeStatus(w, s) }}); err != nil || s.Ready {
		return err
	}
	return cli.ExitWith(cli.ExitUnavailable)
}

// describeStatus prints a status for people.
func describeStatus(w io.Writer, s admin.Status) {
	_, _ = fmt.Fprintln(w, s.Line) // Flush returns any error
	if s.Peer == "" {
		return // the node is still starting
	}
	cli.WriteRow(w, "node", s.Node)
	cli.WriteRow(w, "peer", s.Peer)
	cli.WriteRow(w, "version", s.Version)
	cli.WriteRow(w, "protocols", strings.Join(s.Protocols, " "))
	cli.WriteRow(w, "running for", s.Uptime.Round(time.Second))
	cli.WriteRow(w, "network", s.Chain.ID)
	cli.WriteRow(w, "ledger", fmt.Sprintf("epoch %d, height %d, last block %s; %s on the disk", s.Chain.Epoch, s.Chain.Height, formatAge(s.Chain.BlockTime), cli.FormatByteCount(s.Chain.Bytes)))
	if s.Stake.Registered {
		cli.WriteRow(w, "stake", cli.FormatWAL(s.Stake.Amount)+" WAL")
		cli.WriteRow(w, "earning", fmt.Sprintf("%s WAL so far in epoch %d", cli.FormatWAL(s.Stake.Earning), s.Chain.Epoch))
		for _, e := range s.Stake.Earned {
			cli.WriteRow(w, "earned", fmt.Sprintf("%s WAL in epoch %d, of that %s WAL commission", cli.FormatWAL(e.Amount), e.Epoch, cli.FormatWAL(e.Commission)))
		}
		for _, risk := range s.Stake.Risks {
			cli.WriteRow(w, "at risk", risk)
		}
	}
	cli.WriteRow(w, "shards", fmt.Sprintf("%d held, %d to be taken over, %d to be handed over", len(s.Shards.Held), s.Shards.Moving, s.Shards.Giving))
	cli.WriteRow(w, "stored", fmt.Sprintf("%d slivers, %s; in quarantine %d", s.Store.Slivers, cli.FormatByteCount(s.Store.SliverBytes), s.Store.Quarantined))
	cli.WriteRow(w, "disk", fmt.Sprintf("%s used, of that %s dead; %s free; room last given back %s", cli.FormatByteCount(s.Store.DiskBytes),
		cli.FormatByteCount(s.Store.DeadBytes), cli.FormatByteCount(s.Store.FreeBytes), formatAge(s.Store.Reclaimed)))
	if s.Store.Limit > 0 {
		cli.WriteRow(w, "disk limit", fmt.Sprintf("%s of %s taken by all files of the node", cli.FormatByteCount(s.Store.Used), cli.FormatByteCount(s.Store.Limit)))
	}
	if s.Store.Aside {
		cli.WriteRow(w, "set aside", "a damaged store, which is removed when its room is wanted and all slivers are restored")
	}
	cli.WriteRow(w, "repair", fmt.Sprintf("%d blobs to be restored from other nodes, the oldest %s; %d wait, %d at work", s.Repair.Lost, formatAge(s.Repair.Oldest), s.Repair.Waiting, s.Repair.Active))
	var margins []string
	for i, n := range s.Repair.Margins {
		margins = append(margins, fmt.Sprintf("%s: %d", admin.MarginNames[i], n))
	}
	cli.WriteRow(w, "redundancy left", strings.Join(margins, ", "))
	cli.WriteRow(w, "repaired", fmt.Sprintf("%s, with %s pulled", cli.FormatByteCount(s.Repair.Restored), cli.FormatByteCount(s.Repair.Pulled)))
	if s.Repair.Bound > 0 {
		cli.WriteRow(w, "readers first", fmt.Sprintf("repairs pull at most %s a second now", cli.FormatByteCount(uint64(s.Repair.Bound))))
	}
	cli.WriteRow(w, "wrongly encoded", fmt.Sprintf("%d blobs to be recorded as invalid; %d reported by other nodes; %d recorded", s.Court.Open, s.Court.Notices, s.Court.Recorded))
	cli.WriteRow(w, "gossip", fmt.Sprintf("%d announcements made, %d heard, %d left out; something known of %d blobs; %d members hold others",
		s.Gossip.Announced, s.Gossip.Heard, s.Gossip.LeftOut, s.Gossip.Believed, s.Gossip.Differing))
	cli.WriteRow(w, "audits", describeAudits(&s.Audits))
	if s.Key.Line != "" {
		cli.WriteRow(w, "policies", fmt.Sprintf("%d shares are here; %s", s.Key.Held, s.Key.Line))
	}
	if s.Key.Warning != "" {
		cli.WriteRow(w, "warning", s.Key.Warning)
	}
	cli.WriteRow(w, "scrub", fmt.Sprintf("%.0f%% of a pass; the last ended %s; %d found bad", 100*s.Scrub.Done, formatAge(s.Scrub.Ended), s.Scrub.Bad))
	cli.WriteRow(w, "peers", fmt.Sprintf("%d; %d of %d other members, %d of them through relays; blocks with %d",
		s.Network.Peers, s.Network.Connected, s.Network.Members, s.Network.Relayed, s.Network.Consensus))
	if r := s.Network.Reach; !r.Direct {
		cli.WriteRow(w, "reached", fmt.Sprintf("through %d relays", len(r.Relays)))
	}
	for _, agent := range slices.Sorted(maps.Keys(s.Network.Agents)) {
		cli.WriteRow(w, "members run", fmt.Sprintf("%s: %d", cmp.Or(agent, "unknown"), s.Network.Agents[agent]))
	}
}

// describeAudits says in one line what the audits of the running epoch have shown.
func describeAudits(s *admin.Audits) string {
	if s.Score == audit.NotAudited && s.CountCompared() == 0 {
		return "nothing is compared with other members yet"
	}
	return fmt.Sprintf("the others find %v of what this node should have; %d of %d members lack something", s.Score, s.CountLacking(), s.CountCompared())
}

// formatAge formats how long ago a time was.
func formatAge(t time.Time) string {
	if t.IsZero() {
		return "never"
	}
	return max(0, time.Since(t)).Round(time.Second).String() + " ago"
}

// shortStatus is the status of one node in a list.
type shortStatus struct {
	Name   string        `json:"name"`
	Error  string        `json:"error,omitempty"` // why there is no status
	Status *admin.Status `json:"status,omitempty"`
}

// nodeStatuses prints one line for each node of the last devnet.
func nodeStatuses(ctx context.Context, a *cli.App) error {
	dir := config.DevnetDir(a)
	dirs, err := durable.ListFiles(dir, "node-*")
	if dir == "" || err != nil || len(dirs) == 0 {
		return cli.WrongUsage(errors.New("no node is named, and there is no devnet"), "name the directory of a node")
	}
	var all []shortStatus
	ready := true
	for _, d := range dirs {
		short := shortStatus{Name: filepath.Base(d)}
		s, err := admin.Dial(d).Status(ctx)
		switch {
		case errors.Is(err, admin.ErrNotRunning):
			short.Error = "not running"
		case err != nil:
			short.Error = err.Error()
		default:
			short.Status = &s
		}
		ready = ready && err == nil && s.Ready
		all = append(all, short)
	}
	err = a.PrintAnswer(cli.Answer{JSON: map[string]any{"nodes": all}, Text: func(w io.Writer) {
		for _, s := range all {
			if s.Status == nil {
				cli.WriteRow(w, s.Name, s.Error)
				continue
			}
			cli.WriteRow(w, s.Name, s.Status.Line)
		}
	}})
	if err != nil || ready {
		return err
	}
	return cli.ExitWith(cli.ExitUnavailable)
}
