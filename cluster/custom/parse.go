package custom

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
)

// Parse reads a definition. The folder is that of the file. The error joins all mistakes.
func Parse(text, folder string) (*Definition, error) { return ParseWith(text, folder, Inputs{}) }

// ParseWith is Parse with the inputs of a Compose file.
func ParseWith(text, folder string, in Inputs) (*Definition, error) {
	d := &Definition{folder: folder, tlsFolder: folder, namesFolder: strings.Contains(text, ".Folder")}
	m, err := decodeFile(text, d, "the file describes no service: chaosctl init writes an example")
	if m == nil {
		return nil, err
	}
	if d.source = m.source; err == nil && loadCompose(d, m, in) { // otherwise a mistyped key would also be missing
		complete(d, m)
	}
	err = d.redact(m.err())
	return d, err
}

// decodeFile fills a struct from the text of a file. It returns no mistakes if the text is no YAML.
func decodeFile(text string, target any, ifEmpty string) (*mistakes, error) {
	root, err := parseYAML(text)
	if err != nil {
		return nil, err
	}
	if root == nil {
		return nil, errors.New("line 1, column 1: " + ifEmpty)
	}
	m := &mistakes{source: source{positions: map[string]position{"": {1, 1}}, blocks: map[string]int{}}}
	decoder := &decoder{mistakes: m, anchors: map[string]ast.Node{}, aliases: map[*ast.AliasNode]ast.Node{}}
	ast.Walk(decoder, root)
	if len(m.all) == 0 {
		decoder.decode("", root, reflect.ValueOf(target).Elem())
	}
	err = m.err()
	return m, err
}

// parseYAML returns the content of a file with one YAML document, or nil if it is empty.
func parseYAML(text string) (ast.Node, error) {
	if len(text) > MaxFileSize {
		return nil, fmt.Errorf("line 1, column 1: the file has more than the limit of %d bytes", MaxFileSize)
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
			return nil, fmt.Errorf("line %d, column 1: a file describes one service: remove this second document", document.Body.GetToken().Position.Line)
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

// keysOf returns the keys of a section.
func keysOf(section reflect.Type) (keys []string) {
	for _, field := range reflect.VisibleFields(section) {
		if key := field.Tag.Get("yaml"); key != "" {
			keys = append(keys, key)
		}
	}
	return keys
}
