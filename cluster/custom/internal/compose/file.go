package compose

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/interpolation"
	"github.com/compose-spec/compose-go/v2/override"
	"github.com/compose-spec/compose-go/v2/paths"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/transform"
	"github.com/compose-spec/compose-go/v2/tree"
	"go.yaml.in/yaml/v4"

	"chaosctl/internal/input/textfile"
)

const (
	maxFileSize = 1 << 20
	maxServices = 200
	maxReads    = 200 // by include and extends; it also ends their cycles
)

// file is one Compose file in the long syntax, with absolute paths.
type file struct {
	path, dir string
	model     mapping
	services  []string   // in their order
	replaced  [][]string // the paths of keys with !reset or !override
	places    map[string]string
}

// merge returns a model with a file applied to it. The paths in the file are relative to dir.
func (l *loader) merge(model mapping, path, dir string) (mapping, error) {
	f, err := l.read(path, dir)
	if err != nil {
		return nil, err
	}
	maps.Copy(l.places, f.places)
	includes, _ := f.model["include"].([]any)
	for _, entry := range includes {
		keys, _ := entry.(mapping)
		other, isText := keys["path"].(string)
		if !isText || len(keys) > 1 {
			return nil, fmt.Errorf("%s: include: only the path of one file is supported", f.places["include"])
		}
		other = inFolder(dir, other)
		if model, err = l.merge(model, other, filepath.Dir(other)); err != nil {
			return nil, err
		}
	}
	l.order = append(l.order, f.services...)
	services := section(f.model, "services")
	for _, name := range slices.Sorted(maps.Keys(services)) {
		if services[name], err = l.extend(f, name); err != nil {
			return nil, err
		}
	}
	f.clearReplaced(model)
	return override.Merge(model, f.model)
}

func (f *file) clearReplaced(model mapping) {
	for _, path := range f.replaced {
		delete(section(model, path[:len(path)-1]...), path[len(path)-1])
	}
}

// extend returns a service with the keys of the one that it extends.
func (l *loader) extend(f *file, name string) (mapping, error) {
	service := section(f.model, "services", name)
	if service == nil {
		return nil, fmt.Errorf("%s: services.%s: it must exist, with keys such as image", l.relative(f.path), name)
	}
	extends := section(service, "extends")
	if delete(service, "extends"); extends == nil {
		return service, nil
	}
	path, dir := f.path, f.dir
	if other, isGiven := extends["file"].(string); isGiven {
		path, dir = other, filepath.Dir(other)
	}
	source, err := l.read(path, dir) // again, because merging changes the base
	if err != nil {
		return nil, err
	}
	base, err := l.extend(source, fmt.Sprint(extends["service"]))
	if err != nil {
		return nil, err
	}
	f.clearReplaced(mapping{"services": mapping{name: base}})
	return override.ExtendService(base, service)
}

func (l *loader) read(path, dir string) (*file, error) {
	if l.reads++; l.reads > maxReads {
		return nil, fmt.Errorf("%s: include and extends form a cycle, or are used more than %d times", l.relative(path), maxReads)
	}
	text, err := textfile.Read(path, maxFileSize)
	if err != nil {
		return nil, err
	}
	f := &file{path: path, dir: dir, places: map[string]string{}}
	if err := l.parse(f, text); err != nil {
		return nil, fmt.Errorf("%s: %s", l.relative(path), strings.Join(strings.Fields(err.Error()), " "))
	}
	return f, nil
}

func (l *loader) parse(f *file, text string) (err error) {
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(text), &document); err != nil {
		return err
	}
	if len(document.Content) == 0 || document.Content[0].Kind != yaml.MappingNode {
		return errors.New("it is no Compose file: it needs the key services")
	}
	f.scan(l.relative(f.path), nil, document.Content[0])
	if err := document.Decode(&f.model); err != nil {
		return err
	}
	if name, isGiven := f.model["name"].(string); isGiven && f.dir == l.dir {
		l.name, _ = l.substitute(name, l.lookup) // the next step reports a mistake
	}
	number := func(text string) (any, error) { return strconv.Atoi(text) }
	f.model, err = interpolation.Interpolate(f.model, interpolation.Options{
		LookupValue: l.lookup, Substitute: l.substitute,
		TypeCastMapping: map[tree.Path]interpolation.Cast{"services.*.ulimits.*": number, "services.*.ulimits.*.*": number},
	})
	if err == nil {
		f.model, err = transform.Canonical(f.model, false)
	}
	if err != nil {
		return err
	}
	return paths.ResolveRelativePaths(f.model, f.dir, nil)
}

// substitute notes the variables without a value, which compose-go would log.
func (l *loader) substitute(text string, lookup template.Mapping) (string, error) {
	return template.SubstituteWithOptions(text, func(name string) (string, bool) {
		value, isSet := lookup(name)
		if !isSet && (strings.Contains(text, "${"+name+"}") || strings.Contains(text, "$"+name)) {
			l.notef("the variable %s is not set, so it is empty: give it with --set, the environment or .env", name)
		}
		return value, isSet
	}, template.WithoutLogging)
}

// scan records the places and the order of keys, and takes out the tags of Compose.
func (f *file) scan(name string, path []string, node *yaml.Node) {
	const maxDepth = 6
	if node.Kind != yaml.MappingNode || len(path) == maxDepth {
		return
	}
	var kept []*yaml.Node
	for entry := range slices.Chunk(node.Content, 2) {
		key, value, own := entry[0], entry[1], append(slices.Clone(path), entry[0].Value)
		f.places[strings.Join(own, ".")] = fmt.Sprintf("%s:%d:%d", name, key.Line, key.Column)
		if len(path) == 1 && path[0] == "services" {
			f.services = append(f.services, key.Value)
		}
		switch value.Tag {
		case "!reset":
			f.replaced = append(f.replaced, own)
			continue
		case "!override":
			f.replaced, value.Tag = append(f.replaced, own), ""
		case "!!timestamp":
			value.Tag = "!!str"
		}
		f.scan(name, own, value)
		kept = append(kept, entry...)
	}
	node.Content = kept
}
