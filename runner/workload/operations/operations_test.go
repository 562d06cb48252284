package operations

import (
	"testing"

	"chaosctl/metrics/history"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
)

func TestRetryHasTheSameKeyAndWaitsForAnAcknowledgement(t *testing.T) {
	w := &workload{namespace: "c", all: []application.Operation{{Name: "order", Weight: 1, Retries: 1}}}
	for i, step := range []struct {
		key     string
		outcome history.Outcome
	}{{"c.0", history.Unknown}, {"c.1", history.OK}, {"c.0", history.Unknown}, {"c.3", history.OK}, {"c.4", history.OK}} {
		r := w.begin(load.Call{Index: i})
		if r.Key != step.key {
			t.Fatalf("request %d has the key %s, want %s", i, r.Key, step.key)
		}
		r.Done(history.Operation{Outcome: step.outcome})
	}
}

func TestWeights(t *testing.T) {
	w, counts := &workload{seed: 1}, map[string]int{}
	for i := range 4000 {
		counts[w.draw([]application.Operation{{Name: "a", Weight: 3}, {Name: "b", Weight: 1}}, "c", i).Name]++
	}
	if counts["b"] < 900 || counts["b"] > 1100 {
		t.Errorf("drew %v, want 3 to 1", counts)
	}
}
