// Package simulate has the command that breaks a whole network in virtual time: floe simulate.
package simulate

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/node/devnet"
	"github.com/floe-storage/floe/node/sim"
	"github.com/floe-storage/floe/node/sim/audit"
	"github.com/floe-storage/floe/node/sim/report"
	"github.com/floe-storage/floe/node/sim/virtual"
)

const (
	simProgress = time.Second // between two updates of the progress on a terminal
	simSilence  = 10          // without a terminal, only one in this many updates is printed
	simPrefix   = "floe-sim-" // starts the names of temporary directories; the process ID follows
	simMemory   = "/dev/shm"  // files in this directory are in memory, which is fast
	simReport   = "report.html"
	simBury     = "bury"

	// simGarbage, divided by the number of peers, is how much garbage may collect in memory, in percent of the memory
	// in use. More garbage means less time for collecting it. A hundred peers stay below 8 GiB.
	simGarbage = 16_000
)

// simulateFlags are the flags of floe simulate.
type simulateFlags struct {
	seed     uint64
	nodes    int
	duration time.Duration
	report   string
	dir      string
	realtime bool
	http     string
}

// Commands returns the command that simulates a network.
func Commands(a *cli.App) []*cobra.Command {
	return []*cobra.Command{newSimulateCommand(a)}
}

func newSimulateCommand(a *cli.App) *cobra.Command {
	var f simulateFlags
	kinds := sim.AdversaryNames()
	burying := false
	cmd := &cobra.Command{
		Use:   "simulate SCENARIO.yaml|NAME",
		Short: "break a whole network in this process, and check what it promised",
		Long: `simulate runs a whole network in this process, in virtual time: the peers are real
ones, with their stores and validators. Only the clock and the links between the peers
are simulated. Clients store, read, extend, transfer and delete blobs while the
scenario breaks things, and an auditor with a record of its own checks what came of it:
no acknowledged blob is lost, no wrong byte is served, nothing is paid twice, all nodes
have the same ledger, and in the end everything is whole again.

The scenario is a file or one of those that come with floe:
` + cli.WrapList(shippedScenarios()) + `.
A file has these keys. Each may be left out:

  name: churn                    nodes: 10        validators: 9     shards: 40
  regions: [us-east, eu-west]    loss: 0.01       bits-per-second: 100000000
  duration: 5m                   settle: 2m       epoch: 3m
  load: {clients: 2, every: 1s, min-size: 1, max-size: 256KiB}
  adversaries:
    - {kind: withholder, count: 1}
    - {kind: liar}
  events:
    - {at: 10s, every: 40s, do: stop, pick: one, for: 20s}
    - {at: 30s, do: region-loss, region: eu-west, for: 1m}
    - {at: 40s, do: crowd, count: 20, for: 30s}

Events do stop, crash, start, wipe, lose-ledger, lose-shares (of the key for
policies), corrupt, partition, join, leave (to nodes: [1, 2], or pick: one or faulty,
which are as many as the network bears), heal,
region-loss, region-back, upgrade (members vote for the next version of the ledger's
rules: "rules: 2" begins with an earlier one) and crowd: clients that all read what was
stored last. Regions are
` + cli.WrapList(sim.RegionNames()) + `.
Adversaries are
` + cli.WrapList(kinds) + `.

With --realtime the same happens in real time, on sockets of this machine with the same
latencies, losses and cuts, and one can watch and take part: --http says where the HTTP
API of the network answers, with a page at ` + sim.PagePath + ` that shows the run and all
nodes, and the same for programs at ` + sim.StatusPath + `. What is stored there is
paid for by the simulation, and not audited. On a terminal the page stays, with the
report, until Ctrl-C. A machine that is too small for a scenario makes its network
slow; in virtual time it only takes longer.

The report is one HTML file. Standard output says the verdict in a line, or with
--json as one object; with --report - it is the report, and standard error the rest.
Ctrl-C ends the run early; the report then says what was seen until then.` + cli.ExitHelp(cli.ExitNotFound, cli.ExitAddressInUse, cli.ExitPromise),
		Args: cli.ExactArgs(1, "a scenario"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if burying {
				return removeDirAfterParent(args[0])
			}
			if cmd.Flags().Changed("http") && !f.realtime {
				return cli.WrongUsage(errors.New("in virtual time nobody can reach the network"), "add --realtime, or leave out --http")
			}
			if f.report == cli.StdoutName && a.JSON {
				return cli.WrongUsage(errors.New("--json and --report - would both write to standard output"), "write the report to a file")
			}
			if !cmd.Flags().Changed("seed") {
				f.seed = uint64(rand.Uint32())
			}
			return runSimulation(cmd.Context(), a, args[0], f)
		},
	}
	flags := cmd.Flags()
	flags.Uint64Var(&f.seed, "seed", 0, "decides what is random (default: any, which is printed)")
	flags.IntVar(&f.nodes, "nodes", 0, "number of peers, instead of the scenario's")
	flags.DurationVar(&f.duration, "duration", 0, "how long load and events last, instead of what the scenario says; later events do not happen")
	flags.StringVar(&f.report, "report", simReport, `where to write the report; - is standard output, "" for none`)
	flags.StringVar(&f.dir, "dir", "", "keep the files of the nodes in this directory, which has to be empty")
	flags.BoolVar(&f.realtime, "realtime", false, "run in real time, on sockets of this machine")
	flags.StringVar(&f.http, "http", devnet.DefaultHTTP, "with --realtime: where the HTTP API listens; port 0 takes any")
	flags.BoolVar(&burying, simBury, false, "remove a directory when standard input ends")
	_ = flags.MarkHidden(simBury) // floe simulate uses this flag when it starts itself
	cmd.AddCommand(newBucketsCommand(a))
	return cmd
}

