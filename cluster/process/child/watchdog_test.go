package child

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/runner/event"
)

// fakeChild is a task in this process, with the watchdog of a parent.
type fakeChild struct {
	states string // of its threads
	task   func(*Parent)
	handle func(event.Event) // may be nil
}

// watch returns when the task has ended or missed its deadline, and how.
func (f fakeChild) watch(t *testing.T) (time.Duration, error) {
	t.Helper()
	began := time.Now()
	stdout, events := io.Pipe()
	c := &Child{stdout: stdout, ended: make(chan struct{}), watchdog: &watchdog{states: func() []byte { return []byte(f.states) }}}
	go func() {
		defer events.Close()
		_ = Serve(t.Context(), strings.NewReader("0"), events, func(_ context.Context, _ int, p *Parent) error {
			f.task(p)
			return nil
		})
	}()
	go func() {
		defer close(c.ended)
		_ = c.relay(func(e event.Event, _ json.RawMessage) {
			if f.handle == nil {
				t.Errorf("the parent got the event %+v", e)
				return
			}
			f.handle(e)
		})
	}()
	err := c.watchdog.run(c.ended)
	took := time.Since(began)
	<-c.ended
	return took, err
}

// beating returns a task that may go for a minute without progress.
func beating(work func(*Parent, *Heartbeat)) func(*Parent) {
	return func(p *Parent) {
		h, stop := p.StartHeartbeat()
		defer stop()
		h.Allow(time.Minute)
		h.Begin("its work")
		work(p, h)
	}
}

func hang(*Parent, *Heartbeat) { time.Sleep(time.Hour) }

func TestWatchdogFindsAHang(t *testing.T) {
	t.Parallel()
	freeze := func(p *Parent) {
		_, stop := p.StartHeartbeat()
		stop()
		time.Sleep(time.Hour)
		_ = p.Emit(event.Event{Type: event.CycleFinished}) // the parent must not get it
	}
	ignoreInterrupt := func(p *Parent, h *Heartbeat) {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		defer h.Interruptible(ctx.Done(), 20*time.Second)()
		hang(p, h)
	}
	for name, test := range map[string]struct {
		child fakeChild
		after time.Duration
		words string
	}{
		"stopped":              {fakeChild{states: "TD", task: freeze}, silenceLimit, "a signal has stopped it"},
		"stopped at its start": {fakeChild{states: "T", task: func(*Parent) { time.Sleep(time.Hour) }}, silenceLimit, "in its start"},
		"frozen":               {fakeChild{states: "S", task: freeze}, silenceLimit, "sent nothing"},
		"deadlock":             {fakeChild{states: "S", task: beating(hang)}, time.Minute, "no progress for 1m0s in its work"},
		"endless loop":         {fakeChild{states: "SR", task: beating(hang)}, busyDiscount * time.Minute, "no progress"},
		"told to end":          {fakeChild{states: "S", task: beating(ignoreInterrupt)}, 30 * time.Second, "for 20s in its work, which was told to end"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				took, err := test.child.watch(t)
				if !errors.Is(err, ErrMissedDeadline) || !strings.Contains(err.Error(), test.words) || (took-test.after).Abs() > 2*beatInterval {
					t.Errorf("after %v: %v; want %q after %v", took, err, test.words, test.after)
				}
			})
		})
	}
}

func TestWatchdogSparesASlowChild(t *testing.T) {
	t.Parallel()
	for name, child := range map[string]fakeChild{
		"slow steps": {states: "S", task: beating(func(_ *Parent, h *Heartbeat) {
			for range 60 {
				time.Sleep(55 * time.Second)
				h.Advance()
			}
		})},
		"a longer limit": {states: "S", task: beating(func(p *Parent, h *Heartbeat) {
			h.Allow(2 * time.Hour)
			h.Allow(time.Second)
			hang(p, h)
		})},
		"waits for its parent": {states: "S", task: beating(func(p *Parent, h *Heartbeat) {
			defer h.Pause()()
			hang(p, h)
		})},
		"slow teardown after an interrupt": {states: "S", task: beating(func(_ *Parent, h *Heartbeat) {
			interrupt := make(chan struct{})
			close(interrupt)
			h.Interruptible(interrupt, time.Second)()
			time.Sleep(50 * time.Second)
		})},
		"starved": {states: "SR", task: func(p *Parent) {
			_, stop := p.StartHeartbeat()
			stop()
			time.Sleep(2 * time.Minute)
		}},
		"of an earlier release": {states: "S", task: func(*Parent) { time.Sleep(time.Hour) }},
		"its parent does not read": {
			states: "S", handle: func(event.Event) { time.Sleep(time.Hour) },
			task: beating(func(p *Parent, h *Heartbeat) {
				_ = p.Emit(event.Event{Type: event.StageStarted})
				hang(p, h)
			}),
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				if took, err := child.watch(t); err != nil {
					t.Errorf("after %v: %v", took, err)
				}
			})
		})
	}
}
