package metrics_test

import (
	"testing"

	"chaosctl/metrics"
)

func TestUnprovenDamageIsNoPass(t *testing.T) {
	const damage = "half done: order"
	for name, test := range map[string]struct {
		hasRepaired bool
		known       []metrics.KnownFailure
		want        metrics.Verdict
	}{
		"never repaired":     {want: metrics.Inconclusive},
		"repaired elsewhere": {hasRepaired: true, want: metrics.Pass},
		"known":              {known: []metrics.KnownFailure{{Signature: damage}}, want: metrics.Pass},
	} {
		records := []metrics.Record{
			{Cycle: 1, Fault: "race", Verdict: metrics.Pass, OK: 1, Acked: 1, Database: &metrics.DatabaseComparison{Compared: 1, HasRepaired: test.hasRepaired}},
			{Cycle: 2, Fault: "race", Verdict: metrics.Pass, OK: 1, Acked: 1, Database: &metrics.DatabaseComparison{Unproven: []metrics.Signature{damage}}},
		}
		if s := metrics.Summarize(metrics.CampaignInfo{Known: test.known}, records); s.Verdict != test.want {
			t.Errorf("%s: got %v for %q, want %v", name, s.Verdict, s.Reasons, test.want)
		}
	}
}
