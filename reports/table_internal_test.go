package reports

import (
	"strings"
	"testing"

	"chaosctl/metrics"
)

// Deletes make the checked writes fewer than the acknowledged ones, and probes make them more.
func TestAcknowledgedWritesAreThoseOfTheWorkload(t *testing.T) {
	t.Parallel()
	f := metrics.FaultSummary{Totals: metrics.Totals{TotalWrites: 60, TotalOK: 59}, Acked: 20, Probes: metrics.WriteCount{OK: 3}, Lost: 1}
	if got := describeLosses(nil, f); got != "1 of 23 checked writes lost" {
		t.Errorf("got %q", got)
	}
	var text strings.Builder
	if err := printFaults(&text, metrics.Summary{Faults: []metrics.FaultSummary{f}}); err != nil || !strings.Contains(text.String(), " 59/60  1 of 23 ") {
		t.Errorf("got %q and %v", text.String(), err)
	}
	f.Lost = 0 // and no checker has looked
	if got := describeLosses(nil, f); !strings.HasPrefix(got, "59 acknowledged writes") {
		t.Errorf("got %q", got)
	}
}

func TestNoZeroStandsBesideALoss(t *testing.T) {
	var f metrics.FaultSummary
	f.Probes.OK = 221
	if got := describeLosses([]metrics.Failure{{Checker: "crash_durability", Signature: "data loss"}}, f); got != "221 checked writes" {
		t.Errorf("got %q", got)
	}
}
