package comet

import (
	"context"
	"fmt"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/light"
)

// lightClient returns a client that verifies headers. It starts from the newer of Config.Trust and the node's own last
// header. If that has expired, it goes on by light's weaker rule.
func (n *Node) lightClient(c *chain, sources []snapshotSource) (*light.Client, error) {
	root := n.cfg.Trust
	if root.IsZero() {
		var err error
		if root, err = n.genesisRoot(); err != nil {
			return nil, err
		}
	}
	ask := make([]light.Source, len(sources))
	for i, s := range sources {
		ask[i] = s
	}
	return light.New(root, ask, light.Config{
		Checkpoint: c.lastHeader(),
		Genesis:    func(context.Context) (light.Root, error) { return n.genesisRoot() },
		Stranger:   func(s light.Source) bool { return !c.sw.isSought(s.(snapshotSource)) },
		Resumed: func(expired light.Header) {
			n.log.Warn("the newest trusted header has expired: going on because two thirds of its validators still sign, and no known peer objects",
				"height", expired.Height, "time", expired.Time)
		},
		Faulty: func(e *light.SourceError) { c.sw.banLiar(e.Source.(snapshotSource).id, e.Err) },
	})
}

// genesisRoot returns the root that names the first validators.
func (n *Node) genesisRoot() (light.Root, error) {
	validators, err := n.cfg.Machine.InitChain(ledger.NewOverlay(stateReader{}), n.cfg.Genesis)
	if err != nil {
		return light.Root{}, fmt.Errorf("make the genesis state: %w", err)
	}
	return light.GenesisRoot(n.cfg.ChainID, validators)
}

// lastHeader returns the light block of the last height, or nil if the chain has no block here.
func (c *chain) lastHeader() []byte {
	block, err := c.engine.lightBlock(c.app.height.Load(), c.engine.validatorsAt)
	if err != nil {
		return nil
	}
	raw, err := block.Marshal()
	if err != nil {
		return nil
	}
	return raw
}

// isSought reports whether a peer is a member or a seed.
func (s *peerSwitch) isSought(source snapshotSource) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.wanted[source.id]
}
