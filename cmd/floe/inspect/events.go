package inspect

import (
	"context"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/cmd/floe/resolve"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/internal/heartbeat"
	"github.com/floe-storage/floe/node/client"
)

// eventFlags are the flags that select events.
type eventFlags struct {
	net    connect.Flags
	follow bool
	from   uint64

	kinds, blobs, objects, owners, nodes, epochs []string
}

func newEventsCommand(a *cli.App) *cobra.Command {
	var e eventFlags
	cmd := &cobra.Command{
		Use:   "events [--follow] [--from HEIGHT]",
		Short: "say what the ledger has done, and go on doing so",
		Long: `events prints what the ledger did, one line of standard output for each event:
height, kind and fields; with --json one object per line. It begins with the
block of --from and ends with the newest one. With --follow it begins, unless
--from says where, with the next block, and goes on until Ctrl-C, which ends it
with exit status 0.

All of --kind, --blob, --object, --owner, --node and --epoch that are given must
hold; each takes several values, and one of them must hold. An event is about
every owner, sender or receiver that it names, and about blobs, objects, nodes and
epochs in the same way.` + cli.ExitHelp(cli.ExitUnavailable, cli.ExitWrongNetwork),
		Args: cli.ExactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			filter, err := e.parseFilter(a)
			if err != nil {
				return err
			}
			named, err := resolve.ParseNodes(a, e.nodes)
			if err != nil {
				return err
			}
			e.net.Endless = e.follow
			ctx, cancel, err := e.net.PrepareContext(cmd.Context(), a)
			if err != nil {
				return err
			}
			defer cancel()
			err = printEvents(ctx, a, &e, filter, named)
			if e.follow && cmd.Context().Err() != nil {
				return nil
			}
			return err
		},
	}
	f := cmd.Flags()
	f.BoolVarP(&e.follow, "follow", "f", false, "go on with new blocks")
	f.Uint64Var(&e.from, "from", 0, "height to begin with (default: the first block, or the next with --follow)")
	f.StringSliceVar(&e.kinds, "kind", nil, "only of these kinds, such as blob_certified")
	f.StringSliceVar(&e.blobs, "blob", nil, "only about these blob IDs")
	f.StringSliceVar(&e.objects, "object", nil, "only about these objects")
	f.StringSliceVar(&e.owners, "owner", nil, "only about these addresses, or accounts of yours")
	f.StringSliceVar(&e.nodes, "node", nil, "only about these nodes, each by its name, its ID or its directory")
	f.StringSliceVar(&e.epochs, "epoch", nil, "only about these epochs")
	e.net.AddFlags(cmd, false)
	return cmd
}

// printEvents prints the events of the blocks from e.from on. It adds the named nodes to the filter.
func printEvents(ctx context.Context, a *cli.App, e *eventFlags, filter ledgerrpc.Filter, named []resolve.Node) error {
	session, err := e.net.Dial(ctx, a, false)
	if err != nil {
		return err
	}
	defer session.Close() //nolint:errcheck // nothing was written through it
	if filter.Nodes, err = resolve.FetchNodeIDs(ctx, session, named); err != nil {
		return err
	}
	from, last, err := e.blockRange(ctx, session)
	if err != nil || from > last && !e.follow {
		return err
	}
	first := true
	for b, err := range ledgerrpc.Follow(ctx, session.Ledger, from, filter) {
		if err != nil && first && from < last {
			return cli.WithHint(err, fmt.Sprintf("peers keep only so many blocks: begin later than height %d with --from", from))
		}
		if err != nil {
			return err
		}
		first = false
		heartbeat.Beat()
		for _, ev := range b.Events {
			if err := printEvent(a, b, ev); err != nil {
				return err
			}
		}
		if !e.follow && b.Height >= last {
			return nil
		}
	}
	return nil
}

// blockRange returns the first block to read and the newest block.
func (e *eventFlags) blockRange(ctx context.Context, s *client.Session) (from, last uint64, err error) {
	err = s.Ledger.View(ctx, func(_ ledger.Reader, height uint64) error {
		last = height
		return nil
	})
	switch {
	case e.from != 0:
		from = e.from
	case e.follow:
		from = last + 1
	default:
		from = 1
	}
	return from, last, err
}

func printEvent(a *cli.App, b ledger.BlockEvents, ev ledger.TxEvent) error {
	report := newEventReport(ev.Event)
	if a.JSON {
		r := cli.Record{{Name: "height", Value: b.Height}, {Name: "time", Value: b.Time}}
		if ev.Tx != [32]byte{} {
			r = append(r, cli.Field{Name: "tx", Value: hex.EncodeToString(ev.Tx[:])}, cli.Field{Name: "index", Value: ev.Index})
		}
		return a.PrintJSON(append(r, cli.Field{Name: "event", Value: report}))
	}
	_, err := fmt.Fprintf(a.Out, "%d %v\n", b.Height, report)
	return err
}

// parseFilter parses the flags that filter events. It leaves out the nodes, because only the ledger can resolve them.
func (e *eventFlags) parseFilter(a *cli.App) (ledgerrpc.Filter, error) {
	f := ledgerrpc.Filter{Kinds: e.kinds}
	for _, kind := range e.kinds {
		if !isEventKind(kind) {
			a.PrintNotice("no kind of event is called %q here: other nodes may know it", kind)
		}
	}
	var faults [4]error
	f.Blobs, faults[0] = cli.ParseAll(e.blobs, resolve.ParseBlobID)
	f.Objects, faults[1] = cli.ParseAll(e.objects, resolve.ParseObjectID)
	f.Accounts, faults[2] = cli.ParseAll(e.owners, func(text string) (ledger.Address, error) { return e.net.Accounts.ResolveAddress(a, text) })
	f.Epochs, faults[3] = cli.ParseAll(e.epochs, parseEpoch)
	for _, err := range faults {
		if err != nil {
			return f, err
		}
	}
	return f, nil
}

// isEventKind reports whether this version of the ledger's rules has a kind of event.
func isEventKind(kind string) bool {
	_, err := ledger.Event{Kind: kind}.Parse()
	return err == nil || !strings.HasSuffix(err.Error(), fmt.Sprintf("kind %q", kind))
}

func parseEpoch(s string) (committee.Epoch, error) {
	n, err := strconv.ParseUint(s, 10, 32)
	if err != nil {
		return 0, cli.WrongUsage(fmt.Errorf("%q is no epoch", s), "an epoch is a number; floe epoch prints the running one")
	}
	return committee.Epoch(n), nil
}
