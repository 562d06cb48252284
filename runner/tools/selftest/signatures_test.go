//go:build integration

package selftest_test

import (
	"testing"

	"chaosctl/metrics"
	"chaosctl/runner/tools/selftest"
)

func TestResultCountsSignatures(t *testing.T) {
	var r selftest.Result
	for _, signatures := range [][]metrics.Signature{{"data loss", "data loss"}, {"data loss", "phantom data"}, {"resource leak"}, {}} {
		var campaigns []selftest.Campaign
		for _, signature := range signatures {
			finding := metrics.Finding{Checker: "any", Signature: signature, Verdict: metrics.Fail, Gating: true}
			record := metrics.Record{Verdict: metrics.Fail, Findings: []metrics.Finding{finding}}
			campaigns = append(campaigns, selftest.EvaluateCampaign(selftest.Mutant{}, []metrics.Record{record}))
		}
		r.Mutants = append(r.Mutants, selftest.NewDetection(selftest.Mutant{}, campaigns))
	}
	r.Evaluate(len(r.Mutants), 0)
	if median := *r.Identity.MedianSignatures; median != 1 || r.Identity.Sharing != 2 {
		t.Errorf("got a median of %v and %d mutants that share, want 1 and 2", median, r.Identity.Sharing)
	}
}
