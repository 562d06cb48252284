package network

import (
	"context"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/lab/feature"
	"chaosctl/faults/fault"
)

// Latency delays every packet between nodes.
func Latency() fault.Kind {
	return fault.Kind{
		Spec: linkSpec(fault.Spec{
			Name:    "latency",
			Summary: "delay every packet between some nodes and others, in both directions",
			Params: []fault.Param{
				fault.NodeSetParam("nodes", "any", "the nodes with slow links; any is a random node"),
				fault.NodeSetParam("peers", "all", "the nodes at the other end; any is a random other node"),
				fault.DurationParam("delay", "20ms", "the mean delay in each direction"),
				{Name: "jitter", Default: "0s", Range: "a duration up to the delay", Help: "how much each packet's delay may differ from it"},
				fault.DurationParam("for", "500ms", "how long packets are delayed"),
				untilParam(),
			},
			ConflictKey: "latency",
		}),
		Variants: []string{"", "delay=100ms,jitter=50ms", "delay=300ms", "delay=100ms,peers=any", "nodes=all,delay=30ms,jitter=20ms"},
		Tactics:  []fault.Tactic{{Target: fault.OnLink, Variants: []string{"delay=100ms,jitter=50ms", "delay=300ms"}}},
		New: func(p *fault.Params) fault.Injector {
			slow, delay, jitter := readBadLinks(p, "delayed"), p.Duration("delay"), p.DurationWithin("jitter", 0, 10*time.Minute)
			if jitter > delay {
				p.Reject("jitter", "is longer than the delay")
			}
			slow.needs = []feature.Feature{feature.DelayPackets}
			slow.start = func(ctx context.Context, n lab.Network, links []lab.Link) (lab.Impairment, error) {
				return n.Delay(ctx, links, delay, jitter)
			}
			return slow
		},
	}
}
