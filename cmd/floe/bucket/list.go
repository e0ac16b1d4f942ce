package bucket

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
)

// bucketReport is what --json prints of a bucket.
type bucketReport struct {
	Name    string             `json:"name"`
	Owner   string             `json:"owner"`
	Pool    committee.ObjectID `json:"pool"`
	Public  bool               `json:"public"`
	Readers []string           `json:"readers"` // age recipients besides the owner's
	Size    uint64             `json:"size"`    // paid room in encoded bytes
	Used    uint64             `json:"used"`    // the part of Size that is in use
	End     committee.Epoch    `json:"endEpoch"`

	Until     committee.Epoch `json:"lastsUntilEpoch"`           // once the balance is used up
	Balance   uint64          `json:"balance"`                   // FROST from which the network extends the bucket
	Month     uint64          `json:"monthCost"`                 // FROST
	MostPrice uint64          `json:"mostPrice,omitempty"`       // FROST per unit and epoch
	Monthly   uint64          `json:"monthly"`                   // FROST that a month may cost while it is renewed from the account; 0: it is not
	Obstacle  string          `json:"renewalObstacle,omitempty"` // why that is not possible now
	EndsSoon  bool            `json:"endsSoon"`

	Standing  string       `json:"standing"`  // signed, unsigned or unconfirmed
	Contested bool         `json:"contested"` // another bucket claims the name
	Keep      string       `json:"keep"`      // for how long earlier versions stay
	Files     *filesReport `json:"files"`     // null: they could not be read
}

// filesReport says how much is in a bucket.
type filesReport struct {
	Count   int   `json:"count"`
	Bytes   int64 `json:"bytes"`
	Earlier int64 `json:"earlierBytes"` // of contents that only earlier versions have
}

// countFiles returns how much is in a bucket, or nil if that cannot be found out now.
func countFiles(ctx context.Context, a *cli.App, b *bucket.Bucket) *filesReport {
	if err := b.Refresh(ctx); err != nil {
		a.PrintNotice("the files of bucket %s cannot be counted: %v", b.Name(), err)
		return nil
	}
	files := b.Tree()
	return &filesReport{files.Len(), files.Usage().Files, files.Usage().Earlier}
}

// otherBuckets are buckets of an account that it cannot use by their names.
type otherBuckets struct {
	Ended      []*bucket.EndedError `json:"ended,omitempty"`
	HandedOver []handedOverReport   `json:"handedOver,omitempty"`
}

func printBuckets(ctx context.Context, a *cli.App, s *client.Session, all []*bucket.Bucket) error {
	return printBucketsAndOthers(ctx, a, s, all, otherBuckets{})
}

func printBucketsAndOthers(ctx context.Context, a *cli.App, s *client.Session, all []*bucket.Bucket, others otherBuckets) error {
	reports := make([]bucketReport, len(all))
	for i, b := range all {
		pool := b.Pool()
		life, err := b.Life(ctx)
		if err != nil {
			return err
		}
		reports[i] = bucketReport{
			b.Name(), pool.Owner.String(), pool.ID, b.Public(), append([]string{}, b.Readers()...), pool.Size, pool.Used, pool.End,
			life.Until, life.Balance, life.Month, life.MostPrice, life.Monthly, life.Obstacle, life.EndsSoon,
			b.Standing().String(), b.Contested(), formatRetention(b.Retention()), countFiles(ctx, a, b),
		}
	}
	if a.JSON {
		return a.PrintJSON(struct {
			Buckets []bucketReport `json:"buckets"`
			otherBuckets
		}{reports, others})
	}
	for _, e := range others.Ended {
		a.PrintNotice("%v", e)
	}
	for _, h := range others.HandedOver {
		a.PrintNotice("another account has handed over a bucket that it calls %s; if you want it: floe bucket adopt %v", h.Name, h.Pool)
	}
	for _, r := range reports {
		if r.Contested {
			a.PrintNotice("several buckets are called %s; if this one is the right one: floe bucket adopt %v; if that is refused, add --name OTHER", r.Name, r.Pool)
		}
	}
	if len(all) == 0 {
		a.PrintNotice("no buckets; floe bucket create NAME makes one")
		return nil
	}
	dates, err := connect.FetchCalendar(ctx, s)
	if err != nil {
		return err
	}
	w := tabwriter.NewWriter(a.Out, 0, 0, 2, ' ', 0)
	cli.WriteRow(w, "BUCKET", "READERS", "USED", "A MONTH", "BALANCE", "UNTIL", "RENEWAL", "FILES", "EARLIER")
	for _, r := range reports {
		readers := "you"
		switch {
		case r.Public:
			readers = "everybody"
		case len(r.Readers) > 0:
			readers = fmt.Sprintf("you and %d", len(r.Readers))
		}
		files, earlier := "?", "?"
		if r.Files != nil {
			files, earlier = cli.FormatSize(uint64(r.Files.Bytes)), cli.FormatSize(uint64(r.Files.Earlier))
		}
		cli.WriteRow(w, r.Name, readers, cli.FormatSize(r.Used), cli.FormatWAL(r.Month)+" WAL", cli.FormatWAL(r.Balance)+" WAL", dates.FormatEpoch(r.Until), formatRenewal(r.Monthly, r.Obstacle), files, earlier)
	}
	return w.Flush()
}

