package network

import (
	"context"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

// OneWayPartition drops packets in one direction. Since TCP needs both, no connection between the nodes works, but
// only one side stops hearing the other.
func OneWayPartition() fault.Kind {
	return fault.Kind{
		Spec: linkSpec(fault.Spec{
			Name:    "one_way_partition",
			Summary: "drop every packet from some nodes to others, but not back",
			Params: []fault.Param{
				fault.NodeSetParam("from", "any", "the nodes that are not heard; any is a random node"),
				fault.NodeSetParam("to", "all", "the nodes that do not hear them; any is a random other node"),
				fault.DurationParam("for", "500ms", "how long packets are dropped"),
			},
			ConflictKey: "network",
		}),
		Variants: []string{"", "", "to=any"},
		New: func(p *fault.Params) fault.Injector {
			cut := readPairs(p, "from", "to")
			cut.action = "dropped"
			cut.start = func(ctx context.Context, n lab.Network, links []lab.Link) (lab.Impairment, error) {
				return n.Cut(ctx, links)
			}
			return cut
		},
	}
}
