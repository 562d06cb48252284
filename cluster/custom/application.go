package custom

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/itchyny/gojq"

	"chaosctl/internal/cluster/guarantee"
	"chaosctl/internal/sys/each"
	"chaosctl/metrics/check"
)

// call is a request, a command or a method of the persistent client.
type call struct {
	Operation

	Method string   `yaml:"method"`
	Args   []string `yaml:"args"` // of the method; templates
}

// callStep is a step of an operation of an application.
type callStep struct {
	call

	Save map[string]string `yaml:"save"` // jq programs that find values for later steps
}

func (s *callStep) setText(text string) { (*step)(&s.Operation).setText(text) }

// appOperation is one step, or has several.
type appOperation struct {
	callStep

	Steps    []callStep        `yaml:"steps"`
	Values   map[string]string `yaml:"values"` // templates that are expanded once
	Weight   *int              `yaml:"weight"` // by default 1
	Retries  int               `yaml:"retries"`
	ReadOnly bool              `yaml:"read_only"` // although it is no GET
}

// invariant is a call whose result must be true.
type invariant struct {
	call

	When string `yaml:"when"`
}

const (
	always     = "always"
	eventually = "eventually"

	maxNamed   = 32 // operations, invariants, and steps of an operation
	maxWeight  = 1_000_000
	maxRetries = 100
)

func (o *appOperation) steps() []callStep {
	if o.Steps != nil {
		return o.Steps
	}
	return []callStep{o.callStep}
}

func (c *call) isRead() bool {
	return strings.HasPrefix(c.Request, "GET ") || strings.HasPrefix(c.Request, "HEAD ")
}

// callSteps returns a list of steps. Their paths have their numbers, from 1.
func (d *decoder) callSteps(path string, node ast.Node) []callStep {
	sequence, isSequence := node.(*ast.SequenceNode)
	if !isSequence || len(sequence.Values) == 0 || len(sequence.Values) > maxNamed {
		d.add(path, "it must be a list of 1 to %d steps, such as [POST /carts, GET /carts]", maxNamed)
		return nil
	}
	all := make([]callStep, len(sequence.Values))
	for i, element := range sequence.Values {
		name, at := fmt.Sprint(path, ".", i+1), element.GetToken().Position
		if d.positions[name] = (position{at.Line, at.Column}); d.count(name, element) {
			d.decode(name, element, reflect.ValueOf(&all[i]).Elem())
		}
	}
	return all
}

// checkApplication finds the mistakes in operations and invariants.
func (d *Definition) checkApplication(m *mistakes) {
	for key, count := range map[string]int{"operations": len(d.Operations), "invariants": len(d.Invariants)} {
		if count == 0 || count > maxNamed {
			m.forbid(key, fmt.Sprintf("it must have 1 to %d entries", maxNamed))
		}
	}
	v := d.variables(d.exampleNode())
	for name, o := range d.Operations {
		checkIdentifier(m, "operations."+name, name)
		d.checkAppOperation(m, "operations."+name, o, v)
	}
	for name, i := range d.Invariants {
		path := "invariants." + name
		checkIdentifier(m, path, name)
		if slices.Contains(guarantee.Words(), name) {
			m.add(path, "a guarantee has this name: choose another one")
		} else if _, isBuiltin := check.Find(nil, name); isBuiltin {
			m.add(path, "a checker has this name: choose another one, such as my_%s", name)
		}
		if whens := []string{always, eventually}; !slices.Contains(whens, cmp.Or(i.When, always)) {
			m.add(path+".when", "%q must be always or eventually%s", i.When, suggestName(whens, i.When))
		} else if i.Result == "" && i.When != eventually {
			m.add(path+".result", "it is missing: it is the jq program that must be true, such as .total == 100")
		}
		if i.uses("Key", "Value") {
			m.add(path, "an invariant has no {{.Key}}: use $acked in its result")
		}
		d.checkCall(m, path, &i.call, v)
		checkJQ(m, path+".result", i.Result, ledgerVariables()...)
	}
}

