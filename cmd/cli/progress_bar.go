package cli

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/schollz/progressbar/v3"

	"chaosctl/runner/event"
)

// bar shows the progress of a campaign on a terminal. It ignores write errors, so that a campaign
// survives its terminal.
type bar struct {
	*progressbar.ProgressBar
	out *barWriter
}

// barWriter silences the spinner of the library, which outlives its bar and would write into the result.
type barWriter struct {
	io.Writer
	isMuted atomic.Bool
}

func (w *barWriter) Write(p []byte) (int, error) {
	if w.isMuted.Load() {
		return len(p), nil
	}
	return w.Writer.Write(p)
}

func newBar(terminal io.Writer, cycles int, color bool) *bar {
	out := &barWriter{Writer: terminal}
	return &bar{progressbar.NewOptions(cycles,
		progressbar.OptionSetWriter(out),
		progressbar.OptionEnableColorCodes(color),
		progressbar.OptionShowCount(),
		progressbar.OptionSetWidth(24),
		progressbar.OptionThrottle(100*time.Millisecond),
		progressbar.OptionSetPredictTime(true),
		progressbar.OptionSetElapsedTime(true),
		progressbar.OptionSetRenderBlankState(true),
		progressbar.OptionClearOnFinish(),
	), out}
}

func (b *bar) show(done, acked int, stage *event.Event) {
	text := fmt.Sprintf("acked %d", acked)
	if stage != nil {
		text = fmt.Sprintf("%s cycle %d %-10s acked %d", stage.Fault, stage.Cycle, stage.Stage, acked)
	}
	b.Describe(text)
	_ = b.Set(done)
}

func (b *bar) close() {
	_ = b.Clear()
	b.out.isMuted.Store(true)
	_ = b.Exit()
}
