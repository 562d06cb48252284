package sandboxlab

import (
	"context"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/sandbox"
	"chaosctl/internal/network/silence"
	"chaosctl/internal/stdlib/each"
)

// OnPorts implements lab.PortFilter.
func (n network) OnPorts(ports []lab.PortRange) (lab.Network, error) {
	ranges := each.Map(ports, func(r lab.PortRange) sandbox.PortRange { return sandbox.PortRange(r) })
	n.traffic = n.Traffic(ranges...).Stacking()
	return n, nil
}

// Silencer implements silence.Provider.
func (n network) Silencer() silence.Silencer { return n.traffic.Silencer() }

// Throttle implements lab.Throttler.
func (n network) Throttle(ctx context.Context, links []lab.Link, bitsPerSecond int64) (lab.Impairment, error) {
	limit, err := n.traffic.Throttle(ctx, sandboxLinks(links), bitsPerSecond)
	if err != nil {
		return nil, err
	}
	return throttled{limit}, nil
}

type throttled struct{ *sandbox.Impairment }

// Facts implements lab.Meter.
func (t throttled) Facts() map[string]int64 {
	carried := t.Throughput()
	return map[string]int64{"bytes_carried": carried.Bytes, "busiest_link_bits_per_second": carried.BusiestRate, "queue_overflows": carried.Overflows}
}

// ServeNames implements lab.NameServer.
func (n network) ServeNames(context.Context) (func(context.Context) error, error) {
	stop, err := n.Network.ServeNames()
	if err != nil {
		return nil, err
	}
	return func(context.Context) error { return stop() }, nil
}

// FailLookups implements lab.NameServer.
func (n network) FailLookups(_ context.Context, links []lab.Link, failure lab.LookupFailure) (lab.Impairment, error) {
	failed, err := n.Network.FailLookups(sandboxLinks(links), sandbox.LookupFailure(failure))
	if err != nil {
		return nil, err
	}
	return failed, nil
}
