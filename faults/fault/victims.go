package fault

import (
	"cmp"
	"slices"
	"strings"
)

const majority = "majority" // the smallest majority, of random nodes

// Nodes is one node, as in NodeChoice, or several, as in NodeSet. A role on its own stands for one of its nodes.
type Nodes struct {
	one NodeChoice
	set NodeSet
}

// NodesParam declares a parameter for Params.Nodes.
func NodesParam(name, value, help string) Param {
	return Param{Name: name, Default: value, Range: "any, peer, primary, minority, majority, all, or node numbers joined by +", Help: help}
}

// Nodes reads a parameter that names one node, a set of nodes, or "majority".
func (p *Params) Nodes(name string) Nodes {
	switch text := p.Text(name); {
	case text == majority && p.members(text) == 0:
		set := NodeSet{text: majority, spared: p.spared() | p.callers()}
		p.nodes = append(p.nodes, nodeParam{name, nodeSets, set})
		return Nodes{set: set}
	case text == all || text == minority || strings.Contains(text, "+"):
		return Nodes{set: p.NodeSet(name)}
	}
	return Nodes{one: p.Node(name)}
}

// String prints the nodes in the syntax of parameters.
func (n Nodes) String() string {
	if n.set.text != "" {
		return n.set.text
	}
	return n.one.String()
}

// CanBe reports whether Select may return a node.
func (n Nodes) CanBe(node int) bool {
	if n.set.text != "" {
		return cmp.Or(n.set.nodes, ^n.set.spared)&(1<<node) != 0
	}
	return n.one.CanBe(node)
}

// Select returns at least one node. Of several, it leaves out those that have ended.
func (n Nodes) Select(t Target) ([]int, error) {
	if n.set.text == "" {
		one, err := n.one.Select(t)
		return []int{one.Number}, err
	}
	nodes, err := n.set.Select(t)
	running := t.Running()
	if nodes = slices.DeleteFunc(nodes, func(node int) bool { return !slices.Contains(running, node) }); err == nil && len(nodes) == 0 {
		err = ErrNodeExited
	}
	return nodes, err
}

// Aim describes the nodes that a fault will hit, as far as its parameters say.
type Aim struct {
	Param string // that selects them; empty if there is none
	Among []int
	Count int // of those; the fault chooses them at random
}

// Aim returns the nodes of the first parameter that selects some. A fault without one may hit all, unless it must interrupt a write.
func (f Fault) Aim(nodes, primaryNode int) Aim {
	every := numbers((1<<nodes - 1) &^ f.spared)
	if len(f.nodes) == 0 {
		if f.Spec.Coverage.MidWrite {
			return Aim{Among: []int{primaryNode}, Count: 1}
		}
		return Aim{Among: every, Count: len(every)}
	}
	a := Aim{Param: f.nodes[0].name, Among: every, Count: 1}
	isRole := false // a service of a Compose file may be named primary or peer
	switch v := f.nodes[0].value.(type) {
	case NodeChoice:
		v = v.inCluster(nodes)
		isRole = v.role != 0
		a.Among = slices.DeleteFunc(every, func(node int) bool { return !v.CanBe(node) || !isRole && v.name == anyPeer && node == primaryNode })
	case NodeSet:
		if a.Count = v.Size(nodes); v.nodes != 0 {
			a.Among, isRole = numbers(v.nodes), true
		}
	}
	if f.values[a.Param] == primary && !isRole {
		a.Among = []int{primaryNode}
	}
	return a
}
