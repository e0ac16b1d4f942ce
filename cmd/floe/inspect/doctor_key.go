package inspect

import (
	"context"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/internal/keystate"
	"github.com/floe-storage/floe/node/client"
)

// checkPolicyKey checks how many shares the network's key for policies can still lose.
func (c *doctorRun) checkPolicyKey(ctx context.Context, s *client.Session) {
	var k keystate.Key
	err := s.Ledger.View(ctx, func(r ledger.Reader, _ uint64) (err error) {
		k, err = keystate.Read(r)
		return err
	})
	switch {
	case err != nil:
		c.addFailure("policies", err)
	case k.Warning != "":
		c.addFinding("policies", outcomeWarn, k.Warning, "%s", k.Says)
	case k.Says != "":
		c.addFinding("policies", outcomeOK, "", "%s", k.Says)
	}
}
