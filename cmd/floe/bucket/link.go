package bucket

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/share"
	"github.com/floe-storage/floe/node/site"
)

// shareOptions are the flags of floe share.
type shareOptions struct {
	net     connect.Flags
	gateway gatewayFlag
	until   string
	last    time.Time // the last day; zero: as long as the file is there
	policy  string    // whose readers can open it; "": whoever has the link
}

func newFileLinkCommand(a *cli.App) *cobra.Command {
	var o shareOptions
	cmd := &cobra.Command{
		Use:   "share PATH",
		Short: "make a link that opens one file in a browser",
		Long: `share prints a link to a file. Whoever has it can open the file in a browser,
without an account and without Floe. The browser decrypts the file: the key is in
the link, after the #, and is never sent. It opens this file and no other.

PATH is a file in a bucket. The link then works until the file is removed and
cleaned. For that, a small file gets a copy in a blob of its own.
With --until it ends after that day: an encrypted copy is stored, and the network
keeps it no longer. So PATH can be a file on this machine, too.

With --policy the link does not have the key. The browser asks the nodes for it, and
gets it if the policy allows its account, or everybody. Otherwise the page says how to
let that account in, or how to pay for it. floe read opens the file, too.

Any gateway opens the link. Put its address in the place of the one that is
printed, or name it with --gateway.

Examples:
  floe share photos:2026/holiday.jpg
  floe share film.mp4 --until 2027-01-31` + cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitFunds, cli.ExitWrongNetwork, cli.ExitRefused),
		Args: cli.ExactArgs(1, "a file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.checkUntil(time.Now()); err != nil {
				return err
			}
			saveMemory(&o.net)
			if isBucketPath(args[0]) {
				return withOpenBucket(cmd.Context(), a, &o.net, args[0], func(ctx context.Context, b *bucket.Bucket, p bucketPath) error {
					return shareBucketFile(ctx, a, &o, b, p)
				})
			}
			return shareLocalFile(cmd.Context(), a, &o, args[0])
		},
	}
	cmd.Flags().StringVar(&o.until, "until", "", "the last day on which the link works, such as 2027-01-31")
	cmd.Flags().StringVar(&o.policy, "policy", "", "let only the readers of this policy open it; with --until")
	o.net.AddFlags(cmd, true)
	o.gateway.addFlag(cmd)
	return cmd
}

func (o *shareOptions) checkUntil(now time.Time) error {
	if o.until == "" {
		if o.policy != "" {
			return cli.WrongUsage(errors.New("--policy without --until"), "name the last day, such as --until 2027-01-31: an encrypted copy is stored until then")
		}
		return nil
	}
	var err error
	if o.last, err = time.Parse(time.DateOnly, o.until); err != nil {
		return cli.WrongUsage(fmt.Errorf("--until %q is no day", o.until), "such as 2027-01-31")
	}
	if !o.end().After(now) {
		return cli.WrongUsage(fmt.Errorf("--until %s is over", o.until), "name a day to come")
	}
	return nil
}

// end returns when the last day ends.
func (o *shareOptions) end() time.Time { return o.last.AddDate(0, 0, 1) }

// shareReport is what --json prints of a link.
type shareReport struct {
	URL   string `json:"url"`
	Until string `json:"until,omitempty"` // the last day
	Blob  string `json:"blob,omitempty"`  // the copy that was stored for the link
	Cost  uint64 `json:"cost"`            // FROST
}

func printLink(a *cli.App, r shareReport) error {
	if a.JSON {
		return a.PrintJSON(r)
	}
	if r.Blob != "" {
		a.PrintNotice("the link works until the end of %s, for %s; floe blob delete %s ends it earlier", r.Until, cli.FormatAmount(r.Cost), r.Blob)
	}
	_, err := fmt.Fprintln(a.Out, r.URL)
	return err
}

