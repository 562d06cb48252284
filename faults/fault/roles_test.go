package fault_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

type runningProcess struct{ lab.Process }

func (runningProcess) Exited() <-chan struct{} { return nil }

type selection struct {
	touch
	node  fault.NodeChoice
	nodes fault.NodeSet
}

func selectingKinds() []fault.Kind {
	kind := fault.Kind{
		Spec: fault.Spec{Name: "select", Params: []fault.Param{fault.NodeParam("node", "any", ""), fault.NodeSetParam("nodes", "all", "")}},
		New: func(p *fault.Params) fault.Injector {
			p.OmitDefault("nodes")
			return selection{node: p.Node("node"), nodes: p.NodeSet("nodes")}
		},
	}
	return fault.WithRoles([]fault.Kind{kind}, history.Roles{{Name: "app", Count: 2}, {Name: "db", Count: 2}, {Name: "cache", Count: 1}})
}

func TestRolesSelectTheirNodes(t *testing.T) {
	f, err := fault.Parse(selectingKinds(), "select(node=db,nodes=3+cache+app)")
	if want := "select(node=db,nodes=app+cache+3)"; err != nil || f.String() != want {
		t.Fatalf("%v, %v, want %s", f, err, want)
	}
	s := f.Injector.(selection)
	target := fault.Target{Nodes: slices.Repeat([]lab.Process{runningProcess{}}, 5), Rand: rand.New(rand.NewPCG(1, 1))}
	if nodes, err := s.nodes.Select(target); err != nil || !slices.Equal(nodes, []int{0, 1, 3, 4}) {
		t.Errorf("nodes %v, %v", nodes, err)
	}
	chosen := map[int]bool{}
	for range 30 {
		node, err := s.node.Select(target)
		if err != nil {
			t.Fatal(err)
		}
		chosen[node.Number] = true
	}
	for node := range target.Nodes {
		if want := node == 2 || node == 3; chosen[node] != want || s.node.CanBe(node) != want {
			t.Errorf("node %d: chosen %v, possible %v, want %v", node, chosen[node], s.node.CanBe(node), want)
		}
	}
}

func TestOmittedDefault(t *testing.T) {
	for _, text := range []string{"select", "select(nodes=all)"} {
		if f, err := fault.Parse(selectingKinds(), text); err != nil || f.String() != "select(node=any)" {
			t.Errorf("%s became %v, %v", text, f, err)
		}
	}
}

func TestMistakesWithRoles(t *testing.T) {
	for text, want := range map[string]string{
		"select(node=bd)": "app, db, cache", "select(nodes=db+apps)": "did you mean app?", "select(node=primry)": "did you mean primary?",
		"select(nodes=app+1)": "names a node twice",
	} {
		if _, err := fault.Parse(selectingKinds(), text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
	for _, name := range []string{"primary", "any", "peer", "minority", "all", "node1", "3", "a+b", ""} {
		if fault.CheckRoleName(name) == nil {
			t.Errorf("a role may be named %q", name)
		}
	}
}

func TestExternalRoleGetsOnlyFaultsOnLinks(t *testing.T) {
	t.Parallel()
	kinds := fault.WithRoles(selectingKinds(), history.Roles{{Name: "mail", Count: 1, External: true}, {Name: "web", Count: 2}})
	for need, want := range map[lab.Capability][]int{lab.Signals: {1, 2}, lab.Links: {0, 1, 2}} {
		kinds[0].Spec.Needs.Lab = []lab.Capability{need}
		for _, text := range []string{"select(node=mail)", "select(node=0)", "select(nodes=mail+web)"} {
			if _, err := fault.Parse(kinds, text); (err == nil) != (need == lab.Links) {
				t.Errorf("%s to %s: error %v", text, need, err)
			}
		}
		f, err := fault.Parse(kinds, "select")
		if err != nil {
			t.Fatal(err)
		}
		all, _ := f.Injector.(selection).nodes.Select(fault.Target{Nodes: make([]lab.Process, 3)})
		if among := f.Aim(3, 1).Among; !slices.Equal(among, want) || !slices.Equal(all, want) {
			t.Errorf("to %s: any is one of %v, and all are %v", need, among, all)
		}
	}
}

func TestDefaultPeerIsTheOnlyNodeOfAClusterOfOne(t *testing.T) {
	kinds := selectingKinds()
	if f, err := fault.Parse(kinds, "select(node=peer)"); err != nil || f.CheckNodes(1) == nil {
		t.Errorf("a peer that is no default must be refused: %v", err)
	}
	kinds[0].Spec.Params[0].Default = "peer"
	for _, text := range []string{"select", "select(node=peer)"} {
		f, err := fault.Parse(kinds, text)
		if err != nil || f.String() != "select(node=peer)" {
			t.Fatalf("%v, %v", f, err)
		}
		for size, want := range map[int]int{1: 0, 2: 1} {
			target := fault.Target{Nodes: slices.Repeat([]lab.Process{runningProcess{}}, size), Rand: rand.New(rand.NewPCG(1, 1))}
			n, err := f.Injector.(selection).node.Select(target)
			if aim := f.Aim(size, 0); err != nil || f.CheckNodes(size) != nil || n.Number != want || !slices.Equal(aim.Among, []int{want}) {
				t.Errorf("%s in a cluster of %d: node %d, aim %v, %v", text, size, n.Number, aim, err)
			}
		}
	}
}
