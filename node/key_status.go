package node

import (
	"slices"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/internal/keystate"
	"github.com/floe-storage/floe/node/admin"
)

// voteForProofs is what helps against dealers and losses of shares that older rules cannot deal with.
const voteForProofs = "vote for version 8 of the rules with floe params upgrade"

// keyStatus returns the state of the network's key for policies, and this node's part in it.
func (n *Node) keyStatus(r ledger.Reader) (admin.Key, error) {
	k, err := keystate.Read(r)
	if err != nil {
		return admin.Key{}, err
	}
	s := admin.Key{Held: n.keyholder.Seats(), Needed: k.Needed, Spare: k.Spare(), Line: k.Says, Warning: k.Warning}
	record, _ := ledger.ReadNetworkKey(r) // without a key, nobody is a holder
	lacksShares := s.Held == 0 && slices.ContainsFunc(record.Holders, func(h ledger.KeyHolder) bool { return h.Node == n.id })
	switch isCalled := k.Holders != nil; {
	case !isCalled && n.keyholder.AwaitsProofs():
		s.Warning = "a dealer has sent this node a wrong share, and it cannot dispute that safely: " + voteForProofs
	case !isCalled && lacksShares:
		s.Warning = "this node lacks its shares, and the ledger cannot learn that: " + voteForProofs
	case lacksShares && s.Warning == "":
		s.Warning = "this node lacks its shares; the others deal new ones"
	}
	return s, nil
}
