package bucketlife

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/describe"
)

const (
	warnEvery   = 24 * time.Hour // and in each epoch
	checkEvery  = time.Hour      // and in each epoch
	retryAfter  = time.Minute
	checkLimit  = 10 * time.Minute // for one check of all buckets
	quickestAsk = 2 * time.Second  // between two questions for the epoch
)

// Config configures a keeper.
type Config struct {
	Session *client.Session // with an account
	Buckets bucket.Config   // with which Run lists the account's buckets
	Extend  bool            // extend the buckets that are written to; false: only warn
	Say     func(string)    // gets warnings, and what the keeper has paid
}

// Keeper extends the buckets that a program writes to before they end, and warns of every other end. Only Writing and
// Metrics may be called while another method runs.
type Keeper struct {
	cfg     Config
	watched map[committee.ObjectID]*watchedBucket
	wake    chan struct{} // fresh has a bucket

	metrics                   *prometheus.Registry
	ending, firstEnd, checked prometheus.Gauge

	mu      sync.Mutex // mu guards the fields below.
	written map[committee.ObjectID]bool
	fresh   []*bucket.Bucket // written for the first time, and not checked since
}

// watchedBucket is what a keeper remembers of a bucket.
type watchedBucket struct {
	status      Status
	warnedAt    time.Time
	warnedEpoch committee.Epoch
	failedAt    time.Time // when it could not be extended
}

// NewKeeper returns a keeper.
func NewKeeper(cfg Config) *Keeper {
	k := &Keeper{
		cfg: cfg, watched: map[committee.ObjectID]*watchedBucket{}, wake: make(chan struct{}, 1),
		metrics: prometheus.NewRegistry(), written: map[committee.ObjectID]bool{},
	}
	gauge := func(name, help string) prometheus.Gauge {
		g := prometheus.NewGauge(prometheus.GaugeOpts{Name: "floe_buckets_" + name, Help: help})
		k.metrics.MustRegister(g)
		return g
	}
	k.ending = gauge("ending", "Buckets of the account that end soon, or that the network cannot renew.")
	k.firstEnd = gauge("first_end_time_seconds", "When the first bucket of the account ends, as paid and funded now; +Inf if there is none.")
	k.checked = gauge("checked_time_seconds", "When all buckets of the account were last checked; 0: never.")
	k.measure()
	return k
}

// Metrics returns the keeper's metrics. They name no bucket, because names are private.
func (k *Keeper) Metrics() prometheus.Gatherer { return k.metrics }

// Writing tells the keeper that the program writes to a bucket. It fits [bucket.Config].Writing.
func (k *Keeper) Writing(b *bucket.Bucket) {
	id := b.Pool().ID
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.written[id] {
		return
	}
	k.written[id], k.fresh = true, append(k.fresh, b)
	select {
	case k.wake <- struct{}{}:
	default: // it will wake anyway
	}
}

// Run checks all buckets of the account in each epoch and each hour, and a bucket at once when it is first written to.
// It returns nil when ctx ends.
func (k *Keeper) Run(ctx context.Context) error {
	var epoch committee.Epoch
	var due, complainedAt time.Time
	for ctx.Err() == nil {
		pause := quickestAsk
		net, err := k.cfg.Session.Network(ctx)
		if err == nil {
			pause = min(max(time.Duration(net.Params.EpochDuration)*time.Microsecond, quickestAsk), retryAfter) // a thousandth of an epoch
			err = k.checkFresh(ctx)
		}
		if err == nil && (net.System.Epoch != epoch || time.Now().After(due)) {
			epoch, due = net.System.Epoch, time.Now().Add(checkEvery)
			err = k.CheckAll(ctx)
		}
		if err != nil {
			due = time.Now().Add(retryAfter)
		}
		if err != nil && ctx.Err() == nil && time.Since(complainedAt) > checkEvery {
			complainedAt = time.Now()
			k.cfg.Say(fmt.Sprintf("cannot check when buckets end: %v; trying again", err))
		}
		select {
		case <-time.After(pause):
		case <-k.wake:
		case <-ctx.Done():
		}
	}
	return nil
}

// checkFresh checks the buckets that were written to for the first time.
func (k *Keeper) checkFresh(ctx context.Context) error {
	k.mu.Lock()
	fresh := k.fresh
	k.fresh = nil
	k.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, checkLimit)
	defer cancel()
	return k.checkEach(ctx, fresh)
}

