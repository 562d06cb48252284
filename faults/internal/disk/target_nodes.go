package disk

import "chaosctl/faults/fault"

// targetNodes is the parameter node of a fault that can also hit all nodes.
type targetNodes struct {
	all  bool
	node fault.NodeChoice
}

func targetNodesParam(value, help string) fault.Param {
	node := fault.NodeParam("node", value, help)
	node.Range = "all, " + node.Range
	return node
}

func readTargetNodes(p *fault.Params) targetNodes {
	if p.Text("node") == "all" {
		return targetNodes{all: true}
	}
	return targetNodes{node: p.Node("node")}
}

func (v targetNodes) canBe(node int) bool { return v.all || v.node.CanBe(node) }

// choose returns at least one node, or an error.
func (v targetNodes) choose(t fault.Target) ([]int, error) {
	if !v.all {
		n, err := v.node.Select(t)
		return []int{n.Number}, err
	}
	if running := t.Running(); len(running) > 0 {
		return running, nil
	}
	return nil, fault.ErrNodeExited
}
