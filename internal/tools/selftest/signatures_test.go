package selftest_test

import (
	"testing"

	"chaosctl/internal/tools/selftest"
	"chaosctl/metrics"
)

func TestResultCountsSignatures(t *testing.T) {
	var r selftest.Result
	for _, checkers := range [][]string{{"acked_lost", "lost_update"}, {"acked_lost", "phantom"}, {"growth"}, {}} {
		var campaigns []selftest.Campaign
		for _, checker := range checkers {
			record := metrics.Record{Verdict: metrics.Fail, Findings: []metrics.Finding{{Checker: checker, Verdict: metrics.Fail, Gating: true}}}
			campaigns = append(campaigns, selftest.EvaluateCampaign(selftest.Mutant{}, []metrics.Record{record}))
		}
		r.Mutants = append(r.Mutants, selftest.NewDetection(selftest.Mutant{}, campaigns))
	}
	r.Evaluate(len(r.Mutants), 0)
	if median := *r.Identity.MedianSignatures; median != 1 || r.Identity.Sharing != 2 {
		t.Errorf("got a median of %v and %d mutants that share, want 1 and 2", median, r.Identity.Sharing)
	}
}
