package injection

import (
	"context"
	"errors"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/network/silence"
)

func lacks(c lab.Capability) error {
	return &fault.UnsupportedError{Reason: "the lab cannot " + string(c), Remedy: "use another lab"}
}

// OnPorts implements lab.PortFilter.
func (n network) OnPorts(ports []lab.PortRange) (lab.Network, error) {
	filter, ok := n.Network.(lab.PortFilter)
	if !ok {
		return nil, lacks(lab.Ports)
	}
	inner, err := filter.OnPorts(ports)
	if err != nil {
		return nil, err
	}
	return network{Network: inner, witness: n.witness, isPartial: true}, nil
}

// Throttle implements lab.Throttler.
func (n network) Throttle(ctx context.Context, links []lab.Link, bitsPerSecond int64) (lab.Impairment, error) {
	throttler, ok := n.Network.(lab.Throttler)
	if !ok {
		return nil, lacks(lab.Bandwidth)
	}
	return n.impair(links, false, func(links []lab.Link) (lab.Impairment, error) { return throttler.Throttle(ctx, links, bitsPerSecond) })
}

// Silencer implements silence.Provider. The lab undoes its changes when a node starts, and with the cluster.
func (n network) Silencer() silence.Silencer {
	if n.witness.act() != nil {
		return nil
	}
	return silence.Of(n.Network)
}

// ServeNames implements lab.NameServer.
func (network) ServeNames(context.Context) (func(context.Context) error, error) {
	return nil, errors.New("the nodes run already: start the name server in Prepare")
}

// FailLookups implements lab.NameServer.
func (n network) FailLookups(ctx context.Context, links []lab.Link, failure lab.LookupFailure) (lab.Impairment, error) {
	server, ok := n.Network.(lab.NameServer)
	if !ok {
		return nil, lacks(lab.Names)
	}
	return n.impair(links, false, func(links []lab.Link) (lab.Impairment, error) { return server.FailLookups(ctx, links, failure) })
}

// Facts implements lab.Meter.
func (i *impairment) Facts() map[string]int64 {
	if meter, ok := i.Impairment.(lab.Meter); ok {
		return meter.Facts()
	}
	return nil
}
