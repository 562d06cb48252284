package compose

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/consts"
	composeloader "github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/go-viper/mapstructure/v2"

	"chaosctl/internal/input/secret"
)

// Options say what to load.
type Options struct {
	Folder   string   // of the description
	Files    []string // later ones override earlier ones
	Profiles []string
	Ignore   []string          // keys and mount targets that would be refused
	Skip     []string          // services to leave out
	Values   map[string]string // of variables; they win over the environment and .env
}

const maxServices = 200

// mapping is a part of a file before it is decoded.
type mapping = map[string]any

// loader translates the merged model into a Project, and collects its notes and problems.
type loader struct {
	Options
	dir      string              // of the first file
	env      types.Mapping       // the variables of the main project
	used     map[string]bool     // variables
	places   map[string]string   // file, line and column by the path of a key
	order    []string            // of the services
	ignored  map[string][]string // services by key
	copies   []fileCopy
	merges   int
	notes    []string
	problems []error
}

// Load reads a project. If it can be read but not run, it comes with an error that joins all reasons.
func Load(o Options) (p *Project, err error) {
	if o.Folder, err = filepath.Abs(o.Folder); err != nil {
		return nil, err
	}
	defer muteLogrus()()
	l := &loader{
		Options: o, dir: filepath.Dir(inFolder(o.Folder, o.Files[0])),
		used: map[string]bool{}, places: map[string]string{}, ignored: map[string][]string{},
	}
	defer l.closeCopies()
	model, err := l.readModel()
	if err != nil {
		return nil, err
	}
	p = l.project(model)
	return p, errors.Join(l.problems...)
}

// files notes an override file, which Docker Compose adds unless the user names files.
func (l *loader) files() []string {
	extension := filepath.Ext(l.Files[0])
	other := strings.TrimSuffix(l.Files[0], extension) + ".override" + extension
	if _, err := os.Stat(inFolder(l.Folder, other)); err == nil && len(l.Files) == 1 {
		l.notef("%s is not used: to use it, list both files under compose.files", other)
	}
	return l.Files
}

// project translates the services that are enabled.
func (l *loader) project(model mapping) *Project {
	p := &Project{Name: l.env[consts.ComposeProjectName]}
	l.checkTopLevel(model)
	all, configs := section(model, "services"), map[string]types.ServiceConfig{}
	if len(all) > maxServices {
		l.refusef("services", "a project may have %d, also with those that do not run", maxServices)
		return nil
	}
	if l.Profiles == nil {
		l.Profiles = strings.Split(strings.ReplaceAll(l.env[consts.ComposeProfiles], " ", ""), ",")
	}
	for _, name := range l.Skip {
		if all[name] == nil {
			l.problems = append(l.problems, fmt.Errorf("skip: unknown service %q%s", name, suggestion(name, slices.Sorted(maps.Keys(all)))))
		}
	}
	for _, name := range append(l.order, slices.Sorted(maps.Keys(all))...) {
		_, isKnown := configs[name]
		_, exists := all[name] // a later file can reset a service
		if isKnown || !exists {
			continue
		}
		keys, c := section(all, name), types.ServiceConfig{Name: name}
		l.decode(&c, keys, "profiles", "scale")
		if c.HasProfile(l.Profiles) && !slices.Contains(l.Skip, name) {
			if l.decode(&c, keys, l.checkKeys(name, keys)...); c.GetScale() != 0 {
				p.Services = append(p.Services, l.service(c, model))
			}
		}
		configs[name] = c
	}
	if len(p.Services) == 0 {
		l.refusef("services", "there is none to run: add one, or enable its profile under compose.profiles")
	}
	l.connect(p, configs, section(model, "networks"))
	shareBuilds(p, configs)
	for _, key := range slices.Sorted(maps.Keys(l.ignored)) {
		l.notef("%s of %s is ignored", key, strings.Join(l.ignored[key], ", "))
	}
	p.Variables, p.Notes = slices.Sorted(maps.Keys(l.used)), slices.Compact(slices.Sorted(slices.Values(l.notes)))
	p.Credentials = l.hiddenCredentials(p)
	return p
}

