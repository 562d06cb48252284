package describe

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"

	"chaosctl/describe/internal/suggest"
)

// decoder fills a definition. Unlike the YAML package, it keeps texts such as 0644 and 1.10 as they are written, and explains mistakes
// without the types of Go.
type decoder struct {
	*mistakes
	anchors  map[string]ast.Node
	aliases  map[*ast.AliasNode]ast.Node // an alias means the last anchor before it, so that there are no cycles
	expanded int                         // bytes so far, with aliases replaced
}

// shortForm is a section for which a text alone may stand.
type shortForm interface{ setText(string) }

// nameList is a list for which one name alone may stand.
type nameList []string

// Visit implements ast.Visitor. It collects the anchors, which come before their aliases.
func (d *decoder) Visit(node ast.Node) ast.Visitor {
	switch n := node.(type) {
	case *ast.AnchorNode:
		ast.Walk(d, n.Value) // before the anchor is known, so that it cannot contain itself
		d.anchors[n.Name.GetToken().Value] = n.Value
		return nil
	case *ast.AliasNode:
		name := n.Value.GetToken().Value
		if d.aliases[n] = d.anchors[name]; d.aliases[n] == nil {
			at := n.GetToken().Position
			d.addAt(position{at.Line, at.Column}, "", "unknown alias *%s: put a string that begins with * in quotes", name)
		}
	}
	return d
}

// resolve returns the node that an anchor, a tag or an alias stands for.
func (d *decoder) resolve(node ast.Node) ast.Node {
	switch n := node.(type) {
	case *ast.AnchorNode:
		return d.resolve(n.Value)
	case *ast.TagNode:
		return d.resolve(n.Value)
	case *ast.AliasNode:
		return d.resolve(d.aliases[n])
	}
	return node
}

// count adds a key or value to the size of the file with its aliases replaced. It reports whether that is within the limit.
func (d *decoder) count(path string, node ast.Node) bool {
	const overhead = 32 // so that empty values count too
	if d.expanded > maxExpanded {
		return false
	}
	text, _ := scalar(d.resolve(node))
	if d.expanded += overhead + len(text); d.expanded > maxExpanded {
		d.add(path, "aliases expand the file beyond the limit of %d MiB", maxExpanded>>20)
	}
	return d.expanded <= maxExpanded
}

// decode sets a part of the definition to the value of a key.
func (d *decoder) decode(path string, node ast.Node, target reflect.Value) {
	node = d.resolve(node)
	if list, isKnown := target.Addr().Interface().(*knownList); isKnown {
		*list = decodeKnown(d, path, node)
		return
	}
	if node.Type() == ast.NullType {
		d.add(path, "it has no value: give it one, or remove the key")
		return
	}
	if target.Kind() == reflect.Pointer {
		target.Set(reflect.New(target.Type().Elem()))
		target = target.Elem()
	}
	text, isScalar := scalar(node)
	switch value := target.Addr().Interface().(type) {
	case *string:
		if !isScalar {
			d.add(path, "it must be one string, not %s: put it in quotes", describe(node))
		}
		*value = text
	case *int:
		number, err := strconv.Atoi(text)
		if node.Type() != ast.IntegerType || err != nil || strconv.Itoa(number) != text {
			d.add(path, "%s must be a whole number without quotes", describe(node))
		}
		*value = number
	case *bool:
		*value = strings.EqualFold(text, "true")
		if node.Type() != ast.BoolType {
			d.add(path, "%s must be true or false", describe(node))
		}
	case *time.Duration:
		duration, err := time.ParseDuration(text)
		if node.Type() != ast.StringType || err != nil {
			d.add(path, "%s must be a duration, such as 30s or 1m30s", describe(node))
		}
		*value = duration
	case *[]string:
		*value = d.list(path, node)
	case *nameList:
		*value = nameList{text}
		if !isScalar {
			*value = d.list(path, node)
		}
	case *map[string]string:
		*value = d.texts(path, node)
	case *float64:
		number, err := strconv.ParseFloat(text, 64)
		if node.Type() != ast.IntegerType && node.Type() != ast.FloatType || err != nil {
			d.add(path, "%s must be a number without quotes", describe(node))
		}
		*value = number
	case *allOrNothing:
		d.allOrNothing(path, node, value)
	case *Guarantees:
		d.guarantees(path, node, value)
	case *[]Operation:
		*value = d.steps(path, node)
	case *stepList:
		*value = d.stepList(path, node)
	case *[]attachedNode:
		*value = d.attachedNodes(path, node)
	case shortForm:
		if o, isOperation := value.(*appOperation); isOperation && node.Type() == ast.SequenceType {
			o.Steps = d.stepList(path+".steps", node)
			return
		}
		if w, isWrite := value.(*writeOperation); isWrite && node.Type() == ast.SequenceType {
			w.steps = d.stepList(path, node)
			return
		}
		if isScalar {
			value.setText(text)
			d.blocks[path+".command"], d.blocks[path+".request"] = d.blocks[path], d.blocks[path]
			return
		}
		d.section(path, node, target)
	default:
		if target.Kind() == reflect.Map {
			d.named(path, node, target)
			return
		}
		d.section(path, node, target)
	}
}

