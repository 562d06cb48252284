// Package yamlfile parses the YAML files of users within limits. Each error has a line and a column.
package yamlfile

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
)

// Parse returns the content of a file with one YAML document, or nil if it is empty. The subject is a noun such as "service".
func Parse(text, subject string) (ast.Node, error) {
	if len(text) > MaxSize {
		return nil, fmt.Errorf("line 1, column 1: the file has more than the limit of %d bytes", MaxSize)
	}
	tokens := lexer.Tokenize(strings.ReplaceAll(strings.TrimPrefix(text, "\ufeff"), "\r\n", "\n"))
	if err := checkShape(tokens); err != nil {
		return nil, err
	}
	file, err := parser.Parse(tokens, 0)
	if before, _, found := strings.Cut(text, "\u00a0"); err != nil && found { // text from a web page
		return nil, fmt.Errorf("%w; line %d has a no-break space, which is no space in YAML", explainSyntax(err), 1+strings.Count(before, "\n"))
	} else if err != nil {
		return nil, explainSyntax(err)
	}
	var root ast.Node
	for _, document := range file.Docs {
		switch {
		case document.Body == nil || document.Body.Type() == ast.DirectiveType:
		case root != nil:
			return nil, fmt.Errorf("line %d, column 1: a file describes one %s: remove this second document", document.Body.GetToken().Position.Line, subject)
		default:
			root = document.Body
		}
	}
	return root, nil
}

// explainSyntax returns a syntax error with its position and, if it has a usual reason, what to do.
func explainSyntax(err error) error {
	var syntax yaml.Error
	if !errors.As(err, &syntax) {
		return err
	}
	message := syntax.GetMessage()
	for _, usual := range []struct{ message, remedy string }{
		{`'\t'`, "indent with spaces, not with tabs"},
		{"flow map content", "put a string that begins with { in quotes"},
		{"reserved character", "put the string in quotes"},
		{"is not allowed in this context", `indent the keys of a section equally, and put a string with ": " in quotes`},
		{"unexpected key name", "a key ends with a colon and a space"},
		{"non-map value", "a key ends with a colon and a space"},
	} {
		if strings.Contains(strings.ReplaceAll(message, "\t", `\t`), usual.message) {
			message = usual.remedy + " (" + message + ")"
			break
		}
	}
	if m := regexp.MustCompile(`mapping key (".*") already defined at \[(\d+):`).FindStringSubmatch(message); m != nil {
		message = fmt.Sprintf("the key %s is already in line %s: remove one of them", m[1], m[2])
	}
	if token := syntax.GetToken(); token != nil {
		return fmt.Errorf("line %d, column %d: %s", token.Position.Line, token.Position.Column, message)
	}
	return errors.New(message)
}
