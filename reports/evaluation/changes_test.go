package evaluation_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/reports/evaluation"
)

func TestOnlyHistoriesOverturnAFailure(t *testing.T) {
	t.Parallel()
	for _, flaw := range []string{"", "no history", "only the summary failed", "stopped", "incomplete"} {
		dir := writePassedCampaign(t, 1)
		run, err := reports.ReadRun(dir)
		if err != nil {
			t.Fatal(err)
		}
		r, records := run.Records[0], filepath.Join(dir, reports.RecordsFile)
		r.Verdict = metrics.Fail
		r.Findings[0] = metrics.Finding{Checker: "false_ack", Verdict: metrics.Fail, Gating: true, Reason: "a mistake"}
		line, err := json.Marshal(r)
		switch flaw {
		case "no history":
			err = errors.Join(err, os.Remove(historyPath(dir, 1)))
		case "only the summary failed":
			line, err = os.ReadFile(records)
		case "stopped":
			run.Facts.Stopped = "a fault was not healed"
		case "incomplete":
			run.Facts.Planned++
		}
		var summary metrics.SummaryBuilder
		summary.Add(r)
		if err := errors.Join(err, os.WriteFile(records, append(line, '\n'), 0o644), reports.WriteSummary(dir, summary.Summary(run.Facts))); err != nil {
			t.Fatal(err)
		}
		report, result := evaluation.Verify(dir, evaluation.Options{})
		if (report.Verdict == metrics.Pass) != (flaw == "") {
			t.Errorf("%q: got %v: %q", flaw, report.Verdict, report.Reasons)
		}
		const want = "[the verdict of the campaign changed from fail to pass partition cycle 1: the verdict changed from fail to pass " +
			"partition cycle 1: false_ack changed from fail to pass (before: a mistake)]"
		if got := fmt.Sprint(result.Changes); flaw == "" && got != want {
			t.Errorf("got %s", got)
		}
	}
}
