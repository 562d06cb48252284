package describe

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/describe/internal/expand"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
)

// describedFault is a fault that consists of three steps.
type describedFault struct {
	Summary  string           `yaml:"summary"`
	Params   map[string]param `yaml:"params"`
	Inject   *Operation       `yaml:"inject"`
	Evidence *Operation       `yaml:"evidence"` // succeeds while the fault is active
	Heal     *Operation       `yaml:"heal"`

	Weight  int      `yaml:"weight"`
	Targets []string `yaml:"targets"`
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
	d.Faults = file.Faults
	d.folder = folder
	d.source = m.source
	taken = slices.AppendSeq(slices.Clip(taken), maps.Keys(d.Actions))
	d.Actions = nil
	if len(d.Faults) == 0 {
		m.add("faults", "give at least one fault, with inject, evidence and heal")
	}
	s := compile(&d)
	for _, f := range s.requests.faults {
		for _, r := range f.all() {
			checkRequest(s, m, r)
		}
	}
	checkFaults(&d, s, m)
	if len(m.all) > 0 {
		return nil, d.redact(m.err())
	}
	return d.FaultKinds(taken)
}

func (f describedFault) steps() map[string]*Operation {
	return map[string]*Operation{"inject": f.Inject, "evidence": f.Evidence, "heal": f.Heal}
}

func checkFaults(d *Definition, s *service, m *mistakes) {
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
		if err := faultKind(s, name, f).Validate(); err != nil && len(m.all) == before {
			m.add(path, "%w", err)
		}
		v := exampleVariables(s)
		v.Params = f.defaults()
		v.For = time.Second
		checkSteps(m, v, s.requests.faults[name].all())
		for key, step := range f.steps() {
			if step == nil {
				m.add(path+"."+key, "it is missing: it is the command or request that %s", purposes[key])
			}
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

func faultKind(s *service, name string, f describedFault) fault.Kind {
	steps := s.requests.faults[name]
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
	for _, r := range steps.all() {
		if r.Spec().Command != "" {
			spec.Needs.Lab = []lab.Capability{lab.Commands}
		}
	}
	tactics := each.Map(f.Targets, func(target string) fault.Tactic { return fault.Tactic{Target: fault.TargetType(target)} })
	return fault.Kind{Spec: spec, Weight: fault.Weight(f.Weight), Tactics: tactics, New: func(p *fault.Params) fault.Injector {
		i := &injector{steps: steps, service: s, node: p.Node("node"), duration: p.Duration("for")}
		i.values = map[string]string{"node": p.Text("node"), "for": p.Text("for")}
		for _, name := range own {
			i.values[name] = p.Text(name)
			if f.Params[name].Values != nil {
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
	return fmt.Sprint("one of ", expand.List(p.Values))
}
