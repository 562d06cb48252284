package reports_test

import (
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/reports"
)

func TestNoteCountsByItsKind(t *testing.T) {
	t.Parallel()
	s := metrics.Summary{Verdict: metrics.Pass}
	s.AddNote(metrics.LabNote, "partitions need a sandbox")
	s.AddNote("", "not tested in time")
	var file strings.Builder
	err := reports.WriteJUnit(&file, s)
	if text := file.String(); err != nil || strings.Count(text, "<skipped") != 1 || !strings.Contains(text, `<skipped message="partitions`) {
		t.Errorf("%v:\n%s", err, text)
	}
}

func TestJUnitSkipsWhatTheLabCannotTest(t *testing.T) {
	t.Parallel()
	const note = "not tested in the plain lab: power cuts"
	var file strings.Builder
	s := metrics.Summary{Verdict: metrics.Pass}
	s.AddNote(metrics.LabNote, note)
	err := reports.WriteJUnit(&file, s)
	if err != nil || !strings.Contains(file.String(), `<skipped message="`+note+`"`) {
		t.Errorf("%v:\n%s", err, &file)
	}
}
