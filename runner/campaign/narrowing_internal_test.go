package campaign

import (
	"testing"

	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/reproducer"
)

func TestNewGuiltyRequestRefreshesTheFacts(t *testing.T) {
	t.Parallel()
	const request = "api → db: COMMIT"
	hit := metrics.Symptom{
		Signature: "invariant: paid", Checker: "paid", Scope: metrics.Scope{Request: request}, Interruption: &metrics.Interruption{Request: request},
	}
	record := failedRecord([]metrics.Symptom{hit}, nil)
	r := &reducer{plan: &Plan{Plan: &runner.Plan{}}, facts: map[metrics.Signature]*requestFacts{}}
	if r.needsNarrowing(record, hit) {
		t.Error("no earlier cycle has candidates, but they get facts")
	}
	facts := r.factsOf(hit.Signature)
	if !r.needsNarrowing(record, hit) {
		t.Error("the candidates of an earlier cycle do not get the new request")
	}
	facts.learn(record, hit.Signature)
	if r.needsNarrowing(record, hit) {
		t.Error("the facts have the request, and are stored again")
	}
}

func TestRequestAtWhichItsCallerCrashesIsHarmlessForOtherFailures(t *testing.T) {
	t.Parallel()
	const visit, take = "api → db: SADD visits", "worker → db: RPOP jobs"
	crash := metrics.Symptom{Signature: "crash: reset", Checker: "unexpected_exit", Interruption: &metrics.Interruption{Request: visit}}
	lost := metrics.Symptom{Signature: "invariant: done", Checker: "done", Interruption: &metrics.Interruption{Request: take}}
	candidates := metrics.Candidates{Requests: []string{visit, take}}
	facts := newRequestFacts(metrics.Narrowing{})
	for _, step := range []struct {
		symptom   metrics.Symptom
		isDecided bool
	}{{lost, false}, {crash, true}} {
		facts.learn(failedRecord([]metrics.Symptom{step.symptom}, nil), lost.Signature)
		if got := facts.narrowing(nil).Decides(candidates); got != step.isDecided || facts.isGuilty(visit) {
			t.Errorf("after %s, the facts are %+v", step.symptom.Signature, facts.narrowing(nil))
		}
	}
}

func TestLossThatHasShownAnotherFailureNeedsNoTrial(t *testing.T) {
	t.Parallel()
	try := reproducer.Try{Request: "api → db: INCR payments", Outcome: reproducer.LossOutcomes()[0]}
	twice := metrics.Symptom{Signature: "invariant: once", Checker: "once", Interruption: &metrics.Interruption{Request: try.Request, Outcome: try.Outcome}}
	for signature, hasPassed := range map[metrics.Signature]bool{"invariant: done": true, twice.Signature: false} {
		facts := newRequestFacts(metrics.Narrowing{})
		facts.learn(failedRecord([]metrics.Symptom{twice}, nil), signature)
		if facts.passed[try] != hasPassed {
			t.Errorf("for %s, the passed tries are %v", signature, facts.passed)
		}
	}
}
