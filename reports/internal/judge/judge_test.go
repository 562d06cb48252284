package judge

import (
	"slices"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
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

func TestCycleNeedsOnlyTheCheckersOfItsWorkload(t *testing.T) {
	info, h, err := reports.ReadHistory("../../testdata/example/history/partition-c1.hist.gz")
	if err != nil {
		t.Fatal(err)
	}
	var j Judge
	j.Require(check.Names(check.All(), history.Locks))
	j.Require(check.Names(check.All(), history.Rows))
	verdict, findings := j.History(&h, nil)
	r := metrics.NewRecord(info, &h, verdict, findings)
	if got := j.Record(r).Verdict; verdict != metrics.Pass || got != metrics.Pass {
		t.Errorf("the history is %v, and its record %v", verdict, got)
	}
	r.Findings = slices.DeleteFunc(r.Findings, func(f metrics.Finding) bool { return f.Checker == metrics.AckedLostCheck })
	if got := j.Record(r).Verdict; got != metrics.Inconclusive {
		t.Errorf("a record that lacks a checker of its own workload is %v", got)
	}
}
