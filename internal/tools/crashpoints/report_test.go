package crashpoints

import (
	"strings"
	"testing"

	"chaosctl/metrics"
)

func TestFailedSweepSaysWhatItHasChecked(t *testing.T) {
	loss := []metrics.Finding{{Checker: metrics.AckedLostCheck, Verdict: metrics.Fail}}
	r := Report{
		Coverage: Coverage{Total: 2, LiveTotal: 9, LivePlanned: 7},
		Points:   []Point{{Number: 1, Verdict: metrics.Pass}, {Number: 2, Verdict: metrics.Fail, Findings: loss}},
	}
	r.Conclude(Task{})
	if want := "checked 2 of 2 crash points, 1 lost a write"; r.Summary != want {
		t.Errorf("got %q, want %q", r.Summary, want)
	}
	if got := r.LiveCoverage(); !strings.HasPrefix(got, "not tried") || !strings.Contains(got, "7 runs") {
		t.Errorf("got %q, want the runs that were left out", got)
	}
}
