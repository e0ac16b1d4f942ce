package s3

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/shard"
)

// roomReport is what a bucket has and takes.
type roomReport struct {
	files int64  // bytes of the present files
	room  uint64 // bytes that are paid for
	month uint64 // FROST
}

func (b *bench) readRoom(ctx context.Context, name string) (roomReport, error) {
	x, err := bucket.Open(ctx, b.net.Client(), name, bucket.Config{})
	if err != nil {
		return roomReport{}, err
	}
	life, err := x.Life(ctx)
	r := roomReport{room: x.Pool().Size, month: life.Month}
	for v := range x.Tree().WithPrefix("") {
		r.files += v.Size
	}
	return r, err
}

// measureOverwrites stores one small object again and again, and cleans the bucket.
func (b *bench) measureOverwrites(ctx context.Context) error {
	const size = 100
	dir := filepath.Join(b.work, "overwrites")
	g, err := b.start(ctx, dir)
	if err != nil {
		return err
	}
	defer g.kill() //nolint:errcheck // it is of no more use
	if _, err := g.send(ctx, http.MethodPut, "/overwrites", nil, nil); err != nil {
		return err
	}
	var last []byte
	for i := range b.overwrites {
		last = randomBytes(uint64(i)+2e9, size)
		if _, err := g.send(ctx, http.MethodPut, "/overwrites/state", last, nil); err != nil {
			return err
		}
	}
	before, err := b.readRoom(ctx, "overwrites")
	if err != nil {
		return err
	}
	clean := exec.CommandContext(ctx, b.program, "bucket", "clean", "overwrites", "--keep", "0s")
	clean.Env = b.environment(dir)
	if said, err := clean.CombinedOutput(); err != nil {
		return fmt.Errorf("floe bucket clean: %w: %s", err, said)
	}
	after, err := b.readRoom(ctx, "overwrites")
	if err != nil {
		return err
	}
	got, err := g.send(ctx, http.MethodGet, "/overwrites/state", nil, nil)
	if err != nil {
		return err
	}
	if string(got) != string(last) {
		return fmt.Errorf("after cleaning, the object has %x, want %x", got, last)
	}
	printRow(fmt.Sprintf("room after %d overwrites of %d bytes / after cleaning", b.overwrites, size), "20 MiB after cleaning",
		fmt.Sprintf("%d / %d MiB", before.room/mib, after.room/mib))
	printRow("a month costs then", "accordingly", fmt.Sprintf("%.6f / %.6f WAL", float64(before.month)/ledger.FrostPerWAL, float64(after.month)/ledger.FrostPerWAL))
	return nil
}

// measureRestic backs up new data in each round, and prunes the old.
func (b *bench) measureRestic(ctx context.Context) error {
	const (
		liveBytes = 15 * mib
		retention = time.Second
		rest      = 15 * time.Second // in which the gateway applies the retention
	)
	restic, err := exec.LookPath("restic")
	if err != nil {
		printRow("restic with prune", "1.5 ×", "skipped: there is no restic")
		return nil // it is not necessary
	}
	params, err := shard.NewParams(b.net.Card().Shards)
	if err != nil {
		return err
	}
	dir := filepath.Join(b.work, "restic")
	g, err := b.start(ctx, dir, "--keep", retention.String())
	if err != nil {
		return err
	}
	defer g.kill() //nolint:errcheck // it is of no more use
	run := func(commands ...[]string) error {
		for _, args := range commands {
			cmd := exec.CommandContext(ctx, restic, args...)
			cmd.Env = append(os.Environ(), "RESTIC_REPOSITORY=s3:"+g.url+"/restic", "RESTIC_PASSWORD=secret", "RESTIC_CACHE_DIR="+filepath.Join(dir, "restic-cache"),
				"AWS_ACCESS_KEY_ID="+g.id, "AWS_SECRET_ACCESS_KEY="+g.secret)
			if said, err := cmd.CombinedOutput(); err != nil {
				return fmt.Errorf("restic %s: %w: %s", args[0], err, said)
			}
		}
		return nil
	}
	if err := run([]string{"init"}); err != nil {
		return err
	}
	data := filepath.Join(b.work, "backed-up")
	var worst float64
	var last roomReport
	for round := range b.restic {
		if err := os.WriteFile(data, randomBytes(uint64(round)+3e9, liveBytes), 0o600); err != nil {
			return err
		}
		if err := run([]string{"backup", data}, []string{"forget", "--keep-last", "1", "--prune"}); err != nil {
			return err
		}
		time.Sleep(rest)
		if last, err = b.readRoom(ctx, "restic"); err != nil {
			return err
		}
		least, err := params.EncodedSize(uint64(last.files))
		if err != nil {
			return err
		}
		worst = max(worst, float64(last.room)/float64(least))
		fmt.Fprintf(os.Stderr, "bench: restic, round %d: %d MiB of files, %d MiB of room, %d MiB as one blob\n", round+1, last.files/mib, last.room/mib, least/mib)
	}
	if err := run([]string{"check", "--read-data"}); err != nil {
		return err
	}
	printRow(fmt.Sprintf("restic replaces %d MiB and prunes, %d rounds, `--keep %v`: most room %v after a round, against its objects as one blob", liveBytes/mib, b.restic, retention, rest),
		"1.5 ×", fmt.Sprintf("%.2f ×, in the end %d MiB", worst, last.room/mib))
	return nil
}
