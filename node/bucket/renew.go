package bucket

import (
	"context"
	"fmt"
	"math"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/client"
)

// ErrNoRenewal says that the network still runs an old version of its rules, which take no money from accounts.
var ErrNoRenewal = fmt.Errorf("the network does not renew buckets from accounts: that comes with version %d of its rules", ledger.AutoRenewalVersion)

// UsualOptions returns the options for a new private bucket whose owner does not say otherwise. It is paid for half a
// year, and renewed from the account if the network can do that.
func UsualOptions(net *client.Network) CreateOptions {
	opt := CreateOptions{Epochs: UsualEpochs(net.Params)}
	if net.System.Version() >= ledger.AutoRenewalVersion {
		opt.Monthly = UsualMonthly(net.Params, 0)
	}
	return opt
}

// UsualMonthly returns how many FROST a month may cost if the owner of a bucket with size bytes of room does not say.
// That leaves the bucket room to grow: to four times its size, and at least to 1 TiB. The amount is rounded up to two
// digits.
func UsualMonthly(p ledger.Params, size uint64) uint64 {
	const growth, leastRoom = 4, 1 << 40
	cost := p.MonthCost(max(growth*min(size, math.MaxUint64/growth), leastRoom))
	cost = min(max(cost, 1), ledger.MaxSupply)
	step := uint64(1)
	for cost/step >= 100 {
		step *= 10
	}
	return (cost + step - 1) / step * step
}

// Renew lets the network keep the bucket paid half a year ahead from the session's account, while a month costs at
// most monthly FROST. What is missing of that time is paid at once. 0 switches the renewal off. The error is
// [ErrNoRenewal] if the network cannot do that.
func (b *Bucket) Renew(ctx context.Context, monthly uint64) error {
	return b.sendRenewalChange(ctx, ledger.RenewPool{Pool: ledger.Object(b.Pool().ID), Monthly: monthly})
}

// planPool returns the messages that begin a transaction to make the pool of a new bucket, and the epochs for which they
// pay. Message 1 makes the pool.
func (b *Bucket) planPool(net *client.Network, size uint64, opt CreateOptions) (messages []ledger.Message, epochs uint32, err error) {
	epochs = max(opt.Epochs, 1)
	if opt.Monthly > 0 {
		epochs = max(epochs, UsualEpochs(net.Params)) // the network would buy them at once
	}
	messages = []ledger.Message{ledger.ReserveStorage{Size: size, Epochs: epochs}, ledger.CreatePool{Storage: ledger.Result(0)}}
	if net.System.Version() < ledger.AutoRenewalVersion {
		if opt.Monthly > 0 {
			return nil, 0, ErrNoRenewal
		}
		return messages, epochs, nil
	}
	if opt.Monthly > 0 {
		messages = append(messages, ledger.RenewPool{Pool: ledger.Result(1), Monthly: opt.Monthly})
	}
	label, err := b.labelPool(ledger.Result(1))
	return append(messages, label), epochs, err
}

// announceWrite calls Config.Writing.
func (b *Bucket) announceWrite() {
	if b.cfg.Writing != nil && !b.Pool().ID.IsZero() {
		b.cfg.Writing(b)
	}
}
