package simulate

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/internal/bucketsim"
	"github.com/floe-storage/floe/node/sim/virtual"
)

// bucketsGarbage is how much garbage may collect in memory, in percent of the memory in use.
const bucketsGarbage = 400

func newBucketsCommand(a *cli.App) *cobra.Command {
	var cfg bucketsim.Config
	cmd := &cobra.Command{
		Use:   "buckets",
		Short: "run random operations on a bucket, and compare it with a plain model",
		Long: `buckets lets three machines put, move, remove, read, share, clean and renew in one
bucket, in virtual time. Between any two of a machine's calls to the ledger, it may be
killed or cut off, others may act, or an epoch may end. A stranger hands over buckets
with the same name. After each step, a machine with nothing but the key must see what
a plain model says, and read every byte.

Buckets, clients and the ledger's rules are the real ones. There is no consensus, and
one node holds all shards in memory. The seed also decides whether the bucket is
public, has the format of earlier releases, or begins under earlier rules.

The first violation ends the run. Standard error then has the steps that led to it.
Standard output says the verdict in a line, or with --json as one object.` + cli.ExitHelp(cli.ExitPromise),
		Args: cli.ExactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cfg.Operations < 1 {
				return cli.WrongUsage(fmt.Errorf("--operations %d: want at least 1", cfg.Operations), "see floe simulate buckets --help")
			}
			if !cmd.Flags().Changed("seed") {
				cfg.Seed = uint64(rand.Uint32())
			}
			return simulateBuckets(cmd.Context(), a, cfg)
		},
	}
	cmd.Flags().Uint64Var(&cfg.Seed, "seed", 0, "decides what is random (default: any, which is printed)")
	cmd.Flags().IntVar(&cfg.Operations, "operations", 1000, "how many operations to run, at least")
	return cmd
}

func simulateBuckets(ctx context.Context, a *cli.App, cfg bucketsim.Config) error {
	dir, remove, err := makeSimulationDir("")
	if err != nil {
		return err
	}
	cfg.CacheDir = dir
	cfg.Shape = bucketsim.ShapeOf(cfg.Seed)
	cfg.Interrupted = func() bool { return ctx.Err() != nil }
	a.PrintNotice("seed %d: %v", cfg.Seed, cfg.Shape)
	cli.AllowGarbage(bucketsGarbage)
	var result *bucketsim.Result
	err = virtual.Run(func() (err error) { //nolint:contextcheck // nothing from outside may enter the bubble
		result, err = bucketsim.Run(context.Background(), cfg)
		return err
	})
	if result != nil && len(result.Trace) > 0 {
		a.PrintNotice("height and step:\n%s", strings.Join(result.Trace, "\n"))
	}
	if err := errors.Join(err, remove()); err != nil {
		return err
	}
	if result.Violation == nil && ctx.Err() != nil {
		return ctx.Err()
	}
	return reportBuckets(a, cfg, result)
}

// reportBuckets prints the verdict, and returns it as an error if the bucket has broken a promise.
func reportBuckets(a *cli.App, cfg bucketsim.Config, r *bucketsim.Result) (err error) {
	verdict := "every promise was kept"
	if r.Violation != nil {
		verdict = "a promise was broken"
		a.PrintNotice("violation: #%d %v", r.Operations, r.Violation)
	}
	if a.JSON {
		err = a.PrintJSON(r)
	} else {
		_, err = fmt.Fprintf(a.Out, "buckets, seed %d: %s (%d operations, %d audits)\n", r.Seed, verdict, r.Operations, r.Audits)
	}
	switch {
	case err != nil || r.Violation == nil:
		return err
	case a.JSON:
		return cli.ExitWith(cli.ExitPromise)
	default:
		return cli.WithHint(cli.PromiseBroken(verdict), fmt.Sprintf("to run it again: floe simulate buckets --seed %d --operations %d", cfg.Seed, cfg.Operations))
	}
}
