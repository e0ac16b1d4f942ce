package ledger

import (
	"math"
	"reflect"
	"slices"
	"testing"

	"github.com/floe-storage/floe/committee"
)

const anyMonthly = math.MaxUint64

// renewedWorld returns a world with a pool of account 0 that is renewed from that account.
func renewedWorld(t *testing.T) (*world, committee.ObjectID) {
	t.Helper()
	w := newWorld(t).runBy(AutoRenewalVersion).with(func(p *Params) { p.StoragePrice = 1000 })
	pool := w.newPool(1<<20, 1)
	w.must(0, RenewPool{Object(pool), w.params().MonthCost(1 << 20)})
	return w, pool
}

// paidEpochs returns for how many epochs a pool is paid, counting the running one.
func (w *world) paidEpochs(pool committee.ObjectID) uint32 {
	return uint32(w.poolOf(pool).End - w.system().Epoch)
}

// leave sends away all FROST of account 0 but some.
func (w *world) leave(amount uint64) {
	w.t.Helper()
	fee := w.tx(0, Send{accountAddress(1), 1}).Fee
	w.must(0, Send{accountAddress(1), w.account(0).Balance - fee - amount})
}

func (w *world) poolLifeKeys() int {
	return len(slices.DeleteFunc(w.state.keys(), func(key string) bool { return key[0] != keyPoolLife }))
}

func TestAutoRenewedEpochs(t *testing.T) {
	t.Parallel()
	const day = 24 * 3600 * 1000
	for _, tt := range []struct {
		duration   uint64
		sold, want uint32
	}{{14 * day, 53, 14}, {day, 1000, 183}, {day, 53, 53}, {400 * day, 53, 1}, {1, 1000, 1000}} {
		if got := (Params{EpochDuration: tt.duration, MaxEpochsAhead: tt.sold}).AutoRenewedEpochs(); got != tt.want {
			t.Errorf("%+v: got %d", tt, got)
		}
	}
}

func TestMonthCost(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ duration, price, size, want uint64 }{
		{monthLength, 1000, 2 << 20, 2000 + workRenewal},
		{monthLength / 2, 1000, 1, 2 * (1000 + workRenewal)},
		{2 * monthLength, 1000, 1, (1000 + workRenewal) / 2},
		{1, maxPrice, 1 << 20, math.MaxUint64},
		{monthLength, maxPrice, math.MaxUint64, math.MaxUint64},
	} {
		if got := (Params{EpochDuration: tt.duration, StoragePrice: tt.price, FeePerWork: 1}).MonthCost(tt.size); got != tt.want {
			t.Errorf("%+v: got %d", tt, got)
		}
	}
}

func TestAccountKeepsPoolPaidAhead(t *testing.T) {
	t.Parallel()
	w, pool := renewedWorld(t)
	for range 20 {
		before := w.account(0).Balance
		w.next()
		if got, want := w.paidEpochs(pool), w.params().AutoRenewedEpochs(); got != want {
			t.Fatalf("paid for %d epochs, want %d", got, want)
		}
		if got, want := before-w.account(0).Balance, uint64(1000+workRenewal); got != want {
			t.Fatalf("an epoch took %d FROST, want %d", got, want)
		}
	}
}

// Each obstacle stops the renewal, is named in each epoch, and costs nothing. Once it is gone, the pool is paid
// ahead again, even in the block with which it would have ended.
func TestAutoRenewalObstacles(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		reason       string
		begin, clear func(w *world, pool Ref)
	}{
		{
			NoFunds,
			func(w *world, _ Ref) { w.leave(w.params().AccountDeposit() + 1000 + workRenewal - 1) },
			func(w *world, _ Ref) { w.must(1, Send{accountAddress(0), 1_000_000}) },
		},
		{
			NoMonthly,
			func(w *world, pool Ref) { w.must(0, RenewPool{pool, w.params().MonthCost(1<<20) - 1}) },
			func(w *world, pool Ref) { w.must(0, RenewPool{pool, anyMonthly}) },
		},
		{
			NoPrice,
			func(w *world, pool Ref) { w.must(0, LimitPool{pool, 999}) },
			func(w *world, pool Ref) { w.must(0, LimitPool{pool, 1000}) },
		},
	} {
		t.Run(tt.reason, func(t *testing.T) {
			t.Parallel()
			w, pool := renewedWorld(t)
			tt.begin(w, Object(pool))
			end, balance := w.poolOf(pool).End, w.account(0).Balance
			if got, err := AutoRenewalObstacle(w.state, w.poolOf(pool)); got != tt.reason || err != nil {
				t.Errorf("foreseen: got %q, %v", got, err)
			}
			for w.paidEpochs(pool) > 1 {
				if got := slices.Compact(unrenewed(t, w.next().Events)); !slices.Equal(got, []string{tt.reason}) {
					t.Fatalf("got reasons %q", got)
				}
			}
			if w.poolOf(pool).End != end || w.account(0).Balance != balance {
				t.Errorf("ends with %d and has %d FROST, want %d and %d", w.poolOf(pool).End, w.account(0).Balance, end, balance)
			}
			tt.clear(w, Object(pool))
			w.next()
			if got, want := w.paidEpochs(pool), w.params().AutoRenewedEpochs(); got != want {
				t.Errorf("afterwards: paid for %d epochs, want %d", got, want)
			}
		})
	}
}

