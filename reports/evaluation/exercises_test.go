package evaluation_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/reports/evaluation"
)

// TestEarlierReleasesDecideWhatTheyExercised stores a cycle without liveness checks, whose release had other rules for its promises.
func TestEarlierReleasesDecideWhatTheyExercised(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		isSearch bool // today, a search with only this partition misses the failover
		stored   map[string]metrics.Exercise
		want     metrics.Verdict
	}{
		"exercised then, missed today": {true, map[string]metrics.Exercise{"failover": metrics.Exercised}, metrics.Pass},
		"missed then, untested today":  {false, map[string]metrics.Exercise{"durable": metrics.Missed}, metrics.Inconclusive},
	} {
		dir := writePassedCampaign(t, 1)
		info, h, err := reports.ReadHistory(historyPath(dir, 1))
		must(t, err)
		h.Liveness = nil
		h.Expectations.ProbeRate = 20
		h.Expectations.Generated = test.isSearch
		h.Expectations.Guarantees.CatchesUp = false
		var encoded bytes.Buffer
		must(t, history.Encode(&encoded, info, &h))
		must(t, os.WriteFile(historyPath(dir, 1), encoded.Bytes(), 0o644))

		verdict, findings := check.Evaluate(&h)
		r := metrics.NewRecord(info, &h, verdict, findings)
		r.Format = 0
		r.Guarantees = test.stored
		line, err := json.Marshal(r)
		must(t, err)
		must(t, os.WriteFile(filepath.Join(dir, reports.RecordsFile), append(line, '\n'), 0o644))
		stored := metrics.Summarize(metrics.CampaignInfo{ID: info.Campaign, Planned: 1}, []metrics.Record{r})
		must(t, reports.WriteSummary(dir, stored))

		result, err := evaluation.Evaluate(dir, evaluation.Options{})
		must(t, err)
		if got := result.Summary; stored.Verdict != test.want || got.Verdict != test.want {
			t.Errorf("%s: stored %v, evaluated %v, want %v: %q", name, stored.Verdict, got.Verdict, test.want, got.Reasons)
		}
	}
}
