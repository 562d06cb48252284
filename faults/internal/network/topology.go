package network

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

// minTopology is the least number of nodes of which some can see different parts of the cluster.
const minTopology = 3

// Ring lets every node reach a majority, but no two nodes the same one.
func Ring() fault.Kind {
	return fault.Kind{
		Spec: linkSpec(fault.Spec{
			Name:    "partition_ring",
			Summary: "arrange the nodes in a random ring in which each reaches only its neighbours: a majority, but each another one",
			Params: []fault.Param{
				membersParam(),
				fault.DurationParam("for", "500ms", "how long the links stay cut"),
			},
			ConflictKey: "network",
		}),
		Variants: []string{"nodes=all"},
		New:      func(p *fault.Params) fault.Injector { return ring{readTopology(p)} },
	}
}

// Bridge splits the nodes into halves, and leaves one node that reaches both.
func Bridge() fault.Kind {
	return fault.Kind{
		Spec: linkSpec(fault.Spec{
			Name:    "partition_bridge",
			Summary: "cut the nodes into two random halves, and leave one node that reaches both",
			Params: []fault.Param{
				fault.NodeParam("bridge", "any", "the node that keeps all its links; any is a random node, peer a random node other than the primary"),
				membersParam(),
				fault.DurationParam("for", "500ms", "how long the links stay cut"),
			},
			ConflictKey: "network",
		}),
		Variants: []string{"nodes=all", "nodes=all,bridge=peer"},
		New:      func(p *fault.Params) fault.Injector { return bridge{readTopology(p), p.Node("bridge")} },
	}
}

func membersParam() fault.Param {
	return fault.Param{
		Name: "nodes", Default: "all", Range: "all, or at least three node numbers joined by +, such as 0+1+2",
		Help: "the nodes that take part; others keep all their links",
	}
}

// topology is the nodes among which links are cut.
type topology struct {
	members fault.NodeSet
	ports   fault.PortSet
}

func readTopology(p *fault.Params) topology { return topology{p.NodeSet("nodes"), p.PortSet("port")} }

// CheckNodes implements fault.NodeChecker.
func (o topology) CheckNodes(nodes int) error {
	if size := o.members.Size(nodes); size < minTopology {
		return &fault.ParameterError{Parameter: "nodes", Problem: fmt.Sprintf("selects %d of %d nodes, but %d are needed", size, nodes, minTopology)}
	}
	return nil
}

// shuffled returns the members in a random order.
func (o topology) shuffled(t fault.Target) ([]int, error) {
	if t.Rand == nil {
		return nil, errors.New("the target has no source of random choices")
	}
	nodes, err := o.members.Select(t)
	if o.members.String() == "all" { // a caller is no member of a majority
		nodes = slices.DeleteFunc(nodes, func(node int) bool { return node < len(t.Configs) && t.Configs[node].Roles.Of(node).Caller })
		err = o.CheckNodes(len(nodes))
	}
	t.Rand.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes, err
}

// cut names the nodes that lose a link as the nodes of the fault.
func (o topology) cut(ctx context.Context, t fault.Target, links []lab.Link) (fault.Injection, error) {
	var nodes []int
	for _, l := range links {
		nodes = append(nodes, l.From, l.To)
	}
	slices.Sort(nodes)
	return cut(ctx, t, o.ports, slices.Compact(nodes), links)
}

type ring struct{ topology }

// Inject cuts the links. Whether that had an effect is known after Heal.
func (r ring) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	order, err := r.shuffled(t)
	if err != nil {
		return nil, err
	}
	return r.cut(ctx, t, ringCuts(order))
}

// ringCuts leaves each node the fewest neighbours on both sides that make a majority with it. Among three nodes that would be all, so
// each of them hears only the one before it.
func ringCuts(order []int) (links []lab.Link) {
	n := len(order)
	reach := (n/2 + 1) / 2
	for i, from := range order {
		for j, to := range order {
			if ahead := (j - i + n) % n; ahead > reach && (n-ahead > reach || n == minTopology) {
				links = append(links, lab.Link{From: from, To: to})
			}
		}
	}
	return links
}

type bridge struct {
	topology
	node fault.NodeChoice
}

// Inject cuts the links. Whether that had an effect is known after Heal.
func (b bridge) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	order, err := b.shuffled(t)
	if err != nil {
		return nil, err
	}
	middle, err := b.selectBridge(t, order)
	if err != nil {
		return nil, err
	}
	others := slices.DeleteFunc(order, func(node int) bool { return node == middle })
	half := len(others) / 2
	return b.cut(ctx, t, pairs{bothWays: true}.links(others[:half], others[half:]))
}

// selectBridge takes a random bridge from the members.
func (b bridge) selectBridge(t fault.Target, members []int) (int, error) {
	isRandom := b.node.String() == "any" || b.node.String() == "peer"
	for _, node := range members {
		if isRandom && slices.Contains(t.Running(), node) && (node != t.Primary || b.node.String() == "any") {
			return node, nil
		}
	}
	n, err := b.node.Select(t)
	return n.Number, err
}
