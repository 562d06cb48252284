package network

import (
	"context"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/lab/feature"
	"chaosctl/faults/fault"
)

// PacketLoss drops random packets between nodes.
func PacketLoss() fault.Kind {
	return fault.Kind{
		Spec: linkSpec(fault.Spec{
			Name:    "packet_loss",
			Summary: "drop random packets between some nodes and others, in both directions",
			Params: []fault.Param{
				fault.NodeSetParam("nodes", "any", "the nodes with bad links; any is a random node"),
				fault.NodeSetParam("peers", "all", "the nodes at the other end; any is a random other node"),
				{Name: "percent", Default: "10", Range: "a number above 0 and up to 100", Help: "how many packets are dropped"},
				fault.DurationParam("for", "500ms", "how long packets are dropped"),
				untilParam(),
			},
			ConflictKey: "packet_loss",
		}),
		Variants: []string{"", "percent=5", "percent=30"},
		New: func(p *fault.Params) fault.Injector {
			loss, percent := readBadLinks(p, "dropped"), p.Percent("percent")
			loss.needs = []feature.Feature{feature.LosePackets}
			loss.start = func(ctx context.Context, n lab.Network, links []lab.Link) (lab.Impairment, error) {
				return n.Lose(ctx, links, percent/100)
			}
			return loss
		},
	}
}
