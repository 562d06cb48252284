package campaign_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/cluster/system/guarantee"
	"chaosctl/runner/campaign"
	"chaosctl/runner/catalog"
	"chaosctl/test/support/fakelab"
)

// planUnconfirmed plans a campaign for a store that has not promised to rejoin after a loss of data.
func planUnconfirmed(t *testing.T, q campaign.Request) (*campaign.Plan, error) {
	t.Helper()
	r, store := catalog.Builtin(), &fakelab.Store{Lab: fakelab.New()}
	r.Systems, r.Labs, r.Mix = []system.Kind{store.Kind()}, []lab.Kind{store.Lab.Kind()}, []string{"kill", "lose_disk"}
	r.Systems[0].Unconfirmed = []system.Capability{system.RejoinsAfterDataLoss}
	return campaign.New(t.Context(), r, q)
}

func TestFaultThatNeedsAPromise(t *testing.T) {
	t.Parallel()
	for i, q := range []campaign.Request{{}, {Faults: []string{"lose_disk"}}, {Guarantees: []string{"rejoins_after_data_loss=true"}}} {
		p, err := planUnconfirmed(t, q)
		if err != nil {
			t.Fatal(err)
		}
		if runs := i > 0; slices.Contains(p.Faults, "lose_disk") != runs || strings.Contains(fmt.Sprint(p.LeftOut), "rejoins-after-data-loss: true") == runs {
			t.Errorf("request %d has %q, and leaves out: %v", i, p.Faults, p.LeftOut)
		}
	}
}

func TestGuaranteesFlag(t *testing.T) {
	t.Parallel()
	for flag, want := range map[string]string{
		"none":                                "[manual-failover]",
		"durable,stale_reads,synced,failover": "[durable stale-reads]",
		"converges=false,synced=false":        "[durable catches-up unsynced]",
		"durable,consistency=linearizable":    "[durable linearizable]",
		"failover,manual-failover":            "contradicts",
		"copies=2":                            "--quorum",
		"delivery":                            "delivery=VALUE",
		"durable,":                            "must be one of",
		"bounded=no":                          "must be true or false",
	} {
		p, err := planUnconfirmed(t, campaign.Request{Guarantees: strings.Split(flag, ",")})
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(guarantee.Of(p.Guarantees))
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", flag, got, want)
		}
	}
}
