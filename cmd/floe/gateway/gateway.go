// Package gateway has the commands that serve blobs and buckets over HTTP: floe aggregator, publisher, daemon and s3.
package gateway

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/httpapi"
	"github.com/floe-storage/floe/node/httpapi/quota"
	"github.com/floe-storage/floe/node/httpapi/spill"
	"github.com/floe-storage/floe/node/httpapi/token"
	"github.com/floe-storage/floe/node/keyclient"
	"github.com/floe-storage/floe/shard/store"
)

const (
	defaultSpill = 16 << 30 // bytes

	// gatewayGarbage is in percent of the memory in use. A blob of 4 GiB has slivers of 13 MB each, so this can be
	// much.
	gatewayGarbage = 50

	gatewayPatience = 30 * time.Second // when it stops: how long running requests may take
	gatewayFlush    = 10 * time.Second // after that: how long to send slivers to slow nodes
)

// gateway is an HTTP gateway with the settings from its flags.
type gateway struct {
	network connect.Flags
	roles   httpapi.Role
	bind    string
	metrics metricsFlags
	proxies []string
	cfg     httpapi.Config

	blocklist string
	reads     int // how many may run or wait
	writes    int // how many may run or wait

	state         string // directory
	spill         int64
	body, quilt   int64 // KiB
	secret        string
	tokens        token.Config
	spent         int
	quota         quota.Config
	open          bool // everybody may use the gateway
	noExtend      bool // it only warns before buckets end
	ownDomains    bool // TXT records may name sites
	uploadsAtRest time.Duration
}

func (g *gateway) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	g.network.AddFlags(cmd, g.roles&httpapi.Publisher != 0)
	_ = f.MarkHidden("timeout") // a gateway runs until it is stopped
	f.StringVarP(&g.bind, "bind-address", "a", cli.DefaultBind, "where it listens; port 0 takes any")
	f.StringVar(&g.blocklist, "blocklist", "", "file of blob IDs that are neither served nor stored; read again when it changes")
	g.metrics.addFlags(cmd)
	f.StringSliceVar(&g.proxies, "proxies", nil, "networks, such as 10.0.0.0/8, of proxies whose X-Forwarded-For is believed")
}

func (g *gateway) addReadFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringSliceVar(&g.cfg.SiteDomains, "site-domain", nil, "serve public buckets as websites below this domain, too, such as sites.example.org (may be given again)")
	f.BoolVar(&g.ownDomains, "own-domains", false, "serve a website at each domain whose TXT record at _floe.DOMAIN is site=NAME")
	f.Int64Var(&g.cfg.MaxBlob, "max-blob-size", 0, "bytes of the largest blob that is served (default: any)")
	f.StringSliceVar(&g.cfg.Headers, "allowed-headers", nil, "headers that attributes and tags may set (default: content-type and others that are harmless)")
	f.BoolVar(&g.cfg.AllTags, "allow-quilt-patch-tags-in-response", false, "let tags of patches set any header except HTTP's own")
	f.IntVar(&g.cfg.MaxReads, "aggregator-max-concurrent-requests", 256, "how many reads run at a time")
	f.IntVar(&g.reads, "aggregator-max-buffer-size", 2304, "how many reads run or wait")
}

func (g *gateway) addWriteFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	p := &g.cfg.Publish
	f.StringVar(&g.state, "state-dir", "", "directory of what must outlive a restart: uploads, used tokens, what is paid for (default: floe/gateway in the user's configuration)")
	f.Int64Var(&g.spill, "spill-size", defaultSpill, "bytes that bodies and uploads may take there together")
	f.Int64Var(&g.body, "max-body-size", 1<<20, "KiB of a blob at most")
	f.Int64Var(&g.quilt, "max-quilt-body-size", 100<<10, "KiB of the form of a quilt at most")
	f.IntVar(&g.cfg.MaxWrites, "publisher-max-concurrent-requests", 8, "how many stores run at a time")
	f.IntVar(&g.writes, "publisher-max-buffer-size", 128, "how many stores run or wait")
	f.IntVar(&p.MaxEach, "max-writes-per-client", 0, "how many of them may be one client's (default: all)")
	f.DurationVar(&g.uploadsAtRest, "upload-life", 0, "how long a resumable upload waits for its next bytes (default 24h)")
	f.StringVar(&g.secret, "jwt-secret-file", "", "ask for tokens, signed with the secret in this file: text, or 0x and hexadecimal digits, in DER for public keys")
	f.StringVar(&g.tokens.Algorithm, "jwt-algorithm", "HS256", "by which tokens are signed: HS, ES, RS or PS with 256, 384 or 512, or EdDSA")
	f.DurationVar(&g.tokens.Lifetime, "jwt-lifetime", 0, "what exp and iat of a token must differ by (default: anything)")
	f.DurationVar(&g.tokens.Leeway, "jwt-leeway", 30*time.Second, "how far clocks may differ")
	f.IntVar(&g.spent, "jwt-cache-size", token.DefaultSpent, "how many used tokens are remembered")
	f.IntVar(&g.quota.Requests, "quota-requests", 0, "requests of each client in a window (default: any number)")
	f.Int64Var(&g.quota.Bytes, "quota-bytes", 0, "bytes that each client stores in a window (default: any number)")
	f.DurationVar(&g.quota.Window, "quota-window", time.Minute, "that window")
	f.BoolVar(&p.Manage, "manage-objects", false, "let everybody who may store delete and extend what this account has; tokens say it themselves")
	f.BoolVar(&g.noExtend, "no-extend", false, noExtendUsage)
	cli.AddOriginFlag(cmd, &g.cfg.Origins)
	f.BoolVar(&g.open, "open-to-everybody", false, "serve others than this machine without asking for tokens")
}