// named sets a map whose keys the user chooses.
func (d *decoder) named(path string, node ast.Node, target reflect.Value) {
	target.Set(reflect.MakeMap(target.Type()))
	d.entries(path, node, "names as keys", func(path, key string, value ast.Node) {
		element := reflect.New(target.Type().Elem()).Elem()
		d.decode(path, value, element)
		target.SetMapIndex(reflect.ValueOf(key), element)
	})
}

// steps returns one step, or a list of them.
func (d *decoder) steps(path string, node ast.Node) []Operation {
	elements := []ast.Node{node}
	if sequence, isSequence := node.(*ast.SequenceNode); isSequence {
		elements = sequence.Values
	}
	all := make([]Operation, len(elements))
	for i, element := range elements {
		name := stepName(path, i, all)
		if name != path {
			at := element.GetToken().Position
			d.positions[name] = position{at.Line, at.Column}
		}
		if d.count(name, element) {
			d.decode(name, element, reflect.ValueOf(&all[i]).Elem())
		}
	}
	return all
}

// attachedNodes returns a list of nodes. Their paths have their numbers.
func (d *decoder) attachedNodes(path string, node ast.Node) []attachedNode {
	sequence, isSequence := node.(*ast.SequenceNode)
	if !isSequence {
		d.add(path, "it must be a list, such as [{address: 10.0.0.1:2379}], not %s", describe(node))
		return nil
	}
	all := make([]attachedNode, len(sequence.Values))
	for i, element := range sequence.Values {
		at := element.GetToken().Position
		if d.positions[attachedPath(i)] = (position{at.Line, at.Column}); d.count(attachedPath(i), element) {
			d.decode(attachedPath(i), element, reflect.ValueOf(&all[i]).Elem())
		}
	}
	return all
}

// section sets the fields of a part of the definition that has keys of its own.
func (d *decoder) section(path string, node ast.Node, target reflect.Value) {
	fields := map[string]reflect.Value{}
	var keys []string
	for _, field := range reflect.VisibleFields(target.Type()) {
		if key := field.Tag.Get("yaml"); key != "" {
			fields[key] = target.FieldByIndex(field.Index)
			keys = append(keys, key)
		}
	}
	d.entries(path, node, "keys such as "+strings.Join(keys[:min(2, len(keys))], " and "), func(path, key string, value ast.Node) {
		if n, isNode := target.Addr().Interface().(nodeSection); isNode && key == "port" && d.portWord(path, value, n.section()) {
			return
		}
		if field, exists := fields[key]; exists {
			d.decode(path, value, field)
			return
		}
		hint := suggest.Nearest(keys, key)
		if node, exists := fields["node"]; exists && node.Kind() == reflect.Struct && slices.Contains(keysOf(node.Type()), key) {
			hint = "indent it under node"
		}
		if _, isRequest := fields["request"]; isRequest && key == "retries" {
			hint = "only a whole operation under operations has it; checked changes such as write are sent once"
		}
		if path == "write.steps" {
			hint = "put the list of steps directly under write"
		}
		d.addAt(d.position(path), "", "unknown key %q: %s", key, hint)
	})
}

