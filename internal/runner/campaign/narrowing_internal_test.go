package campaign

import (
	"testing"

	"chaosctl/internal/runner"
	"chaosctl/metrics"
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
