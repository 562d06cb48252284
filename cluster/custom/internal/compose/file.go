package compose

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/override"
	"github.com/compose-spec/compose-go/v2/paths"
	"github.com/compose-spec/compose-go/v2/transform"

	"chaosctl/internal/input/textfile"
)

const (
	maxFileSize = 1 << 20
	maxServices = 200
	maxMerges   = 200 // of documents and of extended services; it also ends the cycles of include and extends
)

// merger turns files into one model. It runs the stages of compose-go in the order of that library's package loader, whose
// initialization would slow every start of a container. TestAgreesWithComposeGo compares the two.
type merger struct {
	relative func(path string) string // for messages
	places   map[string]string        // file, line and column by the path of a key
	order    []string                 // of the services
	merges   int
}

// read returns the documents of files, in their order.
func (m *merger) read(dir string, files ...string) ([]*document, error) {
	var all []*document
	for _, file := range files {
		if strings.Contains(file, "://") || strings.HasPrefix(file, "git@") {
			return nil, fmt.Errorf("%s: remote files are not supported: download it, and give its path", file)
		}
		path := inFolder(dir, paths.ExpandUser(file))
		text, err := textfile.Read(path, maxFileSize)
		if err != nil {
			return nil, err
		}
		name := m.relative(path)
		documents, err := parseDocuments(name, text)
		if err != nil {
			return nil, errorAt(name, err)
		}
		if err := m.count(name, len(documents)); err != nil {
			return nil, err
		}
		all = append(all, documents...)
	}
	return all, nil
}

func (m *merger) count(file string, merges int) error {
	m.merges += merges
	if m.merges > maxMerges {
		return fmt.Errorf("%s: include and extends form a cycle, or they and YAML documents are used more than %d times", file, maxMerges)
	}
	return nil
}

// merge returns the model of the main project or of an included one, in the long syntax and with absolute paths.
func (m *merger) merge(documents []*document, s scope) (mapping, error) {
	model := mapping{}
	for _, d := range documents {
		if err := m.expand(d, s); err != nil {
			return nil, err
		}
		var err error
		model, err = overlay(model, d, s.dir)
		if err != nil {
			return nil, err
		}
	}
	model, err := transform.SetDefaultValues(model)
	if err != nil {
		return nil, errorAt(documents[0].file, err)
	}
	return model, paths.ResolveRelativePaths(model, s.dir, nil) // the default context of a build is relative
}

// expand resolves the variables, include and extends of a document.
func (m *merger) expand(d *document, s scope) error {
	if err := s.interpolate(d); err != nil {
		return err
	}
	if err := m.include(d, s); err != nil {
		return err
	}
	maps.Copy(m.places, d.places)
	m.order = append(m.order, d.services...)
	for _, name := range slices.Sorted(maps.Keys(section(d.model, "services"))) {
		if err := m.extend(d, name, s); err != nil {
			return err
		}
	}
	return nil
}

// overlay applies a document to a model. The long syntax comes second, because its defaults must not override earlier values.
func overlay(model mapping, d *document, dir string) (mapping, error) {
	d.clearReplaced(model)
	model, err := override.Merge(model, d.model)
	if err == nil {
		model, err = transform.Canonical(model, false)
	}
	if err == nil {
		err = paths.ResolveRelativePaths(model, dir, nil)
	}
	if err == nil {
		model, err = override.EnforceUnicity(model)
	}
	return model, errorAt(d.file, err)
}

// extend gives a service the keys of the one that it extends.
func (m *merger) extend(d *document, name string, s scope) error {
	services := section(d.model, "services")
	service := section(services, name)
	if service["extends"] == nil {
		return nil
	}
	extends := section(service, "extends")
	if extends == nil {
		extends = mapping{"service": service["extends"]}
	}
	source := d
	var err error
	if file, isGiven := extends["file"].(string); isGiven {
		source, err = m.readBase(file, s)
	} else {
		err = m.count(d.file, 1)
	}
	if err != nil {
		return err
	}
	baseName := fmt.Sprint(extends["service"])
	if err := m.extend(source, baseName, s); err != nil {
		return err
	}
	base, exists := deepCopy(section(source.model, "services")[baseName]).(mapping)
	if !exists {
		return fmt.Errorf("%s: services.%s: it must exist, with keys such as image", source.file, baseName)
	}
	delete(service, "extends")
	d.clearReplaced(mapping{"services": mapping{name: base}})
	services[name], err = override.ExtendService(base, service)
	return errorAt(d.file, err)
}

// readBase returns a file that extends names as one document. It has its own folder, but no variables of its own.
func (m *merger) readBase(file string, s scope) (*document, error) {
	documents, err := m.read(s.dir, file)
	if err != nil {
		return nil, err
	}
	base := &document{file: documents[0].file, model: mapping{}}
	for _, d := range documents {
		if err := s.interpolate(d); err != nil {
			return nil, err
		}
		base.replaced = append(base.replaced, d.replaced...)
		base.model, err = overlay(base.model, d, filepath.Dir(s.path(file)))
		if err != nil {
			return nil, err
		}
	}
	return base, nil
}

func deepCopy(value any) any {
	switch original := value.(type) {
	case mapping:
		copied := make(mapping, len(original))
		for key, element := range original {
			copied[key] = deepCopy(element)
		}
		return copied
	case []any:
		copied := make([]any, len(original))
		for i, element := range original {
			copied[i] = deepCopy(element)
		}
		return copied
	}
	return value
}

// errorAt puts a library's error on one line, after its place. It returns nil for nil.
func errorAt(place string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %s", place, strings.Join(strings.Fields(err.Error()), " "))
}
