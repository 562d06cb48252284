//go:build integration

package sandbox_test

import (
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/cluster/sandbox"
)

type link = sandbox.Link

// node0Links are all links of node 0 in a network of three nodes.
var node0Links = []link{{0, 1}, {0, 2}, {1, 0}, {2, 0}}

func TestCutOneNode(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 3)
		for round := range 3 {
			c := cut(t, n, node0Links...)
			before := dropped(t, c)
			n.wantCut(t, "cut", node0Links...)
			if got := n.run(t, 0, "dial %s", n.endpoint(1)); got == "ok" {
				t.Error("node 0 connected to node 1 during the cut")
			}
			after := dropped(t, c)
			if after < before+4 {
				t.Errorf("round %d: dropped %d packets, want at least one for each link", round, after-before)
			}
			if _, err := n.Cut(t.Context(), node0Links); !errors.Is(err, sandbox.ErrAlreadyImpaired) {
				t.Errorf("cut the same links twice: error = %v", err)
			}
			heal(t, c)
			heal(t, c)
			started := time.Now()
			if got := n.run(t, 1, "dial %s", n.endpoint(0)); got != "ok" {
				t.Errorf("node 1 cannot connect to node 0 right after the heal: %s", got)
			}
			t.Logf("first connection after the heal in %v", time.Since(started))
			n.wantCut(t, "healed")
			if idle := dropped(t, c); round == 0 && idle < after {
				t.Errorf("the counter decreased from %d to %d", after, idle)
			}
		}
	})
}

func TestCutOneDirection(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 3)
		for _, links := range [][]link{{{0, 1}, {0, 2}}, {{1, 0}, {2, 0}}, {{1, 2}}} {
			c := cut(t, n, links...)
			n.wantCut(t, "cut", links...)
			if packets := dropped(t, c); packets < uint64(len(links)) {
				t.Errorf("%v: dropped %d packets, want at least %d", links, packets, len(links))
			}
			heal(t, c)
		}
		n.wantCut(t, "healed")
	})
}

func TestCutsAreIndependent(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 3)
		all := cut(t, n, append([]link{{1, 2}, {2, 1}}, node0Links...)...)
		n.wantCut(t, "all cut", link{0, 1}, link{0, 2}, link{1, 0}, link{1, 2}, link{2, 0}, link{2, 1})
		one := cut(t, n, link{0, 1})
		heal(t, all)
		n.wantCut(t, "one cut is left", link{0, 1})
		heal(t, one)
		n.wantCut(t, "healed")
	})
}

// TestManyCuts repeats a cut often enough for its chains to be cleared.
func TestManyCuts(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 3)
		var cutTime, healTime time.Duration
		const rounds = 70
		for range rounds {
			started := time.Now()
			c, err := n.Cut(t.Context(), node0Links)
			if err != nil {
				t.Fatal(err)
			}
			cutTime += time.Since(started)
			started = time.Now()
			if err := c.Heal(t.Context()); err != nil {
				t.Fatal(err)
			}
			healTime += time.Since(started)
		}
		t.Logf("mean of %d cuts: %v, of heals: %v", rounds, cutTime/rounds, healTime/rounds)
		n.wantCut(t, "healed")
		c := cut(t, n, node0Links...)
		n.wantCut(t, "cut", node0Links...)
		heal(t, c)
	})
}

func TestCutRejectsUnknownLinks(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 2)
		for _, links := range [][]link{nil, {{0, 0}}, {{0, 2}}, {{-1, 0}}} {
			if c, err := n.Cut(t.Context(), links); err == nil {
				heal(t, c)
				t.Errorf("cut %v without an error", links)
			}
		}
		n.wantCut(t, "nothing cut")
	})
}

func TestOnlyCutsNeedIptables(t *testing.T) {
	inside(t, func(t *testing.T) {
		t.Setenv("PATH", t.TempDir())
		n := build(t, 2)
		if _, err := n.Cut(t.Context(), []link{{0, 1}}); err == nil {
			t.Error("cut without iptables")
		}
		if err := errors.Join(n.Isolate(0), n.Rejoin(0)); err != nil {
			t.Error(err)
		}
		n.wantCut(t, "nothing cut")
	})
}

func TestCutNodes(t *testing.T) {
	for name, tt := range map[string]struct {
		links []link
		nodes int
		want  []int
	}{
		"first of three":  {node0Links, 3, []int{0, 1, 2}},
		"last of three":   {[]link{{2, 0}, {2, 1}, {0, 2}, {1, 2}}, 3, []int{2, 0, 1}},
		"one direction":   {[]link{{1, 0}, {2, 0}}, 3, []int{0}},
		"two of five":     {[]link{{0, 2}, {0, 3}, {0, 4}, {1, 2}, {1, 3}, {1, 4}}, 5, []int{2, 3, 4}},
		"separate groups": {[]link{{0, 1}, {2, 3}}, 4, []int{1, 3}},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(tt.want, sandbox.CutNodes(tt.links, tt.nodes)); diff != "" {
				t.Errorf("nodes at which the links are cut (-want +got):\n%s", diff)
			}
		})
	}
}

func TestStackedCutsCountAndHealIndependently(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 3)
		first, second := cut(t, n, node0Links...), impaired(t)(n.Traffic().Stacking().Cut(t.Context(), node0Links))
		n.wantCut(t, "both", node0Links...)
		if a, b := dropped(t, first), dropped(t, second); min(a, b) < 4 {
			t.Errorf("the cuts dropped %d and %d packets, want one for each link", a, b)
		}
		heal(t, first)
		n.wantCut(t, "the second", node0Links...)
		heal(t, second)
		n.wantCut(t, "healed")
	})
}
