package describe

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/goccy/go-yaml/ast"

	"chaosctl/cluster/system/guarantee"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/request"
	"chaosctl/describe/internal/suggest"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

// stepList has the steps of a client. Unlike the steps of a node, they must be a list.
type stepList []Operation

// appOperation is one step, or has several.
type appOperation struct {
	Operation

	Steps    stepList          `yaml:"steps"`
	Values   map[string]string `yaml:"values"` // templates that are expanded once
	Weight   *int              `yaml:"weight"` // by default 1
	Retries  int               `yaml:"retries"`
	ReadOnly bool              `yaml:"read_only"` // although it is no GET
}

// invariant is a request whose result must be true.
type invariant struct {
	Operation

	When     string   `yaml:"when"`
	Each     string   `yaml:"each"`      // it is sent for each acknowledged operation of this name
	UndoneBy nameList `yaml:"undone_by"` // operations that remove what Each has made
}

const (
	always     = "always"
	eventually = "eventually"

	maxNamed   = 32 // operations, invariants, and steps of an operation
	maxWeight  = 1_000_000
	maxRetries = 100
)

// stepList returns a list of steps. Their paths have their numbers, from 1.
func (d *decoder) stepList(path string, node ast.Node) stepList {
	sequence, isSequence := node.(*ast.SequenceNode)
	if !isSequence || len(sequence.Values) == 0 || len(sequence.Values) > maxNamed {
		d.add(path, "it must be a list of 1 to %d steps, such as [POST /carts, GET /carts]", maxNamed)
		return nil
	}
	all := make(stepList, len(sequence.Values))
	for i, element := range sequence.Values {
		name := fmt.Sprint(path, ".", i+1)
		at := element.GetToken().Position
		d.positions[name] = (position{at.Line, at.Column})
		if d.count(name, element) {
			d.decode(name, element, reflect.ValueOf(&all[i]).Elem())
		}
	}
	return all
}

// checkApplication finds the mistakes in operations and invariants.
func checkApplication(d *Definition, s *service, m *mistakes) {
	for key, count := range map[string]int{"operations": len(d.Operations), "invariants": len(d.Invariants), "drivers": len(d.Drivers)} {
		if count == 0 || count > maxNamed {
			m.forbid(key, fmt.Sprintf("it must have 1 to %d entries", maxNamed))
		}
	}
	v := exampleClientVariables(s)
	for name, o := range d.Operations {
		checkIdentifier(m, "operations."+name, name)
		checkAppOperation(s, m, name, o, v)
	}
	for name, i := range d.Invariants {
		checkVerdictName(m, "invariants."+name, name)
		checkWhen(m, "invariants."+name, i.When)
		checkInvariant(s, m, s.requests.invariants[name], v)
		if i.Each != "" && i.When == always {
			m.add("invariants."+name+".when", "each reads the operations back after the load: remove when")
		}
	}
}

// checkVerdictName checks a name under which a cycle can fail.
func checkVerdictName(m *mistakes, path, name string) {
	checkIdentifier(m, path, name)
	builtin, isBuiltin := check.Find(nil, name)
	// Descriptions may already have an invariant with the name of such a checker.
	isNewerThanInvariants := builtin.Family == history.Watches || builtin.Family == history.Locks || name == allOrNothingKey
	if slices.Contains(guarantee.Words(), name) {
		m.add(path, "a guarantee has this name: choose another one")
	} else if isBuiltin && !isNewerThanInvariants {
		m.add(path, "a checker has this name: choose another one, such as my_%s", name)
	}
}

func checkWhen(m *mistakes, path, when string) {
	if whens := []string{always, eventually}; !slices.Contains(whens, cmp.Or(when, always)) {
		m.add(path+".when", "%q must be always or eventually%s", when, suggest.Declared(whens, when))
	}
}

