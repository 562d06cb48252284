package cli

import (
	"testing"

	"chaosctl/metrics"
	"chaosctl/reports/verify"
)

// TestCycleOfAFailedRun selects the cycle that show prints after the reasons of a failed run.
func TestCycleOfAFailedRun(t *testing.T) {
	t.Parallel()
	missed := []missedGate{{Cycle: 3, GateResult: metrics.GateResult{Fault: "pause(for=1s)"}}}
	phase := verify.Report{Parts: []verify.Part{{}}}
	for name, test := range map[string]struct {
		failure runFailure
		cycle   int // 0 for the worst one
		found   bool
	}{
		"a missed gate": {runFailure{Gates: missed, worstCycle: metrics.Pass}, 3, true},
		"a missed gate and a cycle without a proof": {runFailure{Gates: missed, worstCycle: metrics.Inconclusive}, 3, true},
		"a missed gate and a failed cycle":          {runFailure{Gates: missed, worstCycle: metrics.Fail}, 0, true},
		"a failed phase":                            {runFailure{Report: phase, worstCycle: metrics.Pass}, 0, false},
		"a failed phase and a failed cycle":         {runFailure{Report: phase, worstCycle: metrics.Fail}, 0, true},
	} {
		if selector, found := test.failure.cycle(); selector.Cycle != test.cycle || found != test.found {
			t.Errorf("%s: cycle %d, found %v; want %d, %v", name, selector.Cycle, found, test.cycle, test.found)
		}
	}
}
