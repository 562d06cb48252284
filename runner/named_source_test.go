package runner

import (
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/runner/schedule"
)

func reportOf(s source) (facts metrics.CampaignInfo) {
	s.report(&facts)
	return facts
}

// TestAdaptiveSource checks that every schedule runs, and that one with new outcomes runs more often.
func TestAdaptiveSource(t *testing.T) {
	t.Parallel()
	plan := &Plan{
		Campaign: Campaign{Course: Course{Faults: []string{"pause", "partition"}, First: 1, Cycles: 200, For: time.Hour}},
	}
	for _, name := range plan.Faults {
		plan.Schedules = append(plan.Schedules, schedule.Schedule{Name: name, Rounds: []schedule.Round{{Faults: []fault.Fault{{Text: name}}}}})
	}
	source := newSource(plan, nil, &timeLimit{deadline: time.Now().Add(time.Hour)})
	counts := map[string]int{}
	for s := source.next(); s != nil; s = source.next() {
		name := s.Fault
		counts[name]++
		if s.First != counts[name] || s.Last != s.First {
			t.Fatalf("cycle %d to %d of %s after %d cycles", s.First, s.Last, name, counts[name]-1)
		}
		r := metrics.Record{FaultSpec: s.scheduleOf(s.First).String(), Cycle: s.First, Verdict: metrics.Pass, DurationMS: 1000}
		if name == "partition" {
			r.Flags = []string{time.Duration(s.First).String()} // something new each time
		}
		source.add(&r)
	}
	if total := counts["pause"] + counts["partition"]; total != 200 || counts["pause"] == 0 || counts["partition"] < 4*counts["pause"] {
		t.Errorf("cycles: %v", counts)
	}
	if problem := reportOf(source).Stopped; problem != "" {
		t.Errorf("every schedule ran, but: %s", problem)
	}
	late := newSource(plan, nil, &timeLimit{deadline: time.Now()})
	if late.next() != nil {
		t.Error("a cycle began after the time limit")
	}
	if problem := reportOf(late).Stopped; !strings.HasPrefix(problem, "2 of 2 schedules did not run") {
		t.Errorf("no schedule ran: %q", problem)
	}
}

func TestResumedTimedCampaignRunsTheMissingCycles(t *testing.T) {
	t.Parallel()
	plan := &Plan{Campaign: Campaign{Course: Course{Faults: []string{"pause"}, First: 1, Cycles: 6, For: time.Hour, Reuse: 3}}}
	plan.Schedules = []schedule.Schedule{{Name: "pause", Rounds: []schedule.Round{{Faults: []fault.Fault{{Text: "pause"}}}}}}
	source := newSource(plan, nil, &timeLimit{deadline: time.Now().Add(time.Hour)})
	for _, number := range []int{1, 3, 4} {
		source.add(&metrics.Record{FaultSpec: plan.Schedules[0].String(), Cycle: number, Verdict: metrics.Pass})
	}
	var got [][2]int
	for s := source.next(); s != nil; s = source.next() {
		got = append(got, [2]int{s.First, s.Last})
	}
	if want := [][2]int{{2, 2}, {5, 6}}; !slices.Equal(got, want) {
		t.Errorf("the shards are %v, want %v", got, want)
	}
}

func TestShardsHoldWholeClusters(t *testing.T) {
	t.Parallel()
	plan := &Plan{Campaign: Campaign{Course: Course{Faults: []string{"pause", "partition"}, First: 1, Cycles: 100, Parallel: 1, Reuse: 20}}}
	for _, name := range plan.Faults {
		plan.Schedules = append(plan.Schedules, schedule.Schedule{Name: name, Rounds: []schedule.Round{{Faults: []fault.Fault{{Text: name}}}}})
	}
	if first := newFixedSource(plan).next(); first.Last != 40 {
		t.Errorf("the first shard ends with cycle %d, want 40", first.Last)
	}
	plan.Cycles = 30
	plan.For = time.Hour
	source := newSource(plan, nil, &timeLimit{deadline: time.Now().Add(time.Hour)})
	for _, want := range []int{1, 1, 20, 8} { // each schedule runs once first
		s := source.next()
		if got := s.Last - s.First + 1; got != want || s.continues(s.First) != (want > 1) {
			t.Fatalf("a shard has %d cycles, want %d", got, want)
		}
		if s.Until = time.Now(); s.continues(s.First) {
			t.Error("a shard continues after the time limit")
		}
	}
	if source.next() != nil {
		t.Error("a shard began after the planned cycles")
	}
}
