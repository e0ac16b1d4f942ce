// Package keystate says in words how many shares the key for policies has left, alike for nodes, commands and pages.
package keystate

import (
	"errors"
	"fmt"

	"github.com/floe-storage/floe/committee/ledger"
)

// Shares says how many shares a key for policies can still lose.
func Shares(h ledger.KeyHealth) string {
	said := fmt.Sprintf("%d of %d shares are there, and it can lose %d more", h.Usable, h.Seats, h.Spare())
	if h.Spare() < 0 {
		said = fmt.Sprintf("dead: %d of %d shares are there, and %d are needed", h.Usable, h.Seats, h.Needed)
	}
	if h.Holders == nil {
		said += ", as far as holders have confirmed: they show their shares from version 8 of the rules on"
	}
	return said
}

// Key is the state of the network's current key for policies.
type Key struct {
	ledger.KeyHealth        // zero while the key is being made
	Says             string // "" if no policy has ever needed a key
	Warning          string // what is wrong, and what to do; "" if nothing is
}

// Read returns the state of the network's current key.
func Read(r ledger.Reader) (Key, error) {
	number := ledger.ReadKeyNumber(r)
	h, err := ledger.ReadKeyHealth(r)
	if refusal, ok := errors.AsType[*ledger.Error](err); ok && refusal.Code == ledger.CodeNotFound {
		if !ledger.AnyPolicy(r) {
			return Key{}, nil
		}
		return Key{Says: fmt.Sprintf("the nodes are making key %d", number), Warning: "until then, nothing can be stored under a policy"}, nil
	}
	k := Key{KeyHealth: h, Says: fmt.Sprintf("key %d: %s", number, Shares(h))}
	if number > 1 {
		k.Says += "; floe policy holders shows the retired keys"
	}
	if hasLostHalfOfMargin := 2*h.Spare() < h.Seats-h.Needed; hasLostHalfOfMargin {
		k.Warning = "few shares are left: bring back the nodes that floe policy holders names, and stop no others"
	}
	return k, err
}
