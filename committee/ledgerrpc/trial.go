package ledgerrpc

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/floe-storage/floe/committee/ledger"
)

// Trial says what a transaction would do in the next block.
type Trial struct {
	Height  uint64         // of the state that was used
	Fee     uint64         // FROST
	Before  uint64         // balance in FROST now
	After   uint64         // balance in FROST after the transaction and its fee
	Objects ledger.Results // objects that each message would make; Send gives them other IDs
}

// Try finds out what Send would do with the messages, without sending anything. If the ledger would refuse
// them, the error is a *[ledger.Error]. If visit is not nil, Try calls it with the state after the messages.
// The rules of [Ledger.View] for read apply to visit too.
func (w *Wallet) Try(ctx context.Context, visit func(after ledger.Reader, t Trial) error, messages ...ledger.Message) (Trial, error) {
	var t Trial
	err := w.ledger.View(ctx, func(r ledger.Reader, height uint64) (err error) {
		t, err = w.tryMessages(r, height, messages, visit)
		return err
	})
	return t, err
}

func (w *Wallet) tryMessages(r ledger.Reader, height uint64, messages []ledger.Message, visit func(ledger.Reader, Trial) error) (Trial, error) {
	params, err := ledger.ReadParams(r)
	if err != nil {
		return Trial{}, err
	}
	before, err := ledger.ReadAccount(r, w.Address())
	if err != nil {
		return Trial{}, err
	}
	tx := ledger.Tx{ChainID: params.ChainID, Nonce: before.Nonce, Salt: rand.Uint64(), Expiry: height + txLifetime, Messages: messages}
	tx.Fee = params.Fee(tx)
	var machine ledger.Machine
	checker := machine.NewChecker(r, height)
	result, _ := payOrGoFree(&tx, func() (ledger.TxResult, error) { return checker.Check(tx.Sign(w.key)), nil }) // no error can come
	if err := result.Err(); err != nil {
		return Trial{}, err
	}
	objects, err := ledger.ParseResults(result.Data)
	if err != nil {
		return Trial{}, fmt.Errorf("results of a trial: %w", err)
	}
	after, err := ledger.ReadAccount(checker.View(), w.Address())
	if err != nil {
		return Trial{}, err
	}
	t := Trial{Height: height, Fee: result.Fee, Before: before.Balance, After: after.Balance, Objects: objects}
	if visit == nil {
		return t, nil
	}
	return t, visit(checker.View(), t)
}
