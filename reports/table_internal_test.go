package reports

import (
	"strings"
	"testing"

	"chaosctl/metrics"
)

func TestTableHasTheSameCountAsTheText(t *testing.T) {
	t.Parallel()
	var text strings.Builder
	f := metrics.FaultSummary{Totals: metrics.Totals{TotalWrites: 60, TotalOK: 59}, Acked: 20, Probes: metrics.WriteCount{OK: 3}, Lost: 1}
	if got := describeLosses(f); got != "1 of 23 acknowledged writes lost" {
		t.Errorf("got %q", got)
	}
	if err := printFaults(&text, metrics.Summary{Faults: []metrics.FaultSummary{f}}); err != nil || !strings.Contains(text.String(), " 23     1 ") {
		t.Errorf("got %q and %v", text.String(), err)
	}
}