func (d *Definition) checkAppOperation(m *mistakes, path string, o *appOperation, v variables) {
	if o.Weight != nil && (*o.Weight < 1 || *o.Weight > maxWeight) {
		m.add(path+".weight", "%d must be from 1 to %d", *o.Weight, maxWeight)
	}
	if o.Retries < 0 || o.Retries > maxRetries {
		m.add(path+".retries", "%d must be from 0 to %d", o.Retries, maxRetries)
	}
	if o.Steps != nil && !reflect.ValueOf(o.callStep).IsZero() {
		m.add(path, "with steps, the keys of a request belong into each step")
	}
	v.seed = 1
	values := map[string]string{}
	for name, text := range o.Values {
		checkIdentifier(m, path+".values."+name, name)
		m.checkText(path+".values."+name, text, v)
		values[name] = "1"
	}
	v.Values = values
	isKeyed := false
	for i, s := range o.steps() {
		at := path
		if o.Steps != nil {
			at = fmt.Sprint(path, ".steps.", i+1)
		}
		d.checkCall(m, at, &s.call, v)
		m.forbid(at+".result", "an operation has no result: keep a part of the response with save, or check it in an invariant")
		for name, program := range s.Save {
			checkIdentifier(m, at+".save."+name, name)
			checkJQ(m, at+".save."+name, program)
			values[name] = "1"
		}
		if isKeyed = isKeyed || s.uses("Key") || strings.Contains(strings.Join(s.Args, " "), ".Key"); d.Attach != nil && !isKeyed && !s.isRead() {
			m.add(at, "it must send {{.Key}}, so that it changes only data of the campaign")
		}
	}
}

func (d *Definition) checkCall(m *mistakes, path string, c *call, v variables) {
	switch {
	case c.Method == "":
		m.forbid(path+".args", "only a method has args")
		d.checkOperation(m, path, &c.Operation)
		m.checkOperationTemplates(path, &c.Operation, v)
	case !reflect.DeepEqual(c.Operation, Operation{Result: c.Result}):
		m.add(path+".method", "it names a method of the client, which takes only args: for HTTP, write request: POST /path")
	case d.Client == nil:
		m.add(path+".method", "it needs a persistent client: add client: {command: python3 client.py}")
	}
	for _, text := range c.Args {
		m.checkText(path+".args", text, v)
	}
}

func checkJQ(m *mistakes, path, text string, variables ...string) {
	if _, isGiven := m.positions[path]; !isGiven {
		return
	}
	program, err := gojq.Parse(text)
	if err == nil {
		_, err = gojq.Compile(program, gojq.WithVariables(variables))
	}
	if err != nil {
		hint := ""
		if name, isUnknown := strings.CutPrefix(err.Error(), "variable not defined: "); isUnknown && len(variables) > 0 {
			hint = ": " + suggest(variables, name)
		}
		m.add(path, "%q is no jq program: %w%s", text, err, hint)
	}
}

// methods returns those that the persistent client must have.
func (d *Definition) methods() (all []string) {
	for _, o := range d.Operations {
		all = append(all, each.Map(o.steps(), func(s callStep) string { return s.Method })...)
	}
	for _, i := range d.Invariants {
		all = append(all, i.Method)
	}
	return slices.DeleteFunc(all, func(name string) bool { return name == "" })
}

// copies returns 0 for a majority. The roles of an application hold different data, so they are no copies of each other.
func (d *Definition) copies() int {
	holding := d.roles.Holding(d.roles.Size())
	if d.Operations != nil && len(holding) > 0 && d.roles.Of(holding[0]) != d.roles.Of(holding[len(holding)-1]) {
		return cmp.Or(d.Guarantees.Copies, 1)
	}
	return d.Guarantees.Copies
}
