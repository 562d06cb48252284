package expand

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"text/template/parse"

	"chaosctl/cluster"
)

// Limits of a template.
const (
	maxSize  = 4 << 20   // bytes of its output
	maxBuilt = 128 << 20 // bytes that all function calls return
	maxSteps = 1 << 20   // each text, value and round of a loop
)

// expansion collects the output of a template, and ends one that prints or loops too much.
type expansion struct {
	text  strings.Builder
	steps int
	built int // bytes that functions have returned

	random  *rand.Rand // nil outside the operations of an application
	choices *rand.Rand // of Variables.Choices; may be nil

	structures map[string][]byte // see Variables
	quotes     jsonQuotes
}

func (e *expansion) Write(text []byte) (int, error) {
	e.steps++
	if e.steps > maxSteps {
		return 0, &cluster.LimitError{What: "the template", Limit: maxSteps, Unit: "steps"}
	}
	if err := checkExpanded(e.text.Len() + len(text)); err != nil {
		return 0, err
	}
	if len(e.structures) == 0 {
		return e.text.Write(text)
	}
	printed := text
	if structure, isSaved := e.structures[string(text)]; isSaved && !e.quotes.isOpen {
		printed = structure
	}
	e.quotes.scan(printed)
	e.text.Write(printed)
	return len(text), nil
}

// jsonQuotes tracks whether a JSON text ends inside a string.
type jsonQuotes struct{ isOpen, isEscaped bool }

func (q *jsonQuotes) scan(text []byte) {
	for _, c := range text {
		switch {
		case q.isEscaped:
			q.isEscaped = false
		case c == '\\':
			q.isEscaped = true
		case c == '"':
			q.isOpen = !q.isOpen
		}
	}
}

func checkExpanded(size int) error {
	if size > maxSize {
		return &cluster.LimitError{What: "the expanded template", Limit: maxSize}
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
	e.built += len(text)
	if e.built > maxBuilt {
		return "", &cluster.LimitError{What: "the output of the template's functions", Limit: maxBuilt}
	}
	return text, checkExpanded(len(text))
}

// printedSize estimates the bytes that the operands of a format take. A format can repeat and pad each of them.
func printedSize(format string, operands []any) (size int) {
	meters := make([]any, len(operands))
	width := 0
	for i, operand := range operands {
		if n, isInt := operand.(int); isInt {
			width = max(width, min(max(n, -n), maxSize))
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
	if *m.sum <= maxSize {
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
