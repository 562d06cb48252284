package fault

import (
	"cmp"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"chaosctl/internal/stdlib/wait"
)

// maxNodes is the highest number of nodes that a NodeSet can name.
const maxNodes = 63

// Words that stand for nodes that are chosen when the fault is injected.
const (
	primary  = "primary"  // the node that clients write to
	anyNode  = "any"      // a random node
	anyPeer  = "peer"     // a random node other than the primary
	minority = "minority" // the largest minority, of random nodes
	all      = "all"      // every node
)

// NodeChoice is one node: a number, or a word or a role that stands for a node that is chosen when the fault is injected.
type NodeChoice struct {
	name   string // of the word or role; empty for a number
	number int
	role   uint64 // its nodes, one bit each
	spared uint64 // the nodes that a word never stands for

	// isDefault is set if the parameter has its default, even a written one: a stored schedule spells out every parameter.
	isDefault bool
}

const nodeChoices = "any, peer, primary, or a node number"

// NodeParam declares a parameter for Params.Node.
func NodeParam(name, value, help string) Param {
	return Param{Name: name, Default: value, Range: nodeChoices, Help: help}
}

// Node reads a node number, or any, peer, primary or a role. Clusters without that node are refused.
func (p *Params) Node(name string) NodeChoice {
	text, words := p.Text(name), []string{anyNode, anyPeer, primary}
	param, _ := p.spec.param(name) // Text has reported a missing one
	choice := NodeChoice{name: text, role: p.members(text), spared: p.spared() | p.callers(), isDefault: text == param.Default}
	p.rejectSpared(name, choice.role)
	if number, ok := parseNode(text); ok {
		choice = NodeChoice{number: number}
		p.rejectSpared(name, 1<<number)
	} else if choice.role == 0 && !slices.Contains(words, text) {
		p.reject(name, "is not a node"+p.suggestRole(text, words...), nodeChoices)
	}
	p.canonical[name], p.nodes = choice.String(), append(p.nodes, nodeParam{name, nodeChoices, choice})
	return choice
}

// String prints the choice in the syntax of parameters.
func (c NodeChoice) String() string { return cmp.Or(c.name, strconv.Itoa(c.number)) }

// CanBe reports whether Select may return a node. A Preparer needs to prepare no others.
func (c NodeChoice) CanBe(node int) bool {
	if c.role != 0 {
		return c.role&(1<<node) != 0
	}
	if c.name != "" {
		return c.spared&(1<<node) == 0
	}
	return c.number == node
}

// inCluster returns the choice for a cluster of this size. The default peer stands for the only node, if there is no other.
func (c NodeChoice) inCluster(nodes int) NodeChoice {
	if c.isDefault && c.name == anyPeer && nodes-bits.OnesCount64(c.spared) == 1 {
		c.name = anyNode
	}
	return c
}

func (c NodeChoice) problem(nodes int) string {
	c = c.inCluster(nodes)
	if c.number < nodes && (c.name != anyPeer || nodes-bits.OnesCount64(c.spared) > 1) {
		return ""
	}
	if c.spared != 0 && c.name == anyPeer {
		return "selects no node, because all but the primary are external"
	}
	return fmt.Sprintf("is not in a cluster of %d", nodes)
}

// Select returns the node. A random one, also that of a role, is among those that still run.
func (c NodeChoice) Select(t Target) (Node, error) {
	c = c.inCluster(len(t.Nodes))
	nodes := []int{c.number}
	var err error
	switch {
	case c.role != 0:
		nodes, err = t.RandomNodes(1, numbers(^c.role)...)
	case c.name == primary:
		nodes[0] = t.Primary
	case c.name == anyPeer:
		nodes, err = t.RandomNodes(1, append(numbers(c.spared), t.Primary)...)
	case c.name == anyNode:
		nodes, err = t.RandomNodes(1, numbers(c.spared)...)
	}
	if err != nil {
		return Node{}, err
	}
	if nodes[0] < 0 || nodes[0] >= len(t.Nodes) {
		return Node{}, fmt.Errorf("node %d is not in a cluster of %d", nodes[0], len(t.Nodes))
	}
	return t.Node(nodes[0]), nil
}

// NodeSet is several nodes: numbers and roles, or a word that stands for nodes that are chosen when the fault is injected.
type NodeSet struct {
	text   string // as String prints it
	nodes  uint64 // one bit each; 0 for a word
	spared uint64 // the nodes that a word never stands for
}

const nodeSets = "all, any, minority, primary, or node numbers joined by +, such as 0 or 0+2"

// NodeSetParam declares a parameter for Params.NodeSet.
func NodeSetParam(name, value, help string) Param {
	return Param{Name: name, Default: value, Range: nodeSets, Help: help}
}

