package disk

import "chaosctl/faults/fault"

// victims is the parameter node of a fault that can also hit all nodes.
type victims struct {
	all  bool
	node fault.NodeChoice
}

func victimsParam(value, help string) fault.Param {
	node := fault.NodeParam("node", value, help)
	node.Range = "all, " + node.Range
	return node
}

func readVictims(p *fault.Params) victims {
	if p.Text("node") == "all" {
		return victims{all: true}
	}
	return victims{node: p.Node("node")}
}

func (v victims) canBe(node int) bool { return v.all || v.node.CanBe(node) }

// choose returns at least one node, or an error.
func (v victims) choose(t fault.Target) ([]int, error) {
	if !v.all {
		n, err := v.node.Select(t)
		return []int{n.Number}, err
	}
	if running := t.Running(); len(running) > 0 {
		return running, nil
	}
	return nil, fault.ErrNodeExited
}
