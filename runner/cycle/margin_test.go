package cycle_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/runner/cycle"
	"chaosctl/runner/event"
	"chaosctl/runner/search"
	"chaosctl/test/support/fakelab"
)

func TestASearchSitsOutALimitOnce(t *testing.T) {
	for checker, breakService := range map[string]func(*fixture){
		"drains": func(f *fixture) { newJobQueue(f, time.Hour) },
		metrics.RecoveryTimeCheck: func(f *fixture) {
			var isStuck atomic.Bool
			f.on(event.FaultInjected, func(event.Event) { isStuck.Store(true) })
			f.store.OnWrite = func(context.Context, *fakelab.Node, cluster.Write) *cluster.WriteResult {
				if isStuck.Load() {
					return &cluster.WriteResult{Code: 503}
				}
				return nil
			}
		},
	} {
		simulate(t, "pause then at once kill(node=2,down=20ms) with(burst=4,allowance=1m)", func(t *testing.T, f *fixture) {
			f.Policy = search.Policy()
			breakService(f)
			o := f.run()
			o.want(metrics.Fail, checker)
			if planned := cycle.Reserve(f.Settings.MaxRecovery, cycle.Margin) + cycle.Margin; o.duration() > planned {
				t.Errorf("%s failed after %v, but the search plans %v: %v", checker, o.duration(), planned, o.h.Stages)
			}
		})
	}
}

// The end of a search may interrupt a cycle at any moment.
func TestACutOffCycleOfACorrectServiceDoesNotFail(t *testing.T) {
	for at := time.Millisecond; at < 8*time.Second; at += at/4 + 10*time.Millisecond {
		simulate(t, "partition then at once kill(node=2,down=200ms) then at once kill with(burst=4)", func(t *testing.T, f *fixture) {
			f.Policy = search.Policy()
			f.lab.OnStart = func(ctx context.Context, _ *fakelab.Node) error { return sleep(ctx, 500*time.Millisecond) }
			ctx, cancel := context.WithCancel(t.Context())
			defer time.AfterFunc(at, cancel).Stop()
			o := f.runCycle(ctx, 1)
			if v := o.Record.Verdict; v == metrics.Fail || v == metrics.Error || o.StopReason != nil {
				t.Errorf("after %v: %s", at, o.Problem())
			}
		})
	}
}
