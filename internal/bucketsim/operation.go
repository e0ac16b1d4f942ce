package bucketsim

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"time"

	"github.com/floe-storage/floe/node/bucket"
)

// operationLimit is how long an operation may take in virtual time, with all that interrupts it.
const operationLimit = time.Hour

// operation is one call that a machine makes.
type operation struct {
	change

	kind   string // for the counts
	detail string // for the trace
	call   func(ctx context.Context, b *bucket.Bucket) error
	// excuses reports whether the model explains an error of call; nil: it explains none.
	excuses func(err error) bool
	// verify checks more after call has succeeded and the bucket is audited; nil: nothing.
	verify func(ctx context.Context) error

	opens    bool // the machine opens the bucket anew
	isStale  bool // the machine does not refresh its bucket first
	isLegacy bool // it is safe beside other machines even without the ledger's conditions
	isAlone  bool // nothing interrupts it

	repacksReleased bool // links to patches may end

	machine     *machine
	states      []map[string]*version // the files at each moment of the operation
	settled     map[string]bool       // the settings that were as wanted at some moment
	interrupted bool                  // others have acted meanwhile
	isInFlight  bool                  // it is stopped, and its transaction waits for a block
	harmed      bool                  // the machine was killed or cut off
}

// notePresent lets a running operation know the present state.
func (op *operation) notePresent(m *model) {
	op.change.notePresent(m)
	op.states = append(op.states, m.files())
	for key, value := range op.settings {
		op.settled[key] = op.settled[key] || m.settings[key] == value
	}
}

// perform runs an operation on a machine, disturbs it now and then, and audits the bucket.
func (s *simulation) perform(ctx context.Context, m *machine, op *operation) error {
	op.machine = m
	op.began, op.exact, op.settled = time.Now(), s.isExact(), map[string]bool{}
	op.notePresent(s.model)
	s.note("%s: %s %s%s", m.name, op.kind, op.detail, map[bool]string{true: " (stale)"}[op.isStale])
	s.result.Operations++
	s.result.Counts[op.kind]++
	s.running, m.busy = append(s.running, op), true
	defer func() { s.running, m.busy = s.running[:len(s.running)-1], false }()

	callErr, err := s.runDisturbed(ctx, m, op)
	if err != nil {
		return err
	}
	if callErr != nil {
		s.note("error: %.300v", callErr)
	}
	if err := s.auditRunning(ctx); err != nil {
		return err
	}
	return s.judge(ctx, op, callErr)
}

// auditRunning is audit. Each running operation may have applied the retention.
func (s *simulation) auditRunning(ctx context.Context) error {
	for _, op := range s.running {
		for _, text := range []string{s.model.settings[settingRetention], op.settings[settingRetention]} {
			retention, err := time.ParseDuration(text)
			if cutoff := time.Now().Add(-retention); err == nil && retention != bucket.KeepForever && cutoff.After(op.cleansBefore) {
				op.cleansBefore = cutoff
			}
		}
	}
	return s.audit(ctx)
}

// judge decides whether the result of an operation agrees with what has happened to the bucket.
func (s *simulation) judge(ctx context.Context, op *operation, callErr error) error {
	if callErr != nil || op.interrupted || op.harmed {
		for _, w := range op.writes {
			if c := s.contents[w.entry.Hash]; c != nil && s.shape.Public {
				c.isAbandoned = true
			}
		}
	}
	switch {
	case isViolation(callErr):
		return callErr
	case callErr != nil && op.harmed:
		return nil
	case callErr != nil && (op.excuses == nil || !op.excuses(callErr)):
		return violation(ruleRefused, "%s %s: %v", op.kind, op.detail, callErr)
	case callErr != nil && op.hasLanded():
		return violation(ruleCondition, "%s %s has changed the bucket, and says: %v", op.kind, op.detail, callErr)
	case callErr != nil:
		s.result.Counts["rightly refused"]++
		return nil //nolint:nilerr // the operation expects this error
	}
	if err := op.checkAcknowledged(); err != nil {
		return err
	}
	for key, value := range op.settings {
		if !op.settled[key] {
			return violation(ruleSetting, "%s was acknowledged, and %s is not %q", op.kind, key, value)
		}
	}
	if op.verify == nil {
		return nil
	}
	return op.verify(ctx)
}

