package cycle_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster/process/child"
	"chaosctl/metrics"
	"chaosctl/runner/event"
	"chaosctl/test/support/fakelab"
)

// stall is the time for which the heartbeats of a cycle have shown no progress.
type stall struct {
	event.Progress
	length time.Duration
}

// stallLog takes the events of a child, one in each call of Write.
type stallLog struct {
	last  stall
	since time.Time
	worst stall // in relation to its limit
}

func (l *stallLog) Write(text []byte) (int, error) {
	var e event.Event
	if err := json.Unmarshal(text, &e); err != nil {
		return 0, err
	}
	if *e.Progress != l.last.Progress {
		l.since = e.Time
	}
	l.last = stall{*e.Progress, e.Time.Sub(l.since)}
	if l.last.share() > l.worst.share() {
		l.worst = l.last
	}
	return len(text), nil
}

func (s stall) share() float64 {
	if s.Limit == 0 {
		return 0
	}
	return s.length.Seconds() / s.Limit.Seconds()
}

// runWithHeartbeat returns the stall that came closest to its limit.
func (f *fixture) runWithHeartbeat(ctx context.Context) (o outcome, worst stall) {
	f.t.Helper()
	var log stallLog
	err := child.Serve(ctx, strings.NewReader("0"), &log, func(_ context.Context, _ int, parent *child.Parent) error {
		heartbeat, stop := parent.StartHeartbeat()
		defer stop()
		f.Heartbeat = heartbeat
		o = f.runCycle(ctx, 1)
		return nil
	})
	if err != nil {
		f.t.Fatal(err)
	}
	return o, log.worst
}

func TestSlowCyclesStayFarFromTheirDeadline(t *testing.T) {
	for name, test := range map[string]struct {
		schedule string
		prepare  func(*fixture)
	}{
		"long fault":  {"pause(node=2,for=10m) with(writes=10)", func(f *fixture) { f.Settings.ProbeRate = 0.1 }},
		"long watch":  {"kill(node=2) with(watch=10m)", func(*fixture) {}},
		"many writes": {"none with(writes=1000,clients=1)", func(f *fixture) { f.Settings.Rate = 1 }},
		"low rate":    {"none with(writes=3)", func(f *fixture) { f.Settings.Rate = 0.001 }},
		"slow start": {"none", func(f *fixture) {
			f.Settings.ReadyTimeout = time.Hour
			f.lab.OnStart = func(ctx context.Context, _ *fakelab.Node) error { return sleep(ctx, 15*time.Minute) }
		}},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, test.schedule, func(t *testing.T, f *fixture) {
				f.Settings.ProbeRate = 0
				test.prepare(f)
				o, worst := f.runWithHeartbeat(t.Context())
				if o.duration() < 10*time.Minute || o.Record.Verdict == metrics.Error || worst.share() > 0.3 {
					t.Errorf("a cycle of %v with the verdict %v made no progress for %+v", o.duration(), o.Record.Verdict, worst)
				}
			})
		})
	}
}

func TestAStuckStageMissesItsDeadline(t *testing.T) {
	for name, test := range map[string]struct {
		interruptAfter time.Duration
		activity       string
		limit          time.Duration // at most
	}{
		"while probes go on": {time.Hour, "the stage load of cycle 1", 6 * time.Minute},
		"after an interrupt": {time.Minute, "the stage load of cycle 1, which was told to end", 20 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, "pause(node=2,for=100ms)", func(t *testing.T, f *fixture) {
				f.Settings.ProbeRate = 0.5
				f.Policy.SingleAttempt = true
				f.on(event.FaultHealed, func(event.Event) { time.Sleep(7 * time.Minute) })
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				defer time.AfterFunc(test.interruptAfter, cancel).Stop()
				if _, worst := f.runWithHeartbeat(ctx); worst.share() < 1 || worst.Activity != test.activity || worst.Limit > test.limit {
					t.Errorf("the longest time without progress was %+v", worst)
				}
			})
		})
	}
}
