package bucket

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
)

// rollbackReport is what --json prints after a rollback.
type rollbackReport struct {
	Height     uint64   `json:"height"`     // of the state that is back
	UndoHeight uint64   `json:"undoHeight"` // of the state before the rollback
	Restored   int      `json:"restored"`   // files, links and folders
	Removed    int      `json:"removed"`
	Lost       []string `json:"lost"`     // files that stay as they are, because their state of then was cleaned away
	Complete   bool     `json:"complete"` // cleaning has taken nothing of that state
	Cost       uint64   `json:"cost"`     // FROST
	DryRun     bool     `json:"dryRun"`
}

func newRollbackCommand(a *cli.App) *cobra.Command {
	var net connect.Flags
	var at atFlag
	var dry bool
	cmd := &cobra.Command{
		Use:   "rollback BUCKET[:PATH] --at TIME",
		Short: "make a bucket, or a folder in it, as it was before",
		Long: `rollback brings back the files, links and folders that were there at a time, and
removes those that have come since. It is a change like any other: what it replaces
stays as an earlier version, and it prints the command that undoes it.

What floe bucket clean has deleted cannot come back. rollback then restores the
rest, says what it could not, and exits with 1.

Examples:
  floe bucket rollback photos --at 1d --dry-run
  floe bucket rollback photos:2026 --at "2026-03-01 14:30"` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitFunds, cli.ExitWrongNetwork, cli.ExitRefused),
		Args: cli.ExactArgs(1, "a bucket, or a place in one"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !at.isSet() {
				return cli.WrongUsage(errors.New("rollback needs --at"), "such as --at 1d; floe bucket log shows the times and heights of changes")
			}
			return withOpenBucket(cmd.Context(), a, &net, withColon(args[0]), func(ctx context.Context, b *bucket.Bucket, p bucketPath) error {
				now := b.Tree()
				height, err := at.heightIn(ctx, b, now)
				if err != nil {
					return err
				}
				return rollBack(ctx, a, b, now, p, height, dry)
			})
		},
	}
	at.addFlag(cmd)
	cmd.Flags().BoolVar(&dry, "dry-run", false, "say what would be done, and do nothing")
	net.AddFlags(cmd, true)
	return cmd
}

// rollbackPlan is what makes a place as it was.
type rollbackPlan struct {
	restore []tree.Version
	remove  []string
	lost    []string // see rollbackReport
}

// planRollback compares a place with what it was at a height.
func planRollback(now *tree.Tree, p bucketPath, height uint64) (plan rollbackPlan) {
	then := now.At(height)
	wanted := map[string]tree.Version{}
	for _, v := range entriesAt(then, p) {
		wanted[v.Path] = v
	}
	isSame := map[string]bool{}
	for _, v := range entriesAt(now, p) {
		old, wasThere := wanted[v.Path]
		switch {
		case wasThere:
			isSame[v.Path] = old.Equal(&v.Entry)
		case isKnownAt(now, v.Path, height):
			plan.remove = append(plan.remove, v.Path)
		case v.Kind != tree.Folder:
			plan.lost = append(plan.lost, v.Path)
		}
	}
	for _, v := range entriesAt(then, p) {
		_, hasContent := now.Stored(v.Hash, v.Size)
		switch {
		case isSame[v.Path]:
		case v.Kind == tree.File && !hasContent:
			plan.lost = append(plan.lost, v.Path)
		default:
			plan.restore = append(plan.restore, v)
		}
	}
	return plan
}

// isKnownAt reports whether a tree tells what a present path was at a height. A file whose earlier versions were cleaned away
// only looks new.
func isKnownAt(now *tree.Tree, path string, height uint64) bool {
	versions := now.Versions(path)
	first := versions[len(versions)-1].Height
	return first <= height || first > now.Cleaned()
}

// entriesAt returns the files, links and folders at a place.
func entriesAt(t *tree.Tree, p bucketPath) (all []tree.Version) {
	if v, ok := t.Lookup(p.path); ok && !p.folder {
		all = append(all, v)
	}
	for v := range t.Folders(p.prefix()) {
		all = append(all, v)
	}
	for v := range t.WithPrefix(p.prefix()) {
		all = append(all, v)
	}
	return all
}

func (plan rollbackPlan) uploads(ctx context.Context, b *bucket.Bucket) (all []bucket.Upload) {
	for _, v := range plan.restore {
		open := func() (io.ReadCloser, error) { // only where cleaning has no guard, and may be deleting the content
			c, err := b.Content(ctx, v)
			if err != nil {
				return nil, err
			}
			return c.Reader(ctx), nil
		}
		all = append(all, bucket.Upload{Entry: v.Entry, Hashed: true, Open: open})
	}
	for _, path := range plan.remove {
		all = append(all, bucket.Upload{Entry: tree.Entry{Path: path, Kind: tree.Removed}})
	}
	return all
}

func rollBack(ctx context.Context, a *cli.App, b *bucket.Bucket, now *tree.Tree, p bucketPath, height uint64, dry bool) error {
	if len(changesAt(now, p)) == 0 {
		return cli.WithHint(fmt.Errorf("%v: %w", p, fs.ErrNotExist), "floe ls "+p.bucket+": --at TIME shows what there was")
	}
	plan := planRollback(now, p, height)
	var r *bucket.Result
	var err error
	if dry {
		r, err = b.Cost(ctx, plan.uploads(ctx, b))
	} else {
		r, err = b.PutTogether(ctx, plan.uploads(ctx, b), nil)
	}
	if err != nil {
		return err
	}
	changes := changesAt(now, bucketPath{})
	report := rollbackReport{
		Height: height, UndoHeight: changes[len(changes)-1].Height, Restored: len(plan.restore), Removed: len(plan.remove),
		Lost: append([]string{}, plan.lost...), Complete: height >= now.Cleaned() && len(plan.lost) == 0, Cost: r.Cost, DryRun: dry,
	}
	if a.JSON {
		err = a.PrintJSON(report)
	} else {
		tellRollback(a, p, plan, report)
	}
	if err == nil && !report.Complete {
		return cli.ExitWith(cli.ExitError)
	}
	return err
}

func tellRollback(a *cli.App, p bucketPath, plan rollbackPlan, r rollbackReport) {
	for _, path := range plan.lost {
		a.PrintNotice("left as it is: %s: what it was then, if anything, was cleaned away", cli.QuoteUnprintable(path))
	}
	if r.DryRun {
		for _, v := range plan.restore {
			a.PrintNotice("would restore %s", cli.QuoteUnprintable(v.Path))
		}
		for _, path := range plan.remove {
			a.PrintNotice("would remove %s", cli.QuoteUnprintable(path))
		}
		a.PrintNotice("%d to restore as at height %d, %d to remove: that costs %s; nothing was done", r.Restored, r.Height, r.Removed, cli.FormatAmount(r.Cost))
		return
	}
	a.PrintNotice("%v: %d restored as at height %d, %d removed, for %s", p, r.Restored, r.Height, r.Removed, cli.FormatAmount(r.Cost))
	if r.Restored+r.Removed == 0 {
		return
	}
	place := p.String()
	if p.folder {
		place = p.bucket + ":" + p.prefix()
	}
	a.PrintNotice("to undo that: floe bucket rollback %s --at %d", quoteForShell(place), r.UndoHeight)
}

// quoteForShell returns a text as one word of a command.
func quoteForShell(text string) string {
	if !strings.ContainsAny(text, " \t\n!\"#$&'()*;<>?[\\]^`{|}~") {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
