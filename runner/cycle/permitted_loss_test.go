package cycle_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/test/support/fakelab"
)

// forgetfulStore has an invariant that holds if all operations that it has lost are excused.
type forgetfulStore struct {
	*fakelab.Store
	lostUntil, excusedUntil atomic.Int64 // Unix times in nanoseconds
}

func (*forgetfulStore) Invariants() []history.Invariant {
	return []history.Invariant{{Name: "kept", Condition: "length >= ($acked | length)"}}
}

func (s *forgetfulStore) Evaluate(context.Context, cluster.NodeConfig, string) history.Evaluation {
	return history.Evaluation{Holds: s.lostUntil.Load() <= s.excusedUntil.Load()}
}

func (s *forgetfulStore) Excuse(until time.Time) { s.excusedUntil.Store(until.UnixNano()) }
func (*forgetfulStore) Remembered() int          { return 0 }
func (*forgetfulStore) Forget()                  {}

func TestPermittedLossExcusesNoLaterOne(t *testing.T) {
	for text, want := range map[string]metrics.Verdict{"kill(node=1)": metrics.Pass, "kill(node=1) then pause(node=1)": metrics.Fail} {
		simulate(t, text, func(t *testing.T, f *fixture) {
			s := &forgetfulStore{Store: f.store}
			f.Server = s
			f.Settings.Guarantees.Durable = false
			f.on(event.FaultInjected, func(event.Event) { s.lostUntil.Store(time.Now().UnixNano()) })
			if got := f.run().finding("kept"); got.Verdict != want || !got.Gating {
				t.Errorf("%s: %+v, want %v", text, got, want)
			}
		})
	}
}
