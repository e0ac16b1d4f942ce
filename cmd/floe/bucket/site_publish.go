package bucket

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/httpapi"
	"github.com/floe-storage/floe/node/site"
	"github.com/floe-storage/floe/node/site/publish"
)

// publishReport is what --json prints after a site has changed.
type publishReport struct {
	Bucket  string `json:"bucket"`
	Site    string `json:"site"`
	URL     string `json:"url"`
	Changed int    `json:"changed"` // files
	Removed int    `json:"removed"` // files
	Same    int    `json:"same"`    // files that were there
	Bytes   int64  `json:"bytes"`   // stored
	Cost    uint64 `json:"cost"`    // FROST

	End committee.Epoch `json:"endEpoch"`
}

func printPublished(a *cli.App, r *publish.Result, gateway *url.URL) error {
	name := site.Name{Pool: r.Bucket.Pool().ID}
	report := publishReport{r.Bucket.Name(), name.String(), siteURL(gateway, name), r.Changed, r.Removed, r.Same, r.Bytes, r.Cost, r.Bucket.Pool().End}
	if a.JSON {
		return a.PrintJSON(report)
	}
	a.PrintNotice("%s: %s changed (%s stored), %d removed, %d were the same, for %s", report.Bucket, cli.FormatCount(r.Changed, "file"), cli.FormatSize(uint64(r.Bytes)), r.Removed, r.Same, cli.FormatAmount(r.Cost))
	_, err := fmt.Fprintln(a.Out, report.URL)
	return err
}

func newSitePublishCommand(a *cli.App) *cobra.Command {
	var net connect.Flags
	var gateway gatewayFlag
	var name string
	var life lifeFlags
	cmd := &cobra.Command{
		Use:   "publish DIR",
		Short: "put a folder on the network as a website",
		Long: `publish makes a website like a folder, and prints its address. The next time, it
stores only what has changed, and removes what the folder no longer has. Visitors
see all changes at once, at the same address.

The rules in ws-resources.json, _redirects and _headers are checked before
anything is paid. Files whose names begin with a dot stay on this machine.

A site ends when its paid time is over. With --renew, the network keeps it paid from
your account. On a terminal, publish offers that for a new site.

Examples:
  floe site publish dist --renew
  floe site publish ~/blog/public --name blog --epochs 10` + cli.ExitHelp(cli.ExitUnavailable, cli.ExitFunds, cli.ExitWrongNetwork, cli.ExitRefused),
		Args: cli.ExactArgs(1, "a folder"),
		RunE: func(cmd *cobra.Command, args []string) error {
			folder, err := readSite(cmd.Context(), a, args[0])
			if err != nil {
				return err
			}
			if name == "" {
				dir, err := filepath.Abs(args[0])
				if err != nil {
					return err
				}
				name = publish.DefaultName(filepath.ToSlash(dir))
			}
			if err := bucket.CheckName(name); err != nil {
				return cli.WrongUsage(err, "name the site, such as --name blog")
			}
			return net.WithSession(cmd.Context(), a, true, func(ctx context.Context, s *client.Session) error {
				return publishSite(ctx, a, &net, s, folder, name, &life, gateway)
			})
		},
	}
	cmd.Flags().StringVar(&name, "name", "", "the bucket of the site (default: the name of the folder, or of the one around dist, public and the like)")
	life.addFlags(cmd, "a new site")
	net.AddFlags(cmd, true)
	gateway.addFlag(cmd)
	return cmd
}

// readSite reads a folder that is to be published, and prints what is left out.
func readSite(ctx context.Context, a *cli.App, dir string) (*publish.Folder, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	folder, err := publish.ReadFolder(ctx, root.FS()) // the files are read again when they are stored
	if err != nil {
		return nil, cli.WithHint(err, "floe site serve "+dir+" shows the site as visitors will see it")
	}
	for _, text := range folder.Notices {
		a.PrintNotice("%s", text)
	}
	return folder, nil
}

func publishSite(ctx context.Context, a *cli.App, n *connect.Flags, s *client.Session, folder *publish.Folder, name string, life *lifeFlags, gateway gatewayFlag) error {
	u, err := gateway.resolveGateway(ctx, a, n, s)
	if err != nil {
		return err
	}
	cfg, err := connect.BucketConfig(a, n, "")
	if err != nil {
		return err
	}
	opt, err := life.createOptions(ctx, s)
	if err != nil {
		return err
	}
	progress := a.NewProgress()
	r, err := folder.Publish(ctx, s, name, publish.Options{
		Epochs: opt.Epochs, Monthly: opt.Monthly, Config: cfg, Progress: func(done, all int64) { progress.ShowStep("store", done, all) },
	})
	progress.End()
	if errors.Is(err, publish.ErrPrivate) {
		return cli.WithHint(err, "choose another --name, and the site gets a bucket of its own")
	}
	if err == nil && !r.New && life.wantsRenewal() {
		err = renewBucket(ctx, r.Bucket, uint64(life.monthly))
	}
	if err != nil {
		return err
	}
	if err := printPublished(a, r, u); err != nil {
		return err
	}
	if !r.New {
		warnOfEnd(ctx, a, r.Bucket)
		return nil
	}
	if err := life.offerRenewal(ctx, a, r.Bucket); err != nil {
		return err
	}
	return tellLife(ctx, a, r.Bucket)
}

