package cli

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mattn/go-isatty"
	"github.com/vbauerster/mpb/v8"
	"github.com/vbauerster/mpb/v8/decor"

	"github.com/floe-storage/floe/internal/heartbeat"
	"github.com/floe-storage/floe/node/client"
)

// plainPause is the time between two progress lines if there is no terminal.
const plainPause = 10 * time.Second

const barWidth = 100 // columns of a line at most

// Progress shows the progress of a command. It shows a bar on a terminal, and otherwise a line from time to
// time. With --json it shows nothing.
type Progress struct {
	plain func(format string, args ...any) // nil: no lines
	out   io.Writer                        // the terminal, if there is one
	line  atomic.Pointer[string]           // the last text of ShowText

	mu   sync.Mutex    // mu guards the fields below.
	bars *mpb.Progress // nil: no terminal
	name string        // what the steps are about; "": there is only one subject
	what string        // the step that the bar shows
	bar  *mpb.Bar
	last shownStep
	said time.Time // when the last line was printed, or the first step began

	// For files in parts: the size of a part and of the last part, as far as known; how many parts are certainly
	// done; and which share of each later part is done.
	partSize, lastSize int64
	settled            int
	share              map[int]float64
}

// shownStep is the arguments of ShowStep.
type shownStep struct {
	what      string
	done, all int64
}

// NewProgress starts to show the progress of a command. The caller must call end.
func (a *App) NewProgress() *Progress {
	p := &Progress{said: time.Now()}
	if a.JSON {
		return p
	}
	if f, ok := a.Err.(*os.File); ok && isatty.IsTerminal(f.Fd()) {
		p.out = f
		p.bars = mpb.New(mpb.WithOutput(f), mpb.WithWidth(barWidth))
		return p
	}
	p.plain = a.PrintNotice
	return p
}

// IsOnTerminal reports whether the progress is shown on a terminal.
func (p *Progress) IsOnTerminal() bool { return p.out != nil }

// StartSubject sets what the following steps are about.
func (p *Progress) StartSubject(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.name = name
	p.partSize, p.lastSize, p.settled, p.share = 0, 0, 0, nil
}

// ShowStoreProgress shows the progress of storing. For a file in parts, it shows the progress of the whole file.
func (p *Progress) ShowStoreProgress(s client.Progress) {
	switch {
	case s.Parts > 1:
		done, all := p.partsDone(s)
		p.ShowStep("store "+FormatCount(s.Parts, "part"), done, all)
	case s.Part > 0:
		p.ShowStep(fmt.Sprintf("part %d: %s", s.Part, s.Step), s.Bytes, s.AllBytes)
	default:
		p.ShowStep(string(s.Step), s.Bytes, s.AllBytes)
	}
}

// partsAhead is how many parts can be in progress at a time. Parts further behind are certainly done.
const partsAhead = 8

// partsDone returns how much of a file in parts is done, in bytes of the file.
func (p *Progress) partsDone(s client.Progress) (done, all int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.Step == client.StepEncode && s.AllBytes > 0 {
		p.partSize = max(p.partSize, s.AllBytes)
		if s.Part == s.Parts {
			p.lastSize = s.AllBytes
		}
	}
	for ; p.settled < s.Part-partsAhead; p.settled++ {
		delete(p.share, p.settled+1)
	}
	if s.Part > p.settled && (s.Step == client.StepUpload && s.AllBytes > 0 || s.Step == client.StepCertify) {
		if p.share == nil {
			p.share = map[int]float64{}
		}
		share := 1.0
		if s.Step == client.StepUpload {
			share = float64(s.Bytes) / float64(s.AllBytes)
		}
		p.share[s.Part] = max(p.share[s.Part], min(share, 1))
	}
	sum := float64(p.settled)
	for _, share := range p.share {
		sum += share
	}
	all = int64(s.Parts-1)*p.partSize + cmp.Or(p.lastSize, p.partSize)
	return min(int64(sum*float64(p.partSize)), all), all
}

// ShowStep shows how many bytes of a step are done. Both numbers are 0 for a step without bytes. Anything new
// keeps the command from giving up.
func (p *Progress) ShowStep(what string, done, all int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.name != "" {
		what = p.name + ": " + what
	}
	if step := (shownStep{what, done, all}); step != p.last {
		p.last = step
		heartbeat.Beat()
	}
	if p.bars == nil {
		p.lineLocked(what, done, all)
		return
	}
	if p.bar == nil || what != p.what {
		p.dropLocked()
		p.what = what
		p.bar = p.bars.AddBar(max(all, 0), mpb.BarRemoveOnComplete(),
			mpb.PrependDecorators(decor.Name(what+" ")),
			mpb.AppendDecorators(decor.CountersKibiByte(" % .1f of % .1f"), decor.AverageSpeed(decor.SizeB1024(0), ", % .1f"), decor.AverageETA(decor.ET_STYLE_GO, decor.WC{C: decor.DextraSpace})))
	}
	if all > 0 {
		p.bar.SetTotal(all, false)
		p.bar.SetCurrent(min(done, all))
	}
}

// ShowText shows a line of text instead of a bar. It does so only on a terminal.
func (p *Progress) ShowText(s string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.bars == nil {
		return
	}
	p.line.Store(&s)
	if p.bar == nil {
		p.bar = p.bars.New(0, mpb.NopStyle(), mpb.BarRemoveOnComplete(),
			mpb.PrependDecorators(decor.Any(func(decor.Statistics) string { return *p.line.Load() })))
	}
}

// lineLocked prints a line if enough time has passed since the last one.
func (p *Progress) lineLocked(what string, done, all int64) {
	if p.plain == nil || time.Since(p.said) < plainPause {
		return
	}
	p.said = time.Now()
	if all > 0 {
		p.plain("%s: %s of %s", what, FormatSize(uint64(max(done, 0))), FormatSize(uint64(all)))
	} else {
		p.plain("%s", what)
	}
}

func (p *Progress) dropLocked() {
	if p.bar != nil {
		p.bar.Abort(true)
		p.bar = nil
	}
}

// WriteWithoutBar removes the bar while write prints something else.
func (p *Progress) WriteWithoutBar(write func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.bars == nil {
		write()
		return
	}
	p.dropLocked()
	p.bars.Wait() // until the bar has disappeared
	write()
	p.bars = mpb.New(mpb.WithOutput(p.out), mpb.WithWidth(barWidth))
}

// End removes the progress from the terminal. Call it before printing anything else.
func (p *Progress) End() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.bars != nil {
		p.dropLocked()
		p.bars.Wait()
	}
}

// ProgressWriter is a writer that shows how much it has written.
type ProgressWriter struct {
	io.Writer

	Progress  *Progress
	done, All int64
}

// Write implements [io.Writer].
func (m *ProgressWriter) Write(b []byte) (int, error) {
	n, err := m.Writer.Write(b)
	m.done += int64(n)
	m.Progress.ShowStep("read", m.done, m.All)
	return n, err
}
