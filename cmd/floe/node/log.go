package node

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

// The log has at most maxRepeats lines with the same message in a repeatWindow.
const (
	maxRepeats   = 10
	repeatWindow = time.Minute
	maxMessages  = 1024 // that are counted at once; CometBFT puts values into some of its messages
)

// repeatFilter is a log handler that leaves out lines whose message repeats too often, and says so. It passes all
// lines of the debug level.
type repeatFilter struct {
	slog.Handler
	seen *seenMessages
}

func newRepeatFilter(h slog.Handler) repeatFilter {
	return repeatFilter{h, &seenMessages{runs: map[string]messageRun{}}}
}

// Handle implements [slog.Handler].
func (f repeatFilter) Handle(ctx context.Context, r slog.Record) error {
	if r.Level < slog.LevelInfo {
		return f.Handler.Handle(ctx, r)
	}
	count, leftOut := f.seen.count(r.Message, r.Time)
	if count > maxRepeats {
		return nil
	}
	r = r.Clone()
	if leftOut > 0 {
		r.AddAttrs(slog.Int("left_out_before", leftOut))
	}
	if count == maxRepeats {
		r.AddAttrs(slog.String("repeats", "more of these are left out for up to a minute"))
	}
	return f.Handler.Handle(ctx, r)
}

// WithAttrs implements [slog.Handler].
func (f repeatFilter) WithAttrs(attrs []slog.Attr) slog.Handler {
	return repeatFilter{f.Handler.WithAttrs(attrs), f.seen}
}

// WithGroup implements [slog.Handler].
func (f repeatFilter) WithGroup(name string) slog.Handler {
	return repeatFilter{f.Handler.WithGroup(name), f.seen}
}

// seenMessages counts the lines of a log by their message.
type seenMessages struct {
	mu   sync.Mutex // mu guards the field below.
	runs map[string]messageRun
}

// messageRun is the lines with one message in a window.
type messageRun struct {
	began time.Time
	lines int
}

// count counts a line, and returns its number in its window. If it begins a window, leftOut is how many lines were
// left out of the last one.
func (s *seenMessages) count(message string, now time.Time) (number, leftOut int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	run, known := s.runs[message]
	if !known && len(s.runs) >= maxMessages {
		clear(s.runs)
	}
	if now.Sub(run.began).Abs() >= repeatWindow {
		leftOut = max(run.lines-maxRepeats, 0)
		run = messageRun{began: now}
	}
	run.lines++
	s.runs[message] = run
	return run.lines, leftOut
}
