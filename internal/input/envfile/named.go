package envfile

import (
	"path/filepath"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"chaosctl/internal/input/userpath"
	"chaosctl/internal/input/yamlfile"
	"chaosctl/internal/stdlib/each"
)

const key = "env_file"

// Path returns the file that a description in a folder means by a name.
func Path(folder, name string) string {
	if expanded, err := userpath.Expand(name); err == nil { // else no such file is found
		name = expanded
	}
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(folder, name)
}

// NamedIn returns the paths under each env_file of a description. It serves the engine, which has only the text.
func NamedIn(description, folder string) []string {
	if !strings.Contains(description, key) {
		return nil
	}
	root, err := yamlfile.Parse(description, "service")
	if err != nil || root == nil {
		return nil
	}
	f := &finder{anchors: map[string]ast.Node{}}
	ast.Walk(f, root)
	return each.Map(f.names, func(name string) string { return Path(folder, name) })
}

type finder struct {
	anchors map[string]ast.Node
	names   []string
}

// Visit implements ast.Visitor.
func (f *finder) Visit(node ast.Node) ast.Visitor {
	switch n := node.(type) {
	case *ast.AnchorNode:
		f.anchors[n.Name.GetToken().Value] = n.Value
	case *ast.MappingValueNode:
		if n.Key.GetToken().Value == key {
			f.add(n.Value)
		}
	}
	return f
}

func (f *finder) add(node ast.Node) {
	switch n := node.(type) {
	case *ast.StringNode:
		f.names = each.AppendNew(f.names, n.Value)
	case *ast.AnchorNode:
		f.add(n.Value)
	case *ast.AliasNode:
		name := n.Value.GetToken().Value
		target := f.anchors[name]
		delete(f.anchors, name) // its files are known now, and it may contain itself
		f.add(target)
	case *ast.SequenceNode:
		for _, element := range n.Values {
			f.add(element)
		}
	}
}
