package custom

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/reserved"
)

// describedFault is a fault that consists of three steps.
type describedFault struct {
	Summary  string           `yaml:"summary"`
	Params   map[string]param `yaml:"params"`
	Inject   *step            `yaml:"inject"`
	Evidence *step            `yaml:"evidence"` // succeeds while the fault is active
	Heal     *step            `yaml:"heal"`
}

// param is a parameter of a fault, or one of the vars of a definition.
type param struct {
	Default *string  `yaml:"default"`
	Values  []string `yaml:"values"` // that are accepted; nil for any text
	Help    string   `yaml:"help"`

	// Only of vars:
	Secret bool   `yaml:"secret"`
	Env    string `yaml:"env"`
	File   string `yaml:"file"`
}

// setText implements shortForm.
func (p *param) setText(text string) { p.Default = &text }

// identifier matches the names that templates can use after a dot.
var identifier = regexp.MustCompile(`^[a-z][a-z0-9_]{0,63}$`)

func checkIdentifier(m *mistakes, path, name string) {
	if !identifier.MatchString(name) {
		m.add(path, "invalid name: use lower-case letters, digits and _, and start with a letter")
	}
}

func checkParams(m *mistakes, path string, params map[string]param) {
	for name, p := range params {
		checkIdentifier(m, path+"."+name, name)
		switch {
		case p.Default == nil:
			m.add(path+"."+name+".default", "it is missing: it is the value unless the user gives another one")
		case p.Values != nil && !slices.Contains(p.Values, *p.Default):
			m.add(path+"."+name+".default", "%q must be one of the values", *p.Default)
		}
	}
}

func (p param) value() string { return *cmp.Or(p.Default, new("")) }

func valuesOf(params map[string]param) map[string]string {
	values := map[string]string{}
	for name, p := range params {
		values[name] = p.value()
	}
	return values
}

// ParseFaults reads a file with only the key faults. The faults are for a described service, or else, if that is nil, for a system
// whose nodes answer requests on the ports that port returns, which may be nil too. Names that are taken are mistakes.
func ParseFaults(text, folder string, service *Definition, port func(node int) int, taken []string) ([]fault.Kind, error) {
	var file struct {
		Faults map[string]describedFault `yaml:"faults"`
	}
	m, err := decodeFile(text, &file, "the file has no faults: begin with the key faults")
	if err != nil {
		return nil, err
	}
	d := *cmp.Or(service, &Definition{portOfNode: port})
	d.Faults, d.folder, d.source = file.Faults, folder, m.source
	taken, d.Actions = slices.AppendSeq(slices.Clip(taken), maps.Keys(d.Actions)), nil
	if len(d.Faults) == 0 {
		m.add("faults", "give at least one fault, with inject, evidence and heal")
	}
	if d.checkFaults(m); len(m.all) > 0 {
		return nil, d.redact(m.err())
	}
	return d.FaultKinds(taken)
}

// FaultKinds returns the described faults for a registry. Names that are taken are mistakes.
func (d *Definition) FaultKinds(taken []string) ([]fault.Kind, error) {
	m := &mistakes{source: d.source}
	var kinds []fault.Kind
	for _, name := range slices.Sorted(maps.Keys(d.Faults)) {
		if slices.Contains(taken, name) {
			m.add("faults."+name, "another fault has this name: rename yours, such as to my_%s", name)
		}
		kinds = append(kinds, d.faultKind(name))
	}
	for name := range d.Actions {
		if _, isFault := d.Faults[name]; isFault || slices.Contains(taken, name) || reserved.Faults.GivesWay(name) {
			m.add("actions."+name, "a fault has this name: rename the action, such as to my_%s", name)
		}
	}
	return kinds, m.err()
}

func (f describedFault) steps() map[string]*step {
	return map[string]*step{"inject": f.Inject, "evidence": f.Evidence, "heal": f.Heal}
}

func (d *Definition) checkFaults(m *mistakes) {
	purposes := map[string]string{"inject": "starts the fault", "evidence": "succeeds only while the fault is active", "heal": "ends the fault"}
	for name, f := range d.Faults {
		path := "faults." + name
		before := len(m.all)
		checkParams(m, path+".params", f.Params)
		for own := range f.Params {
			for _, key := range []string{"secret", "env", "file"} {
				m.forbid(path+".params."+own+"."+key, "only vars have this key")
			}
		}
		if err := d.faultKind(name).Validate(); err != nil && len(m.all) == before {
			m.add(path, "%w", err)
		}
		v := d.variables(d.exampleNode())
		v.Params, v.For = f.defaults(), time.Second
		for key, s := range f.steps() {
			if s == nil {
				m.add(path+"."+key, "it is missing: it is the command or request that %s", purposes[key])
				continue
			}
			d.checkOperation(m, path+"."+key, s.operation())
			m.checkOperationTemplates(path+"."+key, s.operation(), v)
		}
		if f.Heal != nil && f.Heal.Timeout > fault.HealTimeout {
			m.add(path+".heal.timeout", "%v must be at most %v, in which every fault has to heal", f.Heal.Timeout, fault.HealTimeout)
		}
	}
}

// defaults returns the defaults of all parameters of a fault, with those that every fault has.
func (f describedFault) defaults() map[string]string {
	values := map[string]string{"node": "any", "for": "1s"}
	maps.Copy(values, valuesOf(f.Params))
	return values
}

func (d *Definition) faultKind(name string) fault.Kind {
	f := d.Faults[name]
	defaults := f.defaults()
	spec := fault.Spec{
		Name: name, Summary: cmp.Or(f.Summary, "described by a file"), Needs: fault.Needs{Service: true},
		Params: []fault.Param{
			fault.NodeParam("node", defaults["node"], cmp.Or(f.Params["node"].Help, "the node that gets the fault")),
			fault.DurationParam("for", defaults["for"], cmp.Or(f.Params["for"].Help, "time until the fault is healed")),
		},
	}
	own := slices.DeleteFunc(slices.Sorted(maps.Keys(f.Params)), func(name string) bool { return name == "node" || name == "for" })
	for _, name := range own {
		spec.Params = append(spec.Params, fault.Param{Name: name, Default: defaults[name], Range: f.Params[name].accepted(), Help: f.Params[name].Help})
	}
	for _, s := range f.steps() {
		if s != nil && s.Command != "" {
			spec.Needs.Lab = []lab.Capability{lab.Commands}
		}
	}
	return fault.Kind{Spec: spec, New: func(p *fault.Params) fault.Injector {
		i := &injector{describedFault: f, service: d, node: p.Node("node"), duration: p.Duration("for")}
		i.values = map[string]string{"node": p.Text("node"), "for": p.Text("for")}
		for _, name := range own {
			if i.values[name] = p.Text(name); f.Params[name].Values != nil {
				p.Choice(name, f.Params[name].Values...)
			}
		}
		return i
	}}
}

func (p param) accepted() string {
	if p.Values == nil {
		return "a string"
	}
	return fmt.Sprint("one of ", list(p.Values))
}
