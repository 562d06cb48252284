package metrics_test

import (
	"slices"
	"testing"

	"chaosctl/metrics"
)

func TestStoredChainKeepsItsBlame(t *testing.T) {
	t.Parallel()
	for release, test := range map[string]struct {
		store      func(*metrics.Symptom)
		blamesSync bool
	}{
		"0.5.0": {func(s *metrics.Symptom) { *s = metrics.Symptom{Signature: s.Signature, Checker: s.Checker} }, true},
		"0.6.0": {func(s *metrics.Symptom) { s.Suspects = nil }, true},
		"0.7.0": {func(*metrics.Symptom) {}, false},
	} {
		for _, chain := range []string{"pause power_cut", "power_cut kill"} {
			r := chainWith(chain, "kept")
			r.Schema = metrics.Schema
			stored := r
			stored.Format = 0
			stored.Symptoms = slices.Clone(r.Symptoms)
			test.store(&stored.Symptoms[0])
			r = r.WithStoredVerdict(stored)
			s := metrics.Summarize(metrics.CampaignInfo{}, []metrics.Record{r})
			blames := []bool{s.Failures[0].PowerCut != nil, slices.Contains(s.BrokenGuarantees, "synced")}
			if slices.Contains(blames, !test.blamesSync) {
				t.Errorf("%s of %s: files and guarantee blame the sync: %v", chain, release, blames)
			}
		}
	}
}
