package campaign_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/cluster/system"
	"chaosctl/runner/campaign"
)

func TestWithout(t *testing.T) {
	t.Parallel()
	r := registry()
	p := plan(t, r, request{Without: []string{"partition_minority", "kill", "kill"}})
	isOffered := func(text string) bool {
		kind, _, _ := strings.Cut(text, "(")
		return kind == "kill" || kind == "partition"
	}
	if !slices.Equal(p.Search.Without, []string{"kill", "partition"}) || slices.ContainsFunc(p.Faults, isOffered) {
		t.Errorf("without %q, the search draws from %q", p.Search.Without, p.Faults)
	}
	for want, q := range map[string]request{
		`unknown fault "kil"`:  {Without: []string{"kil"}},
		"the name of one kind": {Without: []string{"kill(node=0)"}},
		"leaves no fault":      {Without: r.FaultNames()},
		"only to the search":   {Without: kill(), Faults: []string{"pause"}},
	} {
		_, err := campaign.New(t.Context(), r, q)
		wantError(t, err, want)
	}
}

func TestWithoutRemovesDefaultFaults(t *testing.T) {
	t.Parallel()
	r := registry()
	r.Systems[0].Campaign.Faults = []string{"pause", "pause then kill"}
	if p := plan(t, r, request{Without: kill()}); !slices.Equal(p.Faults, []string{"pause"}) {
		t.Errorf("got the faults %q", p.Faults)
	}
	_, err := campaign.New(t.Context(), r, request{Without: []string{"pause"}})
	wantError(t, err, "leaves none of defaults.faults")
}

func TestKnownFailuresNameKinds(t *testing.T) {
	t.Parallel()
	r := registry()
	r.Systems[0].Known = []system.KnownFailure{
		{Signature: "loss", Faults: []string{"partition_minority"}},
		{Signature: "loss", Faults: []string{"partition"}},
		{Signature: "loss", Faults: []string{"kil"}},
	}
	p := plan(t, r, request{Faults: kill()})
	if len(p.Known) != 2 || p.Known[0].Faults[0] != "partition" || len(p.Warnings) != 1 {
		t.Fatalf("known %v, warnings %v", p.Known, p.Warnings)
	}
	wantError(t, p.Warnings[0], "cannot match")
}
