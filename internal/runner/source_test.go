package runner

import (
	"strings"
	"testing"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/runner/schedule"
	"chaosctl/metrics"
)

// TestAdaptiveSource checks that every schedule runs, and that one with new outcomes runs more often.
func TestAdaptiveSource(t *testing.T) {
	t.Parallel()
	plan := &Plan{
		Campaign: Campaign{Faults: []string{"pause", "partition"}, First: 1, Cycles: 200},
	}
	for _, name := range plan.Faults {
		plan.Schedules = append(plan.Schedules, schedule.Schedule{Name: name, Rounds: []schedule.Round{{Faults: []fault.Fault{{Text: name}}}}})
	}
	source := newAdaptiveSource(plan, time.Now().Add(time.Hour))
	counts := map[string]int{}
	for {
		s, ok := source.next()
		if !ok {
			break
		}
		name := s.Fault
		counts[name]++
		if s.First != counts[name] || s.Last != s.First {
			t.Fatalf("cycle %d to %d of %s after %d cycles", s.First, s.Last, name, counts[name]-1)
		}
		r := metrics.Record{FaultSpec: s.scheduleOf(s.First).String(), Cycle: s.First, Verdict: metrics.Pass, DurationMS: 1000}
		if name == "partition" {
			r.Flags = []string{time.Duration(s.First).String()} // something new each time
		}
		source.add(r)
	}
	if total := counts["pause"] + counts["partition"]; total != 200 || counts["pause"] == 0 || counts["partition"] < 4*counts["pause"] {
		t.Errorf("cycles: %v", counts)
	}
	if problem := source.incompleteness(); problem != "" {
		t.Errorf("every schedule ran, but: %s", problem)
	}
	late := newAdaptiveSource(plan, time.Now())
	if _, ok := late.next(); ok {
		t.Error("a cycle began after the time limit")
	}
	if problem := late.incompleteness(); !strings.HasPrefix(problem, "2 of 2 schedules did not run") {
		t.Errorf("no schedule ran: %q", problem)
	}
}

func TestShardsHoldWholeClusters(t *testing.T) {
	t.Parallel()
	plan := &Plan{Campaign: Campaign{Faults: []string{"pause", "partition"}, First: 1, Cycles: 100, Parallel: 1, Reuse: 20}}
	for _, name := range plan.Faults {
		plan.Schedules = append(plan.Schedules, schedule.Schedule{Name: name, Rounds: []schedule.Round{{Faults: []fault.Fault{{Text: name}}}}})
	}
	if first := plan.shards(nil)[0]; first.Last != 40 {
		t.Errorf("the first shard ends with cycle %d, want 40", first.Last)
	}
	plan.Cycles = 30
	source := newAdaptiveSource(plan, time.Now().Add(time.Hour))
	for _, want := range []int{1, 1, 20, 8} { // each schedule runs once first
		s, ok := source.next()
		if got := s.Last - s.First + 1; !ok || got != want || s.continues(s.First) != (want > 1) {
			t.Fatalf("a shard has %d cycles, want %d", got, want)
		}
		if s.Until = time.Now(); s.continues(s.First) {
			t.Error("a shard continues after the time limit")
		}
	}
	if _, ok := source.next(); ok {
		t.Error("a shard began after the planned cycles")
	}
}
