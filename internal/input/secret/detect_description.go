package secret

import (
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
)

// maxParseCost bounds tokens times bytes, because the parser copies the path of each key.
const maxParseCost = 1 << 28

// addDescription takes a description or a fault file. One that it cannot read counts as a credential.
func (d *detector) addDescription(at place, text string) {
	tokens := lexer.Tokenize(strings.ReplaceAll(text, "\r\n", "\n"))
	var file *ast.File
	if len(tokens)*len(text) <= maxParseCost {
		file, _ = parser.Parse(tokens, 0) // the file is nil after an error
	}
	if file == nil {
		d.add(at, text)
		return
	}
	w := descriptionWalker{d, at.text, map[string]ast.Node{}, map[aliasUse]bool{}}
	for _, document := range file.Docs {
		w.walk(document.Body, "", "")
	}
	at.key = "comment"
	for line := range strings.Lines(text) {
		_, comment, _ := strings.Cut(line, "#")
		d.addText(at, comment)
	}
}

type descriptionWalker struct {
	*detector
	text    int // as in place
	anchors map[string]ast.Node
	seen    map[aliasUse]bool // so that aliases of aliases take no exponential time
}

type aliasUse struct {
	target      ast.Node
	parent, key string
}

// walk visits the value of a key, given the key above it.
func (w descriptionWalker) walk(node ast.Node, parent, key string) {
	isVar := parent == "vars" || parent == "params"
	switch n := node.(type) {
	case *ast.AnchorNode:
		w.walk(n.Value, parent, key)
		w.anchors[n.Name.GetToken().Value] = n.Value
	case *ast.AliasNode:
		if use := (aliasUse{w.anchors[n.Value.GetToken().Value], parent, key}); !w.seen[use] {
			w.seen[use] = true
			w.walk(use.target, parent, key)
		}
	case *ast.TagNode:
		w.walk(n.Value, parent, key)
	case *ast.LiteralNode:
		w.walk(n.Value, parent, key)
	case *ast.SequenceNode:
		for _, element := range n.Values {
			w.walk(element, parent, key)
		}
	case *ast.MappingNode:
		for _, entry := range n.Values {
			switch name := entry.Key.GetToken().Value; {
			case entry.Key.IsMergeKey(), isVar && name == "default":
				w.walk(entry.Value, parent, key)
			case isVar && name == "values":
				w.choices[key] = true
			case !isVar:
				w.walk(entry.Value, key, name)
			}
		}
	case *ast.NullNode, *ast.BoolNode:
	case ast.ScalarNode:
		text := n.GetToken().Value
		at := place{text: w.text, key: key, before: key + ":"}
		w.addText(at, text)
		switch {
		case isVar:
			w.varValues[key] = append(w.varValues[key], finding{at, text})
		case parent == "files" && (isCredentialName(key) || strings.HasSuffix(key, ".env")):
			for _, value := range InPrivateFile(templateAction.ReplaceAllString(text, "0")) {
				w.add(at.after(text[:max(strings.Index(text, value), 0)]), value)
			}
		case parent == "headers":
			w.addHeader(at, key, text)
		case parent == "env", parent == "settings", parent == "values":
			w.addTemplate(at, text, strengthOf(key))
		}
	}
}
