// Package connect joins the network that the flags of a command select. It also converts epochs to dates, warns of files
// that end soon, and records unfinished stores.
package connect

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/cmd/floe/nodedir"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/node/card"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/devnet"
	"github.com/floe-storage/floe/p2p"
)

// DialTimeout is how long joining a network may take.
const DialTimeout = 20 * time.Second

// Flags select the network that a command uses, and how the command joins it.
type Flags struct {
	Bootstrap []string
	Name      string // a card or a chain ID
	NodeDir   string // the directory of the node that the command is about; "": none
	trust     string
	Root      light.Root // the trust root, once the network is joined; zero: trust the peers
	Account   string
	Accounts  config.Accounts // resolves names in --account
	Timeout   time.Duration   // 0: the command gives up only if it makes no progress
	Endless   bool            // without --timeout, the command does not even do that
	Quiet     bool            // print no reminders about files that end soon
	Client    client.Config   // for the session's client

	cmd     *cobra.Command  // that has the flags; nil: none
	silence *silenceContext // nil: the command does not give up that way
}

// AddFlags adds the flags to a command. pays says that the command needs an account.
func (n *Flags) AddFlags(cmd *cobra.Command, pays bool) {
	n.cmd = cmd
	f := cmd.Flags()
	f.StringSliceVar(&n.Bootstrap, "bootstrap", nil, "multiaddr of a peer to join the network by (default $FLOE_BOOTSTRAP, then the network's peers)")
	f.StringVar(&n.Name, "network", "", "card of the network, a file that it is in, or its chain ID if you have joined it (default $FLOE_NETWORK, then your last devnet, then the network that you joined last)")
	f.StringVar(&n.trust, "trust", "", "trust root to check the ledger against, \"strict\" to refuse to go on after two weeks without use, or \"peers\" to believe the peers (default $FLOE_TRUST, then the network's)")
	usage := "give up after this long"
	if n.Timeout == 0 {
		usage += fmt.Sprintf(" in all (default: only after %.0f minutes without progress)", silenceLimit.Minutes())
	}
	f.DurationVar(&n.Timeout, "timeout", n.Timeout, usage)
	if pays {
		f.StringVar(&n.Account, "account", "", "name of the account that pays, or file with its key (default $FLOE_ACCOUNT, then your last devnet's, then your only one)")
	}
}

// PrepareContext checks the flags and returns a context that ends after --timeout, or else after a long time without
// progress.
func (n *Flags) PrepareContext(ctx context.Context, a *cli.App) (context.Context, context.CancelFunc, error) {
	isGiven := n.cmd != nil && n.cmd.Flags().Changed("timeout")
	if isGiven && n.Timeout <= 0 && !n.Endless {
		return nil, nil, cli.WrongUsage(fmt.Errorf("--timeout %v leaves no time", n.Timeout), "write one that is longer than nothing, such as 30s or 10m")
	}
	if addr := a.Getenv(config.EnvBootstrap); len(n.Bootstrap) == 0 && addr != "" {
		n.Bootstrap = strings.Split(addr, ",")
	}
	for _, addr := range n.Bootstrap {
		if !strings.HasPrefix(addr, "/") || !strings.Contains(addr, "/p2p/") {
			return nil, nil, cli.WrongUsage(
				fmt.Errorf("bootstrap address %q is no multiaddr with a peer ID", addr),
				"it looks like /ip4/192.0.2.1/tcp/4001/p2p/12D3Koo…; floe devnet prints its own",
			)
		}
	}
	ctx, cancel := n.limitTime(ctx)
	return ctx, cancel, nil
}

// Dial joins the network. The caller must close the session.
func (n *Flags) Dial(ctx context.Context, a *cli.App, pays bool) (*client.Session, error) {
	where, err := n.FindLocation(a)
	if err != nil {
		return nil, err
	}
	if name := cmp.Or(n.Name, a.Getenv(config.EnvNetwork)); len(where.Peers) == 0 && name != "" {
		return nil, cli.WrongUsage(fmt.Errorf("network %q is not known here: it was not joined, and there is no such file", name), "join it with its card: floe network join CARD")
	}
	if len(where.Peers) == 0 {
		return nil, cli.WrongUsage(errors.New("no network to talk to"), "start one with floe devnet, join one with floe network join CARD, or name a peer with --bootstrap")
	}
	return n.dialAt(ctx, a, where, pays)
}

