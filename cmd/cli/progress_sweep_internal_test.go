package cli

import (
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
)

func TestSweepProgressCountsEachRoundOnce(t *testing.T) {
	t.Parallel()
	var s sweepProgress
	for _, fault := range []string{"race", `drop_acks(request="INSERT INTO orders")`, `drop_acks(request="INSERT INTO orders")`} {
		s.advance(event.Event{Cycle: 2, Planned: 8, Message: "order", FaultWindow: &history.FaultWindow{Fault: fault}})
	}
	if got, want := s.String(), "swept 25 %  order: lost response at INSERT INTO orders"; !s.isRunning() || got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	s.add(metrics.Record{Cycle: 2})
	if s.isRunning() {
		t.Error("the sweep is shown after its cycle has ended")
	}
}
