package custom

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"text/template/parse"

	"chaosctl/cluster"
)

// expansion collects the output of a template, and ends one that prints or loops too much.
type expansion struct {
	text  strings.Builder
	steps int
	built int // bytes that functions have returned

	random *rand.Rand // nil outside the operations of an application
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

// build bounds the result of a function, which a template may keep in a variable without printing it. The estimate of its size
// refuses a huge result before it is allocated.
func (e *expansion) build(estimate int, result func() string) (string, error) {
	if err := checkExpanded(estimate); err != nil {
		return "", err
	}
	text := result()
	if e.built += len(text); e.built > maxBuilt {
		return "", &cluster.LimitError{What: "the output of the template's functions", Limit: maxBuilt}
	}
	return text, checkExpanded(len(text))
}

// printedSize estimates the bytes that the operands of a format take. A format can repeat and pad each of them.
func printedSize(format string, operands []any) (size int) {
	meters, width := make([]any, len(operands)), 0
	for i, operand := range operands {
		if n, isInt := operand.(int); isInt {
			width = max(width, min(max(n, -n), maxExpanded))
		}
		meters[i] = meter{operand, &size}
	}
	dry := fmt.Sprintf(format, meters...)
	return size + width*(strings.Count(dry, "(BADWIDTH)")+strings.Count(dry, "(BADPREC)")) // a * takes no meter as its number
}

// meter adds the size of an operand to a sum, instead of printing it.
type meter struct {
	operand any
	sum     *int
}

// Format implements fmt.Formatter.
func (m meter) Format(state fmt.State, verb rune) {
	if *m.sum <= maxExpanded {
		*m.sum += len(fmt.Sprintf(fmt.FormatString(state, verb), m.operand))
	}
}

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
