package cycle_test

import (
	"slices"
	"testing"

	"chaosctl/metrics"
	"chaosctl/runner/event"
)

// runReusing runs as many cycles as there are numbers. Each number is the cycle that must have started the cluster.
func (f *fixture) runReusing(reuse int, first ...int) (all []outcome) {
	f.t.Helper()
	f.Reuse, f.Continues = reuse, func(number int) bool { return number < len(first) }
	var got []int
	for i := range first {
		all, got = append(all, f.runCycle(f.t.Context(), i+1)), append(got, i+1)
		if earlier := all[i].Record.PrecededBy; len(earlier) > 0 {
			got[i] = earlier[0].Cycle
		}
	}
	if !slices.Equal(got, first) || f.HasCluster() {
		f.t.Errorf("the clusters began with cycles %v, want %v; one is left: %v", got, first, f.HasCluster())
	}
	return all
}

func TestReusedClusterKeepsCyclesApart(t *testing.T) {
	simulate(t, "kill", func(t *testing.T, f *fixture) {
		for i, o := range f.runReusing(3, 1, 1, 1, 4) {
			o.want(metrics.Pass)
			if h, isLast := o.h, i >= 2; len(h.Exits) != 1 || len(h.Restarts) != 1 || (len(h.Integrity) == 3) != isLast {
				t.Errorf("cycle %d has the exits %v, the restarts %v and the checked files %v", i+1, h.Exits, h.Restarts, h.Integrity)
			}
		}
	})
}

func TestLostNodesEndACluster(t *testing.T) {
	simulate(t, "lose_nodes", func(_ *testing.T, f *fixture) {
		for _, o := range f.runReusing(2, 1, 2) {
			o.want(metrics.Pass)
		}
	})
}

func TestFailureEndsACluster(t *testing.T) {
	simulate(t, "pause", func(_ *testing.T, f *fixture) {
		f.on(event.FaultHealed, func(e event.Event) {
			if e.Cycle == 2 {
				f.lab.Node(0).Print("panic: planted")
			}
		})
		all := f.runReusing(5, 1, 1, 3, 3)
		all[1].want(metrics.Fail, "crash_log")
		all[2].want(metrics.Pass)
	})
}
