package reports_test

import (
	"errors"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/reports"
)

func TestAllFormatsShowOneFailureByItsTitle(t *testing.T) {
	var records []metrics.Record
	for i, fault := range []string{"partition", "pause"} {
		r := record(fault, i+1)
		r.Verdict = metrics.Fail
		r.Generated = true
		r.Findings = []metrics.Finding{
			{Checker: "crash_log", Verdict: metrics.Fail, Gating: true},
			{Checker: "crash_recovery", Verdict: metrics.Fail, Gating: true, Reason: "the healthy member"},
		}
		r.Symptoms = []metrics.Symptom{{
			Signature: "crash: <img>", Title: "A node crashes: <img>]]>\x1b[2J", Checker: "crash_log", Following: []string{"crash_recovery"},
		}}
		records = append(records, r)
	}
	s := metrics.Summarize(metrics.CampaignInfo{}, records)
	s.Failures[0].Reproducer = "my bug.yaml"
	style := reports.Style{Dir: "x", Reproduce: "chaosctl replay x --cycle 1"}
	var verbose, junit, markdown strings.Builder
	err := errors.Join(reports.PrintSummary(&verbose, s, style),
		reports.WriteJUnit(&junit, s), reports.WriteMarkdown(&markdown, s, style, reports.MaxMarkdown))
	if err != nil {
		t.Fatal(err)
	}
	for i, got := range []string{printResult(t, s, style), verbose.String(), junit.String(), markdown.String()} {
		hasDetails := i > 0
		for text, isWanted := range map[string]bool{
			"A node crashes: ": true, "in 2 of 2 cycles": true, "consequences: crash": hasDetails, "chaosctl replay 'my bug.yaml'": true,
			"replay x": false, "partition: 1 of": false, "the healthy member": false, "\x1b": false,
		} {
			if strings.Contains(strings.ReplaceAll(got, "&#39;", "'"), text) != isWanted {
				t.Errorf("want %q: %v, in\n%s", text, isWanted, got)
			}
		}
	}
	if markup := junit.String() + markdown.String(); strings.Contains(markup, "<img") {
		t.Errorf("a title became markup:\n%s", markup)
	}
	_, failures, _ := parseJUnit(t, s)
	diff(t, 1, failures)
}
