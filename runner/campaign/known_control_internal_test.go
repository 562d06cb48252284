package campaign

import (
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner"
)

func TestEntryForAFaultGetsOneControl(t *testing.T) {
	t.Parallel()
	broken := metrics.Symptom{Signature: "invariant: paid", Checker: "paid", Suspects: []int{0}}
	kill := metrics.KnownFailure{Signature: broken.Signature, Faults: []string{"kill"}}
	none := metrics.KnownFailure{Signature: broken.Signature, Faults: []string{"none"}}
	record := failedRecord([]metrics.Symptom{broken}, []metrics.KnownFailure{kill})
	record.FaultWindows = []history.FaultWindow{{Fault: "kill", Effective: true, Killed: true}}
	for want, entries := range [][]metrics.KnownFailure{{kill, none}, {kill}} {
		r := &reducer{plan: &Plan{Plan: &runner.Plan{}}}
		r.plan.Known = entries
		if first, second := r.takeUncontrolled(record), r.takeUncontrolled(record); len(first) != want || len(second) != 0 {
			t.Errorf("with %v, two cycles get %d and %d controls, want %d and 0", entries, len(first), len(second), want)
		}
	}
}
