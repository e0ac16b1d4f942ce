package connect

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/internal/checkpoint"
	"github.com/floe-storage/floe/node/card"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/p2p"
)

// peerTimeout is how long to wait for the peers of a card.
const peerTimeout = 10 * time.Second

// Join gets the genesis for a card, checks it, and saves both.
func Join(ctx context.Context, a *cli.App, c card.Card, dir, file string) error {
	genesis, err := config.FindGenesis(a, c, file)
	if err != nil {
		return err
	}
	if genesis != nil {
		_, err = config.CheckGenesis(c, genesis)
	}
	if err != nil {
		return err
	}
	found, err := askPeers(ctx, a, c, genesis == nil)
	switch {
	case err == nil && genesis == nil:
		genesis = found
		if _, err := config.CheckGenesis(c, genesis); err != nil {
			return err
		}
	case err != nil && genesis != nil && errors.Is(err, client.ErrUnavailable):
		a.PrintNotice("no peer of network %s answers yet: only the genesis was checked", c.ChainID)
	case err != nil:
		return ExplainCardError(err)
	}
	if dir != "" {
		err = config.SaveNetwork(dir, c, genesis)
	} else {
		err = config.RememberNetwork(a, c, genesis)
	}
	if err == nil {
		a.PrintNotice("joined network %s: genesis of %d bytes, trusted from height %d on", c.ChainID, len(genesis), c.Root.Height)
	}
	return err
}

// PeerClient asks the peers of a card. It checks their answers and does not trust them.
type PeerClient struct {
	*ledgerrpc.Client
	Host   *p2p.Host
	keeper *checkpoint.Keeper
}

// OpenPeers connects to the peers of a card. For a node that is about to start, nodeDir is its directory and self its
// ID: its own ledger is trusted, and the peers that it knows are asked too. The caller must close the host.
func OpenPeers(ctx context.Context, a *cli.App, c card.Card, nodeDir string, self p2p.PeerID) (p *PeerClient, err error) {
	host, err := p2p.New(ctx, p2p.Config{Network: c.ChainID, Client: true, Logger: a.NewLogger()})
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, host.Close())
		}
	}()
	cfg := checkpoint.Config{Root: c.Root, Genesis: c.Genesis, Bootstrap: c.Peers, NodeDir: nodeDir, Except: self, Logger: a.NewLogger()}
	if nodeDir == "" { // a node says itself how it goes on, and keeps its own record
		cfg.StateDir, cfg.Notice = stateDir(a), noticeTo(a)
	}
	keeper, err := checkpoint.Open(host, cfg)
	if err != nil {
		return nil, err
	}
	p = &PeerClient{Client: keeper.Ledger(), Host: host, keeper: keeper}
	limited, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	err = keeper.Meet(limited)
	var other *p2p.WrongNetworkError
	if err != nil && !errors.As(err, &other) {
		err = fmt.Errorf("%w: no peer of the card answers: %w", client.ErrUnavailable, err)
	}
	if err != nil {
		return nil, err
	}
	return p, nil
}

// askPeers makes the peers of a card prove its trust root. If wanted is true, it also gets the genesis from them.
func askPeers(ctx context.Context, a *cli.App, c card.Card, wanted bool) (genesis []byte, err error) {
	p, err := OpenPeers(ctx, a, c, "", p2p.PeerID{})
	if err != nil {
		return nil, err
	}
	defer p.Host.Close() //nolint:errcheck // nothing was written
	if wanted {
		if genesis, err = p.Genesis(ctx, c.Genesis); err != nil {
			return nil, otherGenesis(err)
		}
	}
	if c.Root.Height > 0 {
		if _, err := p.Header(ctx, 0); err != nil {
			return nil, fmt.Errorf("the trust root of the card: %w", err)
		}
		p.keeper.Save(nil) // peers remove the root's header after some weeks
	}
	return genesis, nil
}

func otherGenesis(err error) error {
	if errors.Is(err, ledgerrpc.ErrOtherGenesis) {
		return cli.WithHint(err, "the card is not of the network that its peers are on: ask whoever gave it to you")
	}
	return err
}

// ExplainCardError adds a hint to an error from joining a network with a card.
func ExplainCardError(err error) error {
	switch {
	case errors.Is(err, light.ErrExpired):
		return cli.WithHint(err, "the card is too old: ask somebody whose node runs for a new one, which floe network card prints there")
	case errors.Is(err, light.ErrClock):
		return cli.WithHint(err, "set this machine's clock, for instance with timedatectl set-ntp true, and try again")
	}
	return err
}
