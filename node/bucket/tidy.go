package bucket

import (
	"context"
	"sync"
	"time"
)

// Whatever writes to a bucket also tidies it: it applies the retention, and writes a checkpoint now and then.

const (
	checkpointBlobs = 128 // at least, between two checkpoints
	// checkpointShare makes that more in a large bucket: one blob for so many versions. A reader then needs about as long for
	// the blobs as for the checkpoint, and the checkpoint adds the same to each change whatever the size of the bucket.
	checkpointShare = 200
	// wasteShare is the part of the room that cleaning must be able to free, unless versions are overdue by overdueTime.
	wasteShare  = 10
	overdueTime = 24 * time.Hour
	// expansion is about how many encoded bytes a byte takes.
	expansion = 4.5

	dropPause    = 10 * time.Minute // after a version is dropped, because more may follow
	tidyPause    = time.Second      // at least, between two runs in the background
	failurePause = time.Minute
	tidyTimeout  = time.Hour
)

// tidyState says when a bucket is tidied next.
type tidyState struct {
	mu        sync.Mutex // mu guards the fields below.
	isRunning bool
	notBefore time.Time
	timer     *time.Timer // for the background; nil: none is set
}

// isCheckpointDue reports whether a new reader would need too many blobs.
func (b *Bucket) isCheckpointDue(now *bucketState) bool {
	every := b.cfg.CheckpointEvery
	if every <= 0 {
		every = max(checkpointBlobs, now.tree.Usage().Versions/checkpointShare)
	}
	return now.tail.blobs > every
}

// planTidying returns how to tidy the bucket, and from when on. It returns false if there is nothing to do.
func (b *Bucket) planTidying(now *bucketState) (plan cleanPlan, due time.Time, ok bool) {
	keep, usage := now.about.retention, now.tree.Usage()
	hasRetention := keep != KeepForever
	// Under a policy, a checkpoint shows today's readers the names of earlier days, and hides them from earlier readers.
	mayCheckpoint := now.hasCheckpoints() && (hasRetention || now.about.policy == nil)
	hasDropped := mayCheckpoint && !usage.FirstDropped.IsZero()
	plan.onlyCheckpoint = !hasRetention && !hasDropped
	if hasRetention {
		plan.Before = time.Now().Add(-keep)
	}
	if mayCheckpoint && b.isCheckpointDue(now) {
		return plan, time.Time{}, true
	}
	unwanted := usage.Dropped
	if hasRetention && !usage.FirstReplaced.IsZero() {
		due, unwanted = usage.FirstReplaced.Add(keep).Add(keep/wasteShare), unwanted+usage.Earlier
	}
	if soon := usage.FirstDropped.Add(dropPause); hasDropped && (due.IsZero() || soon.Before(due)) {
		due, unwanted = soon, usage.Dropped
	}
	if due.IsZero() {
		return plan, due, false
	}
	perBlob := float64(now.anchor.encoded) // what the smallest blob takes, about
	waste := float64(unwanted)*expansion + float64(now.tail.blobs)*perBlob
	if waste*wasteShare < float64(now.pool.Used) {
		due = due.Add(overdueTime)
	}
	return plan, due, true
}

// afterChange tidies the bucket if that is due, or lets the background do it.
func (b *Bucket) afterChange(ctx context.Context) {
	now := b.snapshot()
	if usage := now.tree.Usage(); now.about.retention == KeepForever && isMostlyEarlier(usage.Present, usage.Earlier, now.pool.Used, usage.Versions, now.tree.Len()) {
		b.warn(ctx, "most of the room of bucket %[1]s is earlier versions; floe bucket clean %[1]s frees it, and floe bucket keep %[1]s 30d does so from now on", now.about.name)
	}
	if b.cfg.background == nil {
		b.tidyIfDue(ctx)
		return
	}
	b.scheduleTidying()
}

// isMostlyEarlier reports whether earlier versions take most of a room that is worth mentioning, by their bytes or as many
// small blobs.
func isMostlyEarlier(present, earlier int64, used uint64, versions, files int) bool {
	const least = 64 << 20
	return used >= least && float64(used) > 2*expansion*float64(present) && (earlier > present || versions > 3*files)
}

// tidyIfDue tidies the bucket, unless another call does. The change that came before is stored whatever happens here.
func (b *Bucket) tidyIfDue(ctx context.Context) {
	now, t := b.snapshot(), &b.tidying
	plan, due, ok := b.planTidying(&now)
	t.mu.Lock()
	began := time.Now()
	ok = ok && !t.isRunning && !began.Before(due) && !began.Before(t.notBefore)
	t.isRunning = t.isRunning || ok
	t.mu.Unlock()
	if !ok {
		return
	}
	_, err := b.clean(ctx, plan)
	if err != nil && ctx.Err() == nil && !isStale(err) {
		b.warn(ctx, "the files are stored, but tidying up has failed: %v", err)
	}
	const rest = 4 // times as long as it took, so that it leaves most of the time to the writers
	pause := time.Duration(0)
	if err != nil || !now.hasCheckpoints() { // without checkpoints, it may be due again at once and do nothing
		pause = failurePause
	} else if b.cfg.background != nil {
		pause = max(tidyPause, rest*time.Since(began))
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.isRunning, t.notBefore = false, time.Now().Add(pause)
}

// scheduleTidying lets the background tidy the bucket when that is due, if it is soon. Otherwise a later change does it.
func (b *Bucket) scheduleTidying() {
	now, t := b.snapshot(), &b.tidying
	_, due, ok := b.planTidying(&now)
	t.mu.Lock()
	defer t.mu.Unlock()
	wait := max(time.Until(due), time.Until(t.notBefore), 0)
	if !ok || wait > tidyTimeout || t.isRunning {
		return
	}
	if t.timer != nil {
		t.timer.Stop()
	}
	t.timer = time.AfterFunc(wait, func() {
		b.cfg.background.run(func(ctx context.Context) {
			before := b.snapshot().height
			b.tidyIfDue(ctx)
			if now := b.snapshot(); now.checkpoint.height >= before { // else it has failed, or did nothing
				b.scheduleTidying()
			}
		})
	})
}

// backgroundWork runs what nobody waits for, until it is closed.
type backgroundWork struct {
	life    context.Context //nolint:containedctx // ends with close
	stop    context.CancelFunc
	running sync.RWMutex // read-locked by each function that runs
}

func newBackgroundWork() *backgroundWork {
	life, stop := context.WithCancel(context.Background()) //nolint:forbidigo // an Opener is made without a context
	return &backgroundWork{life: life, stop: stop}
}

func (w *backgroundWork) run(do func(context.Context)) {
	w.running.RLock()
	defer w.running.RUnlock()
	ctx, cancel := context.WithTimeout(w.life, tidyTimeout)
	defer cancel()
	if ctx.Err() == nil {
		do(ctx)
	}
}

func (w *backgroundWork) close() {
	w.stop()
	w.running.Lock()
	defer w.running.Unlock()
}
