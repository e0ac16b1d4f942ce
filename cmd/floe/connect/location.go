package connect

import (
	"errors"
	"path/filepath"
	"strings"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/node/card"
	"github.com/floe-storage/floe/node/devnet"
)

// Location says how to reach a network and what to check it against.
type Location struct {
	Chain string // "": the network that the peers are on
	Peers []string
	Root  light.Root // zero: unknown

	genesis [32]byte // its hash; zero: unknown
	nodeDir string   // of a node of this machine that is in the network; "": none
	// onlyPeers says that Peers are up to date or named by the user, so that saved addresses do not replace them.
	onlyPeers bool
}

func locationOf(c card.Card) Location {
	return Location{Chain: c.ChainID, Peers: c.Peers, Root: c.Root, genesis: c.Genesis}
}

func devnetLocation(c *devnet.Card) Location {
	return Location{Chain: c.ChainID, Peers: c.Bootstrap, Root: c.Root, onlyPeers: true}
}

// ownNodeLocation returns the location of the network of the node that the command is about, or whose account pays.
func (n *Flags) ownNodeLocation() (Location, bool) {
	dir := n.NodeDir
	if dir == "" && n.Account != "" && !config.IsAccountName(n.Account) {
		dir = filepath.Dir(n.Account)
	}
	if dir == "" {
		return Location{}, false
	}
	if c, err := config.ReadCard(dir); err == nil {
		where := locationOf(c)
		where.nodeDir = dir
		return where, true
	}
	if c, err := devnet.ReadCard(filepath.Dir(dir)); err == nil {
		return devnetLocation(c), true
	}
	return Location{}, false
}

// FindLocation returns the location of the network that the flags, the environment or the defaults select.
func (n *Flags) FindLocation(a *cli.App) (where Location, err error) {
	name := n.Name
	if name == "" {
		name = a.Getenv(config.EnvNetwork)
	}
	switch {
	case strings.HasPrefix(strings.TrimSpace(name), card.Prefix):
		c, err := card.Parse(name)
		if err != nil {
			return Location{}, cli.WrongUsage(err, "paste the whole card, from "+card.Prefix+" to its last eight characters")
		}
		where = locationOf(c)
	case name != "":
		if c, err := config.JoinedCard(a, name); err == nil {
			where = locationOf(c)
		} else if c, err = config.ReadCardFile(name); err == nil {
			where = locationOf(c)
		} else if errors.Is(err, card.ErrMalformed) {
			return Location{}, cli.WrongUsage(err, "name a file with a card, or paste the card")
		} else {
			where = n.defaultLocation(a)
			where.Chain = name // joining fails if the peers or the root are of another network
		}
	default:
		where = n.defaultLocation(a)
		if len(n.Bootstrap) > 0 {
			where.Chain = ""
		}
	}
	if own, ok := n.ownNodeLocation(); ok && own.Root == where.Root {
		where.nodeDir = own.nodeDir
	}
	if len(n.Bootstrap) > 0 {
		where.Peers, where.onlyPeers = n.Bootstrap, true
	}
	return where, nil
}

// defaultLocation returns the network to use if the user has not named one: the network of the node that the
// command is about or whose account pays, else the last devnet, else the network that was joined last.
func (n *Flags) defaultLocation(a *cli.App) Location {
	if where, ok := n.ownNodeLocation(); ok {
		return where
	}
	if dir := config.DevnetDir(a); dir != "" {
		if c, err := devnet.ReadCard(dir); err == nil {
			return devnetLocation(c)
		}
	}
	if c, err := config.JoinedCard(a, ""); err == nil {
		return locationOf(c)
	}
	return Location{}
}

// DefaultCard returns the card of the network in dir, which belongs to a node or a devnet. If dir is empty, it
// returns the card of the network that the flags select.
func DefaultCard(a *cli.App, n *Flags, dir string) (card.Card, error) {
	if name := n.Name; dir == "" && name != "" {
		if strings.HasPrefix(name, card.Prefix) {
			return config.ParseCard(a, name)
		}
		return config.JoinedCard(a, name)
	}
	if dir == "" {
		if dir = config.DevnetDir(a); dir == "" {
			c, err := config.JoinedCard(a, "")
			if err != nil {
				err = cli.WrongUsage(errors.New("no network to print the card of"), "say where it is with --dir, the directory of a node or of a devnet")
			}
			return c, err
		}
	}
	c, err := config.ReadCard(dir)
	if err == nil {
		return c, nil
	}
	running, noDevnet := devnet.ReadCard(dir)
	if noDevnet != nil {
		return c, err
	}
	genesis, err := cli.ReadBounded(filepath.Join(dir, config.GenesisFile), ledger.MaxGenesis)
	if err != nil {
		return c, err
	}
	return card.Card{ChainID: running.ChainID, Genesis: ledger.TxHash(genesis), Root: running.Root, Peers: running.Bootstrap[:min(len(running.Bootstrap), config.CardPeers)]}, nil
}

// KnownShardCount returns the number of shards of the selected network, or 0 if this machine does not know it.
func KnownShardCount(a *cli.App, n *Flags) int {
	if n.Name == "" {
		n.Name = a.Getenv(config.EnvNetwork)
	}
	if dir := config.DevnetDir(a); dir != "" {
		if running, err := devnet.ReadCard(dir); err == nil && (n.Name == "" || n.Name == running.ChainID) {
			return running.Shards
		}
	}
	c, err := DefaultCard(a, n, "")
	if err != nil {
		return 0
	}
	genesis, err := config.FindGenesis(a, c, "")
	if err != nil || genesis == nil {
		return 0
	}
	g, err := config.CheckGenesis(c, genesis)
	if err != nil {
		return 0
	}
	return int(g.Params.Shards)
}
