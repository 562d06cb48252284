package site

import (
	"fmt"
	"slices"
	"testing"

	"chaosctl/metrics"
)

func TestKnownLossHidesNoNewOneAcrossCampaigns(t *testing.T) {
	t.Parallel()
	loss := func(faults ...string) metrics.Failure {
		return metrics.Failure{Signature: "loss", Verdict: metrics.Fail, Entries: []metrics.KnownFailure{{Signature: "loss", Faults: faults}}}
	}
	accepted := metrics.Failure{Signature: "loss", Verdict: metrics.Fail, Known: true}
	entries := []metrics.KnownSummary{{KnownFailure: loss("power_cut").Entries[0]}}
	var got []string
	for _, f := range trackFailures([]indexRow{
		{ID: "other", Service: metrics.Service{Name: "other"}, failures: []metrics.Failure{loss("power_cut")}},
		{ID: "c", known: entries, failures: []metrics.Failure{accepted}},
		{ID: "b", known: entries, failures: []metrics.Failure{loss("disk_full"), accepted}},
		{ID: "a", failures: []metrics.Failure{loss("pause", "power_cut")}},
	}) {
		got = append(got, fmt.Sprintf("%s %s-%s %d", f.Status(), f.First.ID, f.Last.ID, f.Absences))
	}
	if want := []string{"new b-b 1", "new other-other 0", "known a-c 0"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
