package ledgerrpc

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/internal/heartbeat"
)

// ErrLost says that a transaction is in no block and can never enter one: another transaction used its nonce,
// or it expired. The state proves that it had no effect, so its messages may be sent again.
var ErrLost = errors.New("ledgerrpc: the transaction is lost")

// ErrStandstill says that peers answer, but the ledger makes no blocks. It matches [ErrUnavailable].
var ErrStandstill error = standstillError{}

type standstillError struct{}

// Error implements error.
func (standstillError) Error() string { return "ledgerrpc: the ledger stands still" }

// Is makes [errors.Is] accept ErrUnavailable.
func (standstillError) Is(target error) bool { return target == ErrUnavailable }

// standstill is how long the chain may make no block before Wait gives up. A working chain makes a block at
// once if there is a transaction, and every few seconds if there is none.
const standstill = 30 * time.Second

// Pending is a signed transaction that may not be in a block yet.
type Pending struct {
	wallet   *Wallet
	tx       []byte
	hash     [32]byte
	nonce    uint64
	expiry   uint64 // the last height at which it may enter a block
	since    uint64 // the transaction was signed after this height
	messages int
}

func (w *Wallet) newPending(b []byte, tx ledger.Tx) *Pending {
	return &Pending{
		wallet: w, tx: b, hash: ledger.TxHash(b), nonce: tx.Nonce, expiry: tx.Expiry,
		since: tx.Expiry - min(tx.Expiry, txLifetime), messages: len(tx.Messages),
	}
}

// Resume returns the pending transaction with the given bytes, as Begin passed them to note, in this process or
// an earlier one. It must be signed by this account. If it is not valid, the error is [ledger.ErrTx].
func (w *Wallet) Resume(tx []byte) (*Pending, error) {
	signed, err := ledger.ParseTx(tx)
	if err != nil {
		return nil, err
	}
	if ledger.AddressOf(signed.Key[:]) != w.Address() {
		return nil, fmt.Errorf("%w: it is another account's", ledger.ErrTx)
	}
	return w.newPending(tx, signed.Tx), nil
}

// Object returns the ID of the nth object that the transaction makes. The object exists once the transaction is
// in a block.
func (p *Pending) Object(n uint32) committee.ObjectID { return ledger.ObjectIDOf(p.hash, n) }

// Wait waits until the transaction is in a block. If peers have forgotten it, Wait broadcasts it again. If it
// is refused, the error is a *[ledger.Error]; [ErrLost] wraps the refusal. If the chain makes no block for half
// a minute, or for some seconds before ctx's deadline, the error is [ErrStandstill]. After any error other than
// a refusal, the transaction may still enter a block.
func (p *Pending) Wait(ctx context.Context) (Sent, error) {
	last := lastProgress{height: p.since, at: time.Now()}
	receipt, err := p.awaitReceipt(ctx, &last)
	if errors.Is(err, context.DeadlineExceeded) && last.isStill {
		err = fmt.Errorf("%w: %w", err, last.standstillError())
	}
	if ctx.Err() == nil { // otherwise the transaction may still be waiting, and others behind it
		p.wallet.awaited.remove(p.nonce, p.tx, err != nil)
	}
	if err != nil {
		return Sent{}, fmt.Errorf("await transaction %x: %w", p.hash[:8], err)
	}
	if err := receipt.Err(); err != nil {
		return Sent{Receipt: receipt}, err
	}
	heartbeat.Beat()
	objects, err := ledger.ParseResults(receipt.Data)
	if err == nil && len(objects) != p.messages {
		err = fmt.Errorf("%w: %d results of %d messages", ledger.ErrTx, len(objects), p.messages)
	}
	if err != nil {
		return Sent{}, fmt.Errorf("results of transaction %x: %w", p.hash[:8], err)
	}
	return Sent{Receipt: receipt, Objects: objects}, nil
}

