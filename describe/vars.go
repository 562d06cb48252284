package describe

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"chaosctl/cluster/system"
)

func (p param) isRequired() bool {
	return p.Default == nil && (p.Secret || p.Env != "" || p.File != "")
}

// varsAsParams gives each var that has no value yet an example, so that templates can be checked without its source.
func varsAsParams(d *Definition) map[string]param {
	params := map[string]param{}
	for name, v := range d.Vars {
		if v.isRequired() {
			if v.Default = new("1"); len(v.Values) > 0 { // arithmetic needs a number
				v.Default = &v.Values[0]
			}
		}
		params[name] = v
	}
	return params
}

var environmentName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

func checkVars(d *Definition, m *mistakes) {
	params := varsAsParams(d)
	for name, v := range d.Vars {
		if v.Secret && (v.Default != nil || v.Values != nil) {
			m.add("vars."+name, "a secret cannot have default or values, because campaigns store the description: give env or file")
			delete(params, name) // other messages would quote them
		}
		if v.Env != "" && !environmentName.MatchString(v.Env) {
			m.add("vars."+name+".env", "it must be the name of an environment variable, such as API_TOKEN")
		}
	}
	checkParams(m, "vars", params)
}

// settingsOf returns the vars for --set.
func settingsOf(d *Definition) (all []system.Setting) {
	for _, name := range slices.Sorted(maps.Keys(d.Vars)) {
		v := d.Vars[name]
		s := system.Setting{Name: name, Values: v.Values, Help: v.Help, Secret: v.Secret, Required: v.isRequired(), Env: v.Env, File: v.File}
		if !v.Secret {
			s.Default = v.value()
		}
		if s.File != "" && !filepath.IsAbs(s.File) && !strings.HasPrefix(s.File, "~/") {
			s.File = filepath.Join(d.folder, s.File)
		}
		all = append(all, s)
	}
	return all
}
