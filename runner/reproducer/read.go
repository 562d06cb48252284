package reproducer

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"chaosctl/faults/fault"
	"chaosctl/internal/input/textfile"
	"chaosctl/internal/input/yamlfile"
	"chaosctl/runner/cycle"
	"chaosctl/runner/schedule"
)

// Limits of a file.
const (
	maxBefore = 999
	maxCycles = 1_000_000
)

// Read reads a reproducer. An error about its content has a line and a column.
func Read(path string) (File, error) {
	absolute, err := filepath.Abs(path)
	if err != nil {
		return File{}, err
	}
	text, err := textfile.Read(path, yamlfile.MaxSize)
	if err != nil {
		return File{}, fmt.Errorf("read the reproducer: %w", err)
	}
	root, err := yamlfile.Parse(text, "failure")
	if err != nil {
		return File{}, fmt.Errorf("%s: %w", absolute, err)
	}
	f := File{Path: absolute, positions: map[string]position{"": {1, 1}}}
	err = decoder{&f}.decode("", root, reflect.ValueOf(&f).Elem())
	_, hasVersion := f.positions["reproducer"]
	switch {
	case !hasVersion:
		return File{}, f.ErrorAt("", errors.New(`this is no reproducer: it does not begin with "reproducer: 1"`))
	case f.Version != version: // it explains any unknown key
		return File{}, f.ErrorAt("reproducer", fmt.Errorf("this program reads version %d of the format: use the chaosctl that wrote the file", version))
	case err != nil:
		return File{}, err
	}
	return f, f.check()
}

func (f File) check() error {
	for _, rule := range []struct {
		isBroken     bool
		key, problem string
	}{
		{f.Signature == "", "signature", "it is empty"},
		{f.Schedule == "", "schedule", "it is empty"},
		{f.System.Name == "", "system.name", "it is empty"},
		{f.System.Description.Path == "" && strings.ContainsAny(f.System.Name, "./"), "system.name", "it is no name of a system"},
		{len(f.Before) > maxBefore, "before", fmt.Sprintf("it has more than the limit of %d cycles", maxBefore)},
		{f.Cycles < 1 || f.Cycles > maxCycles, "cycles", fmt.Sprintf("it must be from 1 to %d", maxCycles)},
		{f.Failed < 1 || f.Failed > f.Cycles, "failed", "it must be from 1 to the number of cycles"},
	} {
		if rule.isBroken {
			return f.ErrorAt(rule.key, errors.New(rule.problem))
		}
	}
	return nil
}

// List returns the paths of the reproducers in a folder and below it, in the order of their names. It skips hidden files.
func List(folder string) ([]string, error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	var paths []string
	for _, entry := range entries {
		path := filepath.Join(folder, entry.Name())
		switch {
		case strings.HasPrefix(entry.Name(), "."):
		case entry.IsDir():
			below, err := List(path)
			if err != nil {
				return nil, err
			}
			paths = append(paths, below...)
		case slices.Contains([]string{Extension, ".yml"}, strings.ToLower(filepath.Ext(path))):
			paths = append(paths, path)
		}
	}
	return paths, nil
}

// Has reports whether the file has a key, such as settings.nodes.
func (f File) Has(key string) bool { return f.positions[key] != position{} }

// ErrorAt adds the file and the position of a key to an error. For a missing key, it takes the position of its section.
func (f File) ErrorAt(key string, err error) error {
	section := key
	for section != "" && !f.Has(section) {
		section = section[:max(0, strings.LastIndexAny(section, ".["))]
	}
	if key != "" {
		err = fmt.Errorf("%s: %w", key, err)
	}
	at := f.positions[section]
	return fmt.Errorf("%s: line %d, column %d: %w", f.Path, at.line, at.column, err)
}

// Case parses the schedules of the file. The settings must include those of the file.
func (f File) Case(kinds []fault.Kind, settings cycle.Settings) (Case, error) {
	s, err := schedule.Parse(kinds, f.Schedule)
	if err != nil {
		return Case{}, f.ErrorAt("schedule", err)
	}
	c := NewCase(s, settings)
	for i, text := range f.Before {
		s, err := schedule.Parse(kinds, text)
		if err != nil {
			return Case{}, f.ErrorAt(fmt.Sprintf("before[%d]", i), err)
		}
		c.Before = append(c.Before, NewCase(s, settings))
	}
	return c, nil
}
