package child

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"sync"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/event"
)

const (
	watchInterval = time.Second
	// silenceLimit is how long a child may send nothing, not even a heartbeat.
	silenceLimit = 15 * time.Second
	// busyDiscount slows the clock of a child that computes, or waits for a processor or a disk. An endless loop still ends.
	busyDiscount = 10
)

// watchdog decides whether a child has missed its deadline.
//
// It counts its own ticks, and never reads a clock. So the time for which this process or the whole host was suspended does not count.
// Neither does the time for which the child may wait for this process to read its events.
type watchdog struct {
	states func() []byte // of the child's threads, as in proc(5)

	mu        sync.Mutex      // guards the fields below
	progress  *event.Progress // nil before the first heartbeat
	isReading bool
	silent    time.Duration // since the last output
	stalled   time.Duration // since progress has changed
	verdict   error
}

// run returns nil once ended is closed, or else how the child has missed its deadline.
func (w *watchdog) run(ended <-chan struct{}) error {
	for !wait.Within(ended, watchInterval) {
		if err := w.tick(); err != nil {
			return err
		}
	}
	return nil
}

func (w *watchdog) tick() error {
	states := w.states()
	w.mu.Lock()
	defer w.mu.Unlock()
	isStopped := bytes.ContainsAny(states, "T")
	sendsHeartbeats := w.progress != nil // a worker runs the program of its coordinator, which may send none
	if !w.isReading || !sendsHeartbeats && !isStopped {
		return nil
	}
	elapsed := watchInterval
	if !isStopped && bytes.ContainsAny(states, "RD") {
		elapsed /= busyDiscount
	}
	w.silent += elapsed
	w.stalled += elapsed
	progress := cmp.Or(w.progress, &event.Progress{})
	activity := cmp.Or(progress.Activity, "its start")
	switch {
	case w.silent >= silenceLimit && isStopped:
		w.verdict = fmt.Errorf("%w: a signal has stopped it for %v in %s", ErrMissedDeadline, silenceLimit, activity)
	case w.silent >= silenceLimit:
		w.verdict = fmt.Errorf("%w: it has sent nothing for %v in %s", ErrMissedDeadline, silenceLimit, activity)
	case progress.Limit > 0 && w.stalled >= progress.Limit:
		w.verdict = fmt.Errorf("%w: it has made no progress for %v in %s", ErrMissedDeadline, progress.Limit, activity)
	}
	return w.verdict
}

// observe takes a heartbeat.
func (w *watchdog) observe(progress *event.Progress) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.progress == nil || *w.progress != *progress {
		w.stalled = 0
	}
	w.progress = progress
}

// setReading returns the verdict, if there is one.
func (w *watchdog) setReading(isReading bool) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.isReading = isReading
	w.silent = 0
	return w.verdict
}

// watchedOutput is the stdout of a child. It hides what the child sends after its deadline: a stopped child that is continued for its
// dump could blame the service for the time that has passed.
type watchedOutput struct {
	stdout   io.Reader
	watchdog *watchdog
}

func (o watchedOutput) Read(p []byte) (int, error) {
	_ = o.watchdog.setReading(true) // only a read that waits can get a verdict
	n, err := o.stdout.Read(p)
	if verdict := o.watchdog.setReading(false); verdict != nil {
		_, _ = io.Copy(io.Discard, o.stdout) // the child ends once its dump is complete, or is killed
		return 0, verdict
	}
	return n, err
}