// NodeSet reads node numbers and roles joined by +, or all, any, minority or primary. Clusters without those nodes are refused.
func (p *Params) NodeSet(name string) NodeSet {
	set, problem := p.parseNodeSet(p.Text(name))
	if problem != "" {
		p.reject(name, problem, nodeSets)
	}
	if p.isFarEnd() {
		set.spared = 0
	} else {
		p.rejectSpared(name, set.nodes)
	}
	if set.nodes == 0 && set.text != all {
		set.spared |= p.callers()
	}
	p.canonical[name], p.nodes = set.String(), append(p.nodes, nodeParam{name, nodeSets, set})
	return set
}

func (p *Params) parseNodeSet(text string) (set NodeSet, problem string) {
	words := []string{all, anyNode, minority, primary}
	if slices.Contains(words, text) && p.members(text) == 0 {
		return NodeSet{text: text, spared: p.spared()}, ""
	}
	var names []string
	var numbered uint64
	for part := range strings.SplitSeq(text, "+") {
		nodes := p.members(part)
		if node, ok := parseNode(part); ok {
			nodes = 1 << node
			numbered |= nodes
		} else {
			names = append(names, part)
		}
		switch {
		case nodes == 0:
			return NodeSet{}, "is not a set of nodes" + p.suggestRole(part, words...)
		case set.nodes&nodes != 0:
			return NodeSet{}, "names a node twice"
		}
		set.nodes |= nodes
	}
	slices.Sort(names)
	for _, node := range numbers(numbered) {
		names = append(names, strconv.Itoa(node))
	}
	set.text = strings.Join(names, "+")
	return set, ""
}

// String prints the set in the syntax of parameters.
func (s NodeSet) String() string { return s.text }

// Size returns the number of nodes that the set selects in a cluster.
func (s NodeSet) Size(nodes int) int {
	if s.nodes != 0 {
		return bits.OnesCount64(s.nodes)
	}
	nodes -= bits.OnesCount64(s.spared)
	switch s.text {
	case primary, anyNode:
		return 1
	case majority:
		return nodes/2 + 1
	case minority:
		return (nodes - 1) / 2
	case all:
		return nodes
	}
	return 0
}

// Contains reports whether the set has all nodes of another one, whatever is chosen when the fault is injected.
func (s NodeSet) Contains(other NodeSet) bool {
	return s.text == all || s.text == primary && other == s || other.nodes != 0 && other.nodes&^s.nodes == 0
}

func (s NodeSet) problem(nodes int) string {
	switch {
	case bits.Len64(s.nodes) > nodes:
		return fmt.Sprintf("names a node that a cluster of %d does not have", nodes)
	case s.Size(nodes) == 0:
		return fmt.Sprintf("selects no node of a cluster of %d", nodes)
	}
	return ""
}

// Select returns the node numbers in ascending order. Random nodes still run, and are not among the excluded ones.
func (s NodeSet) Select(t Target, excluded ...int) ([]int, error) {
	switch {
	case s.text == all:
		return numbers((1<<len(t.Nodes) - 1) &^ s.spared), nil
	case s.text == primary && s.nodes == 0:
		return []int{t.Primary}, nil
	case s.nodes == 0 && s.text != "":
		nodes, err := t.RandomNodes(s.Size(len(t.Nodes)), slices.Concat(excluded, numbers(s.spared))...)
		slices.Sort(nodes)
		return nodes, err
	}
	return numbers(s.nodes), nil
}

// numbers returns the nodes whose bits are set.
func numbers(set uint64) []int {
	var nodes []int
	for node := range maxNodes {
		if set&(1<<node) != 0 {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// RandomNodes chooses among the nodes that still run, and that no conflicting fault holds. Only faults on links get external ones.
func (t Target) RandomNodes(count int, excluded ...int) ([]int, error) {
	if t.Rand == nil {
		return nil, errors.New("the target has no source of random choices")
	}
	excluded = slices.Concat(excluded, numbers(t.fault.spared))
	running := slices.DeleteFunc(t.Running(), func(node int) bool { return slices.Contains(excluded, node) })
	if len(running) < count {
		return nil, fmt.Errorf("choose %d of %d running nodes: %w", count, len(running), ErrNodeExited)
	}
	t.Rand.Shuffle(len(running), func(i, j int) { running[i], running[j] = running[j], running[i] })
	if t.Choose != nil {
		return t.Choose(running, count)
	}
	return running[:count], nil
}

// Running returns the numbers of the nodes that have not ended.
func (t Target) Running() []int {
	var running []int
	for node, process := range t.Nodes {
		if !wait.IsClosed(process.Exited()) {
			running = append(running, node)
		}
	}
	return running
}

func parseNode(text string) (int, bool) {
	node, err := strconv.ParseUint(text, 10, 8)
	return int(node), err == nil && node < maxNodes
}
