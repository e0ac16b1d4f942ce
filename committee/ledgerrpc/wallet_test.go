package ledgerrpc

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
)

// faulty is a ledger whose calls a test can make fail.
type faulty struct {
	Ledger
	mu        sync.Mutex // mu guards the fields below.
	broadcast func(ctx context.Context, tx []byte) (ledger.TxResult, error)
	await     func(ctx context.Context, hash [32]byte) (ledger.Receipt, error)
}

func (f *faulty) Broadcast(ctx context.Context, tx []byte) (ledger.TxResult, error) {
	f.mu.Lock()
	fn := f.broadcast
	f.mu.Unlock()
	if fn != nil {
		return fn(ctx, tx)
	}
	return f.Ledger.Broadcast(ctx, tx)
}

func (f *faulty) Await(ctx context.Context, hash [32]byte) (ledger.Receipt, error) {
	if f.await != nil {
		return f.await(ctx, hash)
	}
	return f.Ledger.Await(ctx, hash)
}

var (
	to  = ledger.Address{1}
	one = ledger.Send{To: to, Amount: 1}
)

func balance(t *testing.T, c Ledger) uint64 {
	t.Helper()
	var a ledger.Account
	if err := c.View(t.Context(), func(r ledger.Reader, _ uint64) (err error) {
		a, err = ledger.ReadAccount(r, to)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return a.Balance
}

func TestSend(t *testing.T) {
	t.Parallel()
	chain := rpctest.New(t, rpctest.Genesis(shards))
	w := NewWallet(chain, rpctest.Account(0))
	before, err := w.Balance(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for range 3 {
		sent, err := w.Send(t.Context(), ledger.ReserveStorage{Size: 1 << 20, Epochs: 1}, one)
		if err != nil || sent.Object(0).IsZero() || !sent.Object(1).IsZero() || sent.Fee == 0 {
			t.Fatalf("got %+v, %v", sent, err)
		}
	}
	if after, err := w.Balance(t.Context()); err != nil || after >= before || balance(t, chain) != 3 {
		t.Errorf("balance %d, %v", after, err)
	}
}

// A refusal is a *ledger.Error, whether it comes from the mempool or the block, and the wallet works after it.
func TestRefusals(t *testing.T) {
	t.Parallel()
	chain := rpctest.New(t, rpctest.Genesis(shards))
	w := NewWallet(chain, rpctest.Account(1))
	refused := func(err error, want ledger.Code) {
		t.Helper()
		if e, ok := errors.AsType[*ledger.Error](err); !ok || e.Code != want {
			t.Errorf("got %v, want code %d", err, want)
		}
	}
	_, err := NewWallet(chain, rpctest.Account(99)).Send(t.Context(), one)
	refused(err, ledger.CodeInsufficientFunds)
	// Refused in the block only, after the mempool accepted it.
	l := &faulty{Ledger: chain, broadcast: func(_ context.Context, tx []byte) (ledger.TxResult, error) {
		chain.Push(tx)
		return ledger.TxResult{}, nil
	}}
	rich, err := w.Balance(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	other := NewWallet(l, rpctest.Account(1))
	sent, err := other.Send(t.Context(), ledger.Send{To: to, Amount: rich}) // leaves nothing for the fee
	refused(err, ledger.CodeInsufficientFunds)
	if sent.Fee == 0 || sent.Height == 0 {
		t.Errorf("refused in a block: %+v", sent)
	}
	if _, err := other.Send(t.Context(), one); err != nil {
		t.Errorf("after a refusal: %v", err)
	}
}

func TestConcurrentSend(t *testing.T) {
	t.Parallel()
	n := connect(t, 1)
	wallets := []*Wallet{NewWallet(n.client, rpctest.Account(0)), NewWallet(n.client, rpctest.Account(0))} // two processes
	const each = 8
	faults := make(chan error)
	for _, w := range wallets {
		for range each {
			go func() { _, err := w.Send(bounded(t), one); faults <- err }()
		}
	}
	for range 2 * each {
		if err := <-faults; err != nil {
			t.Error(err)
		}
	}
	if got := balance(t, n.chain); got != 2*each {
		t.Errorf("balance %d", got)
	}
}

// Another process has used many nonces in the meantime.
func TestNoncesUsedElsewhere(t *testing.T) {
	t.Parallel()
	chain := rpctest.New(t, rpctest.Genesis(shards))
	w, other := NewWallet(chain, rpctest.Account(0)), NewWallet(chain, rpctest.Account(0))
	if _, err := w.Send(t.Context(), one); err != nil {
		t.Fatal(err)
	}
	for range 2 * maxTries {
		if _, err := other.Send(t.Context(), one); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := w.Send(t.Context(), one); err != nil {
		t.Error(err)
	}
	// The state does not show waiting transactions.
	chain.Hold(true)
	done := make(chan error)
	for i, x := range []*Wallet{other, other, other, w} {
		go func() { _, err := x.Send(t.Context(), one); done <- err }()
		eventually(t, "the transaction to wait", func() bool { return chain.Waiting() == i+1 })
	}
	chain.Hold(false)
	for range 4 {
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
}

// If a mempool silently drops a transaction, the wallet offers it again. If it had counted on that transaction,
// it finds the right next nonce.
func TestDroppedTransaction(t *testing.T) { //nolint:paralleltest // a bubble
	synctest.Test(t, func(t *testing.T) {
		chain := rpctest.New(t, rpctest.Genesis(shards))
		w := NewWallet(chain, rpctest.Account(0))
		chain.Hold(true)
		done := make(chan error, 1)
		go func() { _, err := w.Send(t.Context(), one); done <- err }()
		synctest.Wait()
		chain.Drop()
		time.Sleep(offerEvery + time.Second) // in the bubble's time
		if chain.Waiting() != 1 {
			t.Fatal("not offered again")
		}
		chain.Hold(false)
		if err := <-done; err != nil {
			t.Fatal(err)
		}

		// Dropped, and the caller gave up: the nonce is free again.
		chain.Hold(true)
		ctx, cancel := context.WithCancel(t.Context())
		go func() { _, err := w.Send(ctx, one); done <- err }()
		synctest.Wait()
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
		chain.Drop()
		chain.Hold(false)
		if _, err := w.Send(t.Context(), one); err != nil {
			t.Error(err)
		}
		if got := balance(t, chain); got != 2 {
			t.Errorf("balance %d", got)
		}
	})
}

// If a transaction is refused while others wait behind it, they still enter a block. They also do if the
// mempool forgets all of them at once.
func TestMissingNonce(t *testing.T) { //nolint:paralleltest // a bubble
	synctest.Test(t, func(t *testing.T) {
		const many = 5
		for refusedOne := range many + 1 { // the last round refuses none
			chain := rpctest.New(t, rpctest.Genesis(shards))
			var refused []byte
			l := &faulty{Ledger: chain}
			l.await = func(ctx context.Context, hash [32]byte) (ledger.Receipt, error) {
				if refused != nil && hash == ledger.TxHash(refused) {
					return ledger.Receipt{Hash: hash, TxResult: ledger.TxResult{Code: uint32(ledger.CodeWrongEpoch)}}, nil
				}
				return chain.Await(ctx, hash)
			}
			l.broadcast = func(ctx context.Context, tx []byte) (ledger.TxResult, error) {
				if bytes.Equal(tx, refused) {
					return ledger.TxResult{Code: uint32(ledger.CodeWrongEpoch)}, nil
				}
				return chain.Broadcast(ctx, tx)
			}
			w := NewWallet(l, rpctest.Account(0))
			chain.Hold(true)
			var sent []*Pending
			for range many {
				p, err := w.Begin(t.Context(), func([]byte) error { return nil }, one)
				if err != nil {
					t.Fatal(err)
				}
				sent = append(sent, p)
			}
			want := uint64(many)
			if refusedOne < many {
				refused, want = sent[refusedOne].tx, many-1
			}
			chain.Drop()
			chain.Hold(false)
			done := make(chan error, many)
			for _, p := range sent {
				go func() { _, err := p.Wait(t.Context()); done <- err }()
			}
			failed := 0
			for range many {
				if err := <-done; err != nil {
					failed++
					if e, ok := errors.AsType[*ledger.Error](err); !ok || e.Code != ledger.CodeWrongEpoch {
						t.Errorf("transaction %d refused: got %v", refusedOne, err)
					}
				}
			}
			if got := balance(t, chain); got != want || failed != int(many-want) {
				t.Errorf("transaction %d refused: %d were carried out, %d failed", refusedOne, got, failed)
			}
			if _, err := w.Send(t.Context(), one); err != nil {
				t.Errorf("the next: %v", err)
			}
		}
	})
}

// The wallet gives up on a chain that makes no blocks, but not on a slow one. What was sent enters a block once
// the chain continues.
func TestStandstill(t *testing.T) { //nolint:paralleltest // a bubble
	synctest.Test(t, func(t *testing.T) {
		chain := rpctest.New(t, rpctest.Genesis(shards))
		w := NewWallet(chain, rpctest.Account(0))
		crowded := &faulty{Ledger: chain, broadcast: func(context.Context, []byte) (ledger.TxResult, error) {
			return ledger.TxResult{}, nil // it waits behind others
		}}
		slow := make(chan error, 1)
		ctx, cancel := context.WithCancel(t.Context())
		go func() { _, err := NewWallet(crowded, rpctest.Account(1)).Send(ctx, one); slow <- err }()
		for range 20 {
			time.Sleep(standstill - offerEvery) // in the bubble's time
			chain.Idle()
		}
		cancel()
		if err := <-slow; errors.Is(err, ErrUnavailable) {
			t.Errorf("a slow chain: got %v", err)
		}

		chain.Hold(true)
		var noted []byte
		began := time.Now()
		_, err := w.SendNoted(t.Context(), func(tx []byte) error { noted = tx; return nil }, one)
		if took := time.Since(began); !errors.Is(err, ErrUnavailable) || took < standstill || took > 2*standstill {
			t.Errorf("a chain that stands still: got %v after %v", err, took)
		}
		chain.Hold(false)
		p, err := w.Resume(noted)
		if err != nil {
			t.Fatal(err)
		}
		if sent, err := p.Wait(t.Context()); err != nil || sent.Height == 0 || balance(t, chain) != 1 {
			t.Errorf("when it goes on: got %+v, %v", sent, err)
		}
	})
}

// A transaction is lost if another one used its nonce. Send proves that and sends the messages again, once.
// Wait returns ErrLost.
func TestLostTransaction(t *testing.T) { //nolint:paralleltest // a bubble
	synctest.Test(t, func(t *testing.T) {
		chain := rpctest.New(t, rpctest.Genesis(shards))
		w := NewWallet(chain, rpctest.Account(0))
		before := balance(t, chain)
		chain.Hold(true)
		var noted [][]byte
		done := make(chan error, 2)
		go func() {
			_, err := w.SendNoted(t.Context(), func(tx []byte) error { noted = append(noted, tx); return nil }, one)
			done <- err
		}()
		synctest.Wait()
		chain.Drop()
		chain.Hold(false)
		if _, err := NewWallet(chain, rpctest.Account(0)).Send(t.Context(), one); err != nil {
			t.Fatal(err)
		}
		if err := <-done; err != nil || len(noted) != 2 {
			t.Errorf("got %v after %d transactions", err, len(noted))
		}
		if got := balance(t, chain) - before; got != 2 {
			t.Errorf("%d of two transactions had effect", got)
		}
		p, err := w.Resume(noted[0])
		if err != nil {
			t.Fatal(err)
		}
		_, err = p.Wait(t.Context())
		if e, ok := errors.AsType[*ledger.Error](err); !ok || e.Code != ledger.CodeNonceUsed || !errors.Is(err, ErrLost) {
			t.Errorf("the first: got %v", err)
		}
		if p, err = w.Resume(noted[1]); err != nil {
			t.Fatal(err)
		}
		if sent, err := p.Wait(t.Context()); err != nil || sent.Height == 0 {
			t.Errorf("the second: got %+v, %v", sent, err)
		}
		if got := balance(t, chain) - before; got != 2 {
			t.Errorf("%d transactions had effect after they were resumed", got)
		}
		if _, err := NewWallet(chain, rpctest.Account(1)).Resume(noted[0]); !errors.Is(err, ledger.ErrTx) {
			t.Errorf("another's: got %v", err)
		}
		full := errors.New("full")
		if _, err := w.SendNoted(t.Context(), func([]byte) error { return full }, one); !errors.Is(err, full) || chain.Waiting() != 0 {
			t.Errorf("not noted: got %v", err)
		}
	})
}

// A transaction that is in a block is not lost, whatever a peer claims.
func TestNotLost(t *testing.T) { //nolint:paralleltest // a bubble
	synctest.Test(t, func(t *testing.T) {
		chain := rpctest.New(t, rpctest.Genesis(shards))
		before := balance(t, chain)
		refuse := false
		l := &faulty{Ledger: chain}
		l.broadcast = func(ctx context.Context, tx []byte) (ledger.TxResult, error) {
			if refuse {
				return ledger.TxResult{Code: uint32(ledger.CodeNonceUsed)}, nil
			}
			refuse = true
			return chain.Broadcast(ctx, tx)
		}
		l.await = func(ctx context.Context, _ [32]byte) (ledger.Receipt, error) {
			<-ctx.Done()
			return ledger.Receipt{}, ctx.Err()
		}
		_, err := NewWallet(l, rpctest.Account(0)).Send(t.Context(), one)
		if e, ok := errors.AsType[*ledger.Error](err); !ok || e.Code != ledger.CodeNonceUsed || errors.Is(err, ErrLost) {
			t.Errorf("got %v", err)
		}
		if got := balance(t, chain) - before; got != 1 {
			t.Errorf("%d transactions had effect", got)
		}
	})
}

// A wallet that waits for its turn obeys its context, too.
func TestSendObeysContext(t *testing.T) { //nolint:paralleltest // a bubble
	synctest.Test(t, func(t *testing.T) {
		chain := rpctest.New(t, rpctest.Genesis(shards))
		release := make(chan struct{})
		l := &faulty{Ledger: chain, broadcast: func(context.Context, []byte) (ledger.TxResult, error) {
			<-release
			return ledger.TxResult{}, ErrUnavailable
		}}
		w := NewWallet(l, rpctest.Account(0))
		first, second := make(chan error, 1), make(chan error, 1)
		go func() { _, err := w.Send(t.Context(), one); first <- err }()
		synctest.Wait()
		ctx, cancel := context.WithCancel(t.Context())
		go func() { _, err := w.Send(ctx, one); second <- err }()
		synctest.Wait()
		cancel()
		if err := <-second; !errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
		close(release)
		if err := <-first; !errors.Is(err, ErrUnavailable) {
			t.Errorf("got %v", err)
		}
		l.mu.Lock()
		l.broadcast = nil
		l.mu.Unlock()
		if _, err := w.Send(t.Context(), one); err != nil {
			t.Errorf("afterwards: %v", err)
		}
	})
}

// The wallet gives up if the ledger refuses every nonce, and refuses malformed results.
func TestAbsurdLedger(t *testing.T) { //nolint:paralleltest // a bubble
	synctest.Test(t, func(t *testing.T) {
		chain := rpctest.New(t, rpctest.Genesis(shards))
		for _, code := range []ledger.Code{ledger.CodeNonceUsed, ledger.CodeNonceAhead} {
			l := &faulty{Ledger: chain, broadcast: func(context.Context, []byte) (ledger.TxResult, error) {
				return ledger.TxResult{Code: uint32(code)}, nil
			}}
			if _, err := NewWallet(l, rpctest.Account(0)).Send(t.Context(), one); !errors.Is(err, ErrUnavailable) {
				t.Errorf("code %d: got %v", code, err)
			}
		}
		for _, data := range [][]byte{nil, {0}, {1, 2}, {0xff, 0xff}, make([]byte, 40)} {
			l := &faulty{Ledger: chain, await: func(context.Context, [32]byte) (ledger.Receipt, error) {
				return ledger.Receipt{TxResult: ledger.TxResult{Data: data}}, nil
			}}
			if _, err := NewWallet(l, rpctest.Account(0)).Send(t.Context(), one); err == nil {
				t.Errorf("results %x are taken", data)
			}
		}
	})
}

// The wallet fills a missing nonce only if that costs no more than its limit.
func TestMissingNonceObeysFeeLimit(t *testing.T) { //nolint:paralleltest // a bubble
	synctest.Test(t, func(t *testing.T) {
		chain := rpctest.New(t, rpctest.Genesis(shards))
		w := NewWallet(chain, rpctest.Account(0))
		chain.Hold(true)
		var sent []*Pending
		for range 2 {
			p, err := w.Begin(t.Context(), func([]byte) error { return nil }, one)
			if err != nil {
				t.Fatal(err)
			}
			sent = append(sent, p)
		}
		chain.Drop()
		chain.Hold(false)
		w.awaited.remove(sent[0].nonce, sent[0].tx, true) // it was refused
		w.LimitFee(1)
		if _, err := sent[1].Wait(t.Context()); !errors.Is(err, ErrFee) || balance(t, chain) != 0 {
			t.Errorf("got %v, want ErrFee", err)
		}
	})
}

// A caller that gives up before the wallet does still learns why.
func TestStandstillExplainsADeadline(t *testing.T) { //nolint:paralleltest // a bubble
	synctest.Test(t, func(t *testing.T) {
		chain := rpctest.New(t, rpctest.Genesis(shards))
		chain.Hold(true)
		ctx, cancel := context.WithTimeout(t.Context(), standstill/2+time.Second)
		defer cancel()
		_, err := NewWallet(chain, rpctest.Account(0)).Send(ctx, one)
		if !errors.Is(err, ErrStandstill) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
	})
}
