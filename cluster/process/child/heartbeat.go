package child

import (
	"context"
	"sync"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/event"
)

const beatInterval = 2 * time.Second

// Heartbeat tells the watchdog of the parent whether a task makes progress, and how long it may go without any. It is safe for concurrent
// use. The methods of a nil Heartbeat do nothing.
type Heartbeat struct {
	mu       sync.Mutex // guards the fields below
	progress event.Progress
	isPaused bool
	// The task must end its activity within grace once interrupt is closed.
	interrupt <-chan struct{}
	grace     time.Duration
}

// StartHeartbeat sends heartbeats until stop is called. The task has no limit until Allow gives it one.
func (p *Parent) StartHeartbeat() (h *Heartbeat, stop func()) {
	h = &Heartbeat{}
	beat := func() { _ = p.Emit(event.Event{Type: event.Heartbeat, Progress: new(h.read())}) } // Serve returns the error
	beat()
	ctx, cancel := context.WithCancel(context.Background())
	var sender sync.WaitGroup
	sender.Go(func() {
		for wait.Sleep(ctx, beatInterval) {
			beat()
		}
	})
	return h, func() {
		cancel()
		sender.Wait()
	}
}

// Allow raises the time that may pass without progress.
func (h *Heartbeat) Allow(limit time.Duration) {
	h.advance(func() { h.progress.Limit = max(h.progress.Limit, limit) })
}

// Advance reports progress. Work that goes on for as long as another goroutine waits must not call it, because that would hide a hang.
func (h *Heartbeat) Advance() { h.advance(func() {}) }

// Begin reports progress, and names the activity that follows, such as "the stage load of cycle 2".
func (h *Heartbeat) Begin(activity string) { h.advance(func() { h.progress.Activity = activity }) }

// Pause lifts the limit until resume is called. It is for a task that waits for its parent.
func (h *Heartbeat) Pause() (resume func()) {
	h.advance(func() { h.isPaused = true })
	return func() { h.advance(func() { h.isPaused = false }) }
}

// Interruptible lowers the limit to grace from the moment at which interrupt is closed, until end is called.
func (h *Heartbeat) Interruptible(interrupt <-chan struct{}, grace time.Duration) (end func()) {
	h.advance(func() {
		h.interrupt = interrupt
		h.grace = grace
	})
	return func() { h.advance(func() { h.interrupt = nil }) }
}

func (h *Heartbeat) advance(change func()) {
	if h == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	change()
	h.progress.Steps++
}

func (h *Heartbeat) read() event.Progress {
	h.mu.Lock()
	defer h.mu.Unlock()
	progress := h.progress
	switch {
	case h.isPaused:
		progress.Limit = 0
	case wait.IsClosed(h.interrupt):
		progress.Limit = h.grace
		progress.Activity += ", which was told to end"
	}
	return progress
}
