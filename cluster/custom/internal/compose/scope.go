package compose

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/interpolation"
	"github.com/compose-spec/compose-go/v2/paths"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/tree"

	"chaosctl/internal/input/textfile"
)

// scope resolves the relative paths and the variables of a file. Each included project has its own.
type scope struct {
	dir    string
	lookup func(name string) (string, bool)
	notef  func(format string, args ...any)
}

func (s scope) path(path string) string { return inFolder(s.dir, paths.ExpandUser(path)) }

// valueOf looks up an element of a model, if that is the bare name of a variable.
func (s scope) valueOf(element any) (string, bool) {
	name, isString := element.(string)
	if !isString || strings.Contains(name, "=") {
		return "", false
	}
	return s.lookup(name)
}

// interpolate replaces the variables in a document. It casts only the values that are read before decodeValue converts them.
func (s scope) interpolate(d *document) (err error) {
	number := func(text string) (any, error) { return strconv.Atoi(text) }
	boolean := func(text string) (any, error) { return toBoolean(text), nil }
	d.model, err = interpolation.Interpolate(d.model, interpolation.Options{
		LookupValue: s.lookup,
		Substitute:  s.substitute,
		TypeCastMapping: map[tree.Path]interpolation.Cast{
			"services.*.ulimits.*":        number,
			"services.*.ulimits.*.*":      number,
			"services.*.privileged":       boolean,
			"services.*.oom_kill_disable": boolean,
			"*.*.external":                boolean,
		},
	})
	return errorAt(d.file, err)
}

// toBoolean converts the booleans of YAML 1.1, which Compose accepts. It returns any other string unchanged.
func toBoolean(text string) any {
	switch strings.ToLower(text) {
	case "true", "yes", "y", "on":
		return true
	case "false", "no", "n", "off":
		return false
	}
	return text
}

// substitute notes the variables without a value, which compose-go would log.
func (s scope) substitute(text string, lookup template.Mapping) (string, error) {
	return template.SubstituteWithOptions(text, func(name string) (string, bool) {
		value, isSet := lookup(name)
		if !isSet && (strings.Contains(text, "${"+name+"}") || strings.Contains(text, "$"+name)) {
			s.notef("the variable %s is not set, so it is empty: give it with --set, the environment or .env", name)
		}
		return value, isSet
	}, template.WithoutLogging)
}

// defaultEnvFiles returns the .env of a folder, if it has one. A folder of that name is usually a Python environment.
func defaultEnvFiles(dir string) []string {
	path := filepath.Join(dir, ".env")
	if info, err := os.Stat(path); err != nil || info.IsDir() {
		return nil
	}
	return []string{path}
}

func readEnv(path string, lookup dotenv.LookupFn) (map[string]string, error) {
	text, err := textfile.Read(path, maxFileSize)
	if err != nil {
		return nil, err
	}
	values, err := dotenv.UnmarshalWithLookup(text, lookup)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return values, nil
}
