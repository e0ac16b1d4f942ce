package comet

import (
	"context"
	"errors"
	"log/slog"
	"slices"

	cmtlog "github.com/cometbft/cometbft/libs/log"
)

// logBridge passes CometBFT's log lines to slog. What CometBFT calls information interests only developers here. What
// it calls an error is mostly a peer that went away. The one event that an operator must act on, a halt, is reported
// by Node.
//
// CometBFT logs some disk faults and does nothing about them: its message log fails for good once a write has found
// no room. logBridge passes these faults to full.
type logBridge struct {
	log  *slog.Logger
	full func(error) // may be nil
	with []any       // keys and values of every line; CometBFT makes far more loggers than lines
}

var _ cmtlog.Logger = logBridge{}

func (l logBridge) writeLine(level slog.Level, msg string, keyvals []any) {
	if ctx := context.Background(); l.log.Enabled(ctx, level) { //nolint:forbidigo // CometBFT's loggers know no context
		l.log.Log(ctx, level, msg, slices.Concat(l.with, keyvals)...) //nolint:sloglint // CometBFT's own words
	}
}

// Debug implements [log.Logger].
func (l logBridge) Debug(msg string, keyvals ...any) { l.writeLine(slog.LevelDebug, msg, keyvals) }

// Info implements [log.Logger].
func (l logBridge) Info(msg string, keyvals ...any) { l.writeLine(slog.LevelDebug, msg, keyvals) }

// Warn implements [log.Logger].
func (l logBridge) Warn(msg string, keyvals ...any) { l.writeLine(slog.LevelWarn, msg, keyvals) }

// Error implements [log.Logger].
func (l logBridge) Error(msg string, keyvals ...any) {
	level := slog.LevelWarn
	for _, v := range keyvals {
		err, _ := v.(error)
		if errors.Is(err, errDoubt) { // at each step of each height while a validator catches up
			level = slog.LevelDebug
		}
		if err != nil && l.full != nil && lacksRoom(err) {
			l.full(err)
		}
	}
	l.writeLine(level, msg, keyvals)
}

// With implements [log.Logger].
func (l logBridge) With(keyvals ...any) cmtlog.Logger {
	return logBridge{l.log, l.full, slices.Concat(l.with, keyvals)}
}
