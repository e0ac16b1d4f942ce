package gateway

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/internal/bucketlife"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/httpapi"
	"github.com/floe-storage/floe/node/httpapi/spill"
	"github.com/floe-storage/floe/node/s3"
	"github.com/floe-storage/floe/shard/store"
)

const (
	defaultS3Bind = "127.0.0.1:31417"
	s3Memory      = 64 << 20 // bytes for objects that are being sent
)

// s3Gateway is an S3 gateway with the settings from its flags.
type s3Gateway struct {
	network     connect.Flags
	bind        string
	state       string // directory
	spill       int64
	epochs      uint32
	renew       bool // new buckets are renewed from the account
	noExtend    bool
	keep        string         // --keep
	retention   *time.Duration // of new buckets; nil: for ever
	metrics     metricsFlags
	domains     []string
	refused     []string // access keys
	certificate string   // file
	key         string   // file
}

func newS3Command(a *cli.App) *cobra.Command {
	var g s3Gateway
	cmd := &cobra.Command{
		Use:   "s3",
		Short: "serve your buckets to programs that speak S3",
		Long: `s3 serves the buckets of an account to backup tools and other programs that speak
S3. It runs until Ctrl-C or SIGTERM, lets running requests finish, and ends with
exit status 0. The gateway keeps nothing but unfinished uploads: another one, on
any machine, serves the same objects. Clients need an access key, which floe s3 keys
prints.

The gateway extends the buckets that it writes to before they end, unless it is given
--epochs or --no-extend. It warns of every other end. With --renew, the network keeps
new buckets paid from the account, also while no gateway runs.

Programs can set versioning, lifecycle rules, tags and CORS for each bucket. The
gateway applies lifecycle rules once an hour. floe help s3 has recipes.

Examples:
  floe s3                          # then: eval "$(floe s3 env)"
  floe s3 --account alice -a 0.0.0.0:443 --tls-cert cert.pem --tls-key key.pem` +
			cli.ExitHelp(cli.ExitNotFound, cli.ExitUnavailable, cli.ExitAddressInUse, cli.ExitLocked, cli.ExitWrongNetwork),
		Args: cli.ExactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error { return g.serve(cmd.Context(), a) },
	}
	f := cmd.Flags()
	g.network.AddFlags(cmd, true)
	_ = f.MarkHidden("timeout") // a gateway runs until it is stopped
	f.StringVarP(&g.bind, "bind-address", "a", defaultS3Bind, "where it listens; port 0 takes any")
	f.StringVar(&g.state, "state-dir", "", "directory of unfinished uploads (default: floe/s3 in the user's configuration)")
	f.Int64Var(&g.spill, "spill-size", 64<<30, "bytes that objects may take there until they are stored")
	f.Uint32Var(&g.epochs, "epochs", 0, "pay new buckets for so many epochs, and extend none (default: half a year)")
	f.BoolVar(&g.renew, "renew", false, "let the network keep new buckets paid from the account; see floe bucket renew")
	f.BoolVar(&g.noExtend, "no-extend", false, noExtendUsage)
	f.StringVar(&g.keep, "keep", "forever", "how long new buckets keep replaced and deleted objects, such as 7d; see floe bucket keep")
	g.metrics.addFlags(cmd)
	f.StringSliceVar(&g.domains, "domain", nil, "name of this gateway, such as s3.example.org: clients may then ask for BUCKET.s3.example.org")
	f.StringSliceVar(&g.refused, "refuse-key", nil, "access key that was lost, and is refused from now on (may be given again)")
	f.StringVar(&g.certificate, "tls-cert", "", "file with the certificate for HTTPS; read again when it changes")
	f.StringVar(&g.key, "tls-key", "", "file with the key of the certificate")
	cmd.AddCommand(newS3KeysCommand(a), newS3EnvCommand(a))
	return cmd
}

// checkFlags finds wrong settings before the gateway starts anything.
func (g *s3Gateway) checkFlags() error {
	switch {
	case g.bind == "":
		return cli.WrongUsage(errors.New("--bind-address is empty"), "say where to listen, such as "+defaultS3Bind)
	case g.spill < 1:
		return cli.WrongUsage(errors.New("--spill-size is 1 and more"), "it must have room for the objects that arrive at the same time")
	case (g.certificate == "") != (g.key == ""):
		return cli.WrongUsage(errors.New("HTTPS needs a certificate and its key"), "give both --tls-cert and --tls-key")
	}
	for _, id := range g.refused {
		if _, err := s3.ParseAccess(id); err != nil {
			return cli.WrongUsage(fmt.Errorf("--refuse-key: %w", err), "floe s3 keys prints what an access key looks like")
		}
	}
	keep, err := cli.ParseRetention(g.keep)
	if err != nil {
		return err
	}
	g.retention = &keep
	return g.metrics.check()
}

