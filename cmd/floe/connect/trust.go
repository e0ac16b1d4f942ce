package connect

import (
	"errors"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/internal/checkpoint"
	"github.com/floe-storage/floe/node/client"
)

// The values of --trust that are no root.
const (
	trustPeers  = "peers"
	trustStrict = "strict" // the network's root, without the weaker rule
)

// stateDir returns the directory for what a session has verified; "" if the user has none.
func stateDir(a *cli.App) string {
	dir, _ := config.StateDir(a) // without one, each command starts from the card
	return dir
}

func noticeTo(a *cli.App) func(string) {
	return func(text string) { a.PrintNotice("%s", text) }
}

// SavedPeers returns the addresses that a session would dial before the location's peers.
func (n *Flags) SavedPeers(a *cli.App, where Location) []string {
	var cfg client.DialConfig
	if where.onlyPeers || n.chooseTrustRoot(&cfg, a, where) != nil {
		return nil
	}
	return checkpoint.SavedPeers(where.Chain, checkpoint.Config{Root: cfg.Root, Strict: cfg.Strict, StateDir: stateDir(a), NodeDir: where.nodeDir})
}

// chooseTrustRoot finds the root against which to check the ledger. It sets the root in cfg and n.
func (n *Flags) chooseTrustRoot(cfg *client.DialConfig, a *cli.App, where Location) (err error) {
	text := n.trust
	if text == "" {
		text = a.Getenv(config.EnvTrust)
	}
	switch {
	case text == trustPeers:
		cfg.TrustPeers = true
	case text != "" && text != trustStrict:
		if cfg.Root, err = light.ParseRoot(text); err != nil {
			return cli.WrongUsage(err, "a trust root looks like chain@height:hash; whoever runs the network gives it")
		}
	case !where.Root.IsZero():
		cfg.Root, cfg.Strict = where.Root, text == trustStrict
	default:
		return cli.WrongUsage(ledgerrpc.ErrNoRoot, "name one with --trust, or believe the peers with --trust peers")
	}
	if cfg.Root == where.Root {
		cfg.Genesis = where.genesis
	} else if !cfg.TrustPeers {
		cfg.NodeDir = "" // the node's ledger may not follow from the root that the user has named
	}
	n.Root = cfg.Root
	return nil
}

// TrustRoot returns the root for a check that needs no network.
func TrustRoot(a *cli.App, text string) (light.Root, error) {
	n := Flags{trust: text}
	var cfg client.DialConfig
	where, err := n.FindLocation(a)
	if err != nil {
		return light.Root{}, err
	}
	if err := n.chooseTrustRoot(&cfg, a, where); err != nil || cfg.TrustPeers {
		return cfg.Root, cli.WrongUsage(errors.New("no trust root to check it against"), "name one with --trust: chain@height:hash; whoever runs the network gives it")
	}
	return cfg.Root, nil
}
