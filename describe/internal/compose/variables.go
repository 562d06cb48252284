package compose

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"github.com/compose-spec/compose-go/v2/consts"
	"github.com/compose-spec/compose-go/v2/dotenv"
	composeloader "github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/types"

	"chaosctl/internal/input/envfile"
)

// setVariables finds those of the main project. They include its name, which each file can use.
func (l *loader) setVariables(files []*file) (err error) {
	given := types.NewMapping(os.Environ())
	given["PWD"] = l.dir // Docker Compose usually runs in the folder of its file
	maps.Copy(given, l.Values)
	if l.env, err = l.withDefaults(given, defaultEnvFiles(l.dir)); err != nil {
		return err
	}
	name := filepath.Base(l.dir)
	for _, f := range files {
		for _, v := range f.find("name") {
			own, _ := l.substitute(v.node.Value, l.env.Resolve) // compose-go reports a mistake
			name = cmp.Or(own, name)
		}
	}
	name = cmp.Or(l.env[consts.ComposeProjectName], name)
	l.env[consts.ComposeProjectName] = cmp.Or(composeloader.NormalizeProjectName(name), "compose")
	return nil
}

// withDefaults returns the given variables, and those of env files that are not among them.
func (l *loader) withDefaults(given types.Mapping, envFiles []string) (types.Mapping, error) {
	all := given.Clone()
	for _, path := range envFiles {
		values, err := envfile.Read(path, l.recording(all.Resolve))
		if err != nil {
			return nil, err
		}
		maps.Copy(all, values)
		maps.Copy(all, given)
	}
	return all, nil
}

// recording returns a lookup that records the names in l.used.
func (l *loader) recording(lookup dotenv.LookupFn) dotenv.LookupFn {
	return func(name string) (string, bool) {
		l.used[name] = true
		return lookup(name)
	}
}

func (l *loader) lookup(name string) (string, bool) { return l.recording(l.env.Resolve)(name) }

// substitute notes the variables without a value, which compose-go would log.
func (l *loader) substitute(text string, lookup template.Mapping) (string, error) {
	return template.Substitute(text, func(name string) (string, bool) {
		l.used[name] = true
		value, isSet := lookup(name)
		if !isSet && (strings.Contains(text, "${"+name+"}") || strings.Contains(text, "$"+name)) {
			l.notef("the variable %s is not set, so it is empty: give it with --set, the environment or .env", name)
		}
		return value, isSet
	})
}

// defaultEnvFiles returns the .env of a folder, if it has one. A folder of that name is usually a Python environment.
func defaultEnvFiles(dir string) []string {
	path := filepath.Join(dir, ".env")
	if info, err := os.Stat(path); err != nil || info.IsDir() {
		return nil
	}
	return []string{path}
}
