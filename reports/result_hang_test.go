package reports_test

import (
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports"
)

func TestResultExplainsAHangAfterSilence(t *testing.T) {
	const hang = "outage: no response"
	for _, test := range []struct {
		signature           metrics.Signature
		faults              []string // one for each cycle
		advises, namesOther bool
	}{
		{hang, []string{"drop_acks(count=1,response=never)"}, true, false},
		{hang, []string{"power_cut(silent=true)", "reset_connections", "kill"}, true, true},
		{hang, []string{"drop_acks(response=late)", "kill"}, false, false},
		{"outage: table is sealed", []string{"power_cut(silent=true)", "kill"}, false, false},
	} {
		var records []metrics.Record
		for i, fault := range test.faults {
			r := record(fault, i+1)
			r.Verdict = metrics.Fail
			r.FaultWindows = []history.FaultWindow{{Fault: fault, Effective: true}}
			r.Findings = []metrics.Finding{{Checker: metrics.RecoveryTimeCheck, Verdict: metrics.Fail, Gating: true}}
			r.Symptoms = []metrics.Symptom{{Checker: metrics.RecoveryTimeCheck, Signature: test.signature, Suspects: []int{0}}}
			records = append(records, r)
		}
		got := printResult(t, metrics.Summarize(metrics.CampaignInfo{}, records), reports.Style{Dir: "x"})
		advises := strings.Contains(got, "Advice     a hang followed a silent connection")
		namesOther := strings.Contains(strings.Join(strings.Fields(got), " "), "other faults in cycle 2")
		if advises != test.advises || namesOther != test.namesOther {
			t.Errorf("%+v: got\n%s", test, got)
		}
	}
}
