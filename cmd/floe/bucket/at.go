package bucket

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sort"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
)

// atFlag is --at, which selects an earlier state of a bucket.
type atFlag struct {
	cmd    *cobra.Command
	text   string    // "": the flag was not given
	height uint64    // 0: it is a time
	moment time.Time // changes up to and including it count
}

func (f *atFlag) addFlag(cmd *cobra.Command) {
	f.cmd = cmd
	cmd.Flags().Var(f, "at", `take the bucket as it was then: "2026-03-01 14:30", 2h or 3d ago, or a height from floe bucket log`)
}

func (f *atFlag) isSet() bool { return f.text != "" }

// Type names the flag's value in the help.
func (f *atFlag) Type() string { return "time" }

func (f *atFlag) String() string { return f.text }

// Set parses the flag's value.
func (f *atFlag) Set(text string) (err error) {
	f.text = text
	f.height, f.moment, err = parseAt(text, time.Now())
	return err
}

// parseAt returns the height or the moment that a text names. A time without a zone is in the zone of now.
func parseAt(text string, now time.Time) (uint64, time.Time, error) {
	if height, err := strconv.ParseUint(text, 10, 64); err == nil && height > 0 {
		return height, time.Time{}, nil
	}
	if ago, err := cli.ParsePeriod(text); err == nil && ago > 0 {
		return 0, now.Add(-ago), nil
	}
	for _, layout := range []string{time.DateOnly, time.DateTime, "2006-01-02 15:04", "2006-01-02T15:04", "2006-01-02T15:04:05", time.RFC3339} {
		moment, err := time.ParseInLocation(layout, text, now.Location())
		switch {
		case err != nil:
		case moment.After(now):
			return 0, time.Time{}, errors.New("that is in the future")
		case moment.Nanosecond() == 0: // a time from the log includes its change
			return 0, moment.Add(time.Second - 1), nil
		default:
			return 0, moment, nil
		}
	}
	return 0, time.Time{}, errors.New(`write a time such as "2026-03-01 14:30", how long ago such as 2h or 3d, or a height from floe bucket log`)
}

// treeOf returns the files of a bucket as they were then, or as they are without the flag. It warns if some may be missing.
func (f *atFlag) treeOf(ctx context.Context, b *bucket.Bucket) (*tree.Tree, error) {
	now := b.Tree()
	if !f.isSet() {
		return now, nil
	}
	height, err := f.heightIn(ctx, b, now)
	if err != nil {
		return nil, err
	}
	return now.At(height), nil
}

// heightIn returns the height of the last change that counts. It warns if that is in doubt, or if files may be missing there.
func (f *atFlag) heightIn(ctx context.Context, b *bucket.Bucket, now *tree.Tree) (uint64, error) {
	changes := changesAt(now, bucketPath{})
	count := slices.IndexFunc(changes, func(c loggedChange) bool { return c.Height == f.height }) + 1
	isCertain := true
	if f.height == 0 {
		count, isCertain = countUntil(changes, f.moment, func(height uint64) (time.Time, bool) { return blockTime(ctx, b, height) })
	}
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	if count == 0 {
		err := fmt.Errorf("bucket %s has no state at %s: %w", b.Name(), f.text, fs.ErrNotExist)
		return 0, cli.WithHint(err, "floe bucket log "+b.Name()+" shows the times and heights that it has")
	}
	height := changes[count-1].Height
	if !isCertain {
		f.cmd.PrintErrf("the ledger does not tell the times of such changes, so the writers' clocks have chosen height %d; floe bucket log shows the others\n", height)
	}
	if height < now.Cleaned() {
		f.cmd.PrintErrf("bucket %s was cleaned: files that were replaced or removed up to height %d may be missing at height %d\n", b.Name(), now.Cleaned(), height)
	}
	return height, nil
}

// blockTime returns when the ledger made the block of a height. It returns false if no peer proves that: peers keep only
// recent headers.
func blockTime(ctx context.Context, b *bucket.Bucket, height uint64) (time.Time, bool) {
	h, err := b.Session().Ledger.Header(ctx, height+1) // a header has the time of the votes for the block before it
	return h.Time, err == nil
}

// countUntil returns how many of the changes, which are in order, were made until a moment, and whether the ledger proves
// that. No writer can falsify the ledger's times, so their clocks decide only among the changes for which it has none.
func countUntil(changes []loggedChange, moment time.Time, timeOf func(height uint64) (time.Time, bool)) (count int, isCertain bool) {
	earlier := 0 // so many are proven not to be later
	notLater := sort.Search(len(changes), func(i int) bool {
		made, ok := timeOf(changes[i].Height)
		if ok && !made.After(moment) {
			earlier = i + 1
		}
		return ok && made.After(moment)
	})
	return earlier + countByClocks(changes[earlier:notLater], moment), earlier == notLater
}

// countByClocks returns the count that contradicts the fewest of the writers' clocks. Of several it takes the lowest: a state
// that is too early lacks some work, but one that is too late has the damage.
func countByClocks(changes []loggedChange, moment time.Time) (count int) {
	lead, best := 0, 0
	for i, c := range changes {
		if c.Written.After(moment) {
			lead--
			continue
		}
		lead++
		if lead > best {
			best, count = lead, i+1
		}
	}
	return count
}
