package node

import (
	"strings"
	"testing"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
)

func TestInability(t *testing.T) {
	t.Parallel()
	m, _ := rpctest.Member(0)
	for _, tt := range []struct {
		name    string
		version uint64
		balance uint64
		signer  ledger.Address
		want    string
	}{
		{"empty, with free duties", 8, 0, m.Account, ""},
		{"empty, by earlier rules", 7, 0, m.Account, "have money sent to " + m.Account.String()},
		{"with money, by earlier rules", 7, ledger.FrostPerWAL, m.Account, ""},
		{"given to another account", 8, 0, ledger.Address{99}, "the ledger wants these from account " + m.Account.String()},
	} {
		g := rpctest.Genesis(10)
		g.Version = tt.version
		if tt.balance > 0 {
			g.Accounts = append(g.Accounts, ledger.Funding{Address: m.Account, Balance: tt.balance})
		}
		var got string
		err := rpctest.New(t, g).View(t.Context(), func(r ledger.Reader, _ uint64) (err error) {
			got, err = inability(r, ledger.NodeIDOf(m.BLSKey), tt.signer)
			return err
		})
		if err != nil || !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
			t.Errorf("%s: got %q, %v, want %q", tt.name, got, err, tt.want)
		}
	}
}
