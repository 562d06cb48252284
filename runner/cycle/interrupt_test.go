package cycle_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"chaosctl/internal/input/unreadable"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/test/support/fakelab"
)

// runUntilJudged runs a cycle, and ends its context when the first attempt has completed all of its stages.
func (f *fixture) runUntilJudged() outcome {
	ctx, cancel := context.WithCancel(f.t.Context())
	defer cancel()
	interrupt := func(*check.Cycle) metrics.Finding {
		cancel()
		return metrics.Finding{Verdict: metrics.Pass}
	}
	f.Checkers = append(f.Checkers, check.Checker{Name: "interrupts", Definition: "It always holds.", Check: interrupt})
	return f.runCycle(ctx, 1)
}

// A resumed campaign keeps every record that is not marked as interrupted.
func TestInterruptionKeepsOnlyFinalResults(t *testing.T) {
	slowStore := func(f *fixture) { f.store.Latency = 200 * time.Millisecond }
	starvedHost := func(f *fixture) {
		f.WatchStalls = func(elapsed func() time.Duration) func() []history.Stall {
			return func() []history.Stall { return []history.Stall{{Until: elapsed(), Delay: elapsed()}} }
		}
		f.lab.OnStart = func(ctx context.Context, n *fakelab.Node) error {
			if len(n.Exits()) == 0 {
				return nil
			}
			return sleep(ctx, f.Settings.MaxRecovery+time.Second)
		}
	}
	lossyStore := func(f *fixture) {
		f.lab.OnStart = func(_ context.Context, n *fakelab.Node) error {
			n.LoseRows()
			return nil
		}
	}
	for name, test := range map[string]struct {
		schedule      string
		prepare       func(*fixture)
		verdict       metrics.Verdict
		isInterrupted bool
	}{
		"uncovered": {"partition(for=200ms)", slowStore, metrics.Inconclusive, true},
		"starved":   {"kill(node=0)", starvedHost, metrics.Inconclusive, true},
		"passed":    {"kill(node=0)", func(*fixture) {}, metrics.Pass, false},
		"failed":    {"kill(node=0)", lossyStore, metrics.Fail, false},
	} {
		for _, reuse := range []int{1, 3} {
			t.Run(fmt.Sprintf("%s/reuse=%d", name, reuse), func(t *testing.T) {
				simulate(t, test.schedule, func(t *testing.T, f *fixture) {
					f.Reuse = reuse
					f.Continues = func(int) bool { return false }
					test.prepare(f)
					o := f.runUntilJudged()
					o.want(test.verdict)
					if o.Record.Interrupted != test.isInterrupted {
						t.Errorf("interrupted: %v, want %v", o.Record.Interrupted, test.isInterrupted)
					}
				})
			})
		}
	}
}

func TestUnreadableResponseIsNoFailureOfTheService(t *testing.T) {
	simulate(t, "kill(node=0)", func(_ *testing.T, f *fixture) {
		f.lab.OnStart = func(ctx context.Context, n *fakelab.Node) error {
			if len(n.Exits()) == 0 {
				return nil
			}
			unreadable.Report(ctx, unreadable.Err)
			return unreadable.Err
		}
		o := f.run()
		o.want(metrics.Error)
		o.wantStop(event.HarnessFailed, "cannot read")
	})
}