func (k *Keeper) checkEach(ctx context.Context, buckets []*bucket.Bucket) error {
	var faults []error
	for _, b := range buckets {
		if err := k.Check(ctx, b); !errors.Is(err, bucket.ErrNoBucket) {
			faults = append(faults, err)
		}
	}
	return errors.Join(faults...)
}

// CheckAll checks all buckets of the account, and says which have ended since the last time.
func (k *Keeper) CheckAll(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, checkLimit)
	defer cancel()
	all, err := bucket.List(ctx, k.cfg.Session, k.cfg.Buckets)
	if err != nil {
		return err
	}
	gone := maps.Clone(k.watched)
	for _, b := range all {
		delete(gone, b.Pool().ID)
	}
	if err := errors.Join(k.checkEach(ctx, all), k.forget(ctx, gone)); err != nil {
		return err
	}
	k.checked.SetToCurrentTime()
	return nil
}

// forget stops watching buckets that the account no longer has, and says which of them have ended.
func (k *Keeper) forget(ctx context.Context, gone map[committee.ObjectID]*watchedBucket) error {
	if len(gone) == 0 {
		return nil
	}
	ended, err := bucket.ListEnded(ctx, k.cfg.Session, k.cfg.Buckets)
	if err != nil {
		return err
	}
	for id := range gone {
		if i := slices.IndexFunc(ended, func(e *bucket.EndedError) bool { return e.Pool == id }); i >= 0 {
			k.cfg.Say(ended[i].Error())
		}
		delete(k.watched, id)
		k.mu.Lock()
		delete(k.written, id)
		k.mu.Unlock()
	}
	k.measure()
	return nil
}

// Check extends a bucket if it is written to and ends soon. If the bucket is still in danger, Check warns, once in each
// epoch and each day. The error matches [bucket.ErrNoBucket] if the bucket is gone.
func (k *Keeper) Check(ctx context.Context, b *bucket.Bucket) error {
	status, err := ReadStatus(ctx, b)
	if err != nil {
		return err
	}
	w := k.watched[status.Pool.ID]
	if w == nil {
		w = &watchedBucket{}
		k.watched[status.Pool.ID] = w
	}
	w.status = status
	if k.shouldExtend(w) {
		err = k.extend(ctx, b, w)
	}
	isNews := w.warnedEpoch != status.System.Epoch || time.Since(w.warnedAt) >= warnEvery
	if warning := w.status.Warning(); warning != "" && isNews {
		w.warnedEpoch, w.warnedAt = status.System.Epoch, time.Now()
		k.cfg.Say(warning)
	}
	k.measure()
	return err
}

func (k *Keeper) shouldExtend(w *watchedBucket) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.cfg.Extend && k.written[w.status.Pool.ID] && w.status.EndsSoon && time.Since(w.failedAt) >= retryAfter
}

// extend buys more epochs for a bucket, as far as the account can pay.
func (k *Keeper) extend(ctx context.Context, b *bucket.Bucket, w *watchedBucket) error {
	balance, err := k.cfg.Session.Wallet.Balance(ctx)
	if err != nil {
		return err
	}
	epochs := w.status.epochsToBuy(balance)
	if epochs == 0 {
		return nil
	}
	if err := b.Extend(ctx, epochs); err != nil {
		w.failedAt = time.Now()
		return err
	}
	price, _ := w.status.Params.StorageCost(w.status.Pool.Size, epochs) // it was paid, so it does not overflow
	until := w.status.calendar().FormatEpoch(w.status.End + committee.Epoch(epochs))
	k.cfg.Say(fmt.Sprintf("extended bucket %s until %s, for %s WAL", w.status.Name, until, describe.RoundWAL(price)))
	status, err := ReadStatus(ctx, b)
	if err == nil {
		w.status = status
	}
	return err
}

// measure sets the metrics from the watched buckets.
func (k *Keeper) measure() {
	ending, first := 0.0, math.Inf(1)
	for _, w := range k.watched {
		if InDanger(w.status.Life) {
			ending++
		}
		if at, known := w.status.calendar().StartOf(w.status.Until); known {
			first = min(first, float64(at.Unix()))
		}
	}
	k.ending.Set(ending)
	k.firstEnd.Set(first)
}
