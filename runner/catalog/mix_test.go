package catalog_test

import (
	"cmp"
	"testing"

	"chaosctl/runner"
	"chaosctl/runner/catalog"
	"chaosctl/runner/cycle"
)

func TestMixIsValidForEachSystem(t *testing.T) {
	r := catalog.Builtin()
	for _, kind := range r.Systems {
		nodes := cmp.Or(kind.Roles.Size(), kind.Campaign.Nodes, runner.DefaultNodes)
		settings := cycle.Settings{
			Nodes: nodes, Quorum: cmp.Or(kind.Defaults.Copies, runner.DefaultQuorum), Guarantees: kind.Defaults.Guarantees,
			Writes: 100, Concurrency: 8, Threshold: runner.DefaultThreshold,
			QuorumTimeout: runner.DefaultQuorumTimeout, SettleTimeout: runner.DefaultSettleTimeout,
		}
		supported, _ := r.Supported(t.Context(), r.Mix, settings, kind, r.Labs[0])
		_, err := catalog.Plan(r, runner.Campaign{
			ID: "test", Selection: runner.Selection{System: kind.Name}, Binary: "/bin/true", Settings: settings, Dir: t.TempDir(),
			Course: runner.Course{Faults: supported, First: 1, Cycles: 4, Parallel: 1},
		})
		if err != nil {
			t.Errorf("%s: %v", kind.Name, err)
		}
	}
}
