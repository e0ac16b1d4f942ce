package bucketsim

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/google/btree"

	"github.com/floe-storage/floe/committee/ledger"
)

// memoryState is a [ledger.Store] whose copies cost nothing.
type memoryState struct{ records *btree.BTreeG[stateRecord] }

type stateRecord struct{ key, value []byte }

func newMemoryState() memoryState {
	const degree = 16
	return memoryState{btree.NewG(degree, func(a, b stateRecord) bool { return bytes.Compare(a.key, b.key) < 0 })}
}

// Get implements [ledger.Reader].
func (s memoryState) Get(key []byte) []byte {
	r, _ := s.records.Get(stateRecord{key: key})
	return r.value
}

// Ascend implements [ledger.Reader].
func (s memoryState) Ascend(start, end []byte, visit func(key, value []byte) bool) {
	s.records.AscendGreaterOrEqual(stateRecord{key: start}, func(r stateRecord) bool {
		return (end == nil || bytes.Compare(r.key, end) < 0) && visit(r.key, r.value)
	})
}

// Set implements [ledger.Store].
func (s memoryState) Set(key, value []byte) {
	s.records.ReplaceOrInsert(stateRecord{key, append([]byte{}, value...)})
}

// Delete implements [ledger.Store].
func (s memoryState) Delete(key []byte) { s.records.Delete(stateRecord{key: key}) }

// chain applies the ledger's rules without consensus or proofs. A transaction waits until somebody awaits one, so
// transactions of several machines can share a block. It is a ledgerrpc.Ledger.
type chain struct {
	mu       sync.Mutex // mu guards the fields below.
	rules    ledger.Machine
	state    memoryState // never changes: each block makes a copy
	waiting  [][]byte
	checker  *ledger.Checker // has applied waiting; nil: none yet
	blocks   []ledger.BlockEvents
	receipts map[[32]byte]ledger.Receipt
	grown    chan struct{} // closed and replaced by each block
}

func newChain(g ledger.Genesis) (*chain, error) {
	genesis, err := g.AppendBinary(nil)
	if err != nil {
		return nil, err
	}
	c := &chain{state: newMemoryState(), receipts: map[[32]byte]ledger.Receipt{}, grown: make(chan struct{})}
	if _, err := ledger.InitChain(c.state, genesis); err != nil {
		return nil, err
	}
	c.makeBlock()
	return c, nil
}

// head returns the state and the height of the last block.
func (c *chain) head() (ledger.Reader, uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state, uint64(len(c.blocks))
}

// makeBlock makes a block, even an empty one.
func (c *chain) makeBlock() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.makeBlockLocked()
}

// commitWaiting makes a block if transactions wait.
func (c *chain) commitWaiting() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.waiting) > 0 {
		c.makeBlockLocked()
	}
}

func (c *chain) isWaiting(tx []byte) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.isWaitingLocked(tx)
}

func (c *chain) isWaitingLocked(tx []byte) bool {
	return slices.ContainsFunc(c.waiting, func(other []byte) bool { return bytes.Equal(other, tx) })
}

func (c *chain) makeBlockLocked() {
	block := ledger.Block{Height: uint64(len(c.blocks)) + 1, Time: uint64(time.Now().UnixMilli()), Txs: c.waiting}
	block.Hash = sha256.Sum256(binary.LittleEndian.AppendUint64(nil, block.Height))
	next := memoryState{c.state.records.Clone()}
	result := c.rules.ApplyBlock(next, block)
	events := ledger.BlockEvents{Height: block.Height, Time: block.Time}
	for _, ev := range result.Events {
		events.Events = append(events.Events, ledger.TxEvent{Event: ev})
	}
	for i, tx := range block.Txs {
		hash := ledger.TxHash(tx)
		for k, ev := range result.Txs[i].Events {
			events.Events = append(events.Events, ledger.TxEvent{Tx: hash, Index: uint32(k), Event: ev})
		}
		c.receipts[hash] = ledger.Receipt{Height: block.Height, Index: uint32(i), Hash: hash, TxResult: result.Txs[i]}
	}
	c.state, c.waiting, c.checker, c.blocks = next, nil, nil, append(c.blocks, events)
	close(c.grown)
	c.grown = make(chan struct{})
}

// View implements ledgerrpc.Ledger.
func (c *chain) View(ctx context.Context, read func(r ledger.Reader, height uint64) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return read(c.head())
}

// Broadcast implements ledgerrpc.Ledger. At every other height, a transaction that the rules refuse gets into a block
// and is refused there, as happens if it loses a race between validators.
func (c *chain) Broadcast(ctx context.Context, tx []byte) (ledger.TxResult, error) {
	if err := ctx.Err(); err != nil {
		return ledger.TxResult{}, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if r, ok := c.receipts[ledger.TxHash(tx)]; ok {
		return ledger.TxResult{Code: r.Code, Info: r.Info}, nil
	}
	if c.isWaitingLocked(tx) {
		return ledger.TxResult{}, nil
	}
	if c.checker == nil {
		c.checker = c.rules.NewChecker(c.state, uint64(len(c.blocks)))
	}
	r := c.checker.Check(tx)
	refusal := ledger.TxResult{Code: r.Code, Info: r.Info}
	switch code := ledger.Code(r.Code); {
	case code == ledger.CodeOK:
		c.waiting = append(c.waiting, bytes.Clone(tx))
		return ledger.TxResult{}, nil
	case code == ledger.CodeNonceUsed || code == ledger.CodeNonceAhead || code == ledger.CodeTxExpired:
		return refusal, nil
	case len(c.blocks)%2 == 0:
		c.waiting = append(c.waiting, bytes.Clone(tx))
		refusal = ledger.TxResult{}
	}
	c.makeBlockLocked() // the sender can now see why it is refused
	return refusal, nil
}

// Await implements ledgerrpc.Ledger.
func (c *chain) Await(ctx context.Context, hash [32]byte) (receipt ledger.Receipt, err error) {
	c.commitWaiting()
	err = c.waitUntil(ctx, func() (ok bool) {
		receipt, ok = c.receipts[hash]
		return ok
	})
	return receipt, err
}

// Events implements ledgerrpc.Ledger.
func (c *chain) Events(ctx context.Context, from uint64) iter.Seq2[ledger.BlockEvents, error] {
	return func(yield func(ledger.BlockEvents, error) bool) {
		for height := max(from, 1); ; height++ {
			var block ledger.BlockEvents
			err := c.waitUntil(ctx, func() bool {
				if height > uint64(len(c.blocks)) {
					return false
				}
				block = c.blocks[height-1]
				return true
			})
			if !yield(block, err) || err != nil {
				return
			}
		}
	}
}

// waitUntil calls done under the lock, now and after each block, until it returns true.
func (c *chain) waitUntil(ctx context.Context, done func() bool) error {
	for {
		c.mu.Lock()
		ok, grown := done(), c.grown
		c.mu.Unlock()
		if ok {
			return nil
		}
		select {
		case <-grown:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
