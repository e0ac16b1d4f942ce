package sim

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"filippo.io/age"

	"github.com/floe-storage/floe/access/envelope"
	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/keyclient"
	"github.com/floe-storage/floe/node/orders"
	"github.com/floe-storage/floe/p2p/exchange"
	"github.com/floe-storage/floe/shard"
)

// These strangers want something for nothing. Each plays both sides, so it knows what the honest side was promised. A round
// that fails for another reason proves nothing, and a round under older rules is not judged.

const twoDays = 48 * time.Hour

// repeatCheat plays rounds until the load ends, and counts those that were played to their end.
func (a *abuser) repeatCheat(ctx context.Context, round func(ctx context.Context, net *client.Network, n int) error) {
	for n := 0; sleep(ctx, abuserPause) == nil && (a.run.w.now() < a.run.w.s.Duration || n == 0); {
		limited, cancel := context.WithTimeout(ctx, operationLimit)
		net, err := a.Network(limited)
		if err == nil && round(limited, net, n) == nil {
			a.run.countStrangerAction(a.kind)
			n++
		}
		cancel()
	}
}

// otherWallet returns the abuser's second account.
func (a *abuser) otherWallet() *ledgerrpc.Wallet {
	seed := sha256.Sum256(a.key.Seed())
	return ledgerrpc.NewWallet(a.ledger, ed25519.NewKeyFromSeed(seed[:]))
}

// ruleBytes returns the bytes of a rule that is valid.
func ruleBytes(e policy.Expression) []byte {
	b, _ := e.Bytes() // see above
	return b
}

// askForDay asks for the key of the day that lies some time from now. denied says that the nodes have refused it.
func askForDay(ctx context.Context, c *keyclient.Client, id committee.ObjectID, ahead time.Duration) (denied bool, err error) {
	day := policy.DayResource(uint64(time.Now().Add(ahead).UnixMilli())) //nolint:gosec // after 1970
	keys, err := c.Keys(ctx, []request.Item{{Policy: id, Resource: day}})
	if err != nil {
		return false, err
	}
	if errors.Is(keys[0].Err, keyclient.ErrDenied) {
		return true, nil
	}
	return false, keys[0].Err
}

// hoardKeys plays a reader who collects keys while it is a member. These keys must not open files that are stored after
// its revocation.
func (a *abuser) hoardKeys(ctx context.Context) { a.repeatCheat(ctx, a.hoardOnce) }

func (a *abuser) hoardOnce(ctx context.Context, net *client.Network, _ int) error {
	other := a.otherWallet()
	writer, writerErr := keyclient.New(keyclient.Config{Host: a.host, Ledger: a.ledger, Account: a.wallet})
	reader, readerErr := keyclient.New(keyclient.Config{Host: a.host, Ledger: a.ledger, Account: other, KeepKeys: true})
	owner, ownerErr := age.GenerateX25519Identity()
	if err := errors.Join(writerErr, readerErr, ownerErr); err != nil {
		return err
	}
	sent, err := a.wallet.Send(ctx, ledger.CreatePolicy{Rule: ruleBytes(policy.List(1)), Members: []ledger.Address{other.Address()}})
	if err != nil {
		return err
	}
	id := sent.Object(0)
	openNewFile := func() error {
		sealer, err := writer.NewSharedSealer(ctx, id, owner)
		if err != nil {
			return err
		}
		head, err := sealer.NewHead()
		if err != nil {
			return err
		}
		_, err = age.DecryptHeader(envelope.HeaderOf(head), reader.Identity(ctx))
		return err
	}
	if err := openNewFile(); err != nil {
		return err
	}
	denied, err := askForDay(ctx, reader, id, twoDays)
	if err != nil {
		return err
	}
	if !denied {
		a.run.audit.Disclosed("a reader who asked for a day that has not begun")
	}
	revoke := ledger.ChangePolicyList{Policy: ledger.Object(id), List: 1, Remove: []ledger.Address{other.Address()}}
	if _, err := a.wallet.Send(ctx, revoke); err != nil {
		return err
	}
	if openNewFile() == nil && net.System.KnowsRevocations() {
		a.run.audit.Disclosed("a reader, which opens a file from after its revocation")
	}
	return nil
}

