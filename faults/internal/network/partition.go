// Package network has the faults that drop, delay or throttle the packets between nodes.
package network

import (
	"context"
	"fmt"
	"slices"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

// linkSpec completes the description of a fault that changes links.
func linkSpec(s fault.Spec) fault.Spec {
	s.Params = append(s.Params, fault.PortSetParam("port", "affect only packets from or to these ports"))
	s.Requirements = []string{"the program iptables", "a network namespace for each node"}
	s.Coverage = fault.Coverage{Contained: true, Overlap: true}
	s.Needs = fault.Needs{Lab: append([]lab.Capability{lab.Links}, s.Needs.Lab...), Programs: []string{"iptables"}}
	return s
}

// Partition cuts some nodes off from their peers, but not from each other or from clients.
func Partition() fault.Kind {
	return fault.Kind{
		Spec: linkSpec(fault.Spec{
			Name:    "partition",
			Aliases: []string{"partition_minority"},
			Summary: "drop every packet between some nodes and all others",
			Params: []fault.Param{
				sideParam("primary"),
				{
					Name: "direction", Default: "both", Range: "both, in or out",
					Help: "in: the nodes receive nothing from the others; out: the others receive nothing from them",
				},
				fault.DurationParam("for", "500ms", "how long the nodes stay cut off"),
				fault.NodeSetParam("peers", "all", "the nodes from which they are cut off; any is a random other node"),
			},
			ConflictKey: "network",
		}),
		Variants: []string{"", "", "", "", "direction=in", "direction=out", "peers=any"},
		Weight:   fault.Common,
		Tactics:  []fault.Tactic{{Target: fault.OnAbsence}, {Target: fault.OnRole}, {Target: fault.OnStall}},
		New: func(p *fault.Params) fault.Injector {
			p.OmitDefault("peers")
			return partition{readSide(p), p.NodeSet("peers"), p.Choice("direction", "both", "in", "out")}
		},
	}
}

// side is the nodes on one side of a partition.
type side struct {
	nodes fault.NodeSet
	ports fault.PortSet
}

func readSide(p *fault.Params) side { return side{p.NodeSet("nodes"), p.PortSet("port")} }

func sideParam(value string) fault.Param {
	return fault.Param{
		Name: "nodes", Default: value,
		Range: "any, minority, primary, or node numbers joined by +, such as 0 or 0+2",
		Help:  "the nodes to cut off; several nodes still reach each other; any is a random node, minority are random nodes",
	}
}

// CheckNodes implements fault.NodeChecker.
func (s side) CheckNodes(nodes int) error {
	if s.nodes.Size(nodes) < nodes {
		return nil
	}
	return &fault.ParameterError{Parameter: "nodes", Problem: fmt.Sprintf("selects all nodes of a cluster of %d: leave at least one", nodes)}
}

type partition struct {
	side
	peers     fault.NodeSet
	direction string
}

// CheckNodes implements fault.NodeChecker.
func (p partition) CheckNodes(nodes int) error {
	if err := p.side.CheckNodes(nodes); err != nil || !p.nodes.Contains(p.peers) {
		return err
	}
	return &fault.ParameterError{Parameter: "peers", Problem: "selects only nodes that are cut off, and these still reach each other"}
}

// Inject cuts the nodes off. Whether that had an effect is known after Heal, which counts the dropped packets.
func (p partition) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	nodes, err := p.nodes.Select(t)
	if err != nil {
		return nil, err
	}
	peers, err := p.peers.Select(t, nodes...)
	if err != nil {
		return nil, err
	}
	peers = slices.DeleteFunc(peers, func(peer int) bool { return slices.Contains(nodes, peer) })
	if len(peers) == 0 {
		return nil, &fault.NoTargetError{Reason: "the peers are among the nodes that are cut off"}
	}
	return cut(ctx, t, p.ports, nodes, slices.DeleteFunc(t.Links(nodes, p.direction), func(l lab.Link) bool {
		return !slices.Contains(peers, l.From) && !slices.Contains(peers, l.To)
	}))
}

// cut drops the packets of some ports on the links.
func cut(ctx context.Context, t fault.Target, ports fault.PortSet, nodes []int, links []lab.Link) (fault.Injection, error) {
	t, err := t.OnPorts(ports)
	if err != nil {
		return nil, err
	}
	return t.Cut(ctx, nodes, links)
}
