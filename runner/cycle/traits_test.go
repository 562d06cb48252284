package cycle_test

import (
	"testing"

	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

func TestTraitsReachWorkloadAndHistory(t *testing.T) {
	for _, traits := range []history.Traits{{Routed: true}, {Sharded: true}} {
		simulate(t, "none", func(t *testing.T, f *fixture) {
			f.System.Routed = traits.Routed
			f.System.Sharded = traits.Sharded
			f.System.ReadsSingleKeys = traits.ReadsSingleKeys
			var env load.Env
			newWorkload := f.Workload.New
			f.Workload.New = func(e load.Env) (load.Workload, error) {
				env = e
				return newWorkload(e)
			}
			stored := f.run().h.Expectations
			if env.Traits != traits || env.Sharded != traits.Sharded {
				t.Errorf("the workload got %+v and Sharded %v, want %+v", env.Traits, env.Sharded, traits)
			}
			if stored.Routed != traits.Routed || stored.Sharded != traits.Sharded {
				t.Errorf("the history has %+v, want %+v", stored, traits)
			}
		})
	}
}
