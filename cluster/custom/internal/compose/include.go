package compose

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"

	"github.com/compose-spec/compose-go/v2/override"
	"github.com/compose-spec/compose-go/v2/types"
)

// include adds the projects that a document includes to its model. The document wins over them, and an earlier one over a later one.
func (m *merger) include(d *document, s scope) error {
	place := cmp.Or(d.places["include"], d.file) + ": include"
	entries, err := decodeIncludes(d.model["include"])
	if err != nil {
		return errorAt(place, err)
	}
	delete(d.model, "include")
	for _, entry := range entries {
		documents, err := m.read(s.dir, entry.Path...)
		if err != nil {
			return errorAt(place, err)
		}
		own, err := includedScope(entry, s)
		if err != nil {
			return errorAt(place, err)
		}
		model, err := m.merge(documents, own)
		if err != nil {
			return err
		}
		resolveEnvironment(model, own)
		maps.DeleteFunc(model, func(key string, _ any) bool { return isExtension(key) })
		d.clearReplaced(model)
		d.model, err = override.Merge(model, d.model)
		if err != nil {
			return errorAt(place, err)
		}
	}
	return nil
}

func decodeIncludes(value any) ([]types.IncludeConfig, error) {
	list, isList := value.([]any)
	if value != nil && !isList {
		return nil, errors.New("it must be a list")
	}
	entries := make([]types.IncludeConfig, len(list))
	for i, element := range list {
		if path, isShort := element.(string); isShort {
			element = mapping{"path": path}
		}
		if err := decodeValue(element, &entries[i]); err != nil {
			return nil, err
		}
		if len(entries[i].Path) == 0 {
			return nil, errors.New("each element needs a path")
		}
	}
	return entries, nil
}

func includedScope(entry types.IncludeConfig, outer scope) (scope, error) {
	own := outer
	own.dir = filepath.Dir(outer.path(entry.Path[0]))
	if entry.ProjectDirectory != "" {
		own.dir = outer.path(entry.ProjectDirectory)
	}
	files := entry.EnvFile
	if len(files) == 0 {
		files = defaultEnvFiles(own.dir)
	}
	defaults := types.Mapping{}
	own.lookup = func(name string) (string, bool) {
		if value, isSet := outer.lookup(name); isSet {
			return value, true
		}
		return defaults.Resolve(name)
	}
	for _, file := range files {
		values, err := readEnv(outer.path(file), own.lookup)
		if err != nil {
			return scope{}, err
		}
		maps.Copy(defaults, values)
	}
	return own, nil
}

// resolveEnvironment fills in the values that an included model takes from variables by name, because its scope ends here.
// Like Docker Compose, it leaves an environment that is a mapping to the main project.
func resolveEnvironment(model mapping, s scope) {
	for service := range section(model, "services") {
		variables, _ := section(model, "services", service)["environment"].([]any)
		for i, variable := range variables {
			if value, isSet := s.valueOf(variable); isSet {
				variables[i] = fmt.Sprintf("%s=%s", variable, value)
			}
		}
	}
	for _, kind := range []string{"configs", "secrets"} {
		for name := range section(model, kind) {
			keys := section(model, kind, name)
			if value, isSet := s.valueOf(keys["environment"]); isSet {
				delete(keys, "environment")
				keys["content"] = value
			}
		}
	}
}
