package custom

import (
	"slices"
	"strings"
	"text/template/parse"

	"chaosctl/cluster"
)

// expansion collects the output of a template, and ends one that prints or loops too much.
type expansion struct {
	text  strings.Builder
	steps int
}

func (e *expansion) Write(text []byte) (int, error) {
	if e.steps++; e.steps > maxSteps {
		return 0, &cluster.LimitError{What: "the template", Limit: maxSteps, Unit: "steps"}
	}
	if err := checkExpanded(e.text.Len() + len(text)); err != nil {
		return 0, err
	}
	return e.text.Write(text)
}

func checkExpanded(size int) error {
	if size > maxExpanded {
		return &cluster.LimitError{What: "the expanded template", Limit: maxExpanded}
	}
	return nil
}

// limited bounds a text that a function has joined. A template may keep it in a variable, where expansion does not see it.
func limited(text string) (string, error) { return text, checkExpanded(len(text)) }

// markSteps puts an empty text before each block, so that a loop without output also reaches expansion.Write.
func markSteps(block *parse.ListNode) {
	if block == nil {
		return
	}
	for _, node := range block.Nodes {
		if branch := branchOf(node); branch != nil {
			markSteps(branch.List)
			markSteps(branch.ElseList)
		}
	}
	block.Nodes = slices.Insert(block.Nodes, 0, parse.Node(&parse.TextNode{NodeType: parse.NodeText}))
}

// branchOf returns the blocks of an if, range or with, or else nil.
func branchOf(node parse.Node) *parse.BranchNode {
	switch node := node.(type) {
	case *parse.IfNode:
		return &node.BranchNode
	case *parse.RangeNode:
		return &node.BranchNode
	case *parse.WithNode:
		return &node.BranchNode
	}
	return nil
}
