package faults_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"

	"chaosctl/faults"
	"chaosctl/faults/fault"
)

func TestBuiltinIsSortedAndNamesAreUnique(t *testing.T) {
	var kinds []string
	for _, k := range faults.Builtin() {
		kinds = append(kinds, k.Spec.Name)
	}
	diff(t, slices.Sorted(slices.Values(kinds)), kinds)
	all := builtinNames()
	diff(t, slices.Compact(slices.Clone(all)), all)
}

func TestBuiltinReturnsACopy(t *testing.T) {
	faults.Builtin()[0].Spec.Name = "changed"
	faults.Builtin()[0].Spec.Params[0].Default = "9"
	diff(t, "bandwidth", faults.Builtin()[0].Spec.Name)
	diff(t, "bandwidth(nodes=any,peers=all,rate=1mbit,for=1s)", parse(t, "bandwidth").String())
}

func TestCheckNodes(t *testing.T) {
	tests := map[string]struct{ min, max int }{
		"clock_skew":                         {1, 64},
		"clock_skew_peer":                    {2, 64},
		"drop_acks(node=primary)":            {2, 64},
		"flapping":                           {2, 64},
		"flapping(nodes=0+1)":                {3, 64},
		"kill":                               {1, 64},
		"kill(node=2)":                       {3, 64},
		"kill_primary_mid_write":             {1, 64},
		"latency":                            {2, 64},
		"latency(nodes=0,peers=1+2)":         {3, 64},
		"latency(nodes=all)":                 {2, 64},
		"lose_disk":                          {1, 64},
		"lose_nodes":                         {2, 64},
		"lose_nodes(count=3)":                {4, 64},
		"one_way_partition":                  {2, 64},
		"one_way_partition(from=1,to=1)":     {65, 64},
		"one_way_partition(from=any,to=any)": {2, 64},
		"one_way_partition(from=any,to=minority)": {3, 64},
		"one_way_partition(from=primary,to=3)":    {4, 64},
		"packet_loss":                             {2, 64},
		"partition":                               {2, 64},
		"partition(nodes=0+1)":                    {3, 64},
		"partition(nodes=2)":                      {3, 64},
		"partition(nodes=62)":                     {63, 64},
		"partition(nodes=any)":                    {2, 64},
		"partition(nodes=minority)":               {3, 64},
		"partition_bridge":                        {3, 64},
		"partition_ring(nodes=0+1+3)":             {4, 64},
		"pause":                                   {1, 64},
		"pause(node=2)":                           {3, 64},
		"pause(node=primary)":                     {1, 64},
		"power_cut(node=all)":                     {1, 64},
		"power_cut(node=peer)":                    {2, 64},
		"slow_disk(node=1)":                       {2, 64},
	}
	for text, test := range tests {
		t.Run(text, func(t *testing.T) {
			f := parse(t, text)
			for nodes := 1; nodes <= test.max; nodes++ {
				err := f.CheckNodes(nodes)
				var bad *fault.ParameterError
				switch {
				case nodes >= test.min && err != nil:
					t.Errorf("%d nodes: %v", nodes, err)
				case nodes < test.min && !errors.As(err, &bad):
					t.Errorf("%d nodes: got %v, want a *ParameterError", nodes, err)
				}
			}
		})
	}
}

func TestRandomNodesStillRun(t *testing.T) {
	for _, text := range []string{"kill", "partition(nodes=any)", "pause(node=any)"} {
		for seed := range uint64(20) {
			target := newFakeCluster(3, 1).Target()
			target.Rand = rand.New(rand.NewPCG(seed, 0))
			if err := target.Nodes[1].Signal(syscall.SIGKILL); err != nil {
				t.Fatal(err)
			}
			if node := inject(t, text, target).Window().Nodes[0]; node == 1 {
				t.Errorf("%s selected a node that has ended", text)
			}
		}
	}
}