// hiddenCredentials finds variables such as API_TOKEN in "command: serve ${API_TOKEN}".
func (l *loader) hiddenCredentials(p *Project) (entries []string) {
	values := map[string]string{}
	for _, name := range p.Variables {
		values[name] = l.env[name]
	}
	inServices := secret.Detect(secret.Settings{Compose: p.Encode()}).Searched
	byName := secret.Detect(secret.Settings{Set: values})
	for _, name := range p.Variables {
		isHidden := func(value string) bool {
			return strings.Contains(values[name], value) && !slices.Contains(inServices, value)
		}
		if slices.ContainsFunc(byName.Searched, isHidden) {
			entries = append(entries, name+"="+values[name])
		}
	}
	return entries
}

// decode sets fields of a service one by one, so that a mistake has its place.
func (l *loader) decode(c *types.ServiceConfig, service mapping, keys ...string) {
	for _, key := range keys {
		if service[key] == nil {
			continue
		}
		if err := decodeValue(mapping{key: service[key]}, c); err != nil {
			l.refusef("services."+c.Name+"."+key, "%s", strings.Join(strings.Fields(err.Error()), " "))
		}
	}
}

// decodeValue stores a part of a model in a type of compose-go.
func decodeValue(value, target any) (err error) {
	defer recoverWrongType(&err)
	decoder, err := mapstructure.NewDecoder(&mapstructure.DecoderConfig{
		Result: target, TagName: "yaml", Squash: true, WeaklyTypedInput: true, ErrorUnused: true, DecodeHook: decodeShortForm,
	})
	if err == nil {
		err = decoder.Decode(value)
	}
	return cmp.Or(errors.Unwrap(err), err)
}

// decodeShortForm lets the types of compose-go read their several forms. It drops the extensions of sections.
func decodeShortForm(from, to reflect.Value) (any, error) {
	target := reflect.New(to.Type())
	if own, ok := target.Interface().(interface{ DecodeMapstructure(any) error }); ok && from.Type() != to.Type() {
		if _, isCommand := own.(*types.ShellCommand); isCommand && from.Kind() != reflect.String && from.Kind() != reflect.Slice {
			return nil, errors.New("must be a string or a list") // compose-go would drop it
		}
		err := own.DecodeMapstructure(from.Interface())
		return target.Elem().Interface(), err
	}
	if keys, ok := from.Interface().(mapping); ok && to.Kind() == reflect.Struct {
		maps.DeleteFunc(keys, func(key string, _ any) bool { return isExtension(key) })
	}
	if from.Kind() == reflect.String && to.Kind() == reflect.Bool && !from.IsZero() {
		err := composeloader.Transform(from.String(), target.Interface()) // it knows yes and no
		return target.Elem().Interface(), err
	}
	return from.Interface(), nil
}

func isExtension(key string) bool { return strings.HasPrefix(key, "x-") }

// section returns the mapping under a path of keys, or nil.
func section(m mapping, path ...string) mapping {
	for _, key := range path {
		m, _ = m[key].(mapping)
	}
	return m
}

func (l *loader) notef(format string, args ...any) {
	l.notes = append(l.notes, fmt.Sprintf(format, args...))
}

// refusef records a problem with a key.
func (l *loader) refusef(path, format string, args ...any) {
	at := path
	for at != "" && l.places[at] == "" {
		at = at[:max(0, strings.LastIndex(at, "."))]
	}
	l.problems = append(l.problems, fmt.Errorf("%s: %s: %s", cmp.Or(l.places[at], l.Files[0]), path, fmt.Sprintf(format, args...)))
}

// relative shortens a path in the folder of the description.
func (l *loader) relative(path string) string {
	if short, err := filepath.Rel(l.Folder, path); err == nil && filepath.IsLocal(short) {
		return short
	}
	return path
}
