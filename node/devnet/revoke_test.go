package devnet_test

import (
	"crypto/ed25519"
	"io"
	"io/fs"
	"strings"
	"testing"

	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/longtest"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
)

// An open bucket keeps the keys that it has got.
func TestLongRevokedReaderOfABucketOpensNoLaterFile(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	n, ctx := open(t, small), bounded(t)
	_, key, err := ed25519.GenerateKey(nil)
	check(err)
	reader, err := client.Dial(ctx, client.DialConfig{Bootstrap: n.Bootstrap(), Root: n.Card().Root, Account: key})
	check(err)
	defer reader.Close()
	owner := n.Client()
	id := createPolicy(t, n, policy.List(1), reader.Wallet.Address())
	written, err := bucket.Create(ctx, owner, "minutes", bucket.CreateOptions{Epochs: 3, Policy: id}, bucket.Config{})
	check(err)
	put := func(path string) {
		t.Helper()
		content := func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(path)), nil }
		_, err := written.Put(ctx, []bucket.Upload{{Entry: tree.Entry{Path: path}, Open: content}}, nil)
		check(err)
		var stored, seen uint64
		check(owner.Ledger.View(ctx, func(_ ledger.Reader, height uint64) error { stored = height; return nil }))
		for seen < stored {
			check(reader.Ledger.View(ctx, func(_ ledger.Reader, height uint64) error { seen = height; return nil }))
		}
	}
	put("before")
	read, err := bucket.OpenPool(ctx, reader, written.Pool().ID, bucket.Config{})
	check(err)
	_, err = fs.ReadFile(read, "before")
	check(err)

	_, err = owner.Wallet.Send(ctx, ledger.ChangePolicyList{Policy: ledger.Object(id), List: 1, Remove: []ledger.Address{reader.Wallet.Address()}})
	check(err)
	put("after")
	refreshErr := read.Refresh(ctx)
	if got, err := fs.ReadFile(read, "after"); err == nil {
		t.Errorf("the revoked reader reads %q (refresh: %v)", got, refreshErr)
	}
}