// listedFile is what --json prints of a file in a bucket.
type listedFile struct {
	Path       string    `json:"path"`
	Kind       string    `json:"kind"` // file, link or folder
	Size       int64     `json:"size"`
	Modified   time.Time `json:"modified,omitzero"`
	Executable bool      `json:"executable,omitempty"`
	Type       string    `json:"type,omitempty"`
	Target     string    `json:"target,omitempty"` // of a link
	SHA256     string    `json:"sha256,omitempty"`
}

func toListed(v tree.Version) listedFile {
	f := listedFile{Path: v.Path, Kind: "file", Size: v.Size, Modified: v.Modified, Executable: v.Executable, Type: v.Type, Target: v.Target}
	if v.Kind == tree.Link {
		f.Kind = "link"
	} else {
		f.SHA256 = fmt.Sprintf("%x", v.Hash)
	}
	return f
}

func newLsCommand(a *cli.App) *cobra.Command {
	var net connect.Flags
	var long, deep, deleted bool
	var at atFlag
	cmd := &cobra.Command{
		Use:   "ls [BUCKET:[PATH]]",
		Short: "list buckets, or the files in one",
		Long: `ls prints the names of your buckets, or of the files and folders in a bucket.
-R prints all files below, and the empty folders. --deleted prints instead what was
removed or moved away and can still be brought back: see floe bucket rollback.

Examples:
  floe ls
  floe ls -l photos:2026
  floe ls -R --deleted photos:
  floe ls --at 2d photos:
  floe ls -R photos: --json` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitWrongNetwork),
		Args: cli.MaxArgs(1, "a place in a bucket"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 && (deep || deleted || at.isSet()) {
				return cli.WrongUsage(errors.New("-R, --deleted and --at are about the files of a bucket"), "name one, such as photos:")
			}
			if len(args) == 0 {
				return net.WithSession(cmd.Context(), a, true, func(ctx context.Context, s *client.Session) error {
					cfg, err := connect.BucketConfig(a, &net, "")
					if err != nil {
						return err
					}
					all, err := bucket.List(ctx, s, cfg)
					if err != nil {
						return err
					}
					if a.JSON || long || len(all) == 0 {
						return printBuckets(ctx, a, s, all)
					}
					for _, b := range all {
						if _, err := fmt.Fprintln(a.Out, b.Name()+":"); err != nil {
							return err
						}
					}
					return nil
				})
			}
			text := args[0]
			if !strings.Contains(text, ":") && bucket.CheckName(text) == nil {
				text += ":"
			}
			p, err := parseBucketPath(text)
			if err != nil {
				return err
			}
			return net.WithSession(cmd.Context(), a, true, func(ctx context.Context, s *client.Session) error {
				b, err := openBucket(ctx, a, &net, s, p)
				if err != nil {
					return err
				}
				files, err := at.treeOf(ctx, b)
				if err != nil {
					return err
				}
				list := filesAt
				if deleted {
					list = deletedAt
				}
				found, err := list(files, p.findIn(b), deep)
				if err != nil {
					return err
				}
				return printFiles(a, found, long)
			})
		},
	}
	cmd.Flags().BoolVarP(&long, "long", "l", false, "print sizes and times, too")
	cmd.Flags().BoolVarP(&deep, "recursive", "R", false, "print the files in folders, too")
	cmd.Flags().BoolVar(&deleted, "deleted", false, "print what was removed, as it was last")
	at.addFlag(cmd)
	net.AddFlags(cmd, true)
	return cmd
}

// filesAt returns the file at a place, or the contents of the folder there.
func filesAt(t *tree.Tree, p bucketPath, deep bool) ([]listedFile, error) {
	if v, ok := t.Lookup(p.path); ok && !p.folder && !t.HasFolder(p.path) {
		return []listedFile{toListed(v)}, nil
	}
	children, ok := t.Children(p.path)
	if !ok {
		return nil, cli.WithHint(fmt.Errorf("%v: %w", p, fs.ErrNotExist), "floe ls "+p.bucket+": shows what there is")
	}
	found := []listedFile{}
	if deep {
		for v := range t.WithPrefix(p.prefix()) {
			found = append(found, toListed(v))
		}
		for v := range t.Folders(p.prefix()) {
			if v.Path != p.path+"/" && isEmptyFolder(t, v.Path) {
				found = append(found, listedFile{Path: strings.TrimSuffix(v.Path, "/"), Kind: "folder"})
			}
		}
		slices.SortStableFunc(found, func(x, y listedFile) int { return strings.Compare(x.Path, y.Path) })
		return found, nil
	}
	for _, c := range children {
		if c.Folder {
			found = append(found, listedFile{Path: p.joinName(c.Name), Kind: "folder"})
		} else {
			found = append(found, toListed(c.Version))
		}
	}
	return found, nil
}

