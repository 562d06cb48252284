package network

import (
	"context"
	"fmt"
	"slices"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/lab/feature"
	"chaosctl/faults/fault"
)

// pairs changes the links from each of some nodes to each of others.
type pairs struct {
	names        [2]string // of the parameters
	from, to     fault.NodeSet
	ports        fault.PortSet
	bothWays     bool
	untilSettled bool
	action       string            // what happens to the packets
	needs        []feature.Feature // besides those behind lab.Links
	start        func(context.Context, lab.Network, []lab.Link) (lab.Impairment, error)
}

func readPairs(p *fault.Params, from, to string) pairs {
	return pairs{names: [2]string{from, to}, from: p.NodeSet(from), to: p.NodeSet(to), ports: p.PortSet("port")}
}

// untilParam belongs to the faults under which a service can still work.
func untilParam() fault.Param {
	return fault.Param{
		Name: "until", Default: "for", Range: "for or settled",
		Help: "settled: the links stay bad until the nodes agree, so that killed and lagging nodes must catch up over them",
	}
}

// readBadLinks reads the parameters of a fault that makes links worse in both directions.
func readBadLinks(p *fault.Params, action string) pairs {
	bad := readPairs(p, "nodes", "peers")
	p.OmitDefault("until")
	bad.bothWays, bad.action, bad.untilSettled = true, action, p.Choice("until", "for", "settled") == "settled"
	return bad
}

// Preflight implements fault.Preflighter.
func (p pairs) Preflight(ctx context.Context, host lab.Host) error {
	return feature.Require(ctx, host, p.needs...)
}

// LastsUntilSettled implements fault.Outlaster.
func (p pairs) LastsUntilSettled() bool { return p.untilSettled }

// CheckNodes implements fault.NodeChecker.
func (p pairs) CheckNodes(nodes int) error {
	name := p.names[0]
	if nodes > 1 {
		if p.from != p.to || p.to.Size(nodes) > 1 || p.to.String() == "any" {
			return nil
		}
		name = p.names[1]
	}
	return &fault.ParameterError{Parameter: name, Problem: fmt.Sprintf("leaves no link in a cluster of %d", nodes)}
}

// Inject returns a *NoTargetError if both sets are the primary. Whether a packet was affected is known after Heal.
func (p pairs) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	from, links, err := p.selectLinks(t)
	if err != nil {
		return nil, err
	}
	if t, err = t.OnPorts(p.ports); err != nil {
		return nil, err
	}
	return t.Impair(ctx, from, links, p.action, func(ctx context.Context, links []lab.Link) (lab.Impairment, error) {
		return p.start(ctx, t.Network, links)
	})
}

func (p pairs) selectLinks(t fault.Target) (from []int, links []lab.Link, err error) {
	if from, err = p.from.Select(t); err != nil {
		return nil, nil, err
	}
	var excluded []int
	if len(from) < len(t.Nodes) {
		excluded = from
	}
	to, err := p.to.Select(t, excluded...)
	if err != nil {
		return nil, nil, err
	}
	if links = p.links(from, to); len(links) == 0 {
		return nil, nil, &fault.NoTargetError{Reason: fmt.Sprintf("node %d is the primary", t.Primary)}
	}
	return from, links, nil
}

func (p pairs) links(from, to []int) []lab.Link {
	var links []lab.Link
	for _, a := range from {
		for _, b := range to {
			if a != b {
				links = append(links, lab.Link{From: a, To: b})
			}
		}
	}
	for _, l := range slices.Clone(links) {
		if back := (lab.Link{From: l.To, To: l.From}); p.bothWays && !slices.Contains(links, back) {
			links = append(links, back)
		}
	}
	return links
}
