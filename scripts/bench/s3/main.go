// Package s3 measures the S3 gateway on a network in one process. The gateway is the program floe in
// another process. Files are copied by rclone, if it is installed.
package s3

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/floe-storage/floe/node/devnet"
	"github.com/floe-storage/floe/scripts/operator"
)

const (
	kib = 1 << 10
	mib = 1 << 20
)

// plan says what to measure.
type plan struct {
	nodes, shards                           int
	files, objects, kills, writers, buckets int
	overwrites, restic, changes, races      int
	speed, large                            int64
	dir, program                            string
}

// Run measures what the flags say.
func Run(ctx context.Context, args []string) error {
	var p plan
	f := flag.NewFlagSet("s3", flag.ExitOnError)
	f.IntVar(&p.nodes, "nodes", 0, "nodes of the network (default: as many as floe devnet has)")
	f.IntVar(&p.shards, "shards", 0, "its shards")
	f.IntVar(&p.files, "files", 10_000, "files of 10 KiB that rclone copies; 0 leaves it out")
	f.IntVar(&p.objects, "objects", 1000, "objects that another gateway lists; 0 leaves it out")
	f.IntVar(&p.kills, "kills", 5, "how often the gateway is killed while objects are stored; 0 leaves it out")
	f.IntVar(&p.writers, "writers", 500, "objects that each of two gateways stores in one bucket at the same time; 0 leaves it out")
	f.IntVar(&p.buckets, "buckets", 10, "buckets that each of them makes meanwhile")
	f.Int64Var(&p.speed, "speed", 128*mib, "bytes of an object that is stored and read, against /v1/blobs; 0 leaves it out")
	f.Int64Var(&p.large, "large", 0, "bytes of an object in parts during which the gateway's memory is taken, such as 4294967296; 0 leaves it out")
	f.IntVar(&p.overwrites, "overwrites", 0, "how often one object is stored before its bucket is cleaned, such as 1700; 0 leaves it out")
	f.IntVar(&p.restic, "restic", 0, "rounds in which restic replaces its data and prunes, such as 6; 0 leaves it out")
	f.IntVar(&p.changes, "changes", 0, "changes of ten objects each behind a bucket that is listed and written, such as 10000; 0 leaves it out")
	f.IntVar(&p.races, "races", 0, "races of three gateways for one key, such as 1000; 0 leaves it out")
	only := f.Bool("only", false, "leave out the measurements whose flags are not given")
	f.StringVar(&p.dir, "dir", os.TempDir(), "directory on a disk with room for it")
	f.StringVar(&p.program, "floe", "", "the program floe (default: built from this tree)")
	if err := f.Parse(args); err != nil {
		return err
	}
	if *only {
		given := map[string]bool{}
		f.Visit(func(x *flag.Flag) { given[x.Name] = true })
		for _, name := range []string{"files", "objects", "kills", "writers", "speed"} {
			if !given[name] {
				_ = f.Set(name, "0") // these flags are numbers
			}
		}
	}
	return p.run(ctx)
}

func (p plan) run(ctx context.Context) (err error) {
	dir, err := os.MkdirTemp(p.dir, "floe-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // temporary
	if p.program == "" {
		p.program = filepath.Join(dir, "floe")
		if err := operator.BuildFloe(ctx, p.program); err != nil {
			return err
		}
	}
	net, err := devnet.Open(ctx, devnet.Config{Dir: filepath.Join(dir, "network"), HTTP: "127.0.0.1:0", Epoch: 24 * time.Hour, Nodes: p.nodes, Shards: p.shards})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, net.Close()) }()
	fmt.Printf("%d nodes, %d shards, one process, floe another, %d cores, %s/%s\n\n", net.Card().Nodes, net.Card().Shards, runtime.NumCPU(), runtime.GOOS, runtime.GOARCH)
	printRow("figure", "bar", "measured")
	printRow("---", "---", "---")
	b := &bench{plan: p, work: dir, net: net}
	for _, step := range []struct {
		wanted bool
		do     func(context.Context) error
	}{
		{p.speed > 0, b.measureSpeed},
		{p.objects > 0, b.measureRestart},
		{p.files > 0, b.measureFiles},
		{p.kills > 0, b.measureKills},
		{p.writers > 0, b.measureWriters},
		{p.large > 0, b.measureMemory},
		{p.overwrites > 0, b.measureOverwrites},
		{p.restic > 0, b.measureRestic},
		{p.races > 0, b.measureRaces},
		{p.changes > 0, b.measureAge},
	} {
		if !step.wanted {
			continue
		}
		if err := step.do(ctx); err != nil {
			return err
		}
	}
	return nil
}

func printRow(cells ...string) { fmt.Println("| " + strings.Join(cells, " | ") + " |") }

func seconds(d time.Duration) string { return fmt.Sprintf("%.2f s", d.Seconds()) }
