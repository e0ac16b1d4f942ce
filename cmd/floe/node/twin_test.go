package node

import (
	"io"
	"strings"
	"testing"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/node/card"
	"github.com/floe-storage/floe/p2p/p2ptest"
)

func TestNodeLooksForATwinAtItsOwnAddresses(t *testing.T) {
	t.Parallel()
	running := p2ptest.New(t, 2, nil)
	a, home := &cli.App{}, &nodeHome{card: card.Card{ChainID: p2ptest.Network}}
	a.Err = io.Discard
	var addrs []string
	for _, addr := range running[0].Addrs() {
		addr, _, _ = strings.Cut(addr, "/p2p/")
		addrs = append(addrs, addr)
	}
	if err := findTwin(t.Context(), a, home, running[0].ID(), addrs); err == nil || !strings.Contains(err.Error(), "another process runs this node") {
		t.Errorf("with a twin: got %v", err)
	}
	if err := findTwin(t.Context(), a, home, running[1].ID(), addrs); err != nil {
		t.Errorf("with another node at the addresses: got %v", err)
	}
}
