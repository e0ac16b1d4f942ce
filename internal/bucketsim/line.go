package bucketsim

import (
	"context"
	"fmt"
	"iter"
	"math"
	"sync"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
)

var errLineCut = fmt.Errorf("%w: the line is cut", ledgerrpc.ErrUnavailable)

// forever is more calls than any operation makes.
const forever = math.MaxInt

// ledgerLine is the line from one machine to the chain. It can stop the machine before a call, and fail calls. It is a
// [ledgerrpc.Ledger].
type ledgerLine struct {
	chain   *chain
	stopped chan struct{} // gets a value when the machine has reached the breakpoint

	mu          sync.Mutex // mu guards the fields below.
	calls       int        // since the last reset
	untilStop   int        // calls up to the breakpoint; 0: there is none
	onlyTxs     bool       // untilStop counts only Broadcast and Await
	resumed     chan struct{}
	lastTx      []byte
	failing     int  // calls that are still to fail
	losesAnswer bool // the next Broadcast that fails reaches the chain
}

func newLedgerLine(c *chain) *ledgerLine {
	return &ledgerLine{chain: c, stopped: make(chan struct{}, 1)}
}

// stopAt sets a breakpoint before the nth call from now on.
func (l *ledgerLine) stopAt(n int, onlyTxs bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.untilStop, l.onlyTxs = n, onlyTxs
}

// stopNow stops the calling machine, although it makes no call.
func (l *ledgerLine) stopNow() {
	l.stopAt(1, false)
	_, _ = l.pass(false) // there is no call that could fail
}

// resume lets a stopped machine continue.
func (l *ledgerLine) resume() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.resumed != nil {
		close(l.resumed)
		l.resumed = nil
	}
}

// cut makes the next calls fail.
func (l *ledgerLine) cut(calls int, losesAnswer bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failing, l.losesAnswer = calls, losesAnswer
}

// reset removes breakpoint and cut, and returns the number of calls since the last reset.
func (l *ledgerLine) reset() int {
	l.stopAt(0, false)
	l.resume()
	select {
	case <-l.stopped:
	default:
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	calls := l.calls
	l.calls, l.failing, l.losesAnswer = 0, 0, false
	return calls
}

// isInFlight reports whether the machine's last transaction waits for a block.
func (l *ledgerLine) isInFlight() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.chain.isWaiting(l.lastTx)
}

// pass waits while the machine is stopped. It reports whether the call reaches the chain, and the error that the caller
// gets instead of the answer.
func (l *ledgerLine) pass(isTx bool) (arrives bool, err error) {
	l.mu.Lock()
	l.calls++
	if l.resumed == nil && l.untilStop > 0 && (isTx || !l.onlyTxs) {
		l.untilStop--
		if l.untilStop == 0 {
			l.resumed = make(chan struct{})
			l.stopped <- struct{}{}
		}
	}
	resumed := l.resumed
	l.mu.Unlock()
	if resumed != nil {
		<-resumed
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failing == 0 {
		return true, nil
	}
	l.failing--
	arrives, l.losesAnswer = l.losesAnswer, false
	return arrives, errLineCut
}

// View implements [ledgerrpc.Ledger].
func (l *ledgerLine) View(ctx context.Context, read func(r ledger.Reader, height uint64) error) error {
	if _, err := l.pass(false); err != nil {
		return err
	}
	return l.chain.View(ctx, read)
}

// Broadcast implements [ledgerrpc.Ledger].
func (l *ledgerLine) Broadcast(ctx context.Context, tx []byte) (ledger.TxResult, error) {
	arrives, err := l.pass(true)
	if err == nil {
		l.mu.Lock()
		l.lastTx = tx
		l.mu.Unlock()
		return l.chain.Broadcast(ctx, tx)
	}
	if arrives {
		_, _ = l.chain.Broadcast(context.WithoutCancel(ctx), tx) // the answer is lost
	}
	return ledger.TxResult{}, err
}

// Await implements [ledgerrpc.Ledger].
func (l *ledgerLine) Await(ctx context.Context, hash [32]byte) (ledger.Receipt, error) {
	if _, err := l.pass(true); err != nil {
		return ledger.Receipt{}, err
	}
	return l.chain.Await(ctx, hash)
}

// Events implements [ledgerrpc.Ledger].
func (l *ledgerLine) Events(ctx context.Context, from uint64) iter.Seq2[ledger.BlockEvents, error] {
	if _, err := l.pass(false); err != nil {
		return func(yield func(ledger.BlockEvents, error) bool) { yield(ledger.BlockEvents{}, err) }
	}
	return l.chain.Events(ctx, from)
}
