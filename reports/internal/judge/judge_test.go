package judge

import (
	"slices"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/reports"
)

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
