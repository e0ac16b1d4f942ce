package ledgerrpc

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
)

const (
	txLifetime = 500 // number of blocks within which a transaction must be included
	maxTries   = 64  // attempts with other nonces or newer states before Begin gives up
	// aheadTries is how often the wallet offers a nonce that the mempool finds too high, before it reads the
	// account again. The transactions with lower nonces may still be on their way.
	aheadTries = 5
	aheadPause = 100 * time.Millisecond
	maxLosses  = 8  // how often messages are sent again after their transaction was lost
	maxDrops   = 5  // how often the mempools may drop a transaction before Wait gives up
	maxSlow    = 12 // how often Wait asks for the receipt of a transaction that is in a block
	// offerEvery is how often a waiting transaction is broadcast again, in case the peers have lost it.
	offerEvery = 5 * time.Second
	// knownFor is how long the wallet uses the next nonce and the fees without reading them again, as long as
	// the ledger accepts its transactions.
	knownFor = 10 * time.Second
	// DefaultMaxFee is the highest fee of a transaction, in FROST, unless LimitFee sets another. The largest
	// transaction costs less even at a thousand times the prices of a devnet.
	DefaultMaxFee = 1 * ledger.FrostPerWAL
)

// ErrFee says that a transaction's fee would be above the wallet's limit, so nothing was sent.
var ErrFee = errors.New("ledgerrpc: the fee is above the limit")

// Wallet sends transactions from one account.
type Wallet struct {
	ledger  Ledger
	key     ed25519.PrivateKey
	awaited awaitedTxs

	// turn holds one token. The goroutine that has it gives a transaction its nonce and broadcasts it, so that
	// transactions enter the mempool in the order of their nonces. It also owns the fields below.
	turn   chan struct{}
	maxFee uint64 // FROST
	params ledger.Params
	nonce  uint64
	known  bool      // whether params and nonce are set
	height uint64    // of the state that they were read from
	asked  time.Time // when they were read
}

// NewWallet returns a wallet that signs with key and sends through l.
func NewWallet(l Ledger, key ed25519.PrivateKey) *Wallet {
	return &Wallet{ledger: l, key: key, turn: make(chan struct{}, 1), maxFee: DefaultMaxFee}
}

// LimitFee sets the highest fee of one transaction, in FROST. What the transaction buys does not count. The
// network sets the price for a byte, so the limit protects the account if that price goes up. LimitFee waits
// while a transaction is being signed.
func (w *Wallet) LimitFee(frost uint64) {
	w.turn <- struct{}{}
	defer func() { <-w.turn }()
	w.maxFee = frost
}

// Address returns the account's address.
func (w *Wallet) Address() ledger.Address {
	return ledger.AddressOf(w.key.Public().(ed25519.PublicKey))
}

// Balance returns the account's balance in FROST.
func (w *Wallet) Balance(ctx context.Context) (uint64, error) {
	var a ledger.Account
	err := w.ledger.View(ctx, func(r ledger.Reader, _ uint64) (err error) {
		a, err = ledger.ReadAccount(r, w.Address())
		return err
	})
	return a.Balance, err
}

// Sent is a transaction that is in a block.
type Sent struct {
	ledger.Receipt
	Objects ledger.Results // made by each message
}

// Object returns the ID of the object that a message made. message is its position in the transaction.
func (s Sent) Object(message int) committee.ObjectID { return s.Objects[message] }

// Send signs the messages as one transaction, broadcasts it and waits until it is in a block. If the ledger
// refuses it, the error is a *[ledger.Error]. If ctx ends or no peer answers, the transaction may still enter a
// block. If the account cannot pay for a node's duties, Send uses the node's allowance; see [ledger.AreDuties].
func (w *Wallet) Send(ctx context.Context, messages ...ledger.Message) (Sent, error) {
	return w.SendNoted(ctx, func([]byte) error { return nil }, messages...)
}

// SendNoted is like Send, for callers that must not lose track of a transaction. It calls note with the signed
// transaction before anyone else gets it. If the transaction is proven lost, SendNoted signs a new one and
// calls note again. If note fails, SendNoted does not send the transaction.
func (w *Wallet) SendNoted(ctx context.Context, note func(tx []byte) error, messages ...ledger.Message) (Sent, error) {
	for try := 0; ; try++ {
		p, err := w.Begin(ctx, note, messages...)
		if err != nil {
			return Sent{}, err
		}
		sent, err := p.Wait(ctx)
		if !errors.Is(err, ErrLost) || try == maxLosses {
			return sent, err
		}
	}
}

