package reports_test

import (
	"errors"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/reports"
)

func TestKnownFailureOfASearchFailsNoReport(t *testing.T) {
	entries := []metrics.KnownFailure{{Signature: "data loss", Faults: []string{"none"}, Note: "issue 7\x1b[2J"}, {Signature: "crash: fixed"}}
	lost := record("kill", 2)
	lost.Generated = true
	lost.Verdict = metrics.Fail
	lost.Findings = []metrics.Finding{{
		Checker: "acked_lost", Guarantee: "durable", Verdict: metrics.Fail, Gating: true,
		Signature: "data loss", Title: "Acknowledged writes are lost",
	}}
	lost.Known = metrics.MatchKnown(entries, lost)
	s := metrics.Summarize(metrics.CampaignInfo{Known: entries}, []metrics.Record{record("pause", 1), lost})

	var verbose, junit, markdown strings.Builder
	if err := errors.Join(
		reports.PrintSummary(&verbose, s, reports.Style{}),
		reports.WriteJUnit(&junit, s),
		reports.WriteMarkdown(&markdown, s, reports.Style{}, reports.MaxMarkdown),
	); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{printResult(t, s, reports.Style{}), verbose.String(), junit.String(), markdown.String()} {
		text = strings.Join(strings.Fields(text), " ")
		isShown := strings.Contains(text, "in 1 of 2 cycles (cycle 2); note: issue 7") && strings.Contains(text, "did not appear: crash: fixed")
		if !isShown || strings.ContainsAny(text, "✗❌\x1b") || strings.Contains(text, "<failure") {
			t.Errorf("want a pass with both entries:\n%s", text)
		}
	}
}
