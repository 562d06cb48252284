package faults_test

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

func TestPartitionLinks(t *testing.T) {
	tests := map[string]struct {
		links    []lab.Link
		nodes    []int
		isolated []int
	}{
		"partition": {
			links: []lab.Link{{From: 0, To: 1}, {From: 0, To: 2}, {From: 1, To: 0}, {From: 2, To: 0}},
			nodes: []int{0}, isolated: []int{0},
		},
		"partition(nodes=1,direction=in)": {
			links: []lab.Link{{From: 0, To: 1}, {From: 2, To: 1}},
			nodes: []int{1},
		},
		"partition(nodes=1,direction=out)": {
			links: []lab.Link{{From: 1, To: 0}, {From: 1, To: 2}},
			nodes: []int{1},
		},
		// Nodes 0 and 1 still reach each other, so only node 2 is isolated.
		"partition(nodes=0+1)": {
			links: []lab.Link{{From: 0, To: 2}, {From: 1, To: 2}, {From: 2, To: 0}, {From: 2, To: 1}},
			nodes: []int{0, 1}, isolated: []int{2},
		},
		"partition(nodes=0+1,direction=in)": {
			links: []lab.Link{{From: 2, To: 0}, {From: 2, To: 1}},
			nodes: []int{0, 1},
		},
	}
	for text, test := range tests {
		t.Run(text, func(t *testing.T) {
			target := newFakeCluster(3, 0).Target()
			network := &fakeCut{dropped: []uint64{0, 9}}
			target.Network = network
			injection := inject(t, text, target)
			heal(t, injection)
			slices.SortFunc(network.links, func(a, b lab.Link) int {
				return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To))
			})
			e := injection.Window()
			diff(t, test.links, network.links)
			diff(t, test.nodes, e.Nodes)
			diff(t, test.isolated, e.Isolated)
			diff(t, map[string]int64{
				"links":                  int64(len(test.links)),
				"packets_dropped":        9,
				"packets_dropped_before": 0,
				"packets_dropped_after":  9,
			}, e.Facts)
		})
	}
}

func TestPartitionOfTwoNodesIsolatesBoth(t *testing.T) {
	target := newFakeCluster(2, 0).Target()
	target.Network = &fakeCut{dropped: []uint64{0, 1}}
	injection := inject(t, "partition", target)
	heal(t, injection)
	diff(t, []int{0, 1}, injection.Window().Isolated)
}

func TestPartitionGroups(t *testing.T) {
	for text, want := range map[string][][]int{
		"partition(nodes=1+3)":                     {{0, 2, 4}, {1, 3}},
		"partition(nodes=2)":                       {{0, 1, 3, 4}, {2}},
		"partition(nodes=1+3,direction=in)":        nil,
		"one_way_partition(from=1,to=3)":           nil,
		"flapping(nodes=1+3,interval=1ms,for=1ms)": nil,
	} {
		t.Run(text, func(t *testing.T) {
			target := newFakeCluster(5, 0).Target()
			target.Network = &fakeCut{dropped: []uint64{0, 1, 1, 1, 1}}
			injection := inject(t, text, target)
			heal(t, injection)
			diff(t, want, injection.Window().Groups)
		})
	}
}

func TestPartitionEffect(t *testing.T) {
	tests := map[string]struct {
		network   fakeCut
		effective bool
		dropped   int64
		reason    string
	}{
		"dropped":         {fakeCut{dropped: []uint64{0, 1}}, true, 1, ""},
		"dropped more":    {fakeCut{dropped: []uint64{5, 12}}, true, 7, ""},
		"nothing dropped": {fakeCut{dropped: []uint64{0, 0}}, false, 0, "no packet was dropped"},
		"nothing more":    {fakeCut{dropped: []uint64{5, 5}}, false, 0, "no packet was dropped"},
		"decreased":       {fakeCut{dropped: []uint64{5, 4}}, false, 0, "went back from 5 to 4"},
		"unreadable":      {fakeCut{dropped: []uint64{0}, droppedErr: errFake}, false, 0, "cannot count dropped packets: fake error"},
		"overflow":        {fakeCut{dropped: []uint64{0, math.MaxUint64}}, true, math.MaxInt64, ""},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			target := newFakeCluster(3, 0).Target()
			target.Network = &test.network
			injection := inject(t, "partition", target)
			if e := injection.Window(); e.Effective || e.Isolated != nil || e.Reason == "" {
				t.Errorf("evidence before the heal: %+v", e)
			}
			heal(t, injection)
			e := injection.Window()
			diff(t, test.effective, e.Effective)
			diff(t, test.effective, e.Isolated != nil)
			diff(t, test.dropped, e.Facts["packets_dropped"])
			if !strings.Contains(e.Reason, test.reason) || (test.reason == "") != (e.Reason == "") {
				t.Errorf("reason = %q, want one with %q", e.Reason, test.reason)
			}
			if !e.IsHealed() {
				t.Error("the evidence lacks the heal")
			}
		})
	}
}

