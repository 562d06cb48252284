package reports_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/reports"
)

func TestPrintSummary(t *testing.T) {
	tests := map[string]struct {
		summary metrics.Summary
		style   reports.Style
	}{
		"pass":       {summary(unchanged), reports.Style{Dir: "runs/v0-r1"}},
		"fail":       {summary(failing), reports.Style{Dir: "runs/v0-r1"}},
		"ascii":      {summary(failing), reports.Style{ASCII: true}},
		"color":      {summary(failing), reports.Style{Color: true, Reproduce: "chaosctl replay x", Explain: "chaosctl show x"}},
		"no_records": {metrics.Summarize(metrics.CampaignInfo{ID: "x", Planned: 2, Faults: []string{"pause"}, Stopped: "the system refused the first write"}, nil), reports.Style{Dir: "runs/x"}},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			if err := reports.PrintSummary(&out, test.summary, test.style); err != nil {
				t.Fatal(err)
			}
			golden(t, name+".txt", out.Bytes())
			text := out.String()
			if !test.style.Color && strings.ContainsRune(text, '\x1b') {
				t.Error("a text without colors has escape characters")
			}
			if test.style.ASCII && strings.ContainsFunc(text, func(r rune) bool { return r > 127 }) {
				t.Error("a text for ASCII has other characters")
			}
		})
	}
}

// Cycles that passed have no logs, also if they were too slow for a gate.
func TestPrintMissedGate(t *testing.T) {
	s := summary(unchanged)
	s.Verdict = metrics.Fail
	var out bytes.Buffer
	if err := reports.PrintSummary(&out, s, reports.Style{Dir: "runs/v0-r1"}); err != nil {
		t.Fatal(err)
	}
	if text := out.String(); !strings.Contains(text, "Records    ") || strings.Contains(text, "Logs") {
		t.Errorf("want the records but no logs in\n%s", text)
	}
}

func TestTableNeverShortensCells(t *testing.T) {
	s := summary(failing)
	s.Faults[0].Fault = "kill_primary_mid_write_with_a_very_long_name_that_is_never_shortened_whatever_the_width"
	s.Faults[0].ConvergenceBound, s.Faults[0].ConvergeP95 = nil, new(12345.0)
	text := printSummary(t, s)
	golden(t, "table.txt", []byte(text[strings.LastIndex(text, "\n\n")+2:]))
}

func TestTableNamesVariantsInFull(t *testing.T) {
	s := summary(unchanged)
	s.Faults[0].Fault, s.Faults[0].FaultSpec = "partition", "partition(for=1s)"
	if text := printSummary(t, s); !strings.Contains(text, "\npartition(for=1s) ") || !strings.Contains(text, "\npartition(for=500ms) ") {
		t.Errorf("the table does not tell two variants of a fault apart:\n%s", text)
	}
}

// The bound of the earlier harness counts rows that were never acknowledged, so it can exceed 1.
func TestLegacyBoundIsNotPrinted(t *testing.T) {
	s := summary(unchanged)
	for i := range s.Faults {
		s.Faults[i].LegacyBound = 1.032
	}
	if text := printSummary(t, s); strings.Contains(text, "1.032") {
		t.Errorf("a bound above 1 is printed:\n%s", text)
	}
}

func printSummary(t *testing.T, s metrics.Summary) string {
	t.Helper()
	var out bytes.Buffer
	if err := reports.PrintSummary(&out, s, reports.Style{ASCII: true}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

type failingWriter struct{}

var errFull = errors.New("disk full")

func (failingWriter) Write([]byte) (int, error) { return 0, errFull }

func TestWriteErrorsAreReported(t *testing.T) {
	s := summary(failing)
	for name, err := range map[string]error{
		"summary": reports.PrintSummary(failingWriter{}, s, reports.Style{}),
		"table":   reports.PrintTable(failingWriter{}, []string{"A"}, nil),
	} {
		if !errors.Is(err, errFull) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