// serve runs the gateway until ctx ends.
func (g *gateway) serve(ctx context.Context, a *cli.App) (err error) {
	if err := g.checkGatewayFlags(); err != nil {
		return err
	}
	cli.AllowGarbage(gatewayGarbage)
	if _, cancel, err := g.network.PrepareContext(ctx, a); err == nil { // only to check the flags
		cancel()
	} else {
		return err
	}
	log := slog.New(slog.NewTextHandler(a.Err, &slog.HandlerOptions{Level: slog.LevelWarn}))
	if a.Verbose {
		log = a.NewLogger()
	}
	g.cfg.Roles, g.cfg.Logger = g.roles, log
	if g.ownDomains {
		g.cfg.LookupTXT = net.DefaultResolver.LookupTXT
	}
	var list *httpapi.Blocklist
	if g.blocklist != "" {
		if list, err = httpapi.OpenBlocklist(g.blocklist); err != nil {
			return err
		}
		g.cfg.Blocked = list.Blocked
	}
	if g.roles&httpapi.Publisher != 0 {
		release, err := g.openState(a)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, release()) }()
	}
	var listen net.ListenConfig
	listener, err := listen.Listen(ctx, "tcp", g.bind)
	if err != nil {
		return err
	}
	defer listener.Close() //nolint:errcheck // the server has closed it
	var measures *metricsServer
	if g.metrics.address != "" {
		if measures, err = listenMetrics(ctx, g.metrics.address); err != nil {
			return err
		}
		defer measures.close()
	}
	g.network.Quiet = true
	session, err := g.network.Dial(ctx, a, g.roles&httpapi.Publisher != 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, g.leaveNetwork(ctx, session)) }()
	g.cfg.Blobs = httpapi.Of(session)
	buckets, err := connect.BucketConfig(a, &g.network, "")
	if err != nil {
		return err
	}
	buckets.Logger = log
	if g.cfg.Blocked != nil {
		buckets.Admit = httpapi.Admission(g.cfg.Blocked)
	}
	var beside []func(context.Context) error
	var gatherers prometheus.Gatherers
	if session.Wallet != nil {
		keeper := newKeeper(a, session, &buckets, !g.noExtend)
		beside, gatherers = append(beside, keeper.Run), append(gatherers, keeper.Metrics())
	}
	g.cfg.Buckets = bucket.NewOpener(session, buckets)
	defer g.cfg.Buckets.Close()
	if g.cfg.Keys, err = keyclient.New(keyclient.Config{Host: session.Host, Ledger: session.Ledger}); err != nil {
		return err
	}
	api, err := httpapi.New(g.cfg)
	if err != nil {
		return err
	}
	if err := g.announceURL(ctx, a, session, listener.Addr()); err != nil {
		return err
	}
	if list != nil {
		beside = append(beside, func(ctx context.Context) error {
			list.Run(ctx, log)
			return nil
		})
	}
	if measures != nil {
		a.PrintNotice("metrics on %s", measures.url())
		beside = append(beside, func(ctx context.Context) error { return measures.run(ctx, append(gatherers, api.Metrics())) })
	}
	pages, err := newPages(a, session, api, buckets)
	if err != nil {
		return err
	}
	return serveAPI(ctx, listener, pages, append(beside, api.Run, pages.Run), api.EndStreams, pages.EndStreams)
}