func TestAutoRenewalLeavesTheDeposit(t *testing.T) {
	t.Parallel()
	w, _ := renewedWorld(t)
	w.leave(w.params().AccountDeposit() + 1000 + workRenewal)
	w.next()
	w.next()
	if got, want := w.account(0).Balance, w.params().AccountDeposit(); got != want {
		t.Errorf("the account has %d FROST, want %d", got, want)
	}
}

func TestBalanceIsTheReserve(t *testing.T) {
	t.Parallel()
	w, pool := renewedWorld(t)
	w.must(1, FundPool{Object(pool), 100_000})
	w.next()
	if got := w.renewal(pool).Balance; got != 100_000 {
		t.Errorf("while the account pays: %d FROST are left of 100000", got)
	}
	w.leave(0)
	for range 10 {
		w.next()
	}
	if got := w.paidEpochs(pool); got != renewedAhead {
		t.Errorf("with an empty account: paid for %d epochs, want %d", got, renewedAhead)
	}
}

// Nobody pays for a pool, and nothing of it stays in the state, after each of these.
func TestAutoRenewalEnds(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(Ref) []Message{
		"off":       func(pool Ref) []Message { return []Message{RenewPool{pool, 0}, LabelPool{pool, nil}} },
		"transfer":  func(pool Ref) []Message { return []Message{TransferObject{pool, accountAddress(1)}} },
		"destroyed": func(pool Ref) []Message { return []Message{DestroyPool{pool}} },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, pool := renewedWorld(t)
			w.must(0, LabelPool{Object(pool), []byte("mine")})
			w.must(0, end(Object(pool))...)
			before := [2]Account{w.account(0), w.account(1)}
			for range w.params().MaxEpochsAhead {
				w.next()
			}
			if got := [2]Account{w.account(0), w.account(1)}; got != before || w.poolLifeKeys() != 0 {
				t.Errorf("got accounts %v and %d records, want %v and none", got, w.poolLifeKeys(), before)
			}
		})
	}
}

// One block looks at few pools, and first at the one that would end with it.
func TestAutoRenewalsAreSpreadOverBlocks(t *testing.T) {
	t.Parallel()
	w := newWorld(t).runBy(AutoRenewalVersion).with(func(p *Params) { p.StoragePrice = 1000 })
	last := w.newPool(1<<20, 1)
	w.must(0, RenewPool{Object(last), 3 * w.params().MonthCost(1) / 4})
	var pools []committee.ObjectID
	for range 2 * maxRenewals {
		pools = append(pools, w.must(1, ReserveStorage{Size: 1, Epochs: 1}, CreatePool{Result(0)}, RenewPool{Result(1), anyMonthly})[1])
	}
	w.with(func(p *Params) { p.StoragePrice = 500 })
	w.turn()
	if got, want := w.paidEpochs(last), w.params().AutoRenewedEpochs(); got != want {
		t.Errorf("the urgent pool is paid for %d epochs, want %d", got, want)
	}
	for _, want := range []int{maxRenewals + 1, 1, 0} {
		pools = slices.DeleteFunc(pools, func(id committee.ObjectID) bool { return w.paidEpochs(id) == w.params().AutoRenewedEpochs() })
		if len(pools) != want {
			t.Errorf("%d pools wait, want %d", len(pools), want)
		}
		w.block()
	}
}

func TestEndIsRememberedForAWhile(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ lasted, remembered committee.Epoch }{{1, leastRemembered}, {12, 12}} {
		w := newWorld(t).runBy(AutoRenewalVersion).with(func(p *Params) { p.MaxEpochsAhead = 20 })
		w.newPool(1<<20, 1) // without a label
		pool := w.newPool(1<<20, uint32(tt.lasted))
		w.must(0, LabelPool{Object(pool), []byte("mine")})
		for range tt.lasted {
			w.next()
		}
		sys := w.system()
		want := []EndedPool{{pool, accountAddress(0), sys.Epoch, sys.EpochStart, sys.Epoch + tt.remembered, []byte("mine")}}
		for range tt.remembered {
			var got []EndedPool
			err := AscendEndedPools(w.state, accountAddress(0), func(e EndedPool) bool {
				got = append(got, e)
				return true
			})
			if err != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("epoch %d: got %+v, %v, want %+v", w.system().Epoch, got, err, want)
			}
			w.next()
		}
		if got := w.poolLifeKeys(); got != 0 {
			t.Errorf("%+v: %d records are left", tt, got)
		}
	}
}

func TestAutoRenewalRefusals(t *testing.T) {
	t.Parallel()
	w := newWorld(t).runBy(AutoRenewalVersion)
	pool, blob := Object(w.newPool(1<<20, 2)), Object(w.addBlob(0, 1, 2, false, true))
	w.judged(CodeNotOwner, 1, RenewPool{pool, 1})
	w.judged(CodeNotOwner, 1, LabelPool{pool, []byte("x")})
	w.judged(CodeWrongKind, 0, RenewPool{blob, 1})
	w.judged(CodeMalformed, 0, LabelPool{pool, make([]byte, maxPoolLabel+1)})
	w.runBy(AutoRenewalVersion - 1)
	w.judged(CodeMalformed, 0, RenewPool{pool, 1})
	w.judged(CodeMalformed, 0, LabelPool{pool, []byte("x")})
}
