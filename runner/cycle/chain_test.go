package cycle_test

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/search"
	"chaosctl/test/support/fakelab"
)

func chainOf(times int, rounds ...string) string {
	return strings.Join(slices.Repeat(rounds, times), " then at once ") + " with(burst=4,clients=16)"
}

func (o outcome) ackedBetween(from, until time.Duration) (count int) {
	for _, op := range o.h.Operations {
		if op.Kind != history.Read && op.Outcome == history.OK && op.Invoked >= from && op.Returned <= until {
			count++
		}
	}
	return count
}

func TestChainNeedsFewRequestsPerFault(t *testing.T) {
	const faults, maxPerFault = 24, 70
	simulate(t, chainOf(faults/4, "kill(down=20ms)", "pause(for=300ms)", "kill", "partition(for=2s)"), func(t *testing.T, f *fixture) {
		o := f.run()
		o.want(metrics.Pass)
		windows := o.h.FaultWindows
		if len(windows) != faults || len(o.h.Operations) > faults*maxPerFault || strings.Count(o.stages(), "settle_a") != 1 {
			t.Fatalf("%d faults took %d requests, and the stages %s", len(windows), len(o.h.Operations), o.stages())
		}
		for i := 1; i < faults; i++ {
			if o.ackedBetween(windows[i-1].Healed, windows[i].InjectStarted) == 0 {
				t.Errorf("no new acknowledgement precedes fault %d", i)
			}
		}
	})
}

func TestNodeStaysDownForTheWholeBurst(t *testing.T) {
	simulate(t, "kill(node=2,down=200ms) with(burst=400)", func(t *testing.T, f *fixture) {
		f.store.OnWrite = func(ctx context.Context, _ *fakelab.Node, _ cluster.Write) *cluster.WriteResult {
			_ = sleep(ctx, 50*time.Millisecond)
			return nil
		}
		o := f.run()
		o.want(metrics.Pass)
		if missed := o.ackedBetween(o.h.FaultWindows[0].InjectStarted, o.h.Restarts[0].Started); missed < 350 {
			t.Errorf("the node has missed %d writes", missed)
		}
	})
}

func TestLaterRestartHidesNoOutage(t *testing.T) {
	simulate(t, chainOf(1, "pause", "kill(node=all,down=20ms)"), func(_ *testing.T, f *fixture) {
		f.Policy = search.Policy()
		var isStuck atomic.Bool
		f.on(event.FaultInjected, func(e event.Event) { isStuck.Store(!e.FaultWindow.Killed) })
		f.store.OnWrite = func(context.Context, *fakelab.Node, cluster.Write) *cluster.WriteResult {
			if isStuck.Load() {
				return &cluster.WriteResult{Code: 503}
			}
			return nil
		}
		f.run().want(metrics.Fail, metrics.RecoveryTimeCheck)
	})
}

func TestRestartGivesAChainNoFurtherTime(t *testing.T) {
	simulate(t, chainOf(10, "pause(for=2s)", "kill(node=1)"), func(t *testing.T, f *fixture) {
		f.Policy = search.Policy()
		f.Deadline = time.Now().Add(time.Hour)
		f.LoadLimit = 5 * time.Second
		o := f.run()
		o.want(metrics.Pass, metrics.AckedLostCheck)
		if faults := len(o.h.FaultWindows); faults < 3 || faults > 6 {
			t.Errorf("%d faults began, and three pauses use up the time", faults)
		}
	})
}

func TestChainEndsWithTheSearch(t *testing.T) {
	simulate(t, chainOf(20, "pause(for=2s)"), func(t *testing.T, f *fixture) {
		f.Policy = search.Policy()
		f.Deadline = time.Now().Add(5 * time.Second)
		o := f.run()
		o.want(metrics.Pass, metrics.AckedLostCheck)
		if len(o.h.FaultWindows) != 3 {
			t.Errorf("%d faults began", len(o.h.FaultWindows))
		}
	})
}

func TestLateRecoveryOnABusyHostIsConfirmed(t *testing.T) {
	for lateRuns, want := range map[int64]metrics.Verdict{1: metrics.Pass, 2: metrics.Fail} {
		simulate(t, chainOf(1, "kill(node=2)"), func(t *testing.T, f *fixture) {
			f.Policy = search.Policy()
			f.WatchStalls = func(func() time.Duration) func() []history.Stall {
				return func() []history.Stall { return []history.Stall{{Until: time.Second, Delay: 300 * time.Millisecond}} }
			}
			var runs atomic.Int64
			var isSlow atomic.Bool
			f.on(event.FaultInjected, func(event.Event) { isSlow.Store(runs.Add(1) <= lateRuns) })
			f.lab.OnStart = func(ctx context.Context, _ *fakelab.Node) error {
				if isSlow.Swap(false) {
					return sleep(ctx, 7*time.Second)
				}
				return nil
			}
			o := f.run()
			o.want(want)
			if runs.Load() != 2 || o.Record.StarvedRepeats != 1 {
				t.Errorf("the cycle ran %d times, and counts %d repeats", runs.Load(), o.Record.StarvedRepeats)
			}
		})
	}
}

func TestChainEndsAtABrokenInvariant(t *testing.T) {
	simulate(t, chainOf(20, "pause(node=1,for=3s)"), func(t *testing.T, f *fixture) {
		f.Policy = search.Policy()
		s := &forgetfulStore{Store: f.store}
		f.Server = s
		f.on(event.FaultInjected, func(event.Event) { s.lostUntil.Store(time.Now().UnixNano()) })
		o := f.run()
		o.want(metrics.Fail, "kept")
		if len(o.h.FaultWindows) != 1 {
			t.Errorf("%d faults began", len(o.h.FaultWindows))
		}
	})
}
