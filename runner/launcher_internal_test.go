package runner

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/metrics"
	"chaosctl/runner/event"
)

func TestSuspendedParentHoldsOnlyTheNextCycle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		var cycles []int
		emit := withoutBlocking(func(e event.Event) {
			<-time.After(time.Until(began.Add(time.Hour)))
			cycles = append(cycles, e.Cycle)
		})
		emit(event.Event{Cycle: 1})
		if emit(event.Event{Cycle: 2}); time.Since(began) > time.Second {
			t.Errorf("the cycle has waited for %v", time.Since(began))
		}
		if emit(event.Event{Cycle: 3, Record: &metrics.Record{}}); !slices.Equal(cycles, []int{1, 2, 3}) {
			t.Errorf("after the record, the parent has %v", cycles)
		}
	})
}
