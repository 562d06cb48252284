package compose

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/tree"
	"go.yaml.in/yaml/v4"

	"chaosctl/internal/input/textfile"
)

const (
	maxFileSize = 1 << 20
	maxValues   = 100_000 // of a file, with aliases expanded
	maxAliases  = 5000    // compose-go compares each use of an anchor with all earlier ones
	maxDepth    = 100

	mergeKey = "<<"
)

const notCompose = "it is no Compose file: it needs the key services"

// file is a Compose file before compose-go merges it. The merged model has neither lines nor an order of services.
type file struct {
	name      string       // for messages
	documents []*yaml.Node // those that are not empty
	values    []value      // in their order, with aliases expanded
	aliases   int
}

// value is a node of a file under its key, such as services.web.ports.[].
type value struct {
	path      tree.Path
	key, node *yaml.Node
}

func (l *loader) readAll(dir string, names []string) (files []*file, err error) {
	files = make([]*file, len(names))
	for i, name := range names {
		if files[i], err = l.read(dir, name); err != nil {
			return nil, err
		}
	}
	return files, nil
}

func (l *loader) read(dir, name string) (*file, error) {
	if strings.Contains(name, "://") || strings.HasPrefix(name, "git@") {
		return nil, fmt.Errorf("%s: remote files are not supported: download it, and give its path", name)
	}
	path := resolvePath(dir, name)
	text, err := textfile.Read(path, maxFileSize)
	if err != nil {
		return nil, err
	}
	f := &file{name: l.relative(path)}
	if err := f.parse(text); err != nil {
		return nil, errorAt(f.name, err)
	}
	return f, l.countMerges(f, len(f.documents))
}

func (f *file) parse(text string) error {
	decoder := yaml.NewDecoder(strings.NewReader(text))
	for {
		var document yaml.Node
		err := decoder.Decode(&document)
		switch {
		case errors.Is(err, io.EOF) && f.documents == nil:
			return errors.New(notCompose)
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case len(document.Content) == 0 || document.Content[0].Tag == "!!null":
			continue
		case document.Content[0].Kind != yaml.MappingNode:
			return fmt.Errorf("line %d: %s", document.Content[0].Line, notCompose)
		}
		root := document.Content[0]
		f.documents = append(f.documents, root)
		if err := f.index("", root, root, 0); err != nil {
			return err
		}
	}
}

// index records a node and all below it. It enforces the limits, because compose-go expands some aliases without any.
func (f *file) index(path tree.Path, key, node *yaml.Node, depth int) error {
	switch {
	case len(f.values) > maxValues || f.aliases > maxAliases:
		return fmt.Errorf("when its aliases expand, it has more than %d values or %d uses of anchors", maxValues, maxAliases)
	case depth > maxDepth:
		return fmt.Errorf("line %d: it nests more than %d levels, or an anchor contains itself", key.Line, maxDepth)
	case node.Kind == yaml.AliasNode:
		f.aliases++
		node = node.Alias
	}
	f.values = append(f.values, value{path, key, node})
	if node.Kind == yaml.MappingNode {
		return f.indexEntries(path, node, depth)
	}
	if key.Value != mergeKey {
		path = path.Next(tree.PathMatchList)
	}
	for _, element := range node.Content {
		if err := f.index(path, element, element, depth+1); err != nil {
			return err
		}
	}
	return nil
}

func (f *file) indexEntries(path tree.Path, node *yaml.Node, depth int) error {
	lines := map[string]int{}
	for entry := range slices.Chunk(node.Content, 2) {
		key := entry[0]
		if first, isRepeated := lines[key.Value]; isRepeated {
			return fmt.Errorf("line %d: the key %.40q is already defined at line %d", key.Line, key.Value, first)
		}
		lines[key.Value] = key.Line
		own := path
		if key.Value != mergeKey {
			own = path.Next(key.Value)
		}
		if err := f.index(own, key, entry[1], depth+1); err != nil {
			return err
		}
	}
	return nil
}

// find returns the values at some patterns, such as services.*.image.
func (f *file) find(patterns ...tree.Path) (found []value) {
	for _, v := range f.values {
		if v.path != "" && slices.ContainsFunc(patterns, v.path.Matches) {
			found = append(found, v)
		}
	}
	return found
}

func (f *file) has(patterns ...tree.Path) bool { return f.find(patterns...) != nil }

func (f *file) place(v value) string {
	return fmt.Sprintf("%s:%d:%d", f.name, v.key.Line, v.key.Column)
}

// errorAt puts a library's error on one line, after its place.
func errorAt(place string, err error) error {
	return fmt.Errorf("%s: %s", place, strings.Join(strings.Fields(err.Error()), " "))
}