func TestPartitionThatDoesNotHeal(t *testing.T) {
	target := newFakeCluster(3, 0).Target()
	target.Network = &fakeCut{dropped: []uint64{0, 3}, healErrs: []error{errFake}}
	injection := inject(t, "partition(nodes=1+2)", target)
	err := injection.Heal(t.Context())
	var unhealed *fault.UnhealedError
	if !errors.As(err, &unhealed) || !errors.Is(err, errFake) {
		t.Fatalf("got %v, want an *UnhealedError with %v in it", err, errFake)
	}
	diff(t, []int{1, 2}, unhealed.Nodes)
	if e := injection.Window(); e.IsHealed() || e.Effective || !strings.Contains(e.Reason, "fake error") {
		t.Errorf("healed=%v effective=%v reason=%q", e.IsHealed(), e.Effective, e.Reason)
	}
	heal(t, injection)
	if e := injection.Window(); !e.IsHealed() || !e.Effective || e.Reason != "" {
		t.Errorf("healed=%v effective=%v reason=%q after the second heal", e.IsHealed(), e.Effective, e.Reason)
	}
}

func TestPartitionWithFailedUndo(t *testing.T) {
	target := newFakeCluster(3, 0).Target()
	target.Network = &fakeCut{droppedErr: context.DeadlineExceeded, healErrs: []error{errFake}}
	_, err := parse(t, "partition").Inject(t.Context(), target)
	var unhealed *fault.UnhealedError
	if !errors.As(err, &unhealed) || !errors.Is(err, errFake) || !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("got %v, want an *UnhealedError that wraps both causes", err)
	}
	diff(t, []int{0}, unhealed.Nodes)
}

func TestPartitionWithFailedCut(t *testing.T) {
	target := newFakeCluster(3, 0).Target()
	target.Network = &fakeCut{cutErr: errFake}
	if _, err := parse(t, "partition").Inject(t.Context(), target); !errors.Is(err, errFake) {
		t.Errorf("got %v, want %v", err, errFake)
	}
}

func TestPartitionWithoutNetworkNamespaces(t *testing.T) {
	target := newFakeCluster(3, 0).Target()
	target.Network = nil
	_, err := parse(t, "partition").Inject(t.Context(), target)
	var unsupported *fault.UnsupportedError
	if !errors.As(err, &unsupported) || unsupported.Reason == "" || unsupported.Remedy == "" {
		t.Errorf("got %v, want an *UnsupportedError with reason and remedy", err)
	}
}

func TestPartitionOfUnknownOrAllNodes(t *testing.T) {
	for _, text := range []string{"partition(nodes=3)", "partition(nodes=0+1+2)"} {
		_, err := parse(t, text).Inject(t.Context(), newFakeCluster(3, 0).Target())
		var bad *fault.ParameterError
		if !errors.As(err, &bad) || bad.Parameter != "nodes" {
			t.Errorf("%s: got %v, want a *ParameterError", text, err)
		}
	}
}

func TestPartitionPreflightNamesThePackage(t *testing.T) {
	err := parse(t, "partition_minority").Preflight(t.Context(), emptyHost{})
	var unsupported *fault.UnsupportedError
	if !errors.As(err, &unsupported) {
		t.Fatalf("got %v, want an *UnsupportedError", err)
	}
	if !strings.Contains(unsupported.Error(), "apt-get install iptables") {
		t.Errorf("%q lacks the command to install it", unsupported)
	}
}

// emptyHost has no programs.
type emptyHost struct{}

func (emptyHost) Program(name string) (string, error) { return "", errors.New(name + " not found") }

func (emptyHost) Architecture() string { return "unknown" }

func (emptyHost) OpenDevice(path string) error { return errors.New(path + " not found") }
