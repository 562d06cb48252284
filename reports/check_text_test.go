package reports_test

import (
	"bytes"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/reports"
)

func TestCyclesOutsideTheClaimAreListedByReason(t *testing.T) {
	s := summary(func(fault string, r *metrics.Record) {
		if fault != "partition" {
			return
		}
		switch r.Cycle {
		case 1, 3:
			r.Verdict = metrics.Inconclusive
			r.Findings = append(r.Findings, metrics.Finding{Checker: "fault_effect", Verdict: metrics.Inconclusive, Gating: true})
		case 4:
			r.Findings = nil
		}
	})
	s.Faults[1].Uncounted += 5 // more than the summary lists
	text := printSummary(t, s)
	for _, want := range []string{
		"claim: 0 of 1 cycles lost an acknowledged write; with 95 % confidence fewer than 95.00 % do\n",
		"not counted: cycles 1, 3 (fault_effect: inconclusive); cycle 4 (acked_lost was not checked); and 5 more\n",
		"all faults: 0 of 5 cycles lost an acknowledged write",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in:\n%s", want, text)
		}
	}
}

func TestFailedAndInconclusiveCyclesAreCountedSeparately(t *testing.T) {
	s := summary(func(_ string, r *metrics.Record) {
		verdict := metrics.Inconclusive
		if r.Cycle == 1 || r.Cycle == 4 {
			verdict = metrics.Fail
		}
		r.Verdict, r.Findings[0].Verdict = verdict, verdict
	})
	const want = "acked_lost failed in 2 of 4 cycles (cycles 1, 4) and was inconclusive in 2 of 4 cycles: "
	if text := printSummary(t, s); !strings.Contains(text, want) {
		t.Errorf("%q is not in:\n%s", want, text)
	}
}

func TestControlCharactersAreNotPrinted(t *testing.T) {
	var summaryText, failureText bytes.Buffer
	style := reports.Style{StoredRuns: []string{"evaluated from \x1b[2J records"}}
	if err := reports.PrintSummary(&summaryText, summary(unchanged), style); err != nil {
		t.Fatal(err)
	}
	if err := reports.PrintSummary(&failureText, summary(failing), style); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{summaryText.String(), failureText.String()} {
		if !strings.Contains(text, "STORED RUN\n  evaluated from  [2J records\n") {
			t.Errorf("got:\n%s", text)
		}
	}
}
