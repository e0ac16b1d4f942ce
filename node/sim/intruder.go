package sim

import (
	"context"
	"crypto/rand"
	"errors"

	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/node/keyclient"
)

// silentAccount is an account that says that it has announced its releases, and has not.
type silentAccount struct{ *ledgerrpc.Wallet }

// Send sends nothing, and says that it did.
func (silentAccount) Send(context.Context, ...ledger.Message) (ledgerrpc.Sent, error) {
	return ledgerrpc.Sent{}, nil
}

// breakPolicies lets two accounts ask for keys under a policy again and again. They take turns in its list. The network must
// give the keys to the one in the list, and to nobody else. Under a strict policy, it must not even give them to a reader
// who has not announced that on the ledger.
func (a *abuser) breakPolicies(ctx context.Context) {
	const levelsVersion = 6 // of the ledger's rules
	reader, other := a.wallet, ledgerrpc.NewWallet(a.ledger, a.run.w.accountKey(secondReader, 0))
	rule, err := policy.List(1).Bytes()
	if err != nil {
		return
	}
	var id committee.ObjectID
	for id.IsZero() {
		if sent, err := a.wallet.Send(ctx, ledger.CreatePolicy{Rule: rule, Members: []ledger.Address{reader.Address()}}); err == nil {
			id = sent.Object(0)
		} else if sleep(ctx, abuserPause) != nil {
			return
		}
	}
	for level := ledger.LevelNone; sleep(ctx, abuserPause) == nil; level = level%ledger.LevelStrict + 1 {
		this := ledger.Object(id)
		messages := []ledger.Message{ledger.ChangePolicyList{
			Policy: this, List: 1, Remove: []ledger.Address{reader.Address()}, Add: []ledger.Address{other.Address()},
		}}
		hasLevels := a.run.w.s.Rules >= levelsVersion
		if hasLevels {
			messages = append(messages, ledger.SetAuditLevel{Policy: this, Level: level})
		}
		if _, err := a.wallet.Send(ctx, messages...); err != nil {
			if isRefusedWith(err, ledger.CodeNotFound) { // the last change has happened, although nobody confirmed it
				reader, other = other, reader
			}
			continue
		}
		reader, other = other, reader
		a.askForKey(ctx, id, reader, true)
		a.askForKey(ctx, id, other, false)
		a.askForKey(ctx, id, silentAccount{reader}, level != ledger.LevelStrict || !hasLevels)
	}
}

// askForKey asks for a key, and reports a network that releases it against the policy, or denies it to a reader. It sends the
// ledger what shows that a node has lied.
func (a *abuser) askForKey(ctx context.Context, id committee.ObjectID, account keyclient.Account, allowed bool) {
	resource, err := policy.NewResource(rand.Reader)
	if err != nil {
		return
	}
	var lies []ledger.Message
	c, err := keyclient.New(keyclient.Config{
		Host: a.host, Ledger: a.ledger, Account: account, Lied: func(l ledger.ReportKeyLie) { lies = append(lies, l) },
	})
	if err != nil {
		return
	}
	limited, cancel := context.WithTimeout(ctx, operationLimit)
	defer cancel()
	promised := a.run.w.watchTolerance()
	keys, err := c.Keys(limited, []request.Item{{Policy: id, Resource: resource}})
	if err == nil {
		err = keys[0].Err
	}
	switch {
	case err == nil && !allowed:
		a.run.audit.Disclosed("an account that the policy does not allow")
	case errors.Is(err, keyclient.ErrDenied) && allowed:
		a.run.audit.LockedOut(err)
	case errors.Is(err, keyclient.ErrUnavailable) && allowed && ctx.Err() == nil:
		keyMayBeDead := a.run.w.s.countShareLosses() > 1
		a.run.audit.Failed("get a key that the policy allows", err, promised() && !keyMayBeDead)
	case err == nil:
		a.run.countStrangerAction(intruder)
	}
	for _, lie := range lies {
		// The ledger refuses a second report about a node in an epoch. At the end, the run checks that each liar has paid.
		_, _ = a.wallet.Send(ctx, lie)
	}
}
