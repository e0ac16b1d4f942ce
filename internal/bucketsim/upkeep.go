package bucketsim

import (
	"context"
	"strconv"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
)

func (s *simulation) drawRetention() *operation {
	if !s.isExact() || len(s.running) > 0 {
		return nil
	}
	retention := pick(s, []time.Duration{bucket.KeepForever, bucket.KeepForever, 2 * operationLimit, day, 30 * day})
	return &operation{
		kind: "set retention", detail: retention.String(), change: change{settings: map[string]string{settingRetention: retention.String()}},
		call: func(ctx context.Context, b *bucket.Bucket) error { return b.SetRetention(ctx, retention) },
	}
}

// drawRenew switches the renewal from the account on or off.
func (s *simulation) drawRenew() *operation {
	if s.rules < ledger.AutoRenewalVersion || len(s.running) > 0 {
		return nil
	}
	monthly := uint64(0)
	if s.chance(75) {
		monthly = ledger.FrostPerWAL + s.dice.Uint64N(1000)
	}
	return s.newRenew(monthly)
}

func (s *simulation) newRenew(monthly uint64) *operation {
	text := strconv.FormatUint(monthly, 10)
	return &operation{
		kind: "renew", detail: text, change: change{settings: map[string]string{settingMonthly: text}},
		call: func(ctx context.Context, b *bucket.Bucket) error { return b.Renew(ctx, monthly) },
	}
}

// payAhead extends a bucket that nothing renews, so that it outlives some epochs.
func (s *simulation) payAhead(ctx context.Context, epochs int) error {
	pool, sys, err := s.readPool()
	if err != nil {
		return err
	}
	missing := epochs + 2 - int(pool.End-sys.Epoch)
	if s.model.settings[settingMonthly] != "0" || missing <= 0 {
		return nil
	}
	return s.perform(ctx, s.idleMachine(), &operation{kind: "extend", isAlone: true, call: func(ctx context.Context, b *bucket.Bucket) error {
		return b.Extend(ctx, uint32(missing))
	}})
}

func (s *simulation) endEpoch(ctx context.Context) error {
	if err := s.payAhead(ctx, 1); err != nil {
		return err
	}
	s.noteEvent("end of an epoch")
	if err := s.net.endEpoch(ctx); err != nil {
		return err
	}
	return s.auditRunning(ctx)
}

// idle lets time pass: more than the shortest retention, than a content is used again, or than an upload may take.
func (s *simulation) idle(ctx context.Context) error {
	return s.idleFor(ctx, pick(s, []time.Duration{3 * time.Hour, 13 * time.Hour, 25 * time.Hour, 12 * day}))
}

func (s *simulation) idleFor(ctx context.Context, d time.Duration) error {
	if err := s.payAhead(ctx, int(d/epochLength)+1); err != nil {
		return err
	}
	s.noteEvent("idle")
	s.note("for %v", d)
	if err := s.net.idle(ctx, d); err != nil {
		return err
	}
	return s.audit(ctx)
}

// noteEvent counts and traces a step that is no call of a bucket.
func (s *simulation) noteEvent(kind string) {
	s.result.Operations++
	s.result.Counts[kind]++
	s.note("%s", kind)
}