func checkInvariant(s *service, m *mistakes, i invariantRequest, v expand.Variables) {
	path := i.Path()
	if i.Condition() == "" && !i.isEventual {
		m.add(path+".result", "it is missing: it is the jq program that must be true, such as .total == 100")
	}
	if m.has(path + ".each") {
		checkEach(s, m, i, v)
		return
	}
	m.forbid(path+".undone_by", "it needs each, which names the operation to read back")
	if i.Spec().Method == "" && i.Uses("Key", "Value") { // in args, it gets a warning
		m.add(path, "an invariant has no {{.Key}}: use $acked in its result, or add each: OPERATION")
	}
	if i.NeedsOperation() {
		m.add(path, "%s needs each, which names the operation to read back", request.OperationVariable)
	}
	m.addFindings(request.CheckTemplates(i.Request, v))
}

func checkEach(s *service, m *mistakes, i invariantRequest, v expand.Variables) {
	find := func(key, name string) (operationRequests, bool) {
		o, exists := s.requests.operations[name]
		if !exists {
			hint := suggest.Declared(slices.Collect(maps.Keys(s.requests.operations)), name)
			m.add(i.Path()+"."+key, "there is no operation %q%s", name, cmp.Or(hint, ": describe it under operations"))
		}
		return o, exists
	}
	o, exists := find("each", i.each)
	if !exists {
		return
	}
	m.addFindings(request.CheckTemplates(i.Request, withExamples(v, o.valueNames())))
	if !i.Uses("Key", "Value", "Values") && !i.NeedsOperation() {
		m.add(i.Path(), "it is the same for each operation: use {{.Key}} or {{.Values.NAME}} in the request")
	}
	for _, name := range i.undoneBy {
		if undoing, exists := find("undone_by", name); name == i.each {
			m.add(i.Path()+".undone_by", "%s would undo itself: name another operation", name)
		} else if exists && len(sharedNames(o, undoing)) == 0 {
			m.add(i.Path()+".undone_by", "nothing says which %s a %s undoes: let both save a value of one name, such as id, or let %[2]s save key", i.each, name)
		}
	}
}

func checkAppOperation(s *service, m *mistakes, name string, o *appOperation, v expand.Variables) {
	path := "operations." + name
	if o.Weight != nil && (*o.Weight < 1 || *o.Weight > maxWeight) {
		m.add(path+".weight", "%d must be from 1 to %d", *o.Weight, maxWeight)
	}
	if o.Retries < 0 || o.Retries > maxRetries {
		m.add(path+".retries", "%d must be from 0 to %d", o.Retries, maxRetries)
	}
	if o.Steps != nil && !reflect.ValueOf(o.Operation).IsZero() {
		m.add(path, "with steps, the keys of a request belong into each step")
	}
	v.Seed = 1
	beforeLogin := exampleVariables(s)
	beforeLogin.Seed = 1
	for name, text := range o.Values {
		checkIdentifier(m, path+".values."+name, name)
		m.addTemplate(path+".values."+name, request.CheckText(text, beforeLogin))
	}
	v = withExamples(v, slices.Collect(maps.Keys(o.Values)))
	steps := s.requests.operations[name].steps
	checkSteps(m, v, steps)
	if s.topology.attach == nil {
		return
	}
	for _, r := range steps {
		if r.Uses("Key") { // later steps may refer to its response
			break
		}
		if !r.IsRead() {
			m.add(r.Path(), "it must send {{.Key}}, so that it changes only data of the campaign")
		}
	}
}

// copiesOf returns 0 for a majority. The roles of an application hold different data, so they are no copies of each other.
func copiesOf(d *Definition) int {
	holding := d.roles.Holding(d.roles.Size())
	if (d.Operations != nil || d.hasOnlyDrivers()) && len(holding) > 0 && d.roles.Of(holding[0]) != d.roles.Of(holding[len(holding)-1]) {
		return cmp.Or(d.Guarantees.Copies, 1)
	}
	return d.Guarantees.Copies
}
