package cli

import (
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/runner/tools/selftest"
)

func TestSelftestExplainsTooFewHealthyCycles(t *testing.T) {
	for verdict, want := range map[metrics.Verdict]bool{metrics.Inconclusive: true, metrics.Pass: false} {
		var out strings.Builder
		var run selftestRun
		var result selftest.Result
		run.Stdout, result.Healthy.Verdict, result.Healthy.Cycles = &out, verdict, 10
		run.printProblems(result)
		if strings.Contains(out.String(), "after 10 cycles: raise --healthy-cycles") != want {
			t.Errorf("%v: printed %q", verdict, &out)
		}
	}
}
