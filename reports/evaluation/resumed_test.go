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

// addInterruptedCycle stores another history of cycle 2, with a schedule of its own, and returns its record.
func addInterruptedCycle(t *testing.T, dir string) []byte {
	t.Helper()
	info, h, err := reports.ReadHistory(historyPath(dir, 2))
	must(t, err)
	info.FaultSpec += " then kill"
	h.Interrupted = true
	h.Expectations.Generated = true
	var encoded bytes.Buffer
	must(t, history.Encode(&encoded, info, &h))
	must(t, reports.WriteHistory(dir, "search", 2, encoded.Bytes()))
	verdict, findings := check.Evaluate(&h)
	line, err := json.Marshal(metrics.NewRecord(info, &h, verdict, findings))
	must(t, err)
	return append(line, '\n')
}

func TestResumeSetsAsideTheHistoryOfAnotherSchedule(t *testing.T) {
	dir := writePassedCampaign(t, 2)
	addInterruptedCycle(t, dir)
	must(t, reports.PrepareResume(dir))
	if files, err := reports.HistoryFiles(dir); err != nil || len(files) != 2 {
		t.Errorf("got the histories %q: %v", files, err)
	}
}

func TestHistoryOfAnInterruptedCycleIsNoFurtherCycle(t *testing.T) {
	dir := writePassedCampaign(t, 2)
	record := addInterruptedCycle(t, dir)
	if got, _ := evaluation.Evaluate(dir, evaluation.Options{}); got.Summary.Verdict == metrics.Pass {
		t.Error("a history without any record passes")
	}
	must(t, os.WriteFile(filepath.Join(dir, reports.InterruptedFile), record, 0o644))
	if got, _ := evaluation.Evaluate(dir, evaluation.Options{}); got.Summary.Verdict != metrics.Pass {
		t.Errorf("got %q", got.Summary.Reasons)
	}
}