// openState opens the state directory, which keeps data across restarts, and locks it for this process.
func (g *gateway) openState(a *cli.App) (release func() error, err error) {
	if g.state == "" {
		dir, err := config.Dir(a)
		if err != nil {
			return nil, err
		}
		g.state = filepath.Join(dir, "gateway")
	}
	if err := os.MkdirAll(g.state, 0o700); err != nil {
		return nil, err
	}
	unlock, err := store.LockFile(filepath.Join(g.state, "lock"))
	if err != nil {
		return nil, cli.WithHint(fmt.Errorf("%s: %w", g.state, err), "give each gateway a --state-dir of its own")
	}
	closers := []func() error{unlock}
	release = func() error {
		var faults []error
		for _, c := range closers {
			faults = append(faults, c())
		}
		return errors.Join(faults...)
	}
	g.network.Client = client.Config{Journal: filepath.Join(g.state, "journal"), TempDir: filepath.Join(g.state, "spill")}
	p := &g.cfg.Publish
	p.MaxQuilt, g.cfg.MaxBody = g.quilt<<10, g.body<<10
	p.Uploads, p.UploadLife = filepath.Join(g.state, "uploads"), g.uploadsAtRest
	if p.Spill, err = spill.Open(filepath.Join(g.state, "spill"), g.spill); err == nil && (g.quota.Requests != 0 || g.quota.Bytes != 0) {
		p.Quota, err = quota.New(g.quota)
	}
	if err == nil && g.secret != "" {
		if err = g.openTokens(); err == nil {
			closers = append([]func() error{p.Spent.Close}, closers...)
		}
	}
	if err != nil {
		return nil, errors.Join(err, release())
	}
	return release, nil
}

func (g *gateway) openTokens() error {
	text, err := os.ReadFile(g.secret)
	if err != nil {
		return err
	}
	if g.tokens.Secret, err = token.ParseSecret(string(text)); err != nil {
		return cli.WrongUsage(fmt.Errorf("%s: %w", g.secret, err), "it holds text, or 0x and hexadecimal digits")
	}
	if g.tokens.Leeway == 0 {
		g.tokens.Leeway = -1 // no leeway
	}
	p := &g.cfg.Publish
	if p.Tokens, err = token.New(g.tokens); err != nil {
		return cli.WrongUsage(fmt.Errorf("%s: %w", g.secret, err), "see --jwt-secret-file and --jwt-algorithm")
	}
	p.Spent, err = token.OpenSpent(filepath.Join(g.state, "spent"), g.spent)
	return err
}

// gatewayReport is what --json prints once the gateway is ready.
type gatewayReport struct {
	URL     string `json:"url"`
	Network string `json:"network"` // the chain ID
	Account string `json:"account,omitempty"`
}

// announceURL prints the URL of the gateway, and warns if the account has no money.
func (g *gateway) announceURL(ctx context.Context, a *cli.App, s *client.Session, at net.Addr) error {
	state, err := s.Network(ctx)
	if err != nil {
		return err
	}
	report := gatewayReport{URL: "http://" + at.String(), Network: state.Params.ChainID}
	if s.Wallet != nil {
		report.Account = s.Wallet.Address().String()
		balance, err := s.Wallet.Balance(ctx)
		if err != nil {
			return err
		}
		if balance == 0 {
			a.PrintNotice("floe: warning: account %s has nothing to pay with", report.Account)
		}
	}
	if a.JSON {
		if err := a.PrintJSON(report); err != nil {
			return err
		}
	}
	a.PrintNotice("serving on %s", report.URL)
	return nil
}

// serveAPI runs the HTTP server and the functions in beside until ctx ends or one of them fails. It then calls
// endStreams, for requests that last as long as their clients like, and gives the others some time to finish. When it
// returns, all of its goroutines have ended.
func serveAPI(ctx context.Context, listener net.Listener, api http.Handler, beside []func(context.Context) error, endStreams ...func()) error {
	server := httpapi.NewServer(api)
	for _, end := range endStreams {
		server.RegisterOnShutdown(end)
	}
	return runServer(ctx, listener, server, beside)
}

// runServer is serveAPI for any server.
func runServer(ctx context.Context, listener net.Listener, server *http.Server, beside []func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	life := context.WithoutCancel(ctx) // requests may continue after ctx has ended
	server.BaseContext = func(net.Listener) context.Context { return life }
	var running sync.WaitGroup
	running.Go(func() { // ends with Shutdown or Close
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			cancel(err)
		}
	})
	for _, run := range beside {
		running.Go(func() { // ends with ctx
			if err := run(ctx); err != nil {
				cancel(err)
			}
		})
	}
	<-ctx.Done()
	fault := context.Cause(ctx)
	if errors.Is(fault, context.Canceled) {
		fault = nil // this is the normal end
	}
	last, stop := context.WithTimeout(context.WithoutCancel(ctx), gatewayPatience)
	defer stop()
	if err := server.Shutdown(last); err != nil {
		fault = errors.Join(fault, server.Close())
	}
	running.Wait()
	return fault
}

// leaveNetwork sends the remaining slivers of recent blobs to slow nodes, and leaves the network.
func (g *gateway) leaveNetwork(ctx context.Context, s *client.Session) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), gatewayFlush)
	defer cancel()
	if s.Wallet != nil {
		_ = s.Flush(ctx) // nodes repair what they do not get now
	}
	return s.Close()
}

// Commands returns the commands that serve blobs over HTTP.
func Commands(a *cli.App) []*cobra.Command {
	return []*cobra.Command{newAggregatorCommand(a), newPublisherCommand(a), newDaemonCommand(a), newS3Command(a)}
}