func shareBucketFile(ctx context.Context, a *cli.App, o *shareOptions, b *bucket.Bucket, p bucketPath) error {
	v, err := b.Follow(p.path)
	if err != nil {
		return cli.WithHint(err, "a link opens one file; floe ls "+b.Name()+": lists them")
	}
	if !o.last.IsZero() {
		content, err := b.Content(ctx, v)
		if err != nil {
			return err
		}
		in := content.Reader(ctx)
		defer in.Close() //nolint:errcheck // read only
		return shareCopy(ctx, a, o, b.Session(), in, content.Size(), v.Path)
	}
	gateway, err := o.gateway.resolveGateway(ctx, a, &o.net, b.Session())
	if err != nil {
		return err
	}
	if b.Public() { // everybody can read it as a part of the site
		u := gateway.JoinPath("site", site.Name{Pool: b.Pool().ID}.String(), v.Path)
		return printLink(a, shareReport{URL: u.String()})
	}
	stored, err := b.StoredFile(ctx, v)
	if errors.Is(err, bucket.ErrPacked) {
		return cli.WithHint(err, "--until DAY shares a copy of your own")
	}
	if err != nil {
		return err
	}
	text, err := share.Link{Gateway: gateway.String(), ID: stored.ID, Key: stored.Key, Name: v.Path}.Format()
	if err != nil {
		return err
	}
	return printLink(a, shareReport{URL: text, Cost: stored.Cost})
}

func shareLocalFile(ctx context.Context, a *cli.App, o *shareOptions, path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return cli.WithHint(err, "a file in a bucket is BUCKET:PATH, such as photos:2026/holiday.jpg")
	}
	if !info.Mode().IsRegular() {
		return cli.WrongUsage(fmt.Errorf("%s is no file", path), "a link opens one file")
	}
	if o.last.IsZero() {
		return cli.WrongUsage(errors.New("the file is not on the network, and nothing says how long to keep it there"), "name the last day, such as --until 2027-01-31")
	}
	return o.net.WithSession(ctx, a, true, func(ctx context.Context, s *client.Session) error {
		in, err := os.Open(path)
		if err != nil {
			return err
		}
		defer in.Close() //nolint:errcheck // read only
		return shareCopy(ctx, a, o, s, in, info.Size(), filepath.Base(path))
	})
}

// shareCopy stores an encrypted copy that ends with the link, and prints the link.
func shareCopy(ctx context.Context, a *cli.App, o *shareOptions, s *client.Session, in io.Reader, size int64, name string) error {
	known, err := s.Network(ctx)
	if err != nil {
		return err
	}
	gateway, err := o.gateway.resolveGateway(ctx, a, &o.net, s)
	if err != nil {
		return err
	}
	epochs, most := known.EpochsUntil(o.end()), known.Params.MaxEpochsAhead
	if epochs > uint64(most) {
		return cli.WrongUsage(fmt.Errorf("--until %s is too far away: storage is sold for %d epochs", o.until, most), "put the file into a bucket, and share it from there")
	}
	progress := a.NewProgress()
	opt := client.FileOptions{StoreOptions: client.StoreOptions{Epochs: uint32(epochs)}}
	if o.policy != "" {
		url, r, err := storeForReaders(ctx, a, s, o, namedContent{in, size, name}, gateway, opt)
		progress.End()
		if err != nil {
			return err
		}
		return printLink(a, shareReport{URL: url, Until: o.until, Blob: r.Blob.BlobID.String(), Cost: r.Cost})
	}
	stored, r, err := bucket.StoreForLink(ctx, s, in, size, opt)
	progress.End()
	if err != nil {
		return err
	}
	text, err := share.Link{Gateway: gateway.String(), ID: stored.ID, Key: stored.Key, Name: name, Until: o.last}.Format()
	if err != nil {
		return err
	}
	return printLink(a, shareReport{URL: text, Until: o.until, Blob: stored.ID, Cost: r.Cost})
}
