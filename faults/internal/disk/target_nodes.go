package disk

import "chaosctl/faults/fault"

// targetNodes is the parameter node of a fault that can hit several nodes.
type targetNodes struct {
	all  bool
	node fault.Nodes
}

func targetNodesParam(value, help string) fault.Param { return fault.NodesParam("node", value, help) }

func readTargetNodes(p *fault.Params) targetNodes {
	return targetNodes{all: p.Text("node") == "all", node: p.Nodes("node")}
}

func (v targetNodes) canBe(node int) bool { return v.node.CanBe(node) }

// choose returns at least one node, or an error.
func (v targetNodes) choose(t fault.Target) ([]int, error) { return v.node.Select(t) }
