package bucket

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
)

// ErrRules says that the network still runs an old version of its rules, in which buckets have no balance.
var ErrRules = fmt.Errorf("the network does not extend buckets by itself: that comes with version %d of its rules", ledger.RenewalVersion)

// month is the period for which costs are shown.
const month = 365 * 24 * time.Hour / 12

// UsualEpochs returns for how many epochs to pay a new bucket if its owner does not say: half a year, but not more than
// the network sells at once.
func UsualEpochs(p ledger.Params) uint32 { return p.AutoRenewedEpochs() }

// Life says how long a bucket lasts and what that costs.
type Life struct {
	End       committee.Epoch // the bucket ends when this epoch starts, as paid for now
	Until     committee.Epoch // the same once the balance is used up, at today's price
	Funded    bool            // somebody has funded the bucket; Balance is what is left
	Balance   uint64          // FROST from which the network extends the bucket
	MostPrice uint64          // no extension above this price, in FROST per unit and epoch; 0: no limit
	Month     uint64          // FROST that a month costs at the present size
	TooDear   bool            // storage costs more than MostPrice now

	// Monthly is how many FROST a month may cost while the network renews the bucket from its owner's account. 0: the
	// network does not. Until does not count on that.
	Monthly uint64
	// Obstacle says why that renewal is due and not possible, as [ledger.AutoRenewalObstacle] does; "": nothing is wrong.
	Obstacle string
	// EndsSoon says that it is time to act: a third of the bucket's whole time is left, and at most a quarter of a year.
	// It is always true in the last epoch.
	EndsSoon bool
}

// LifeOf returns how long a pool lasts, according to the ledger's state.
func LifeOf(r ledger.Reader, pool ledger.Pool) (Life, error) {
	params, err := ledger.ReadParams(r)
	if err != nil {
		return Life{}, err
	}
	renewal, funded, err := ledger.ReadRenewal(r, pool.ID)
	if err != nil {
		return Life{}, err
	}
	l := Life{End: pool.End, Until: pool.End, Funded: funded, Balance: renewal.Balance, MostPrice: renewal.MostPrice}
	l.TooDear = l.MostPrice > 0 && params.StoragePrice > l.MostPrice
	epoch, err := params.RenewalCost(pool.Size, 1)
	if err != nil {
		return l, err
	}
	l.Month = params.MonthCost(pool.Size)
	const most = 1 << 30 // epochs: later than any calendar reaches
	if epoch > 0 && !l.TooDear {
		l.Until += committee.Epoch(min(l.Balance/epoch, most))
	}
	sys, err := ledger.ReadSystem(r)
	if err != nil {
		return l, err
	}
	usual := committee.Epoch(UsualEpochs(params))
	notice := max(1, min((l.Until-pool.Start)/3, usual/2))
	const refilled = 3 // epochs that a balance keeps paid
	spent := funded && l.Until == l.End && l.End < sys.Epoch+min(refilled, usual)
	l.EndsSoon = l.Until <= sys.Epoch+notice || spent
	order, err := ledger.ReadAutoRenewal(r, pool.ID)
	l.Monthly = order.Monthly
	if isDue := l.Monthly > 0 && pool.End <= sys.Epoch+usual; isDue && err == nil {
		l.Obstacle, err = ledger.AutoRenewalObstacle(r, pool)
	}
	return l, err
}

// perMonth converts the cost of an epoch to the cost of a month.
func perMonth(epoch uint64, p ledger.Params) uint64 {
	return uint64(float64(epoch) * float64(month.Milliseconds()) / float64(max(p.EpochDuration, 1)))
}

// Life returns how long the bucket lasts and what that costs. If it has ended, the error is an [*EndedError], as far as
// [ListEnded] knows it. For that, Life notes the end in Config.CacheDir.
func (b *Bucket) Life(ctx context.Context) (l Life, err error) {
	var params ledger.Params
	var sys ledger.System
	err = b.session.Chain().View(ctx, func(r ledger.Reader, _ uint64) error {
		pool, err := ledger.ReadPool(r, b.Pool().ID)
		if err != nil {
			return err
		}
		if params, err = ledger.ReadParams(r); err != nil {
			return err
		}
		if sys, err = ledger.ReadSystem(r); err != nil {
			return err
		}
		l, err = LifeOf(r, pool)
		return err
	})
	if isNotFound(err) {
		return l, b.explainGone(ctx, err)
	}
	if err != nil {
		return l, fmt.Errorf("bucket %s: %w", b.Name(), err)
	}
	b.noteEnd(params, sys, l.Until)
	return l, nil
}

// Fund moves FROST from the session's account to the bucket's balance. The network extends the bucket from this
// balance, even if its owner is offline. The bucket may belong to another account.
func (b *Bucket) Fund(ctx context.Context, amount uint64) error {
	return b.sendRenewalChange(ctx, ledger.FundPool{Pool: ledger.Object(b.Pool().ID), Amount: amount})
}

// Unfund moves FROST from the bucket's balance back to the session's account.
func (b *Bucket) Unfund(ctx context.Context, amount uint64) error {
	return b.sendRenewalChange(ctx, ledger.UnfundPool{Pool: ledger.Object(b.Pool().ID), Amount: amount})
}

// Limit lets the network extend the bucket only while a month at its present size costs at most this many FROST. 0
// removes the limit.
func (b *Bucket) Limit(ctx context.Context, most uint64) error {
	price := uint64(0)
	if most > 0 {
		net, err := b.session.Network(ctx)
		if err != nil {
			return err
		}
		p := net.Params
		p.StoragePrice = 1
		unit, err := p.StorageCost(b.Pool().Size, 1)
		if err != nil {
			return err
		}
		if price = uint64(float64(most) / float64(max(perMonth(unit, p), 1))); price == 0 {
			return errors.New("no storage is that cheap")
		}
	}
	return b.sendRenewalChange(ctx, ledger.LimitPool{Pool: ledger.Object(b.Pool().ID), MostPrice: price})
}

// sendRenewalChange sends a message that changes how the network extends the bucket.
func (b *Bucket) sendRenewalChange(ctx context.Context, m ledger.Message) error {
	messages, err := b.planRenewalChange(ctx, m)
	if err == nil {
		_, err = b.session.Wallet.Send(ctx, messages...)
	}
	if err != nil {
		return fmt.Errorf("bucket %s: %w", b.Name(), err)
	}
	return b.Refresh(ctx)
}

// planRenewalChange checks that the network knows a message. The owner sends the pool's label with it, which buckets of
// earlier releases lack.
func (b *Bucket) planRenewalChange(ctx context.Context, m ledger.Message) ([]ledger.Message, error) {
	net, err := b.session.Network(ctx)
	if err != nil {
		return nil, err
	}
	_, fromAccount := m.(ledger.RenewPool)
	switch version := net.System.Version(); {
	case fromAccount && version < ledger.AutoRenewalVersion:
		return nil, ErrNoRenewal
	case version < ledger.RenewalVersion:
		return nil, ErrRules
	case version < ledger.AutoRenewalVersion || !b.Own():
		return []ledger.Message{m}, nil
	}
	label, err := b.labelPool(ledger.Object(b.Pool().ID))
	return []ledger.Message{m, label}, err
}
