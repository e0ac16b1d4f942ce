package releaselog

import (
	"bytes"
	"crypto/rand"
	"os"
	"path/filepath"
	"testing"

	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/access/releases"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
	"github.com/floe-storage/floe/p2p/p2ptest"
)

// noteRelease notes one release under a policy with an audit level. It returns the log's folder and the released resource.
func noteRelease(t *testing.T, level ledger.AuditLevel) (dir string, resource policy.Resource) {
	t.Helper()
	g := rpctest.Genesis(4)
	g.Version = ledger.LatestVersion()
	chain := rpctest.New(t, g)
	wallet := ledgerrpc.NewWallet(chain, rpctest.Account(0))
	sent, err := wallet.Send(t.Context(), ledger.CreatePolicy{Rule: []byte{byte(policy.KindAnyone)}}, ledger.SetAuditLevel{Policy: ledger.Result(0), Level: level})
	if err != nil {
		t.Fatal(err)
	}
	if resource, err = policy.NewResource(rand.Reader); err != nil {
		t.Fatal(err)
	}
	dir = t.TempDir()
	l := New(Config{Dir: dir, Host: p2ptest.New(t, 1, nil)[0], Ledger: chain, Wallet: wallet})
	defer l.Close()
	r, a := released(1)
	r.Items[1].Policy, r.Items[1].Resource = sent.Object(0), resource
	if err := l.Note(t.Context(), r, a); err != nil {
		t.Fatal(err)
	}
	return dir, resource
}

func TestUnderLevelNoneANodeKeepsItsLogToItself(t *testing.T) {
	t.Parallel()
	dir, _ := noteRelease(t, ledger.LevelNone)
	if files, err := os.ReadDir(dir); err != nil || len(files) != 1 || files[0].Name() != "1"+ownSuffix {
		t.Errorf("got %v and %v, want only the log that is not reported", files, err)
	}
}

func TestLogDoesNotNameTheFile(t *testing.T) {
	t.Parallel()
	dir, resource := noteRelease(t, ledger.LevelRoot)
	if log, err := os.ReadFile(filepath.Join(dir, "1")); err != nil || len(log) != releases.Size || bytes.Contains(log, []byte(resource[1:])) {
		t.Errorf("got %x and %v for resource %x", log, err, resource)
	}
}
