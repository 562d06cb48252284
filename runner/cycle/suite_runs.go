package cycle

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/suite"
)

// suiteRun says what one run of a suite is for, and gets its result.
type suiteRun struct {
	known     *suite.Known // nil for a recording
	isControl bool
	// These are set if the run repeats one whose failed tests or whose race a control has not explained.
	suspects []string
	isRepeat bool

	result *suite.Result // nil if the suite has not run
}

// runSuite runs a cycle of the workload history.Calls. Each run needs a new cluster, so that the tests find the same data.
//
// A failed test proves little: it may be flaky, or depend on the time of day. So a control without the fault follows, and then the fault
// again. Only a test that fails, passes and fails is a failure. A race gets the same three runs, with serial copies in its control.
func (r *Runner) runSuite(ctx context.Context, id runID) Result {
	defer func() { r.suite = nil }()
	run := func(s *suiteRun) (_ Result, isUsable bool) {
		r.suite = s
		result, _ := r.attempt(ctx, id)
		return result, s.result != nil && !result.Record.Interrupted && result.StopReason == nil && result.Record.Verdict != metrics.Fail
	}
	if len(r.Schedule.Faults()) == 0 {
		result, _ := run(&suiteRun{})
		return result
	}
	if r.Baselines != nil {
		_ = json.Unmarshal(r.Baselines, &r.past.recordings) // without them, the cycle makes its own
	}
	for len(r.past.recordings) < suite.Recordings {
		recording := &suiteRun{}
		if result, isUsable := run(recording); !isUsable || recording.result.Calls == 0 {
			return result
		}
		r.past.recordings = append(r.past.recordings, recording.result.Recording)
	}
	app, _ := r.Server.(describedApplication)
	_, isGuaranteed, _ := app.AllOrNothing()
	first := &suiteRun{known: suite.Learn(r.past.recordings, isGuaranteed)}
	result, isUsable := run(first)
	if !isUsable || r.screens() || !first.needsControl() {
		return result
	}
	r.Deadline = time.Time{}
	control := &suiteRun{known: first.known, isControl: true}
	if failed, isUsable := run(control); !isUsable {
		return failed
	}
	repeat := &suiteRun{known: first.known, suspects: each.Without(first.result.Suspects, control.result.Tests.Failed), isRepeat: true}
	if hasRaced(control.result) || len(repeat.suspects) == 0 && !hasRaced(first.result) {
		return refuted(result, first.result.Suspects)
	}
	result, isUsable = run(repeat)
	if !isUsable {
		return result
	}
	return refuted(result, repeat.suspects)
}

// screens reports whether the search follows up on the faults of the cycle.
func (t *Try) screens() bool { return t.Policy.EndsEarly && len(t.Schedule.Rounds) > 1 }

func (s *suiteRun) needsControl() bool {
	return len(s.result.Tries) > 0 && len(s.result.Suspects) > 0 || hasRaced(s.result)
}

func hasRaced(r *suite.Result) bool {
	return slices.ContainsFunc(r.Tries, func(t history.CallTry) bool { return t.Result == history.CallRaced })
}

// refuted marks a result whose suspicion has not held, and names its flaky tests.
func refuted(result Result, tests []string) Result {
	for i := range result.Record.Suite.Tries {
		result.Record.Suite.Tries[i].IsRefuted = true
	}
	if len(tests) > 0 {
		names := strings.Join(tests, ", ")
		result.Record.Notes = append(result.Record.Notes, strings.TrimSuffix(fmt.Sprint("some tests fail at times, with or without a fault: ", names), ": "))
	}
	return result
}

// confirm turns the suspicions that have come again into failures.
func (s *suiteRun) confirm(result *suite.Result) {
	if again := each.Intersect(result.Suspects, s.suspects); len(again) > 0 && len(result.Tries) > 0 {
		result.Failed = new(result.Tests.Describe(again[0]))
	}
	for i, t := range result.Tries {
		result.Tries[i].IsProven = t.IsProven || s.isRepeat && t.Result == history.CallRaced
	}
}
