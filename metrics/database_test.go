package metrics_test

import (
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
)

func TestUnprovenDamageIsNoPass(t *testing.T) {
	const damage = "half done: order"
	unproven := []metrics.DatabaseDifference{{Kind: history.HalfDone, Operation: "order", Hits: []metrics.Interruption{{Request: "web → db: INSERT INTO lines"}}}}
	at := func(request failure.Request) []metrics.KnownFailure {
		return []metrics.KnownFailure{{Signature: damage, Scope: metrics.Scope{Operation: "order", Request: request}}}
	}
	for name, test := range map[string]struct {
		hasRepaired bool
		hasLasted   bool
		known       []metrics.KnownFailure
		want        metrics.Verdict
	}{
		"never repaired":           {want: metrics.Inconclusive},
		"repaired elsewhere":       {hasRepaired: true, want: metrics.Pass},
		"beyond a repair":          {hasRepaired: true, hasLasted: true, want: metrics.Inconclusive},
		"known":                    {known: []metrics.KnownFailure{{Signature: damage}}, want: metrics.Pass},
		"known at its request":     {known: at("web → db: INSERT INTO lines"), want: metrics.Pass},
		"known at another request": {known: at("web → db: UPDATE stock"), want: metrics.Inconclusive},
	} {
		unproven[0].HasLasted = test.hasLasted
		records := []metrics.Record{
			{Cycle: 1, Fault: "race", Verdict: metrics.Pass, OK: 1, Acked: 1, Database: &metrics.DatabaseComparison{Compared: 1, HasRepaired: test.hasRepaired}},
			{Cycle: 2, Fault: "race", Verdict: metrics.Pass, OK: 1, Acked: 1, Database: &metrics.DatabaseComparison{Unproven: unproven}},
		}
		if s := metrics.Summarize(metrics.CampaignInfo{Known: test.known}, records); s.Verdict != test.want {
			t.Errorf("%s: got %v for %q, want %v", name, s.Verdict, s.Reasons, test.want)
		}
	}
}
