package search_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/cycle"
	"chaosctl/runner/schedule"
	"chaosctl/runner/search"
)

// sweepCalls runs the sweep of a suite with eight routes, each of which reads one table. It returns the routes whose fault has had a
// run of its own. A fault in one route has a result, and may break a test.
func sweepCalls(t *testing.T, guilty string, result history.CallResult, breaksTest bool, runs int) (alone []string, _ *search.CallSweep) {
	t.Helper()
	config := shopConfig(t, 1)
	sweep := search.New(config).Calls()
	for number := 1; number <= runs; number++ {
		next, _, ok := sweep.Next(number, false)
		if !ok {
			break
		}
		s, err := schedule.Parse(config.Kinds, next.Schedule)
		if err != nil {
			t.Fatal(err)
		}
		r := metrics.Record{Cycle: number, Verdict: metrics.Pass, Suite: &history.Suite{}, Profile: recordedSuite(t)}
		for i, round := range s.Rounds[:len(s.Faults())] {
			try := history.CallTry{Window: cycle.WindowID(number, i), Route: round.Operation(), Result: history.CallClean}
			if try.Route == guilty {
				try.Result = result
				r.Suite.Suspected = breaksTest
			}
			r.Suite.Tries = append(r.Suite.Tries, try)
		}
		if len(r.Suite.Tries) == 1 {
			alone = append(alone, r.Suite.Tries[0].Route)
		}
		sweep.Learn(&r)
	}
	return alone, sweep
}

func recordedSuite(t *testing.T) *profile.Profile {
	t.Helper()
	read := profile.Request{From: applicationRoles()[0].Name, To: "db", Name: "SELECT FROM orders", Protocol: "postgres", IsRead: true, Errors: "timeout"}
	var calls []map[string]any
	for i := range 8 {
		requests := []map[string]any{{"From": read.From, "To": read.To, "Name": read.Name, "IsRead": true}}
		calls = append(calls, map[string]any{"Route": fmt.Sprintf("GET /%c", 'a'+i), "IsRead": true, "Status": 200, "Requests": requests})
	}
	recording, err := json.Marshal(map[string]any{"Calls": calls})
	if err != nil {
		t.Fatal(err)
	}
	return &profile.Profile{Requests: []profile.Request{read}, Survey: &profile.Survey{Baselines: recording}}
}

func TestCleanSuiteNeedsOneRunWithFaults(t *testing.T) {
	if alone, sweep := sweepCalls(t, "", history.CallClean, false, 3); len(alone) > 0 || sweep.IsSweeping() || sweep.Problem() != "" {
		t.Errorf("alone: %q, problem: %q", alone, sweep.Problem())
	}
}

func TestFailedTestIsTracedToItsFault(t *testing.T) {
	for result, want := range map[history.CallResult]string{history.CallDeviant: "[GET /c]", history.CallClean: "[GET /c GET /d]"} {
		if alone, _ := sweepCalls(t, "GET /c", result, true, 100); fmt.Sprint(alone) != want {
			t.Errorf("%s: got %q, want %s", result, alone, want)
		}
	}
}

func TestDamageWithoutItsProofStaysUndecided(t *testing.T) {
	if _, sweep := sweepCalls(t, "GET /c", history.CallDamaged, false, 3); sweep.Undecided() != 1 {
		t.Errorf("got %d", sweep.Undecided())
	}
}

func TestFailedTestWithoutItsFaultStaysUndecided(t *testing.T) {
	for runs, isUndecided := range map[int]bool{3: true, 4: true, 100: false} {
		if _, sweep := sweepCalls(t, "GET /c", history.CallClean, true, runs); (sweep.Undecided() > 0) != isUndecided {
			t.Errorf("after %d runs: got %d", runs, sweep.Undecided())
		}
	}
}