// cheatBuyers is a seller who changes the rule before or after a sale. Whoever has paid must read the earlier files.
func (a *abuser) cheatBuyers(ctx context.Context) { a.repeatCheat(ctx, a.cheatOnce) }

func (a *abuser) cheatOnce(ctx context.Context, net *client.Network, round int) error {
	buyer := a.otherWallet()
	reader, err := keyclient.New(keyclient.Config{Host: a.host, Ledger: a.ledger, Account: buyer})
	if err != nil {
		return err
	}
	sent, err := a.wallet.Send(ctx, ledger.CreatePolicy{Rule: ruleBytes(policy.List(1))},
		ledger.SetOffer{Policy: ledger.Result(0), List: 1, Price: accessPrice}, ledger.Send{To: buyer.Address(), Amount: 2 * accessPrice})
	if err != nil {
		return err
	}
	id := sent.Object(0)
	tryRule := func(e policy.Expression) {
		_, _ = a.wallet.Send(ctx, ledger.ChangePolicy{Policy: ledger.Object(id), Rule: ruleBytes(e)}) // the ledger may refuse it
	}
	if round%2 == 1 {
		tryRule(policy.Admin())
	}
	_, err = buyer.Send(ctx, ledger.BuyAccess{Policy: id, List: 1, Periods: 1, MaxPrice: accessPrice})
	if isRefusedWith(err, ledger.CodeBadOffer) {
		return nil // the buyer keeps its money
	}
	if err != nil {
		return err
	}
	tryRule(policy.Subscription(1))
	denied, err := askForDay(ctx, reader, id, -twoDays)
	if denied && net.System.KnowsRequireRule() {
		a.run.audit.LockedOut(errors.New("it has paid for all files, and the seller has changed the rule"))
	}
	return err
}

// understateOrders orders one byte and uploads much more. Honest nodes must take nothing of it.
func (a *abuser) understateOrders(ctx context.Context) { a.repeatCheat(ctx, a.understateOnce) }

func (a *abuser) understateOnce(ctx context.Context, net *client.Network, round int) error {
	params := net.Committee.Params()
	md, pairs, err := shard.Encode(params, fmt.Appendf(make([]byte, unpaidSize), "%x %d", a.key.Public(), round))
	if err != nil {
		return err
	}
	order := &ledger.SignedOrder{
		ChainID: chainID, Order: ledger.Order{Salt: a.dice.Uint64(), Expiry: net.Height + ledger.MaxOrderLifetime/2},
		Blobs: []ledger.OrderedBlob{{ID: md.ID(), Size: 1}},
	}
	a.wallet.SignOrder(order)
	var placed, stored int // shards
	for _, m := range net.Committee.Members() {
		if orders.Place(ctx, a.host, m.NetworkKey, order) != nil {
			continue
		}
		placed += len(m.Shards)
		own := pairs[params.PairOf(md.ID(), m.Shards[0])]
		if _, err := exchange.NewClient(a.host, params).Upload(ctx, m.NetworkKey, exchange.Upload{
			Blob: md.ID(), Persistence: committee.Persistence{Deletable: true, Object: order.Object(a.wallet.Address(), 0)},
			Epoch: net.Committee.Epoch(), Metadata: md, Slivers: slices.Values([]shard.Sliver{own.Primary, own.Secondary}),
		}); err == nil {
			stored += len(m.Shards)
		}
	}
	if 3*stored > params.Shards() { // more than those that may lie
		a.run.audit.Undercharged(md.Size)
	}
	if 3*placed <= params.Shards() && net.System.TakesOrders() {
		return errors.New("sim: too few nodes have taken the order")
	}
	return nil
}
