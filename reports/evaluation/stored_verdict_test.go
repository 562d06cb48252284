package evaluation_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/reports/evaluation"
	"chaosctl/reports/timeline"
)

// writeOldCampaign stores a passed cycle without a format number. The function can change its record and its history.
func writeOldCampaign(t *testing.T, change func(*metrics.Record, *history.History)) string {
	t.Helper()
	dir := writePassedCampaign(t, 1)
	run, err := reports.ReadRun(dir)
	must(t, err)
	info, h, err := reports.ReadHistory(historyPath(dir, 1))
	must(t, err)
	r := run.Records[0]
	r.Format = 0
	change(&r, &h)
	var encoded bytes.Buffer
	must(t, history.Encode(&encoded, info, &h))
	must(t, os.WriteFile(historyPath(dir, 1), encoded.Bytes(), 0o644))
	line, err := json.Marshal(r)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, reports.RecordsFile), append(line, '\n'), 0o644))
	must(t, reports.WriteSummary(dir, metrics.Summarize(run.Facts, []metrics.Record{r})))
	return dir
}

func TestOldCycleKeepsItsVerdictUnlessItsHistoryRefutesIt(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		change func(*metrics.Record, *history.History)
		want   metrics.Verdict
		isKept bool
		today  metrics.Verdict
	}{
		"a failure by a rule that is gone": {func(r *metrics.Record, _ *history.History) {
			r.Verdict = metrics.Fail
			i := slices.IndexFunc(r.Findings, func(f metrics.Finding) bool { return f.Checker == metrics.RecoveryTimeCheck })
			r.Findings[i] = metrics.Finding{Checker: metrics.RecoveryTimeCheck, Verdict: metrics.Fail, Gating: true, Reason: "a partial outage"}
		}, metrics.Fail, true, metrics.Pass},
		"a pass that today needs more evidence": {func(_ *metrics.Record, h *history.History) {
			h.Expectations.MinContained = len(h.Operations) + 1
		}, metrics.Pass, true, metrics.Inconclusive},
		"a pass whose history has lost all rows": {func(_ *metrics.Record, h *history.History) {
			for i := range h.Observations {
				h.Observations[i].Rows = nil
			}
		}, metrics.Fail, false, metrics.Fail},
		"a pass whose history was interrupted": {func(_ *metrics.Record, h *history.History) { h.Interrupted = true }, metrics.Inconclusive, false, metrics.Inconclusive},
	} {
		dir := writeOldCampaign(t, test.change)
		report, result := evaluation.Verify(dir, evaluation.Options{})
		isKept := strings.Contains(strings.Join(report.Remarks, "\n"), "keeps its stored verdicts")
		if report.Verdict != test.want || isKept != test.isKept {
			t.Errorf("%s: got %v, want %v: %q, %q", name, report.Verdict, test.want, report.Reasons, report.Remarks)
		}
		if len(result.Differences) == 0 || result.Differences[0].Kind != metrics.VerdictChanged {
			t.Errorf("%s: the differences %v lack today's verdict", name, result.Differences)
		}
		if again, _ := evaluation.Verify(dir, evaluation.Options{JudgesAgain: true}); again.Verdict != test.today {
			t.Errorf("%s: judged again, got %v, want %v: %q", name, again.Verdict, test.today, again.Reasons)
		}
		info, h, err := reports.ReadHistory(historyPath(dir, 1))
		must(t, err)
		if shown := evaluation.Explain(dir, info, &h, timeline.Options{}); shown.Verdict != test.want {
			t.Errorf("%s: the timeline says %v, want %v", name, shown.Verdict, test.want)
		}
	}
}
