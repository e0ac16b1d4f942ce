package node

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/cmd/floe/networkfile"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/node"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/wire"
)

const (
	preflightLimit = 20 * time.Second
	twinPatience   = 3 * time.Second
)

// checkBeforeStart looks for problems that would keep the node from taking part or would cost its stake: another
// process that runs the same node, a wrong clock, or peers on another network. It runs before the node signs
// anything. Peers that do not answer are no problem, because some node has to be the first.
func checkBeforeStart(ctx context.Context, a *cli.App, h *nodeHome, keys *node.Keys) error {
	ctx, cancel := context.WithTimeout(ctx, preflightLimit)
	defer cancel()
	c := h.card
	c.Peers = append(withoutPeer(h.card.Peers, keys.Identity.ID()), withoutPeer(h.file.Peers, keys.Identity.ID())...)
	addrs := append(h.file.DeclaredAddrs(), toLocalAddrs(h.file.Listen)...)
	for _, f := range h.chain.Nodes {
		if f.NetworkKey == keys.Identity.ID() {
			addrs = append(addrs, f.Addrs...)
		}
	}
	if len(c.Peers) > 0 {
		known, err := askPeersAboutNode(ctx, a, h, c.Peers, keys)
		switch {
		case errors.Is(ctx.Err(), context.Canceled):
			return ctx.Err()
		case errors.Is(err, light.ErrExpired):
			a.PrintNotice("the card and the newest block of this node are too old to verify the network by; if this node is far behind, get a new card: floe network join CARD --dir %s", h.dir)
		case errors.Is(err, client.ErrUnavailable), errors.Is(err, ledgerrpc.ErrUnavailable):
			a.PrintNotice("no peer of network %s answers yet", h.card.ChainID)
		case err != nil:
			return err
		}
		addrs = append(addrs, known...)
	}
	return findTwin(ctx, a, h, keys.Identity.ID(), addrs)
}

// withoutPeer returns the addresses that do not belong to self.
func withoutPeer(addrs []string, self p2p.PeerID) []string {
	var out []string
	for _, addr := range addrs {
		if !strings.HasSuffix(addr, "/p2p/"+self.String()) {
			out = append(out, addr)
		}
	}
	return out
}

// toLocalAddrs replaces unspecified addresses, such as 0.0.0.0, with loopback addresses that this machine can dial.
func toLocalAddrs(listen []string) []string {
	var out []string
	for _, addr := range listen {
		addr = strings.Replace(addr, "/ip4/0.0.0.0/", "/ip4/127.0.0.1/", 1)
		addr = strings.Replace(addr, "/ip6/::/", "/ip6/::1/", 1)
		if !strings.Contains(addr, "/tcp/0") && !strings.Contains(addr, "/udp/0/") {
			out = append(out, addr)
		}
	}
	return out
}

// askPeersAboutNode checks the clock against the newest block of the peers. It returns the addresses that the ledger
// has for this node.
func askPeersAboutNode(ctx context.Context, a *cli.App, h *nodeHome, addrs []string, keys *node.Keys) ([]string, error) {
	c := h.card
	c.Peers = addrs
	peers, err := connect.OpenPeers(ctx, a, c, h.dir, keys.Identity.ID())
	if err != nil {
		return nil, err
	}
	defer peers.Host.Close() //nolint:errcheck // nothing was written
	newest, err := peers.Header(ctx, 0)
	switch {
	case errors.Is(err, &wire.Error{Code: wire.CodeNotFound}):
		return nil, nil // the network has no block yet
	case err != nil && !errors.Is(err, light.ErrClock):
		return nil, err
	}
	doubt, err := clockFault(newest.Time, time.Now(), err)
	if err != nil {
		return nil, err
	}
	if doubt != "" {
		a.PrintNotice("%s", doubt)
	}
	var known []string
	err = peers.View(ctx, func(r ledger.Reader, _ uint64) error {
		n, err := ledger.ReadNode(r, ledger.NodeIDOf(keys.BLS.PublicKey()))
		known = n.Addrs
		if refusal, ok := errors.AsType[*ledger.Error](err); ok && refusal.Code == ledger.CodeNotFound {
			return nil
		}
		return err
	})
	return known, err
}

// clockFault compares this machine's clock with the newest block. err is the error from reading that block. If the
// clock is behind, clockFault returns an error. If the clock may be ahead, it returns only a warning, because the
// network may have stopped.
func clockFault(block, now time.Time, err error) (doubt string, fault error) {
	const remedy = "set it, for instance with timedatectl set-ntp true: a node with a wrong clock signs nothing that counts"
	age := now.Sub(block)
	switch {
	case err != nil:
		return "", cli.WithHint(fmt.Errorf("this machine's clock is behind the network's: %w", err), remedy)
	case -age > connect.ClockSlack:
		return "", cli.WithHint(fmt.Errorf("this machine's clock is at least %v behind the network's", -age.Round(time.Second)), remedy)
	case age > time.Hour:
		return fmt.Sprintf("the newest block is %v old: either the network stands still, or this machine's clock is that far ahead; if so, %s",
			age.Round(time.Minute), remedy), nil
	}
	return "", nil
}

// findTwin returns an error if another process already answers as this node. It must run before this node listens.
func findTwin(ctx context.Context, a *cli.App, h *nodeHome, self p2p.PeerID, addrs []string) error {
	ctx, cancel := context.WithTimeout(ctx, twinPatience)
	defer cancel()
	host, err := p2p.New(ctx, p2p.Config{Network: h.card.ChainID, Client: true, Logger: a.NewLogger()})
	if err != nil {
		return err
	}
	defer host.Close() //nolint:errcheck // nothing was written
	var asking sync.WaitGroup
	for _, addr := range addrs {
		asking.Go(func() { _, _ = host.Connect(ctx, networkfile.FullAddr(addr, self)) }) // usually nobody answers
	}
	asking.Wait()
	if addr := host.AddrOf(self); addr != "" {
		return cli.WithHint(
			fmt.Errorf("another process runs this node at %s", addr),
			"stop that one first: a node that runs twice signs twice, and loses stake for it",
		)
	}
	return nil
}
