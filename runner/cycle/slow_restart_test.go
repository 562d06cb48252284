package cycle_test

import (
	"context"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/search"
	"chaosctl/test/support/fakelab"
)

func TestRestartMayTakeTheRecoveryLimit(t *testing.T) {
	for _, text := range []string{"kill(node=1)", "kill(node=1,down=100ms)", "kill(node=all)", "rolling_restart"} {
		t.Run(text, func(t *testing.T) {
			simulate(t, text, func(_ *testing.T, f *fixture) {
				f.Settings.MaxRecovery = 15 * time.Second
				f.lab.OnStart = func(ctx context.Context, n *fakelab.Node) error {
					return sleep(ctx, time.Duration(min(1, len(n.Exits())))*12*time.Second)
				}
				f.run().want(metrics.Pass, "crash_recovery")
			})
		})
	}
}

func TestStarvedCycleIsRepeated(t *testing.T) {
	for name, test := range map[string]struct {
		starvedRuns       int
		isSearch, isLossy bool
		verdict           metrics.Verdict
		repeats           int
	}{
		"once":        {1, false, false, metrics.Pass, 1},
		"in a search": {2, true, false, metrics.Pass, 2},
		"for ever":    {9, false, false, metrics.Inconclusive, 2},
		"with a loss": {1, false, true, metrics.Fail, 0},
	} {
		simulate(t, "kill(node=0)", func(t *testing.T, f *fixture) {
			runs := 0
			if test.isSearch {
				f.Policy = search.Policy()
			}
			f.WatchStalls = func(elapsed func() time.Duration) func() []history.Stall {
				runs++
				return func() []history.Stall { return []history.Stall{{Until: elapsed(), Delay: elapsed()}} }
			}
			f.lab.OnStart = func(ctx context.Context, n *fakelab.Node) error {
				if len(n.Exits()) == 0 || runs > test.starvedRuns {
					return nil
				}
				if test.isLossy {
					n.LoseRows()
				}
				return sleep(ctx, f.Settings.MaxRecovery+time.Second)
			}
			o := f.run()
			o.want(test.verdict)
			if o.Record.StarvedRepeats != test.repeats || o.Record.Attempts != 1 {
				t.Errorf("%s: %d repeats and %d attempts, want %d and 1", name, o.Record.StarvedRepeats, o.Record.Attempts, test.repeats)
			}
		})
	}
}
