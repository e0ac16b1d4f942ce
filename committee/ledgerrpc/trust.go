package ledgerrpc

import (
	"context"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/p2p"
)

// TrustOptions let a client outlive its trust root. [light.Config] explains the fields. Each may be zero.
type TrustOptions struct {
	Checkpoint []byte
	Genesis    [32]byte // the hash of the genesis, as on a card
	Witnesses  []p2p.PeerID
	Resumed    func(expired light.Header)
	Forked     func(*light.ForkError)
}

// lightConfig returns the configuration of the client's light client.
func (c *Client) lightConfig(cfg ClientConfig) light.Config {
	out := light.Config{TrustPeriod: cfg.TrustPeriod, Faulty: c.dropFaultySource}
	t := cfg.Trust
	if t == nil {
		return out
	}
	out.Checkpoint, out.Resumed, out.Forked = t.Checkpoint, t.Resumed, t.Forked
	for _, p := range t.Witnesses {
		out.Witnesses = append(out.Witnesses, headerSource{c, p})
	}
	if t.Genesis != [32]byte{} {
		out.Genesis = func(ctx context.Context) (light.Root, error) { return c.genesisRoot(ctx, t.Genesis) }
	}
	return out
}

// genesisRoot returns the root of height 0 of the genesis with a hash.
func (c *Client) genesisRoot(ctx context.Context, hash [32]byte) (light.Root, error) {
	raw, err := c.Genesis(ctx, hash)
	if err != nil {
		return light.Root{}, err
	}
	g, err := ledger.ParseGenesis(raw)
	if err != nil {
		return light.Root{}, err
	}
	return light.GenesisRoot(g.Params.ChainID, g.Validators())
}

// Checkpoint returns what a later client with the same root should start from; see [light.Client.Checkpoint].
func (c *Client) Checkpoint() []byte {
	if c.light == nil {
		return nil
	}
	return c.light.Checkpoint()
}
