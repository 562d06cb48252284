package runner_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/event"
)

// countedCycle returns the last event of a cycle that counts for the sequential test.
func countedCycle(s runner.Shard, cycle int, lost bool) event.Event {
	r := metrics.Record{
		Cycle: cycle, Fault: s.Fault, FaultSpec: specOf(s.Fault), OK: 1, Acked: 1, Verdict: metrics.Pass,
		Findings: []metrics.Finding{{Checker: metrics.AckedLostCheck, Verdict: metrics.Pass, Gating: true}},
	}
	if lost {
		r.Verdict, r.LostAcked = metrics.Fail, []string{"w1"}
		r.Findings[0].Verdict = metrics.Fail
	}
	return event.Event{Type: event.CycleFinished, Cycle: cycle, Record: &r}
}

// runUntilStopped returns a script without lost writes. The cycle that stop interrupts gets the given verdict.
func runUntilStopped(interrupted metrics.Verdict) func(context.Context, runner.Shard, <-chan struct{}, func(event.Event)) {
	return func(_ context.Context, s runner.Shard, stop <-chan struct{}, emit func(event.Event)) {
		for cycle := s.First; cycle <= s.Last; cycle++ {
			select {
			case <-stop:
				e := countedCycle(s, cycle, false)
				e.Record.Interrupted, e.Record.Verdict = true, interrupted
				emit(e)
				emit(event.Event{Type: event.ShardStopped, StopReason: &event.StopReason{Code: event.Interrupted, Message: "stopped"}})
				return
			default:
				emit(countedCycle(s, cycle, false))
			}
		}
	}
}

func withStopWhen(c *runner.Campaign) { c.Cycles, c.StopWhen = 50, "loss<0.5@0.9" }

func TestStopWhenEndsCampaign(t *testing.T) {
	records := &recorder{}
	l := &fakeLauncher{script: runUntilStopped(metrics.Inconclusive)}
	result, err := run(t.Context(), campaign(t, withStopWhen), runner.Options{Launcher: l, Handle: records.handle})
	if err != nil {
		t.Fatal(err)
	}
	if result.StopReason == nil || result.StopReason.Code != event.EnoughEvidence {
		t.Fatalf("stopped: %+v", result.StopReason)
	}
	s := result.Summary
	if s.Verdict != metrics.Pass || s.Stopped != "" || s.Planned != len(records.lines) || s.Planned >= 50 || s.Planned < 4 {
		t.Errorf("%v, stopped %q, planned %d, %d lines", s.Verdict, s.Stopped, s.Planned, len(records.lines))
	}
	if !strings.Contains(s.Decision, "fewer than 50.00 % do, by a sequential test with 90 % confidence") {
		t.Errorf("decided: %q", s.Decision)
	}
	if slices.ContainsFunc(records.lines, func(line string) bool { return strings.HasSuffix(line, "inconclusive") }) {
		t.Errorf("the interrupted cycle has a record: %v", records.lines)
	}
}

func TestStopWhenKeepsLossOfInterruptedCycle(t *testing.T) {
	records := &recorder{}
	l := &fakeLauncher{script: runUntilStopped(metrics.Fail)}
	result, err := run(t.Context(), campaign(t, withStopWhen), runner.Options{Launcher: l, Handle: records.handle})
	if err != nil || result.Summary.Verdict != metrics.Fail {
		t.Errorf("%v, %v", result.Summary.Verdict, err)
	}
}

func TestStopWhenWithoutDecision(t *testing.T) {
	l := &fakeLauncher{script: func(_ context.Context, s runner.Shard, _ <-chan struct{}, emit func(event.Event)) {
		for cycle := s.First; cycle <= s.Last; cycle++ {
			emit(countedCycle(s, cycle, cycle == 2))
		}
	}}
	c := campaign(t, func(c *runner.Campaign) { c.StopWhen = "loss<0.5@0.9" })
	result, err := run(t.Context(), c, runner.Options{Launcher: l, Handle: (&recorder{}).handle})
	if err != nil || result.StopReason != nil || result.Summary.Planned != 4 || result.Summary.Verdict != metrics.Fail {
		t.Fatalf("%+v, %v", result, err)
	}
	if want := "1 of 4 cycles lost an acknowledged write: not decided"; result.Summary.Decision != want {
		t.Errorf("decided: %q, want %q", result.Summary.Decision, want)
	}
}

func TestStopWhenCountsFinishedCycles(t *testing.T) {
	c := campaign(t, withStopWhen)
	var finished []metrics.Record
	for cycle := range 10 {
		finished = append(finished, *countedCycle(runner.Shard{Fault: c.Faults[0]}, cycle+1, false).Record)
	}
	l := &fakeLauncher{script: runUntilStopped(metrics.Inconclusive)}
	result, err := run(t.Context(), c, runner.Options{Launcher: l, Handle: (&recorder{}).handle, Finished: recordSeq(finished)})
	if err != nil || len(l.launched) != 0 || result.Summary.Faults[0].TotalCycles != 10 {
		t.Errorf("launched %v, %+v, %v", l.launched, result.Summary, err)
	}
}

func TestValidateStopWhen(t *testing.T) {
	for _, change := range []func(*runner.Campaign){
		func(c *runner.Campaign) { c.StopWhen = "loss<2@0.9" },
		func(c *runner.Campaign) { c.StopWhen, c.Faults = "loss<0.1@0.9", []string{"pause", "partition"} },
	} {
		var invalid *runner.FieldError
		if err := validate(campaign(t, change)); !errors.As(err, &invalid) || invalid.Field != "stop-when" {
			t.Errorf("got %v", err)
		}
	}
	if err := validate(campaign(t, withStopWhen)); err != nil {
		t.Error(err)
	}
}