// awaitReceipt waits until the transaction is in a block, or proven to be lost. If neither can be proven, it
// gives up when the ledger refuses the transaction now and again a while later. A single refusal may come from
// a peer that is behind. The same is true of a receipt without a block, which says that the mempools dropped
// the transaction. If the transaction is known to be in a block, awaitReceipt waits longer, because a busy
// network is slow to send receipts.
func (p *Pending) awaitReceipt(ctx context.Context, last *lastProgress) (ledger.Receipt, error) {
	var refusal error
	for drops, slow := 0, 0; ; {
		receipt, err := p.awaitOnce(ctx)
		dropped := err == nil && receipt.Height == 0 && receipt.Code != uint32(ledger.CodeOK)
		if !dropped && (err == nil || ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded)) {
			return receipt, err
		}
		if refusal != nil {
			return ledger.Receipt{}, refusal
		}
		if dropped {
			most := maxDrops
			if ledger.Code(receipt.Code) == ledger.CodeNonceAhead { // dropped because an earlier one was
				most = aheadMany * maxFills
			}
			if drops++; drops >= most {
				return ledger.Receipt{}, receipt.Err()
			}
			if err := pause(ctx, aheadPause); err != nil {
				return ledger.Receipt{}, err
			}
		}
		result, err := p.broadcastAgain(ctx)
		if err != nil {
			return ledger.Receipt{}, err
		}
		if c := ledger.Code(result.Code); c == ledger.CodeNonceUsed || c == ledger.CodeTxExpired {
			lost, err := p.isLost(ctx)
			if err == nil && lost {
				return ledger.Receipt{}, fmt.Errorf("%w: %w", ErrLost, result.Err())
			}
			// Not lost: it is in a block, and the peer is slow to send the receipt.
			if slow++; err != nil || slow == maxSlow {
				refusal = result.Err()
			}
			continue
		}
		if refusal = result.Err(); refusal != nil { // such as too little money
			continue
		}
		if err := last.checkProgress(ctx, p.wallet.ledger); err != nil { // it is waiting for a block again
			return ledger.Receipt{}, err
		}
	}
}

// broadcastAgain broadcasts the transaction again. The transactions with lower nonces have to come first. If
// they do not arrive in time, broadcastAgain replaces them.
func (p *Pending) broadcastAgain(ctx context.Context) (ledger.TxResult, error) {
	for try := 1; ; try++ {
		result, err := p.wallet.ledger.Broadcast(ctx, p.tx)
		if err != nil || ledger.Code(result.Code) != ledger.CodeNonceAhead || try == aheadMany*maxFills {
			return result, err
		}
		if try%aheadMany == 0 {
			if err := p.wallet.fillGap(ctx, p.nonce); err != nil {
				return result, err
			}
		}
		if err := pause(ctx, aheadPause); err != nil {
			return result, err
		}
	}
}

// lastProgress is the last time when the chain had a new block.
type lastProgress struct {
	height  uint64
	at      time.Time
	isStill bool // the last answer had no new block
}

func (l *lastProgress) standstillError() error {
	return fmt.Errorf("%w: no block has come since height %d; the transaction may be in the next", ErrStandstill, l.height)
}

// checkProgress looks for new blocks. It returns an error if there have been none for too long.
func (l *lastProgress) checkProgress(ctx context.Context, from Ledger) error {
	height := l.height
	err := from.View(ctx, func(_ ledger.Reader, h uint64) error { height = h; return nil })
	if err == nil && height > l.height {
		*l = lastProgress{height: height, at: time.Now()}
		return nil
	}
	l.isStill = l.isStill || err == nil
	switch {
	case time.Since(l.at) < standstill:
		return nil
	case l.isStill:
		return l.standstillError()
	}
	return errors.Join(fmt.Errorf("%w: the transaction may be in a block", ErrUnavailable), err)
}

func (p *Pending) awaitOnce(ctx context.Context) (ledger.Receipt, error) {
	ctx, cancel := context.WithTimeout(ctx, offerEvery)
	defer cancel()
	return p.wallet.ledger.Await(ctx, p.hash)
}

// isLost reports whether it is proven that the transaction can have no effect any more. That is so if its nonce
// is used or it has expired, and no event since it was signed is its own. A transaction that was refused in a
// block counts as lost: it paid its fee, but made no event.
func (p *Pending) isLost(ctx context.Context) (bool, error) {
	var account ledger.Account
	var height uint64
	err := p.wallet.ledger.View(ctx, func(r ledger.Reader, h uint64) (err error) {
		height = h
		account, err = ledger.ReadAccount(r, p.wallet.Address())
		return err
	})
	if err != nil || account.Nonce <= p.nonce && height <= p.expiry {
		return false, err
	}
	for at := p.since; at < height; { // does not run if the state is still at that height
		for b, err := range p.wallet.ledger.Events(ctx, at+1) {
			if err != nil {
				return false, err
			}
			for _, e := range b.Events {
				if e.Tx == p.hash {
					return false, nil
				}
			}
			if at = b.Height; at >= height {
				break
			}
		}
		if err := ctx.Err(); err != nil {
			return false, err
		}
	}
	return true, nil
}
