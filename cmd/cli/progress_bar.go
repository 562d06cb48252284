package cli

import (
	"io"
	"sync/atomic"
	"time"

	"github.com/mattn/go-runewidth"
	"github.com/schollz/progressbar/v3"

	"chaosctl/reports"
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
	options := []progressbar.Option{
		progressbar.OptionSetWriter(out),
		progressbar.OptionEnableColorCodes(color),
		progressbar.OptionSetWidth(24),
		progressbar.OptionThrottle(100 * time.Millisecond),
		progressbar.OptionSetPredictTime(true),
		progressbar.OptionSetElapsedTime(true),
		progressbar.OptionSetRenderBlankState(true),
		progressbar.OptionClearOnFinish(),
	}
	if cycles >= 0 {
		options = append(options, progressbar.OptionShowCount())
	}
	return &bar{progressbar.NewOptions(cycles, options...), out}
}

// maxBarText keeps the line within 80 columns beside a spinner and its times. A line that wraps cannot be erased.
const maxBarText = 68

func (b *bar) show(done int, text string) {
	b.Describe(runewidth.Truncate(reports.Printable(text), maxBarText, "..."))
	_ = b.Set(done)
}

func (b *bar) close() {
	_ = b.Clear()
	b.out.isMuted.Store(true)
	_ = b.Exit()
}
