package judge

import (
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports"
)

func TestAStoredOutageStaysUnlessTheHistoryHasLivenessChecks(t *testing.T) {
	info, h, err := reports.ReadHistory("../../testdata/example/history/partition-c1.hist.gz")
	if err != nil {
		t.Fatal(err)
	}
	stored := []metrics.Finding{{Checker: metrics.RecoveryTimeCheck, Verdict: metrics.Fail, Gating: true}}
	for want, checks := range map[metrics.Verdict][]history.LivenessCheck{metrics.Fail: nil, metrics.Pass: {{}}} {
		h.Liveness = checks
		if got, _ := (Judge{}).History(&h, stored); got != want {
			t.Errorf("the history is %v, want %v", got, want)
		}
		verdict, findings := Judge{}.History(&h, nil)
		if got := (Judge{}).Restore(metrics.NewRecord(info, &h, verdict, findings), stored); got.Verdict != want {
			t.Errorf("the record is %v, want %v", got.Verdict, want)
		}
	}
}
