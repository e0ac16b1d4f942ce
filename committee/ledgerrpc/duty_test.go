package ledgerrpc

import (
	"errors"
	"testing"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
)

func TestDutyOfEmptyAccount(t *testing.T) {
	t.Parallel()
	const rich, empty = 0, 9
	for _, tt := range []struct {
		name    string
		account byte
		version uint64
		want    ledger.Code
	}{
		{"an account with money pays", rich, 8, ledger.CodeOK},
		{"an empty one need not", empty, 8, ledger.CodeOK},
		{"by earlier rules it learns what is missing", empty, 7, ledger.CodeInsufficientFunds},
	} {
		key := rpctest.Account(tt.account)
		m, secret := rpctest.Member(0)
		m.Account = rpctest.Address(key)
		m.Possession = secret.Sign(committee.PossessionMessage(0, m.Account, m.BLSKey))
		other, _ := rpctest.Member(1)
		g := rpctest.Genesis(shards, m, other)
		g.Version = tt.version
		w := NewWallet(rpctest.New(t, g), key)
		update := ledger.UpdateNode{Node: ledger.NodeIDOf(m.BLSKey), Profile: m.Profile, Addrs: []string{"/dns/new"}}
		check := func(what string, fee uint64, err error) {
			code := ledger.CodeOK
			if refusal, ok := errors.AsType[*ledger.Error](err); ok {
				code = refusal.Code
			} else if err != nil {
				t.Fatal(err)
			}
			if code != tt.want || (fee > 0) != (tt.account == rich) {
				t.Errorf("%s: %s: got a fee of %d, %v, want code %d", tt.name, what, fee, err, tt.want)
			}
		}
		trial, err := w.Try(t.Context(), nil, update)
		check("Try", trial.Fee, err)
		for range 2 {
			sent, err := w.Send(t.Context(), update)
			check("Send", sent.Fee, err)
		}
	}
}
