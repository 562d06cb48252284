package evaluation_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/reports/evaluation"
)

func TestARecordThatContradictsItsVerdictIsNoPass(t *testing.T) {
	t.Parallel()
	for words, edit := range map[string]func(*metrics.Record){
		"lost_acked names 1":  func(r *metrics.Record) { r.LostAcked = []string{"order-17"} },
		"the flag lost_acked": func(r *metrics.Record) { r.Flags = []string{"lost_acked"} },
		"its findings say fail": func(r *metrics.Record) {
			r.Findings = append(r.Findings, metrics.Finding{Gating: true, Verdict: metrics.Fail})
		},
		"its findings say pass":  func(r *metrics.Record) { r.Verdict = metrics.Fail },
		"it lists failures":      func(r *metrics.Record) { r.Symptoms = []metrics.Symptom{{Signature: "lost"}} },
		"harness had an error":   func(r *metrics.Record) { r.HarnessError = new("no space") },
		"was interrupted":        func(r *metrics.Record) { r.Interrupted = true },
		"sum of their outcomes":  func(r *metrics.Record) { r.Fail++ },
		"convergence_bound is 0": func(r *metrics.Record) { r.ConvergenceBound = new(0.5) },
		"count_node1 is 0":       func(r *metrics.Record) { r.CountNode1 = new(0) },
		"missing_acked is":       func(r *metrics.Record) { r.MissingAcked["node1"] = 7 },
		"final_counts is":        func(r *metrics.Record) { r.FinalCounts[0].Rows = new(0) },
	} {
		t.Run(words, func(t *testing.T) {
			t.Parallel()
			dir := writePassedCampaign(t, 1)
			run, err := reports.ReadRun(dir)
			if err != nil {
				t.Fatal(err)
			}
			edit(&run.Records[0])
			line, _ := json.Marshal(run.Records[0])
			if err := os.WriteFile(filepath.Join(dir, reports.RecordsFile), append(line, '\n'), 0o644); err != nil {
				t.Fatal(err)
			}
			report, _ := evaluation.Verify(dir, evaluation.Options{})
			if report.Verdict == metrics.Pass || !strings.Contains(strings.Join(report.Reasons, "\n"), words) {
				t.Errorf("the verdict is %v: %q", report.Verdict, report.Reasons)
			}
		})
	}
}
