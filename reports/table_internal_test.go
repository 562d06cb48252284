package reports

import (
	"strings"
	"testing"

	"chaosctl/metrics"
)

func TestAckedColumnCountsDeletes(t *testing.T) {
	t.Parallel()
	var text strings.Builder
	f := metrics.FaultSummary{Totals: metrics.Totals{TotalWrites: 60, TotalOK: 59}, Acked: 20, Lost: 1}
	if err := printFaults(&text, metrics.Summary{Faults: []metrics.FaultSummary{f}}); err != nil || !strings.Contains(text.String(), "59/60  1 of 20") {
		t.Errorf("got %q and %v", text.String(), err)
	}
}
