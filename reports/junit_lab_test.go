package reports_test

import (
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/reports"
)

func TestJUnitSkipsWhatTheLabCannotTest(t *testing.T) {
	t.Parallel()
	const note = "not tested in the plain lab: power cuts"
	var file strings.Builder
	err := reports.WriteJUnit(&file, metrics.Summary{Verdict: metrics.Pass, Notes: []string{note}})
	if err != nil || !strings.Contains(file.String(), `<skipped message="`+note+`"`) {
		t.Errorf("%v:\n%s", err, &file)
	}
}
