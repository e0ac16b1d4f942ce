// Package bucketlife keeps buckets from ending by surprise. It words the warnings, and its [Keeper] extends the buckets
// that a long-running program writes to.
package bucketlife

import (
	"context"
	"fmt"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/describe"
)

// Status is what decides when a bucket ends, and what can be done about it.
type Status struct {
	bucket.Life
	Name   string
	Own    bool // the bucket belongs to the session's account
	Pool   ledger.Pool
	Params ledger.Params
	System ledger.System
}

// ReadStatus asks the ledger for the status of a bucket. It fails as [bucket.Bucket.Life] does.
func ReadStatus(ctx context.Context, b *bucket.Bucket) (Status, error) {
	life, err := b.Life(ctx)
	if err != nil {
		return Status{}, err
	}
	net, err := b.Session().Network(ctx)
	if err != nil {
		return Status{}, err
	}
	return Status{Life: life, Name: b.Name(), Own: b.Own(), Pool: b.Pool(), Params: net.Params, System: net.System}, nil
}

func (s Status) calendar() describe.Calendar {
	return describe.NewCalendar(s.Params, s.System, time.Now())
}

// FormatEnd returns the date and the epoch of the bucket's end.
func (s Status) FormatEnd() string { return s.calendar().FormatEpoch(s.Until) }

// InDanger reports whether a bucket ends soon, or the network cannot renew it.
func InDanger(life bucket.Life) bool { return life.EndsSoon || life.Obstacle != "" }

// Warning says when the bucket ends and what prevents that. It is "" if the bucket is not in danger.
func (s Status) Warning() string {
	if !InDanger(s.Life) {
		return ""
	}
	return s.Ending()
}

// Ending says when the bucket ends and what prevents that, however far off it is.
func (s Status) Ending() string {
	return fmt.Sprintf("bucket %s and its files end on %s; %s; a month costs %s WAL",
		s.Name, s.FormatEnd(), s.advice(), describe.RoundWAL(s.Month))
}

// advice names the command that keeps the bucket.
func (s Status) advice() string {
	switch version := s.System.Version(); {
	case !s.Own && (s.TooDear || version < ledger.RenewalVersion):
		return "only its owner can keep them"
	case !s.Own:
		return fmt.Sprintf("floe bucket fund %v/%s AMOUNT keeps them", s.Pool.Owner, s.Name)
	case s.TooDear:
		return fmt.Sprintf("storage costs more than your limit: floe bucket limit %s AMOUNT raises it", s.Name)
	case s.Obstacle == ledger.NoMonthly:
		return fmt.Sprintf("it is renewed only up to %s WAL a month: floe bucket renew %s --monthly AMOUNT raises that", describe.WAL(s.Monthly), s.Name)
	case s.Obstacle == ledger.NoFunds:
		return fmt.Sprintf("account %v has too little to renew it: send money there, then run floe bucket renew %s", s.Pool.Owner, s.Name)
	case s.Obstacle == ledger.NoCapacity:
		return fmt.Sprintf("the network has no space left to renew it: floe sync %s: DIR saves a copy, floe bucket renew %[1]s tries again", s.Name)
	case version >= ledger.AutoRenewalVersion && !s.Funded:
		return fmt.Sprintf("floe bucket renew %s keeps them from your account", s.Name)
	case version >= ledger.RenewalVersion:
		return fmt.Sprintf("floe bucket fund %s AMOUNT keeps them", s.Name)
	}
	return fmt.Sprintf("floe bucket extend %s EPOCHS keeps them", s.Name)
}

// epochsToBuy returns by how many epochs a writer extends the bucket if its account has so many FROST. The bucket is then
// paid for as long again as it has been so far, but for at least 3 epochs and at most half a year. The writer spends at
// most half of the money, so that it can go on writing, unless that is less than one epoch costs.
func (s Status) epochsToBuy(balance uint64) uint32 {
	const least = 3
	if !s.Own || !s.EndsSoon || s.TooDear || s.End <= s.System.Epoch {
		return 0
	}
	ahead := min(max(s.End-s.Pool.Start, least), committee.Epoch(bucket.UsualEpochs(s.Params)))
	missing := uint64(max(s.System.Epoch+ahead, s.End) - s.End)
	price, err := s.Params.StorageCost(s.Pool.Size, 1)
	if err != nil || price > balance {
		return 0
	}
	return uint32(min(missing, max(balance/2/max(price, 1), 1)))
}