// DialCard joins the network of a card, for reading. The caller must close the session.
func (n *Flags) DialCard(ctx context.Context, a *cli.App, c card.Card) (*client.Session, error) {
	where := locationOf(c)
	where.nodeDir = n.NodeDir
	if len(n.Bootstrap) > 0 {
		where.Peers, where.onlyPeers = n.Bootstrap, true
	}
	return n.dialAt(ctx, a, where, false)
}

func (n *Flags) dialAt(ctx context.Context, a *cli.App, where Location, pays bool) (_ *client.Session, err error) {
	cfg := client.DialConfig{
		Bootstrap: where.Peers, OnlyBootstrap: where.onlyPeers, Network: where.Chain, StateDir: stateDir(a), NodeDir: where.nodeDir,
		Notice: noticeTo(a), Logger: a.NewLogger(), Client: n.Client,
	}
	if err := n.chooseTrustRoot(&cfg, a, where); err != nil {
		return nil, err
	}
	if pays {
		if cfg.Account, err = n.LoadAccount(a, config.DevnetDir(a)); err != nil {
			return nil, err
		}
	}
	dialing, cancel := context.WithTimeout(ctx, DialTimeout)
	defer cancel()
	session, err := client.Dial(dialing, cfg)
	if err != nil && ctx.Err() == nil {
		err = n.ofStoppedDevnet(a, where, err)
	}
	if err == nil && n.silence != nil {
		n.silence.countTrafficOf(session.Host)
	}
	if err == nil && pays && !a.JSON && !n.Quiet {
		remindOfEnds(ctx, a, session)
	}
	return session, err
}

// ofStoppedDevnet replaces the error if no peer answers because the last devnet is not running.
func (n *Flags) ofStoppedDevnet(a *cli.App, where Location, err error) error {
	dir := config.DevnetDir(a)
	if dir == "" || !errors.Is(err, p2p.ErrUnreachable) {
		return err
	}
	card, fault := devnet.ReadCard(dir)
	if fault != nil || card.ChainID != where.Chain {
		return err
	}
	return cli.WithHint(cli.WithText(err, "your last devnet does not answer: "+dir), "start it again with floe devnet --dir "+dir+", or name another network with --network")
}

// WithSession joins the network, calls do with the session, and closes it. It ignores errors from closing, so do must
// finish all writes before it returns.
func (n *Flags) WithSession(ctx context.Context, a *cli.App, pays bool, do func(context.Context, *client.Session) error) error {
	ctx, cancel, err := n.PrepareContext(ctx, a)
	if err != nil {
		return err
	}
	defer cancel()
	session, err := n.Dial(ctx, a, pays)
	if err != nil {
		return err
	}
	defer session.Close() //nolint:errcheck // see above
	return do(ctx, session)
}

// ChooseAccount returns the name or the key file of the account that pays, or "" if there is none. dir is as in LoadAccount.
func (n *Flags) ChooseAccount(a *cli.App, dir string) string {
	if named := cmp.Or(n.Account, a.Getenv(config.EnvAccount)); named != "" {
		return named
	}
	if dir != "" {
		return devnet.AccountFile(dir)
	}
	if n.Accounts.SetDefaultDir(a) != nil {
		return ""
	}
	if names, err := n.Accounts.ListNames(); err == nil && len(names) == 1 {
		return names[0]
	}
	return ""
}

// LoadAccount returns the key of the account that pays. dir is a devnet, whose account pays by default; "": none.
func (n *Flags) LoadAccount(a *cli.App, dir string) (ed25519.PrivateKey, error) {
	path := n.ChooseAccount(a, dir)
	if path == "" {
		return nil, cli.WrongUsage(errors.New("no account to pay with"), "name it with --account: floe account list shows yours, floe account create NAME makes one")
	}
	if config.IsAccountName(path) {
		if err := n.Accounts.SetDefaultDir(a); err != nil {
			return nil, err
		}
		if cli.FileExists(n.Accounts.KeyPath(path)) || !cli.FileExists(path) {
			return n.Accounts.LoadKey(path)
		}
	}
	key, err := nodedir.LoadAccountKey(a, path)
	if err != nil {
		return nil, fmt.Errorf("account: %w", err)
	}
	return key, nil
}

// ResolveOwner returns the address in the arguments, or the address of the account that would pay.
func (n *Flags) ResolveOwner(a *cli.App, args []string) (ledger.Address, error) {
	if len(args) > 0 {
		return n.Accounts.ResolveAddress(a, args[0])
	}
	key, err := n.LoadAccount(a, config.DevnetDir(a))
	if err != nil {
		return ledger.Address{}, err
	}
	return config.AddressOf(key), nil
}