// texts returns texts by their names. A missing value is an empty text.
func (d *decoder) texts(path string, node ast.Node) map[string]string {
	all := map[string]string{}
	d.entries(path, node, "names with strings, such as {NAME: value}", func(path, key string, value ast.Node) {
		text, isScalar := scalar(d.resolve(value))
		if !isScalar {
			d.add(path, "it must be one string, not %s: put it in quotes", describe(d.resolve(value)))
		}
		all[key] = text
	})
	return all
}

func (d *decoder) list(path string, node ast.Node) []string {
	sequence, isSequence := node.(*ast.SequenceNode)
	if !isSequence {
		example := "[200, some words]"
		if strings.HasPrefix(path, "log.") || strings.HasPrefix(path, "compose.") || strings.HasSuffix(path, ".values") || strings.HasSuffix(path, ".depends_on") || strings.HasSuffix(path, ".args") || strings.HasSuffix(path, ".faults") {
			example = "[one, another]"
		}
		d.add(path, "it must be a list, such as %s, not %s", example, describe(node))
		return nil
	}
	all := []string{} // unlike nil, an empty list replaces the default
	for _, element := range sequence.Values {
		if !d.count(path, element) {
			break
		}
		text, isScalar := scalar(d.resolve(element))
		if !isScalar || element.Type() == ast.NullType {
			d.add(path, "%s in the list must be a code such as 200, or words in quotes", describe(d.resolve(element)))
		}
		all = append(all, text)
	}
	return all
}

// entries calls a function with the path, the key and the value of each entry of a mapping, after those that it merges with <<.
func (d *decoder) entries(path string, node ast.Node, want string, each func(path, key string, value ast.Node)) {
	mapping, isMapping := node.(*ast.MappingNode)
	if !isMapping {
		d.add(path, "it must have %s, not be %s", want, describe(node))
		return
	}
	for _, entry := range mapping.Values {
		if entry.Key.IsMergeKey() && d.count(path, entry.Value) {
			d.entries(path, d.resolve(entry.Value), want, each)
		}
	}
	for _, entry := range mapping.Values {
		if entry.Key.IsMergeKey() {
			continue
		}
		var keyNode ast.Node = entry.Key
		if explicit, ok := keyNode.(*ast.MappingKeyNode); ok {
			keyNode = explicit.Value
		}
		if !d.count(path, keyNode) || !d.count(path, entry.Value) {
			return
		}
		key, _ := scalar(d.resolve(keyNode))
		entryPath := strings.TrimPrefix(path+"."+key, ".")
		at := keyNode.GetToken().Position
		d.positions[entryPath] = position{at.Line, at.Column}
		if block, ok := d.resolve(entry.Value).(*ast.LiteralNode); ok && strings.HasPrefix(block.Start.Value, "|") {
			d.blocks[entryPath] = block.Start.Position.Line
		}
		each(entryPath, key, entry.Value)
	}
}

// scalar returns a text, number, boolean or null as it is written. A missing value is an empty text.
func scalar(node ast.Node) (text string, ok bool) {
	switch n := node.(type) {
	case *ast.StringNode:
		return n.Value, true
	case *ast.LiteralNode:
		return n.Value.Value, true
	case ast.ScalarNode:
		if n.GetToken().Type == token.ImplicitNullType {
			return "", true
		}
		return n.GetToken().Value, true
	}
	return "", false
}

// describe names a value in an error.
func describe(node ast.Node) string {
	switch node.(type) {
	case *ast.SequenceNode:
		return "a list"
	case *ast.MappingNode:
		return "a mapping with keys"
	}
	text, _ := scalar(node)
	if node.Type() == ast.StringType {
		return strconv.Quote(text)
	}
	return fmt.Sprintf("%.100s", text)
}