// serve runs the gateway until ctx ends.
func (g *s3Gateway) serve(ctx context.Context, a *cli.App) (err error) {
	if err := g.checkFlags(); err != nil {
		return err
	}
	if _, cancel, err := g.network.PrepareContext(ctx, a); err == nil { // only to check the flags
		cancel()
	} else {
		return err
	}
	cli.AllowGarbage(gatewayGarbage)
	g.network.Client.Memory, g.network.Client.CacheSize = s3Memory, s3Memory/4
	g.network.Quiet = true
	certificates, err := g.openCertificate()
	if err != nil {
		return err
	}
	unlock, err := g.openState(a)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unlock()) }()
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
	session, err := g.network.Dial(ctx, a, true)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, (&gateway{}).leaveNetwork(ctx, session)) }()
	if err := g.checkRules(ctx, session); err != nil {
		return err
	}
	objects, keeper, err := g.newGateway(a, session)
	if err != nil {
		return err
	}
	if err := g.announceS3(a, session, listener.Addr()); err != nil {
		return err
	}
	if certificates != nil {
		listener = tls.NewListener(listener, certificates)
	}
	beside := []func(context.Context) error{objects.Run, keeper.Run}
	if measures != nil {
		a.PrintNotice("metrics on %s", measures.url())
		beside = append(beside, func(ctx context.Context) error { return measures.run(ctx, keeper.Metrics()) })
	}
	return runServer(ctx, listener, httpapi.NewServer(objects), beside)
}

// checkRules refuses --renew on a network that cannot do it.
func (g *s3Gateway) checkRules(ctx context.Context, session *client.Session) error {
	if !g.renew {
		return nil
	}
	state, err := session.Network(ctx)
	if err == nil && state.System.Version() < ledger.AutoRenewalVersion {
		return cli.WithHint(bucket.ErrNoRenewal, "without --renew, the gateway itself extends the buckets that it writes to")
	}
	return err
}

// openState opens and locks the directory of unfinished uploads.
func (g *s3Gateway) openState(a *cli.App) (unlock func() error, err error) {
	if g.state == "" {
		dir, err := config.Dir(a)
		if err != nil {
			return nil, err
		}
		g.state = filepath.Join(dir, "s3")
	}
	if err := os.MkdirAll(g.state, 0o700); err != nil {
		return nil, err
	}
	if unlock, err = store.LockFile(filepath.Join(g.state, "lock")); err != nil {
		return nil, cli.WithHint(fmt.Errorf("%s: %w", g.state, err), "give each gateway a --state-dir of its own")
	}
	g.network.Client.TempDir = filepath.Join(g.state, "spill")
	return unlock, nil
}

// newGateway returns the handler of all requests, and the keeper of its buckets.
func (g *s3Gateway) newGateway(a *cli.App, session *client.Session) (*s3.Gateway, *bucketlife.Keeper, error) {
	space, err := spill.Open(filepath.Join(g.state, "spill"), g.spill)
	if err != nil {
		return nil, nil, err
	}
	keys, err := s3.NewKeyring(session.Wallet, g.refused...)
	if err != nil {
		return nil, nil, err
	}
	buckets, err := connect.BucketConfig(a, &g.network, "")
	if err != nil {
		return nil, nil, err
	}
	log := slog.New(slog.NewTextHandler(a.Err, &slog.HandlerOptions{Level: slog.LevelWarn}))
	if a.Verbose {
		log = a.NewLogger()
	}
	buckets.Logger = log
	keeper := newKeeper(a, session, &buckets, g.epochs == 0 && !g.noExtend)
	objects, err := s3.New(s3.Config{
		Session: session, Keys: keys, Spill: space, Uploads: filepath.Join(g.state, "uploads"), Buckets: buckets, Epochs: g.epochs,
		Renew: g.renew, Retention: g.retention, Domains: g.domains, Logger: log,
	})
	return objects, keeper, err
}

// announceS3 prints the URL of the gateway.
func (g *s3Gateway) announceS3(a *cli.App, session *client.Session, at net.Addr) error {
	url := "http://" + at.String()
	if g.certificate != "" {
		url = "https://" + at.String()
	}
	if a.JSON {
		if err := a.PrintJSON(struct {
			URL     string `json:"url"`
			Account string `json:"account"`
		}{url, session.Wallet.Address().String()}); err != nil {
			return err
		}
	}
	a.PrintNotice("serving S3 on %s", url)
	return nil
}

// certificateFiles is a certificate and its key in files. They are read again when they change.
type certificateFiles struct {
	certificate, key string

	mu     sync.Mutex // mu guards the fields below.
	loaded *tls.Certificate
	made   time.Time // when the file of the loaded certificate was written
}

// openCertificate returns the settings for HTTPS, or nil for HTTP.
func (g *s3Gateway) openCertificate() (*tls.Config, error) {
	if g.certificate == "" {
		return nil, nil
	}
	files := &certificateFiles{certificate: g.certificate, key: g.key}
	if _, err := files.load(nil); err != nil {
		return nil, fmt.Errorf("certificate %s: %w", g.certificate, err)
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: files.load, NextProtos: []string{"http/1.1"}}, nil
}

// load returns the certificate. If a new one cannot be read, it returns the one before.
func (c *certificateFiles) load(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	info, err := os.Stat(c.certificate)
	if err == nil && c.loaded != nil && info.ModTime().Equal(c.made) {
		return c.loaded, nil
	}
	var fresh tls.Certificate
	if err == nil {
		fresh, err = tls.LoadX509KeyPair(c.certificate, c.key)
	}
	if err != nil {
		if c.loaded != nil {
			return c.loaded, nil
		}
		return nil, err
	}
	c.loaded, c.made = &fresh, info.ModTime()
	return c.loaded, nil
}
