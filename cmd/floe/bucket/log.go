package bucket

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/internal/heartbeat"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
)

// loggedChange is what one block of the ledger has changed in a bucket.
type loggedChange struct {
	Height  uint64    `json:"height"`
	Time    time.Time `json:"time,omitzero"` // by the ledger; zero: not known
	Written time.Time `json:"written"`       // by the writer's clock
	Stored  int       `json:"stored"`        // files and links
	Removed int       `json:"removed"`
	Folders int       `json:"folders"` // made, changed or removed
	First   string    `json:"firstPath"`
}

func newLogCommand(a *cli.App) *cobra.Command {
	var net connect.Flags
	var limit uint
	cmd := &cobra.Command{
		Use:   "log BUCKET[:PATH]",
		Short: "list the changes of a bucket",
		Long: `log prints when files were stored and removed, the latest change first. --at of
floe ls, cat, cp, sync and bucket rollback takes the height of a change, and means
the bucket just after it.

The times are the ledger's. One with a question mark is by the clock of the writer,
because peers no longer have that block.

Examples:
  floe bucket log photos
  floe bucket log photos:2026 --limit 0` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitWrongNetwork),
		Args: cli.ExactArgs(1, "a bucket, or a place in one"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withOpenBucket(cmd.Context(), a, &net, withColon(args[0]), func(ctx context.Context, b *bucket.Bucket, p bucketPath) error {
				return printLog(ctx, a, b, p, limit)
			})
		},
	}
	cmd.Flags().UintVarP(&limit, "limit", "n", 20, "print at most so many changes; 0: all")
	net.AddFlags(cmd, true)
	return cmd
}

// withColon turns BUCKET into BUCKET:, and leaves BUCKET:PATH as it is.
func withColon(text string) string {
	if strings.Contains(text, ":") {
		return text
	}
	return text + ":"
}

// prefix returns how the paths in the folder begin.
func (p bucketPath) prefix() string { return p.joinName("") }

// covers reports whether a path is the place, or is in it.
func (p bucketPath) covers(path string) bool {
	return path == p.path && !p.folder || strings.HasPrefix(path, p.prefix())
}

// changesAt returns the changes of a place that are still known, the latest last.
func changesAt(t *tree.Tree, p bucketPath) []loggedChange {
	byHeight := map[uint64]loggedChange{}
	for v := range t.AllVersions() {
		if !p.covers(v.Path) {
			continue
		}
		c := byHeight[v.Height]
		c.Height = v.Height
		if v.Written.After(c.Written) {
			c.Written = v.Written
		}
		switch {
		case strings.HasSuffix(v.Path, "/"):
			c.Folders++
		case v.Kind == tree.Removed:
			c.Removed++
		default:
			c.Stored++
		}
		if c.First == "" || strings.HasSuffix(c.First, "/") && !strings.HasSuffix(v.Path, "/") { // a file says more than a folder
			c.First = v.Path
		}
		byHeight[v.Height] = c
	}
	return slices.SortedFunc(maps.Values(byHeight), func(x, y loggedChange) int { return cmp.Compare(x.Height, y.Height) })
}

func printLog(ctx context.Context, a *cli.App, b *bucket.Bucket, p bucketPath, limit uint) error {
	now := b.Tree()
	all := changesAt(now, p)
	if len(all) == 0 && p.path != "" {
		return fmt.Errorf("%v: %w", p, fs.ErrNotExist)
	}
	slices.Reverse(all)
	shown := append([]loggedChange{}, all...)
	if limit > 0 && limit < uint(len(all)) {
		shown = shown[:limit]
	}
	for i := range shown {
		made, ok := blockTime(ctx, b, shown[i].Height)
		if !ok {
			break // peers have no older one either
		}
		shown[i].Time = made
		heartbeat.Beat()
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if a.JSON {
		return a.PrintJSON(struct {
			Changes []loggedChange `json:"changes"`
			Earlier int            `json:"earlier"`       // changes beyond the limit
			Cleaned uint64         `json:"cleanedHeight"` // states below it may lack files
		}{shown, len(all) - len(shown), now.Cleaned()})
	}
	w := tabwriter.NewWriter(a.Out, 0, 0, 2, ' ', 0)
	cli.WriteRow(w, "HEIGHT", "TIME", "STORED", "REMOVED", "FOLDERS", "FIRST PATH")
	for _, c := range shown {
		cli.WriteRow(w, c.Height, c.formatTime(), c.Stored, c.Removed, c.Folders, cli.QuoteUnprintable(c.First))
	}
	if err := w.Flush(); err != nil {
		return err
	}
	if len(shown) < len(all) {
		a.PrintNotice("and %s; --limit 0 prints all", cli.FormatCount(len(all)-len(shown), "earlier change"))
	}
	if now.Cleaned() > 0 {
		a.PrintNotice("the bucket was cleaned: before height %d, changes and files may be missing", now.Cleaned())
	}
	return nil
}

func (c loggedChange) formatTime() string {
	if c.Time.IsZero() {
		return c.Written.Format(time.DateTime) + "?"
	}
	return c.Time.Local().Format(time.DateTime)
}

// deletedFrom returns a tree of the removed files, links and folders, each as it was last.
func deletedFrom(t *tree.Tree) *tree.Tree {
	var last []tree.Entry
	path, isWanted := "", false
	for v := range t.AllVersions() {
		if v.Path != path {
			path, isWanted = v.Path, v.Kind == tree.Removed
		}
		if isWanted && v.Kind != tree.Removed {
			last, isWanted = append(last, v.Entry), false
		}
	}
	return tree.New([]tree.Record{{Changes: tree.Changes{Entries: last}}})
}