// runDisturbed returns the result of an operation's call. err has its own errors, and the errors of other operations
// that have run meanwhile.
func (s *simulation) runDisturbed(ctx context.Context, m *machine, op *operation) (callErr, err error) {
	limited, kill := context.WithTimeout(ctx, operationLimit)
	defer kill()
	m.line.reset()
	if !op.isAlone && s.chance(disturbedPercent) {
		s.setBreakpoint(m, op)
	}
	done := make(chan error, 1)
	go func() { done <- m.execute(limited, op) }() // ends with limited at the latest
	killed := false
	for running := true; running; {
		select {
		case callErr = <-done:
			running = false
		case <-m.line.stopped:
			killed, err = s.disturb(ctx, m, op)
			if killed || err != nil {
				m.line.cut(forever, killed && s.chance(50))
				kill()
			}
			m.line.resume()
		}
	}
	if calls := m.line.reset(); !op.harmed {
		s.usualCalls[op.kind] = calls
	}
	s.net.storage.cutOff.Store(false)
	s.net.chain.commitWaiting()
	if killed {
		err = errors.Join(err, s.net.restart(m))
	}
	return callErr, err
}

// execute opens or refreshes the machine's bucket, and calls the operation.
func (m *machine) execute(ctx context.Context, op *operation) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = violation(rulePanic, "%v\n%s", v, debug.Stack())
		}
	}()
	if m.bucket == nil || op.opens {
		b, err := bucket.Open(ctx, m.session, bucketName, m.cfg)
		if err != nil {
			return fmt.Errorf("open: %w", err)
		}
		m.bucket = b
	} else if !op.isStale {
		if err := m.bucket.Refresh(ctx); err != nil {
			return fmt.Errorf("refresh: %w", err)
		}
	}
	return op.call(ctx, m.bucket)
}

// disturbedPercent is how many operations get a breakpoint.
const disturbedPercent = 35

// setBreakpoint chooses where a machine stops: at any call to the ledger, or at one of its next transactions.
func (s *simulation) setBreakpoint(m *machine, op *operation) {
	if s.chance(50) {
		m.line.stopAt(1+s.dice.IntN(s.usualCalls[op.kind]+1), false)
		return
	}
	n := 1
	for s.chance(55) {
		n++
	}
	m.line.stopAt(n, true)
}

// disturb does something while a machine is stopped between two calls to the ledger.
func (s *simulation) disturb(ctx context.Context, m *machine, op *operation) (kills bool, err error) {
	var what string
	switch n := s.dice.IntN(100); {
	case n < 70 && s.idleMachine() != nil:
		return false, s.interleave(ctx, m, op)
	case n < 85:
		what, kills = "killed", true
	case n < 90:
		what = "cut off from the ledger"
		m.line.cut(forever, s.chance(50))
	case n < 96:
		what = "one ledger call fails"
		m.line.cut(1, s.chance(50))
	default:
		what = "cut off from storage"
		s.net.storage.cutOff.Store(true)
		for _, stopped := range s.running { // they may still be sending slivers
			stopped.harmed = true
		}
	}
	op.harmed = true
	s.result.Counts[what]++
	s.note("%s", what)
	return kills, nil
}

// interleave lets other machines act, or an epoch end, while a machine is stopped.
func (s *simulation) interleave(ctx context.Context, m *machine, op *operation) error {
	op.interrupted = true
	s.result.Counts["interleaved"]++
	if s.chance(60) {
		s.net.chain.commitWaiting() // otherwise its transaction shares a block with the next one
	}
	if err := s.auditRunning(ctx); err != nil {
		return err
	}
	op.isInFlight = m.line.isInFlight()
	for more := true; more; more = s.chance(40) {
		time.Sleep(time.Millisecond)
		if err := s.step(ctx); err != nil {
			return err
		}
	}
	if s.chance(35) {
		s.setBreakpoint(m, op)
	}
	s.note("%s continues", m.name)
	return nil
}

// idleMachine returns one of the owner's machines that runs no operation, or nil.
func (s *simulation) idleMachine() *machine {
	for _, i := range s.dice.Perm(len(s.writers)) {
		if !s.writers[i].busy {
			return s.writers[i]
		}
	}
	return nil
}

// note adds a line to the trace.
func (s *simulation) note(format string, args ...any) {
	_, height := s.net.chain.head()
	line := fmt.Sprintf("%5d %s", height, strings.Repeat("    ", len(s.running))) + fmt.Sprintf(format, args...)
	s.result.Trace = append(s.result.Trace[max(len(s.result.Trace)-traceLines+1, 0):], line)
}
