// Command soak breaks simulated networks for a given time. It stops at the first broken promise.
//
// Usage:
//
//	go run ./scripts/soak [-for 1h] [-seed N]        random scenarios, one after the other
//	go run ./scripts/soak -shipped [-seeds 20]       each scenario that comes with floe, with many seeds
//	go run ./scripts/soak -buckets [-seeds 20]       buckets against their model, 1,000 operations for each seed
//	go run ./scripts/soak -bugs [-seeds 20] [-only]  plants bugs, one at a time, and expects to find each
//
// Each run is a separate process, floe simulate. When a run fails, soak prints its output and the command that
// repeats it. It leaves the scenario in the place where that command looks for it, and exits with 1.
//
// # How bugs are planted
//
// A bug replaces a text in one of the sources (bugs.go, bucket_bugs.go). soak builds a binary with the bug through an overlay of
// the go command. So no source changes, and no bug can get into the product.
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

const (
	exitPromise = 16               // of floe simulate: a promise was not kept
	runLimit    = 30 * time.Minute // of one run
	stopLimit   = 20 * time.Second // the time in which an interrupted run has to write its results
)

// errFailed ends soak after it has printed the reason.
var errFailed = errors.New("stopped at the first failure")

func main() {
	log.SetFlags(log.Ltime)
	log.SetPrefix("soak: ")
	var s soak
	duration := flag.Duration("for", time.Hour, "how long random scenarios are run")
	seed := flag.Uint64("seed", 0, "of the first random scenario or bucket; the others follow (default: any)")
	shipped := flag.Bool("shipped", false, "run the scenarios that come with floe")
	buckets := flag.Bool("buckets", false, "compare buckets with their model; with -bugs: plant only the bugs of buckets")
	bugs := flag.Bool("bugs", false, "plant bugs and see that they are found")
	only := flag.String("only", "", "with -bugs or -shipped: run only what has this name")
	seeds := flag.Int("seeds", 20, "with -bugs, -buckets and -shipped: how many seeds to try")
	flag.StringVar(&s.binary, "floe", "", "the command to try; default: it is built")
	flag.StringVar(&s.keep, "keep", ".", "where to leave the scenario of a run that failed")
	flag.Parse()
	if *seed == 0 {
		*seed = uint64(rand.Uint32())
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	var err error
	if s.dir, err = os.MkdirTemp("", "floe-soak-"); err == nil {
		switch {
		case *bugs && *buckets:
			err = s.findBucketBugs(ctx, *only, *seeds)
		case *bugs:
			err = errors.Join(s.findBugs(ctx, *only, *seeds), s.findBucketBugs(ctx, *only, *seeds))
		case *buckets:
			err = s.runBuckets(ctx, *seed, *seeds)
		case *shipped:
			err = s.runShipped(ctx, *only, *seeds)
		default:
			err = s.runRandom(ctx, *seed, *duration)
		}
		err = errors.Join(err, os.RemoveAll(s.dir))
	}
	if err != nil {
		log.Fatal(err) //nolint:gocritic // no clean-up is left
	}
}

// soak is the state that all runs share.
type soak struct {
	binary string
	dir    string // temporary
	keep   string
}

// build builds floe. overlay names a file that replaces sources; "" means none.
func (s *soak) build(ctx context.Context, name, overlay string) (string, error) {
	binary := filepath.Join(s.dir, name)
	args := []string{"build", "-o", binary}
	if overlay != "" {
		args = append(args, "-overlay", overlay)
	}
	cmd := exec.CommandContext(ctx, "go", append(args, "./cmd/floe")...)
	cmd.Stderr = os.Stderr
	return binary, cmd.Run()
}

// requireBinary builds floe, unless the user has named a binary.
func (s *soak) requireBinary(ctx context.Context) (err error) {
	if s.binary == "" {
		s.binary, err = s.build(ctx, "floe", "")
	}
	return err
}

// runResult is the result of a run.
type runResult struct {
	passed, broken bool   // neither: the run did not start
	text           string // the output of the run
	took           time.Duration
}

// simulate runs a scenario, which is the path of a file or a name.
func (s *soak) simulate(ctx context.Context, binary, scenario string, seed uint64) (runResult, error) {
	limited, cancel := context.WithTimeout(ctx, runLimit)
	defer cancel()
	args := []string{"simulate", scenario, "--seed", strconv.FormatUint(seed, 10)}
	if scenario != bucketScenario {
		args = append(args, "--report", "")
	}
	cmd := exec.CommandContext(limited, binary, args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = stopLimit
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	began := time.Now()
	err := cmd.Run()
	r := runResult{text: out.String(), took: time.Since(began).Round(time.Second)}
	if ctx.Err() != nil {
		return r, ctx.Err()
	}
	exit, ok := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil:
		r.passed = true
	case ok:
		r.broken = exit.ExitCode() == exitPromise
	default:
		return r, err
	}
	return r, nil
}

// verdict returns the summary at the end of a run's output.
func (r runResult) verdict() string {
	lines := strings.Split(strings.TrimSpace(r.text), "\n")
	for i := len(lines) - 1; i >= 0; i-- {
		if strings.Contains(lines[i], ", seed ") {
			return lines[i]
		}
	}
	return lines[len(lines)-1]
}

// brokenRules lists the rules that a run has reported as violated, each once.
func (r runResult) brokenRules() string {
	var seen []string
	for line := range strings.Lines(r.text) {
		_, rest, ok := strings.Cut(line, "violation: ")
		if !ok {
			continue
		}
		_, rest, _ = strings.Cut(rest, " ")
		rule, _, _ := strings.Cut(rest, ":")
		if !strings.Contains(strings.Join(seen, "|"), rule) {
			seen = append(seen, rule)
		}
	}
	return strings.Join(seen, ", ")
}

// reportFailure prints the output of a run, and the command that repeats it.
func (s *soak) reportFailure(r runResult, scenario string, seed uint64) error {
	_, _ = os.Stdout.WriteString(r.text) // errors have nowhere else to go
	log.Printf("to run it again: floe simulate %s --seed %d", scenario, seed)
	return errFailed
}

// runRandom runs random scenarios until the time is over.
func (s *soak) runRandom(ctx context.Context, seed uint64, duration time.Duration) error {
	end := time.Now().Add(duration)
	if err := s.requireBinary(ctx); err != nil {
		return err
	}
	for n := 0; n == 0 || time.Now().Before(end); n, seed = n+1, seed+1 {
		scenario := randomScenario(seed)
		file := filepath.Join(s.keep, fmt.Sprintf("soak-%d.yaml", seed))
		if err := os.WriteFile(file, formatScenario(scenario), 0o644); err != nil {
			return err
		}
		r, err := s.simulate(ctx, s.binary, file, seed)
		if err != nil {
			return errors.Join(err, os.Remove(file))
		}
		if !r.passed {
			return s.reportFailure(r, file, seed)
		}
		log.Printf("%s, %v", r.verdict(), r.took)
		if err := os.Remove(file); err != nil {
			return err
		}
	}
	return nil
}

// runShipped runs the scenarios that come with floe.
func (s *soak) runShipped(ctx context.Context, only string, seeds int) error {
	if err := s.requireBinary(ctx); err != nil {
		return err
	}
	files, err := filepath.Glob("cmd/floe/simulate/scenarios/*.yaml")
	if err != nil || len(files) == 0 {
		return errors.Join(err, errors.New("run it where go.mod is"))
	}
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".yaml")
		for seed := range uint64(seeds) {
			if only != "" && only != name {
				continue
			}
			r, err := s.simulate(ctx, s.binary, name, seed+1)
			if err != nil {
				return err
			}
			if !r.passed {
				return s.reportFailure(r, name, seed+1)
			}
			log.Printf("%s, %v", r.verdict(), r.took)
		}
	}
	return nil
}
