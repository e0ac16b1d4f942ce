package ledgerrpc

import (
	"context"

	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/wire"
)

// evidenceTaker is a [Backend] that can have the signers of a false header punished.
type evidenceTaker interface {
	AddEvidence(ctx context.Context, e light.Evidence) error
}

// takeEvidence passes evidence to the backend.
func (s *Server) takeEvidence(ctx context.Context, e light.Evidence) error {
	taker, ok := s.backend.(evidenceTaker)
	if !ok {
		return wire.Errorf(wire.CodeUnavailable, "no evidence is taken here")
	}
	if err := taker.AddEvidence(ctx, e); err != nil {
		return wire.Errorf(wire.CodeInvalid, "%v", err)
	}
	return nil
}

// ReportFork offers the evidence of a fork to every peer that the client is connected to, because it cannot know
// which of them are on the true chain. It returns the peers that say they have taken some of it.
func (c *Client) ReportFork(ctx context.Context, evidence []light.Evidence) []p2p.PeerID {
	peers := c.peersToAsk()
	answers := make(chan p2p.PeerID, len(peers))
	for _, p := range peers {
		go func() { // ends with its calls; ReportFork receives its answer
			if !c.host.Connected(p) || !c.offerEvidence(ctx, p, evidence) {
				p = p2p.PeerID{}
			}
			answers <- p
		}()
	}
	var takers []p2p.PeerID
	for range peers {
		if p := <-answers; !p.IsZero() {
			takers = append(takers, p)
		}
	}
	return takers
}

// offerEvidence reports whether a peer takes one of the headers.
func (c *Client) offerEvidence(ctx context.Context, p p2p.PeerID, evidence []light.Evidence) bool {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for _, e := range evidence {
		if len(e.Block) > maxEvidence {
			continue
		}
		if _, err := c.callPeer(ctx, p, callTimeout, &ledgerRequest{call: callEvidence, minHeight: e.Common, block: e.Block}); err == nil {
			return true
		}
	}
	return false
}
