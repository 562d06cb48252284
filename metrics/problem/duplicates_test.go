package problem_test

import (
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/problem"
)

func TestDuplicatesAtOneRouteAreOneProblem(t *testing.T) {
	t.Parallel()
	duplicate := func(route string, scope metrics.Scope) (f metrics.Failure) {
		f.Verdict = metrics.Fail
		f.Checker = metrics.DuplicatesCheck
		f.Signature = metrics.Signature("done twice: worker → bank: POST " + route)
		f.Scope = scope
		return f
	}
	lostCharge := metrics.Scope{Request: "worker → bank: POST /charges"}
	got := problem.List(metrics.Summary{Failures: []metrics.Failure{
		duplicate("/charges", lostCharge),
		duplicate("/charges", metrics.Scope{Request: "worker → db: UPDATE jobs"}),
		duplicate("/charges", metrics.Scope{Role: "worker"}),
		duplicate("/payouts", lostCharge),
	}})
	if len(got) != 2 || len(got[0].Failures) != 3 {
		t.Errorf("got %+v", got)
	}
}
