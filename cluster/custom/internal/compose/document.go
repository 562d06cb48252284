package compose

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

const (
	resetTag    = "!reset"
	overrideTag = "!override"
	mergeKey    = "<<"

	maxKeyDepth = 6       // of the keys that have a place, or that a tag replaces
	maxKeys     = 500_000 // with aliases expanded
)

const notCompose = "it is no Compose file: it needs the key services"

// document is one YAML document of a Compose file.
type document struct {
	file     string // for messages
	model    mapping
	services []string          // in their order
	replaced [][]string        // the paths of keys with !reset or !override
	places   map[string]string // file, line and column by the path of a key
	keys     int
}

// parseDocuments returns the documents of a file that are not empty. There is at least one.
func parseDocuments(file, text string) ([]*document, error) {
	var all []*document
	decoder := yaml.NewDecoder(strings.NewReader(text))
	for {
		var node yaml.Node
		err := decoder.Decode(&node)
		switch {
		case errors.Is(err, io.EOF) && all == nil:
			return nil, errors.New(notCompose)
		case errors.Is(err, io.EOF):
			return all, nil
		case err != nil:
			return nil, err
		case len(node.Content) == 0 || node.Content[0].Tag == "!!null":
			continue
		case node.Content[0].Kind != yaml.MappingNode:
			return nil, fmt.Errorf("line %d: %s", node.Content[0].Line, notCompose)
		}
		d, err := newDocument(file, node.Content[0])
		if err != nil {
			return nil, err
		}
		all = append(all, d)
	}
}

// checkKind refuses the files of another tool as a whole, because each of their keys would be a mistake in a Compose file.
func checkKind(documents []*document) error {
	if len(documents) == 0 || slices.ContainsFunc(documents, (*document).mayBeCompose) {
		return nil
	}
	first := documents[0]
	hint := ""
	for _, key := range slices.Sorted(maps.Keys(first.model)) {
		switch {
		case key == "openapi" || key == "swagger":
			return fmt.Errorf("%s: it is no Compose file, but an OpenAPI document: start with chaosctl init --from http", first.file)
		case key == "apiVersion":
			return fmt.Errorf("%s: it is no Compose file, but a manifest of Kubernetes", first.file)
		case key == "services":
			hint = ", with an image or a build for each"
		case key != "servers" && suggestion(key, []string{"services"}) != "":
			hint = fmt.Sprintf(", and has %.40q", key)
		}
	}
	return fmt.Errorf("%s: %s%s", first.file, notCompose, hint)
}

// mayBeCompose also rejects the files of CI services and frameworks, which have services or include among keys of their own.
func (d *document) mayBeCompose() bool {
	for name := range section(d.model, "services") {
		if service := section(d.model, "services", name); service["image"] != nil || service["build"] != nil || service["extends"] != nil {
			return true
		}
	}
	included, _ := d.model["include"].([]any)
	for _, entry := range included {
		if keys, isLongForm := entry.(mapping); !isLongForm || keys["path"] != nil {
			return true
		}
	}
	isForeign := func(key string) bool { return !isAmong(key, topLevelKeys) && !isExtension(key) }
	return (d.has("services") || d.has("include")) && !slices.ContainsFunc(slices.Collect(maps.Keys(d.model)), isForeign)
}

func (d *document) has(key string) bool {
	_, exists := d.model[key]
	return exists
}

func newDocument(file string, root *yaml.Node) (*document, error) {
	d := &document{file: file, places: map[string]string{}}
	d.recordPlaces(nil, root)
	d.recordReplaced(nil, root, map[*yaml.Node]bool{})
	if d.keys > maxKeys {
		return nil, fmt.Errorf("its aliases expand to more than %d keys", maxKeys)
	}
	removeTags(root)
	err := root.Decode(&d.model)
	return d, err
}

func (d *document) recordPlaces(path []string, node *yaml.Node) {
	if node.Kind != yaml.MappingNode || len(path) == maxKeyDepth {
		return
	}
	for entry := range slices.Chunk(node.Content, 2) {
		key := entry[0]
		own := append(slices.Clone(path), key.Value)
		d.places[strings.Join(own, ".")] = fmt.Sprintf("%s:%d:%d", d.file, key.Line, key.Column)
		if slices.Equal(path, []string{"services"}) {
			d.services = append(d.services, key.Value)
		}
		d.recordPlaces(own, entry[1])
	}
}

// recordReplaced follows aliases, because a tag under an anchor applies wherever the anchor is used.
func (d *document) recordReplaced(path []string, node *yaml.Node, ancestors map[*yaml.Node]bool) {
	node = resolveAlias(node)
	d.keys++
	if len(path) > 0 && (node.Tag == resetTag || node.Tag == overrideTag) {
		d.replaced = append(d.replaced, path)
		return
	}
	if node.Kind != yaml.MappingNode || len(path) == maxKeyDepth || ancestors[node] || d.keys > maxKeys {
		return
	}
	ancestors[node] = true
	defer delete(ancestors, node)
	for entry := range slices.Chunk(node.Content, 2) {
		key := entry[0].Value
		value := resolveAlias(entry[1])
		switch {
		case key != mergeKey:
			d.recordReplaced(append(slices.Clone(path), key), value, ancestors)
		case value.Kind == yaml.SequenceNode:
			for _, merged := range value.Content {
				d.recordReplaced(path, merged, ancestors)
			}
		default:
			d.recordReplaced(path, value, ancestors)
		}
	}
}

// removeTags drops the values with !reset, and leaves plain YAML in which a date is a string.
func removeTags(node *yaml.Node) {
	if node.Tag == overrideTag {
		node.Tag = ""
	}
	if node.Kind == yaml.ScalarNode && node.ShortTag() == "!!timestamp" {
		node.Tag = "!!str"
	}
	entrySize := 1
	if node.Kind == yaml.MappingNode {
		entrySize = 2
	}
	var kept []*yaml.Node
	for entry := range slices.Chunk(node.Content, entrySize) {
		value := entry[entrySize-1]
		removeTags(value)
		if resolveAlias(value).Tag != resetTag {
			kept = append(kept, entry...)
		}
	}
	node.Content = kept
	inlineMergedLists(node)
}

// inlineMergedLists allows "<<: *list", which Compose accepts and the YAML library does not.
func inlineMergedLists(node *yaml.Node) {
	if node.Kind != yaml.MappingNode {
		return
	}
	for entry := range slices.Chunk(node.Content, 2) {
		list := entry[1].Alias
		if entry[0].Value != mergeKey || list == nil || list.Kind != yaml.SequenceNode {
			continue
		}
		entry[1] = &yaml.Node{Kind: yaml.SequenceNode}
		for _, element := range list.Content {
			// The library detects cycles only through aliases.
			entry[1].Content = append(entry[1].Content, &yaml.Node{Kind: yaml.AliasNode, Value: list.Anchor, Alias: resolveAlias(element)})
		}
	}
}

func resolveAlias(node *yaml.Node) *yaml.Node {
	if node.Kind == yaml.AliasNode {
		return node.Alias
	}
	return node
}

// clearReplaced deletes the keys that the document resets or overrides from an earlier model.
func (d *document) clearReplaced(model mapping) {
	for _, path := range d.replaced {
		last := len(path) - 1
		delete(section(model, path[:last]...), path[last])
	}
}
