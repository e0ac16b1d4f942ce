package node

import (
	"log/slog"
	"strings"
	"testing"
	"time"
)

func TestRepeatedLinesAreLeftOut(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	h := newRepeatFilter(slog.NewTextHandler(&out, nil))
	began := time.Now()
	write := func(after time.Duration, level slog.Level, message string) {
		line := slog.NewRecord(began.Add(after), level, message, 0)
		if err := h.WithAttrs([]slog.Attr{slog.Duration("after", after)}).Handle(t.Context(), line); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 169 {
		after := time.Duration(i) * 200 * time.Millisecond
		write(after, slog.LevelWarn, "again")
		write(after, slog.LevelDebug, "detail")
	}
	write(35*time.Second, slog.LevelWarn, "another")
	write(repeatWindow, slog.LevelWarn, "again")
	for text, want := range map[string]int{
		"msg=again": maxRepeats + 1, "msg=detail": 169, "msg=another": 1, "more of these are left out": 1, "left_out_before=159": 1,
	} {
		if got := strings.Count(out.String(), text); got != want {
			t.Errorf("%q: got it %d times, want %d", text, got, want)
		}
	}
}