func runSimulation(ctx context.Context, a *cli.App, name string, f simulateFlags) error {
	s, err := loadScenario(name)
	if err != nil {
		return err
	}
	if err := s.applySimulateFlags(f); err != nil {
		return err
	}
	if err := probeReport(f.report); err != nil {
		return err
	}
	cfg := sim.Config{Scenario: s.Scenario, Seed: f.seed, Logger: a.NewLogger()}
	var door heldListener
	if f.realtime { // listen first, because this is the most likely step to fail
		l, err := net.Listen("tcp", f.http)
		if err != nil {
			return fmt.Errorf("listen for HTTP on %s: %w", f.http, err)
		}
		defer l.Close() //nolint:errcheck // it was only listened on
		cfg.HTTP = l
		if tcp, ok := l.(*net.TCPListener); ok && a.IsInteractive() {
			door = heldListener{tcp}
			cfg.HTTP = door
		}
	}
	var remove func() error
	if cfg.Dir, remove, err = makeSimulationDir(f.dir); err != nil {
		return err
	}
	a.PrintNotice("scenario %s, seed %d: %d peers, %d clients, %v of load", s.Name, f.seed, s.Nodes, s.Load.Clients, s.Duration)
	if f.realtime {
		a.PrintNotice("HTTP API http://%s, watch it at http://%[1]s%s", cfg.HTTP.Addr(), sim.PagePath)
	}
	cli.AllowGarbage(min(max(simGarbage/s.Nodes, 100), 400))
	began := time.Now()
	out, err := runNetwork(ctx, a, cfg)
	err = errors.Join(err, remove())
	if out == nil {
		return err
	}
	out.Real, out.Memory, out.Replay = time.Since(began), residentMemory(), replayCommandLine(name, f)
	if f.report != "" {
		err = errors.Join(err, writeReport(a, f.report, out))
	}
	err = errors.Join(err, reportSimulation(ctx, a, out, f))
	if door.TCPListener != nil && ctx.Err() == nil {
		err = errors.Join(err, showReport(ctx, a, door, out))
	}
	return err
}

// applySimulateFlags validates the scenario and changes it as the flags say. It removes events after the new end.
func (f *scenarioFile) applySimulateFlags(to simulateFlags) error {
	all, pace := f.Validators == 0, f.Load.Every
	if err := f.validateWithLines(); err != nil {
		return err
	}
	if to.nodes != 0 {
		f.Nodes, f.Shards, f.Validators = to.nodes, 0, min(f.Validators, to.nodes)
		if all {
			f.Validators = to.nodes
		}
	}
	if to.duration != 0 {
		f.Duration, f.Load.Every = to.duration, pace
		f.Events = slices.DeleteFunc(f.Events, func(e sim.Event) bool { return e.At > to.duration })
	}
	if err := f.Validate(); err != nil {
		return cli.WrongUsage(fmt.Errorf("%s, changed by flags: %w", f.name, err), "see floe simulate --help")
	}
	return nil
}

// runNetwork runs a network and shows its progress. If time is virtual, the network runs in a bubble of its own.
func runNetwork(ctx context.Context, a *cli.App, cfg sim.Config) (out *report.Run, err error) {
	var latest atomic.Pointer[sim.Progress]
	cfg.Progress = func(p sim.Progress) { latest.Store(&p) }
	cfg.Interrupted = func() bool { return ctx.Err() != nil }
	shown, done := make(chan struct{}), sync.WaitGroup{}
	done.Go(func() { showSimulation(a, &latest, shown) })
	defer done.Wait()
	defer close(shown)
	run := func() (err error) {
		out, err = sim.Run(context.Background(), cfg) // nothing from outside may enter the bubble
		return err
	}
	if cfg.HTTP != nil {
		err = run()
	} else {
		err = virtual.Run(run)
	}
	return out, err
}

func showSimulation(a *cli.App, latest *atomic.Pointer[sim.Progress], end <-chan struct{}) {
	line := a.NewProgress()
	defer line.End()
	tick := time.NewTicker(simProgress)
	defer tick.Stop()
	for i := 1; ; i++ {
		select {
		case <-end:
			return
		case <-tick.C:
		}
		p := latest.Load()
		if p == nil {
			continue
		}
		text := fmt.Sprintf("%s: %v of %v, height %d, %d of the nodes run, %d stored, %d read, %d failed, %d violations", p.Phase,
			p.Sample.At.Round(time.Second), p.End.Round(time.Second), p.Sample.Highest, p.Sample.Running, p.Counts.Stored, p.Counts.Read+p.Counts.Ranges, p.Counts.Failed, p.Violations)
		switch {
		case line.IsOnTerminal():
			line.ShowText(text)
		case i%simSilence == 0:
			a.PrintNotice("%s", text)
		}
	}
}

