package s3

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/scripts/bench/usage"
)

const (
	objectsPerChange = 10
	agedSize         = 100 // bytes of an object
	timedPuts        = 300
)

// measureAge compares a bucket that has a long history with an empty one.
func (b *bench) measureAge(ctx context.Context) error {
	if err := b.fillBucket(ctx, "aged"); err != nil {
		return err
	}
	objects := b.changes * objectsPerChange
	began := time.Now()
	g, err := b.start(ctx, filepath.Join(b.work, "aged"))
	if err != nil {
		return err
	}
	defer g.kill() //nolint:errcheck // it is of no more use
	listed, err := g.list(ctx, "aged")
	if err != nil {
		return err
	}
	if len(listed) != objects {
		return fmt.Errorf("a new gateway lists %d objects, want %d", len(listed), objects)
	}
	printRow(fmt.Sprintf("%d objects from %d changes: a new gateway starts and lists them", objects, b.changes), "10 s", seconds(time.Since(began)))
	aged, err := g.timePuts(ctx, "aged")
	if err != nil {
		return err
	}
	other, err := b.start(ctx, filepath.Join(b.work, "young"))
	if err != nil {
		return err
	}
	defer other.kill() //nolint:errcheck // it is of no more use
	if _, err := other.send(ctx, http.MethodPut, "/young", nil, nil); err != nil {
		return err
	}
	young, err := other.timePuts(ctx, "young")
	if err != nil {
		return err
	}
	printRow(fmt.Sprintf("the gateway's processor time for a PUT into it / into a new bucket, mean of %d", timedPuts), "1.5 ×",
		fmt.Sprintf("%.1f / %.1f ms, %.2f ×", aged.Seconds()*1000, young.Seconds()*1000, aged.Seconds()/young.Seconds()))
	return nil
}

// fillBucket makes a bucket, and stores each change in a blob of its own.
func (b *bench) fillBucket(ctx context.Context, name string) error {
	x, err := bucket.Create(ctx, b.net.Client(), name, bucket.CreateOptions{Epochs: 2}, bucket.Config{})
	if err != nil {
		return err
	}
	began := time.Now()
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(writers)
	for change := 0; change < b.changes && ctx.Err() == nil; change++ {
		if change%1000 == 0 {
			fmt.Fprintf(os.Stderr, "bench: %d changes after %v\n", change, time.Since(began).Round(time.Second))
		}
		uploads := make([]bucket.Upload, objectsPerChange)
		for i := range uploads {
			number := i*b.changes + change
			data := randomBytes(uint64(number)+4e9, agedSize)
			uploads[i] = bucket.Upload{
				Entry: tree.Entry{Path: fmt.Sprintf("folder-%03d/object-%06d", number/1000, number), Modified: began},
				Open:  func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(data)), nil },
			}
		}
		group.Go(func() error {
			_, err := x.PutTogether(ctx, uploads, nil)
			return err
		})
	}
	return group.Wait()
}

// timePuts stores objects one after the other, and returns the gateway's processor time for one.
func (g *gateway) timePuts(ctx context.Context, name string) (time.Duration, error) {
	before, err := usage.ProcessorTimeOf(g.process.Process.Pid)
	if err != nil {
		return 0, err
	}
	for i := range timedPuts {
		if _, err := g.send(ctx, http.MethodPut, fmt.Sprintf("/%s/timed-%d", name, i), randomBytes(uint64(i)+6e9, agedSize), nil); err != nil {
			return 0, err
		}
	}
	after, err := usage.ProcessorTimeOf(g.process.Process.Pid)
	return (after - before) / timedPuts, err
}
