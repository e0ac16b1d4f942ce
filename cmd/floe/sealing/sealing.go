// Package sealing encrypts files for the readers whom a policy allows, and opens such files, for all commands.
package sealing

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"

	"filippo.io/age"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/keyclient"
)

// Account encrypts and opens files for an account.
type Account struct {
	session *client.Session
	wallet  *ledgerrpc.Wallet
	keys    *keyclient.Client
	owner   *age.X25519Identity // opens what the account has encrypted, also without the network

	// mu guards lies, which show that nodes have sent wrong parts of keys.
	mu   sync.Mutex
	lies []ledger.ReportKeyLie
}

// NewAccount returns the account of a wallet.
func NewAccount(s *client.Session, w *ledgerrpc.Wallet) (*Account, error) {
	owner, err := bucket.Identity(w)
	if err != nil {
		return nil, err
	}
	t := &Account{session: s, wallet: w, owner: owner}
	t.keys, err = keyclient.New(keyclient.Config{Host: s.Host, Ledger: s.Ledger, Account: w, KeepKeys: true, Lied: t.noteLie})
	return t, err
}

// noteLie keeps one lie of each node.
func (t *Account) noteLie(lie ledger.ReportKeyLie) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !slices.ContainsFunc(t.lies, func(l ledger.ReportKeyLie) bool { return l.Node == lie.Node }) {
		t.lies = append(t.lies, lie)
	}
}

// AnswerLies reports nodes that have sent wrong parts of keys to the ledger, or says how to do that. Files open in spite of
// them.
func (t *Account) AnswerLies(ctx context.Context, a *cli.App, report bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, lie := range t.lies {
		if !report {
			a.PrintNotice("node %v has sent a wrong part of the key; with --report, it loses stake, and everybody sees which file you have opened", lie.Node)
		} else if _, err := t.wallet.Send(ctx, lie); err != nil {
			a.PrintNotice("node %v has sent a wrong part of the key, but cannot be reported: %v", lie.Node, err)
		} else {
			a.PrintNotice("node %v has sent a wrong part of the key, and has lost stake for that", lie.Node)
		}
	}
	t.lies = nil
}

// NewSealer returns what encrypts files under a policy. It says if somebody else can change who reads them, and if the
// network has to make its key first.
func (t *Account) NewSealer(ctx context.Context, a *cli.App, id committee.ObjectID) (*keyclient.Sealer, error) {
	var p ledger.Policy
	if err := t.session.Ledger.View(ctx, func(r ledger.Reader, _ uint64) (err error) {
		p, err = ledger.ReadPolicy(r, id)
		return err
	}); err != nil {
		return nil, err
	}
	if p.Admin != t.wallet.Address() && !p.Frozen {
		a.PrintNotice("account %v can change who reads this, at any time", p.Admin)
	}
	return t.keys.AwaitSealer(ctx, id, t.owner, func() { a.PrintNotice("the nodes are making the network's key") })
}

// FindHead returns the head for a content with this hash. It keeps the head in dir. So if storing is interrupted, the next
// attempt makes the same encrypted file, and goes on. more are recipients besides the policy's readers and the owner.
func (t *Account) FindHead(dir string, s *keyclient.Sealer, content [sha256.Size]byte, more ...age.Recipient) ([]byte, error) {
	name := sha256.Sum256([]byte(fmt.Sprintf("%s %x", s.Scope(), content)))
	return bucket.KeepHead(filepath.Join(dir, hex.EncodeToString(name[:16])), t.owner, func() ([]byte, error) { return s.NewHead(more...) })
}

// Identities returns what opens the files that the account may read. It asks the network while ctx lasts.
func (t *Account) Identities(ctx context.Context) []age.Identity {
	return []age.Identity{t.owner, t.keys.Identity(ctx)}
}

// ExplainRefusal replaces the error of a file that does not open by the reason why its policy does not allow it, if it
// has one.
func ExplainRefusal(err error) error {
	mismatch, ok := errors.AsType[*age.NoIdentityMatchError](err)
	if !ok {
		return explainLoss(err)
	}
	for _, reason := range mismatch.Errors {
		if errors.Is(reason, keyclient.ErrDenied) {
			return cli.WithHint(reason, "name another account with --account; floe policy eval says whether an account may read, and floe buy pays for what is for sale")
		}
	}
	return err
}