// simulationReport is what --json prints after a simulation.
type simulationReport struct {
	Scenario   string            `json:"scenario"`
	Seed       uint64            `json:"seed"`
	Genesis    string            `json:"genesis"` // hash of the ledger's initial state
	Chain      report.Chain      `json:"chain"`   // the result of applying the agreed blocks again
	Core       report.Core       `json:"core"`    // the same in every run with this seed
	Passed     bool              `json:"passed"`
	Verdict    string            `json:"verdict"`
	Realtime   bool              `json:"realtime"`
	Virtual    float64           `json:"virtualSeconds"` // in the network's time, virtual or real
	Real       float64           `json:"realSeconds"`
	Memory     int64             `json:"memoryBytes"`
	Replay     string            `json:"replay"`
	Report     string            `json:"report,omitempty"`
	Counts     audit.Counts      `json:"counts"`
	Violations []audit.Violation `json:"violations"`
}

// reportSimulation prints the verdict and returns it as an error if the network has broken a promise.
func reportSimulation(ctx context.Context, a *cli.App, out *report.Run, f simulateFlags) error {
	for _, v := range out.Violations {
		a.PrintNotice("violation: %v", v)
	}
	if out.Chain.Blocks > 0 {
		a.PrintNotice("ledger: %d blocks applied once more lead to the same states, in the end %s", out.Chain.Blocks, out.Chain.Hash)
	}
	if out.Core.Hash != "" {
		a.PrintNotice("ledger and repair plans alone, in every run of this scenario and seed: %s", out.Core.Hash)
	}
	if f.report != "" && f.report != cli.StdoutName {
		a.PrintNotice("report: %s", f.report)
	}
	if a.JSON {
		body := simulationReport{
			Scenario: out.Scenario, Seed: out.Seed, Genesis: out.Genesis, Chain: out.Chain, Core: out.Core, Passed: out.Passed(), Verdict: out.Verdict(), Realtime: out.Realtime, Virtual: out.Virtual.Seconds(), Real: out.Real.Seconds(),
			Memory: out.Memory, Replay: out.Replay, Report: f.report, Counts: out.Counts, Violations: append([]audit.Violation{}, out.Violations...),
		}
		if err := a.PrintJSON(body); err != nil {
			return err
		}
	} else {
		to := a.Out
		if f.report == cli.StdoutName {
			to = a.Err
		}
		if _, err := fmt.Fprintf(to, "%s, seed %d: %s (%s)\n", out.Scenario, out.Seed, out.Verdict(), formatRunTime(out)); err != nil {
			return err
		}
	}
	switch {
	case out.Passed():
		return nil
	case ctx.Err() != nil && len(out.Violations) == 0 && a.JSON:
		return cli.ExitWith(cli.ExitInterrupted) // the JSON object already says everything
	case ctx.Err() != nil && len(out.Violations) == 0:
		return ctx.Err()
	case a.JSON:
		return cli.ExitWith(cli.ExitPromise)
	default:
		return cli.WithHint(cli.PromiseBroken(out.Verdict()), "to run it again: "+out.Replay)
	}
}

// formatRunTime describes how long a network ran.
func formatRunTime(out *report.Run) string {
	if out.Realtime {
		return cli.FormatDuration(out.Real)
	}
	return fmt.Sprintf("%v virtual in %s", out.Virtual.Round(time.Second), cli.FormatDuration(out.Real))
}

// replayCommandLine returns the command that runs the same simulation again.
func replayCommandLine(name string, f simulateFlags) string {
	line := "floe simulate " + name + " --seed " + strconv.FormatUint(f.seed, 10)
	if f.nodes != 0 {
		line += " --nodes " + strconv.Itoa(f.nodes)
	}
	if f.duration != 0 {
		line += " --duration " + f.duration.String()
	}
	if f.realtime {
		line += " --realtime"
	}
	return line
}

// probeReport checks that the report can be written, before the simulation starts.
func probeReport(path string) error {
	if path == "" || path == cli.StdoutName {
		return nil
	}
	f, err := cli.CreateOutput(path)
	if err != nil {
		return fmt.Errorf("the report cannot be written: %w", err)
	}
	return f.Close()
}

// writeReport writes the report. If the report goes to a file, the file appears only when it is complete.
func writeReport(a *cli.App, path string, out *report.Run) error {
	if path == cli.StdoutName {
		return report.Write(a.Out, out)
	}
	f, err := cli.CreateOutput(path)
	if err != nil {
		return err
	}
	if err = report.Write(f, out); err == nil {
		err = f.Commit()
	}
	return errors.Join(err, f.Close())
}