// Begin signs the messages as one transaction and broadcasts it. It calls note with the transaction before
// anyone else gets it. If note fails, nothing is sent.
func (w *Wallet) Begin(ctx context.Context, note func(tx []byte) error, messages ...ledger.Message) (*Pending, error) {
	select {
	case w.turn <- struct{}{}:
		defer func() { <-w.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	ahead := 0
	if w.awaited.takeFreed() {
		w.known = false
	}
	for try := range maxTries {
		recent := try == 0 && w.known && time.Since(w.asked) < knownFor
		if !recent {
			if _, err := w.refresh(ctx); err != nil {
				return nil, err
			}
		}
		tx := ledger.Tx{ChainID: w.params.ChainID, Nonce: w.nonce, Salt: rand.Uint64(), Expiry: w.height + txLifetime, Messages: messages}
		tx.Fee = w.params.Fee(tx)
		if tx.Fee > w.maxFee {
			return nil, fmt.Errorf("%w: %d FROST, at most %d", ErrFee, tx.Fee, w.maxFee)
		}
		var b []byte
		result, err := payOrGoFree(&tx, func() (ledger.TxResult, error) {
			b = tx.Sign(w.key)
			return w.offer(ctx, note, b)
		})
		if err != nil {
			return nil, err
		}
		switch ledger.Code(result.Code) {
		case ledger.CodeOK:
			w.nonce++
			w.awaited.add(tx.Nonce, b)
			return w.newPending(b, tx), nil
		case ledger.CodeNonceUsed: // used by a waiting transaction, perhaps of another process
			w.nonce++
		case ledger.CodeNonceAhead: // lower nonces are still on their way, or were dropped
			if ahead++; ahead%aheadTries == 0 {
				w.known = false
			}
			if err := pause(ctx, aheadPause); err != nil {
				return nil, err
			}
		default:
			if !recent {
				return nil, result.Err()
			}
		}
	}
	return nil, fmt.Errorf("%w: no free nonce found", ErrUnavailable)
}

// offer notes a transaction and broadcasts it. The caller holds the turn.
func (w *Wallet) offer(ctx context.Context, note func(tx []byte) error, tx []byte) (ledger.TxResult, error) {
	if err := note(tx); err != nil {
		return ledger.TxResult{}, fmt.Errorf("note transaction: %w", err)
	}
	result, err := w.ledger.Broadcast(ctx, tx)
	if err != nil {
		w.known = false
		return result, fmt.Errorf("broadcast transaction: %w", err)
	}
	return result, nil
}

// payOrGoFree calls try with tx as it is. If the account cannot pay and tx has a node's duties, it takes the fee out of
// tx and calls try again. If the ledger wants a fee after all, the first refusal says best what is missing.
func payOrGoFree(tx *ledger.Tx, try func() (ledger.TxResult, error)) (ledger.TxResult, error) {
	paid, err := try()
	if err != nil || ledger.Code(paid.Code) != ledger.CodeInsufficientFunds || !ledger.AreDuties(tx.Messages) {
		return paid, err
	}
	tx.Fee = 0
	free, err := try()
	if ledger.Code(free.Code) == ledger.CodeFeeTooLow {
		return paid, err
	}
	return free, err
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Learn reads the account from a state that the caller is reading anyway, and remembers it. That saves the next
// transaction a request. If another process uses the account in the meantime, the ledger refuses the nonce, and
// the wallet reads the account again.
func (w *Wallet) Learn(r ledger.Reader, height uint64) (ledger.Account, error) {
	params, err := ledger.ReadParams(r)
	if err != nil {
		return ledger.Account{}, err
	}
	account, err := ledger.ReadAccount(r, w.Address())
	if err != nil {
		return account, err
	}
	select {
	case w.turn <- struct{}{}:
		w.rememberAccount(params, account, height, time.Now())
		<-w.turn
	default: // the goroutine that is sending knows more
	}
	return account, nil
}

// rememberAccount stores what was read. The caller holds the turn.
func (w *Wallet) rememberAccount(params ledger.Params, account ledger.Account, height uint64, asked time.Time) {
	if !w.known || account.Nonce > w.nonce { // another process may use the account, too
		w.nonce = account.Nonce
	}
	w.params, w.known, w.height, w.asked = params, true, height, asked
}

// refresh reads the parameters and the account. It returns the nonce that the next block expects. The caller
// holds the turn.
func (w *Wallet) refresh(ctx context.Context) (next uint64, err error) {
	began := time.Now()
	var height uint64
	var params ledger.Params
	var account ledger.Account
	err = ViewAhead(ctx, w.ledger, ledger.AccountWants(w.Address()), func(r ledger.Reader, h uint64) (err error) {
		height = h
		if params, err = ledger.ReadParams(r); err != nil {
			return err
		}
		account, err = ledger.ReadAccount(r, w.Address())
		return err
	})
	if err != nil {
		w.known = false
		return 0, fmt.Errorf("account %v: %w", w.Address(), err)
	}
	w.rememberAccount(params, account, height, began)
	w.awaited.prune(account.Nonce)
	return account.Nonce, nil
}