func newSiteServeCommand(a *cli.App) *cobra.Command {
	var bind string
	cmd := &cobra.Command{
		Use:   "serve DIR",
		Short: "show a folder as the website that it would be",
		Long: `serve shows a folder on this machine by the rules of websites, before anything is
published or paid. Reload the page to see changes. It runs until Ctrl-C.

Examples:
  floe site serve dist
  floe site serve dist --bind-address 127.0.0.1:0    # any free port` + cli.ExitHelp(cli.ExitAddressInUse),
		Args: cli.ExactArgs(1, "a folder"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, err := readSite(cmd.Context(), a, args[0]); err != nil {
				a.PrintNotice("floe: warning: it cannot be published yet: %s", cli.PlainError(err))
			}
			root, err := os.OpenRoot(args[0])
			if err != nil {
				return err
			}
			defer root.Close() //nolint:errcheck // read only
			return serveFolder(cmd.Context(), a, root, bind)
		},
	}
	cmd.Flags().StringVarP(&bind, "bind-address", "a", "127.0.0.1:8080", "where it listens; port 0 takes any")
	return cmd
}

// serveFolder serves a folder until ctx ends.
func serveFolder(ctx context.Context, a *cli.App, root *os.Root, bind string) error {
	var listen net.ListenConfig
	listener, err := listen.Listen(ctx, "tcp", bind)
	if err != nil {
		return err
	}
	address := "http://" + listener.Addr().String() + "/"
	if a.JSON {
		if err := a.PrintJSON(struct {
			URL string `json:"url"`
		}{address}); err != nil {
			return errors.Join(err, listener.Close())
		}
	}
	a.PrintNotice("serving %s on %s", root.Name(), address)
	server := httpapi.NewServer(site.ServeFolder(root.FS()))
	stop := context.AfterFunc(ctx, func() { _ = server.Close() }) // then Serve returns
	defer stop()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

func newSiteVerifyCommand(a *cli.App) *cobra.Command {
	var timeout time.Duration
	cmd := makeSiteCommand(a, &cobra.Command{
		Use:   "verify SITE [URL]",
		Short: "compare what a gateway serves with the ledger",
		Long: `verify asks a gateway for the files of a site, and compares them with what the
ledger and the storage nodes have. A gateway that changes pages is found so. With
a URL, it compares the page there, or the whole site at another gateway.

Examples:
  floe site verify blog
  floe site verify 0x…/blog https://blog.example.org/about.html`,
	}, cli.CountArgs(-2, "a site, and at most one URL"), nil, func(ctx context.Context, b *bucket.Bucket, gateway *url.URL, args []string) error {
		text := siteURL(gateway, site.Name{Pool: b.Pool().ID})
		if len(args) > 0 {
			text = args[0]
		}
		page, err := url.Parse(text)
		if err != nil || page.Scheme != "http" && page.Scheme != "https" || page.Host == "" {
			return cli.WrongUsage(fmt.Errorf("%q is no address of a site", text), "floe site ls has them")
		}
		return verifySite(ctx, a, b, page, timeout)
	})
	cmd.Flags().DurationVar(&timeout, "answer-within", time.Minute, "how long to wait for each file")
	return cmd
}

func verifySite(ctx context.Context, a *cli.App, b *bucket.Bucket, page *url.URL, timeout time.Duration) error {
	rules, err := site.ReadRules(b)
	if err != nil {
		return err
	}
	compared, different, err := publish.Verify(ctx, publish.NewClient(timeout), page, b.Tree(), rules)
	if err != nil {
		return err
	}
	if a.JSON {
		err = a.PrintJSON(struct {
			Compared  int                  `json:"compared"`
			Different []publish.Difference `json:"different"`
		}{compared, append([]publish.Difference{}, different...)})
	} else {
		for _, d := range different {
			a.PrintNotice("%s: %s", cli.QuoteUnprintable(d.Path), d.Reason)
		}
		a.PrintNotice("%s compared, %d differ", cli.FormatCount(compared, "file"), len(different))
	}
	if err == nil && len(different) > 0 {
		return cli.ExitWith(cli.ExitInconsistent)
	}
	return err
}