// isEmptyFolder reports whether nothing is below a path, which ends with a slash.
func isEmptyFolder(t *tree.Tree, path string) bool {
	for range t.WithPrefix(path) {
		return false
	}
	for v := range t.Folders(path) {
		if v.Path != path {
			return false
		}
	}
	return true
}

// deletedAt is filesAt for what was removed.
func deletedAt(t *tree.Tree, p bucketPath, deep bool) ([]listedFile, error) {
	found, err := filesAt(deletedFrom(t), p, deep)
	if err != nil && len(entriesAt(t, p)) > 0 {
		return []listedFile{}, nil // the place is there, and has lost nothing
	}
	return found, err
}

func printFiles(a *cli.App, found []listedFile, long bool) error {
	if a.JSON {
		return a.PrintJSON(struct {
			Files []listedFile `json:"files"`
		}{found})
	}
	w := tabwriter.NewWriter(a.Out, 0, 0, 2, ' ', 0)
	short := bufio.NewWriter(a.Out)
	for _, f := range found {
		name := cli.QuoteUnprintable(f.Path)
		switch f.Kind {
		case "folder":
			name += "/"
		case "link":
			name += " -> " + cli.QuoteUnprintable(f.Target)
		}
		if !long {
			if _, err := fmt.Fprintln(short, name); err != nil {
				return err
			}
			continue
		}
		if f.Kind == "folder" {
			cli.WriteRow(w, "", "", name)
		} else {
			cli.WriteRow(w, cli.FormatSize(uint64(f.Size)), f.Modified.Format(time.DateTime), name)
		}
	}
	return errors.Join(short.Flush(), w.Flush())
}

func newVersionsCommand(a *cli.App) *cobra.Command {
	var net connect.Flags
	cmd := &cobra.Command{
		Use:   "versions BUCKET:PATH",
		Short: "list what a file in a bucket was before",
		Long: `versions prints the versions of a file that can still be read, the latest first,
each with its number for floe cat --version and floe cp --version. floe bucket
clean deletes the earlier ones.

Examples:
  floe versions photos:notes.txt
  floe cat --version 2 photos:notes.txt` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitWrongNetwork),
		Args: cli.ExactArgs(1, "a file in a bucket"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withOpenBucket(cmd.Context(), a, &net, args[0], func(_ context.Context, b *bucket.Bucket, p bucketPath) error {
				return printVersions(a, p, b.Pool().ID, b.Tree().Versions(p.path))
			})
		},
	}
	net.AddFlags(cmd, true)
	return cmd
}

// listedVersion is what --json prints of a version of a file.
type listedVersion struct {
	Version int       `json:"version"` // 1 is the latest
	Written time.Time `json:"written"`
	Removed bool      `json:"removed"`
	ID      string    `json:"id"`               // never changes
	Height  uint64    `json:"height"`           // at which the ledger certified it
	Writer  string    `json:"writer,omitempty"` // the account that has signed it
	listedFile
}

func printVersions(a *cli.App, p bucketPath, pool committee.ObjectID, versions []tree.Version) error {
	if len(versions) == 0 {
		return fmt.Errorf("%v: %w", p, fs.ErrNotExist)
	}
	listed := make([]listedVersion, len(versions))
	for i, v := range versions {
		listed[i] = listedVersion{i + 1, v.Written, v.Kind == tree.Removed, fmt.Sprintf("%x", v.ID()), v.Height, "", toListed(v)}
		if v.Verify(pool) {
			listed[i].Writer = ledger.AddressOf(v.Writer[:]).String()
		}
	}
	if a.JSON {
		return a.PrintJSON(struct {
			Versions []listedVersion `json:"versions"`
		}{listed})
	}
	w := tabwriter.NewWriter(a.Out, 0, 0, 2, ' ', 0)
	cli.WriteRow(w, "VERSION", "WRITTEN", "SIZE")
	for _, v := range listed {
		what := cli.FormatSize(uint64(v.Size))
		if v.Removed {
			what = "removed"
		}
		cli.WriteRow(w, v.Version, v.Written.Format(time.DateTime), what)
	}
	return w.Flush()
}

// versionOf returns a version of a file by its number. 1 is the latest.
func versionOf(b *bucket.Bucket, p bucketPath, number int) (tree.Version, error) {
	if number <= 1 {
		if v, ok := b.Tree().Lookup(p.path); ok {
			return v, nil
		}
		return tree.Version{}, cli.WithHint(fmt.Errorf("%v: %w", p, fs.ErrNotExist), "floe versions shows whether it was there before")
	}
	versions := b.Tree().Versions(p.path)
	if number > len(versions) {
		return tree.Version{}, cli.WithHint(fmt.Errorf("%v has %s: %w", p, cli.FormatCount(len(versions), "version"), fs.ErrNotExist), "floe versions lists them")
	}
	if v := versions[number-1]; v.Kind != tree.Removed {
		return v, nil
	}
	return tree.Version{}, cli.WithHint(errors.New("that version says that the file was removed"), "take the one before it")
}
