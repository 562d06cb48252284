package expand

import (
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"text/template"
	"text/template/parse"

	"github.com/mattn/go-shellwords"
)

// ErrBlank is the error of a command without words.
var ErrBlank = errors.New("the command is blank")

// Words expands a command and splits it into words as a shell does, but what an action such as {{.Value}} prints stays in one word.
func Words(command string, v Variables) ([]string, error) {
	t, err := parseTemplate(command)
	if err != nil {
		return nil, err
	}
	printWith(t.Funcs(template.FuncMap{"conceal": conceal}).Root, "conceal")
	text, err := execute(t, v)
	if err != nil {
		return nil, err
	}
	parser := shellwords.NewParser()
	split, err := parser.Parse(text)
	switch {
	case err != nil:
		return nil, errors.New("a quote is not closed, or a parenthesis is not quoted")
	case parser.Position >= 0:
		return nil, fmt.Errorf("commands run without a shell: quote %q, or use sh -c '…'", reveal(string([]rune(text)[parser.Position:])))
	case len(split) == 0:
		return nil, ErrBlank
	}
	for i := range split {
		if isScript(split[:i]) {
			split[i] = revealInScript(split[i], v)
		} else {
			split[i] = reveal(split[i])
		}
	}
	return split, nil
}

// conceal encodes a value without characters that mean something in a command.
func conceal(value any) string {
	return "\x00" + hex.EncodeToString([]byte(fmt.Sprint(value))) + "\x00"
}

var concealedValue = regexp.MustCompile("\x00[0-9a-f]*\x00")

// reveal decodes the concealed values in a text.
func reveal(text string) string {
	return concealedValue.ReplaceAllStringFunc(text, func(concealed string) string {
		value, _ := hex.DecodeString(concealed[1 : len(concealed)-1]) // conceal has encoded it
		return string(value)
	})
}

// printWith has all actions of a template that print something pass it through a function.
func printWith(nodes *parse.ListNode, function string) {
	if nodes == nil {
		return
	}
	for _, node := range nodes.Nodes {
		if action, ok := node.(*parse.ActionNode); ok && len(action.Pipe.Decl) == 0 {
			call := &parse.CommandNode{NodeType: parse.NodeCommand, Args: []parse.Node{parse.NewIdentifier(function)}}
			action.Pipe.Cmds = append(action.Pipe.Cmds, call)
		} else if branch := branchOf(node); branch != nil {
			printWith(branch.List, function)
			printWith(branch.ElseList, function)
		}
	}
}
