package fault

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics/history"
)

// Param is one parameter of a fault.
type Param struct {
	Name    string
	Default string
	Range   string // unit and accepted values, in words
	Help    string
}

// Limits of a fault's duration. Below a millisecond it would end before its effect is confirmed;
// ten minutes exceed every timeout of the systems under test.
const (
	minDuration = time.Millisecond
	maxDuration = 10 * time.Minute
)

const (
	durationName = "for"
	downName     = "down"
	anotherValue = "another value"
)

// DurationParam declares a parameter for Params.Duration.
func DurationParam(name, value, help string) Param {
	return Param{Name: name, Default: value, Range: "a duration from 1ms to 10m", Help: help}
}

// DownParam declares the parameter "down" of a fault that kills nodes. The cycle reads it, and restarts them.
func DownParam() Param {
	return Param{
		Name: downName, Default: "round", Range: "round, or a duration from 1ms to 10m",
		Help: "how long the nodes stay down; with a duration, they restart beside the clients and other faults",
	}
}

// down returns 0 unless the fault has a duration for DownParam.
func (p *Params) down() time.Duration {
	if !slices.Contains(p.spec.Params, DownParam()) {
		return 0
	}
	if p.OmitDefault(downName); p.Text(downName) == DownParam().Default {
		return 0
	}
	return p.Duration(downName)
}

func (s Spec) param(name string) (Param, bool) {
	if i := slices.IndexFunc(s.Params, func(p Param) bool { return p.Name == name }); i >= 0 {
		return s.Params[i], true
	}
	return Param{}, false
}

// Params reads the arguments of one fault, or their defaults. It collects errors, so that all mistakes are reported at once.
type Params struct {
	fault string // the name that the user gave
	spec  Spec
	given map[string]string
	roles history.Roles
	ports map[string][]int

	canonical map[string]string // of the values that can be written in several ways
	durations map[string]time.Duration
	nodes     []nodeParam
	needs     []lab.Capability // because of the values
	optional  []string
	rejected  []string
	errs      []error
}

// newParams checks the names of the arguments. The alias that the user gave may fix some of them.
func newParams(c faultexpr.Fault, spec Spec, fixed map[string]string) *Params {
	var accepted []string
	for _, p := range spec.Params {
		if _, isFixed := fixed[p.Name]; !isFixed {
			accepted = append(accepted, p.Name)
		}
	}
	p := &Params{fault: c.Kind, spec: spec, given: map[string]string{}, canonical: map[string]string{}, durations: map[string]time.Duration{}}
	for _, a := range c.Params {
		problem := ""
		_, duplicate := p.given[a.Name]
		_, isFixed := fixed[a.Name]
		switch {
		case duplicate:
			problem = "is given twice"
		case isFixed:
			problem = "is fixed by the name " + c.Kind
		case !slices.Contains(accepted, a.Name):
			problem = "does not exist"
		default:
			p.given[a.Name] = a.Value
			continue
		}
		p.errs = append(p.errs, &ParameterError{Fault: c.Kind, Parameter: a.Name, Value: a.Value, Problem: problem, Accepted: accepted})
	}
	maps.Copy(p.given, fixed)
	return p
}

// Text reads a parameter as it was written, without quotes.
func (p *Params) Text(name string) string {
	if given, ok := p.given[name]; ok {
		return given
	}
	param, ok := p.spec.param(name)
	if !ok && !slices.Contains(p.rejected, name) {
		p.rejected = append(p.rejected, name)
		p.errs = append(p.errs, fmt.Errorf("fault %s reads the parameter %q, but does not declare it", p.fault, name))
	}
	return param.Default
}

// Reject refuses the value of a parameter. The problem completes a sentence, such as "is longer than the delay".
// If it begins with "cannot be combined" or "needs", the message does not ask for another value, because none would help.
func (p *Params) Reject(name, problem string) {
	switch {
	case strings.HasPrefix(problem, "cannot be combined"):
		p.addError(name, problem, "only one of them")
	case strings.HasPrefix(problem, "needs "):
		p.addError(name, problem, "that too, or remove "+name)
	default:
		p.reject(name, problem, anotherValue)
	}
}

// reject names the accepted values in the words of the Param, if it has some.
func (p *Params) reject(name, problem, accepted string) {
	param, _ := p.spec.param(name)
	p.addError(name, problem, cmp.Or(param.Range, accepted))
}

// addError keeps only the first problem of a parameter.
func (p *Params) addError(name, problem, advice string) {
	value := p.Text(name)
	if slices.Contains(p.rejected, name) {
		return
	}
	p.rejected = append(p.rejected, name)
	p.errs = append(p.errs, &ParameterError{Fault: p.fault, Parameter: name, Value: value, Problem: problem, Range: advice})
}

// Duration reads a duration from 1ms to 10m.
func (p *Params) Duration(name string) time.Duration {
	return p.DurationWithin(name, minDuration, maxDuration)
}

// DurationWithin reads a duration from low to high.
func (p *Params) DurationWithin(name string, low, high time.Duration) time.Duration {
	d, err := time.ParseDuration(p.Text(name))
	accepted := fmt.Sprintf("a duration from %v to %v", low, high)
	switch {
	case err != nil && strings.Trim(p.Text(name), "0123456789.-") == "":
		p.reject(name, "is not a duration without a unit, as in "+p.Text(name)+"s or "+p.Text(name)+"ms", accepted)
	case err != nil:
		p.reject(name, "is not a duration", accepted)
	case d < low || d > high:
		p.reject(name, "is out of range", accepted)
	}
	p.canonical[name], p.durations[name] = d.String(), d
	return d
}

// Number reads a whole number from low to high.
func (p *Params) Number(name string, low, high int) int {
	n, err := strconv.Atoi(p.Text(name))
	accepted := fmt.Sprintf("a number from %d to %d", low, high)
	if errors.Is(err, strconv.ErrSyntax) {
		p.reject(name, "is not a whole decimal number", accepted)
	} else if err != nil || n < low || n > high {
		p.reject(name, "is out of range", accepted)
	}
	p.canonical[name] = strconv.Itoa(n)
	return n
}

// Percent reads a number above 0 and up to 100, with or without a percent sign.
func (p *Params) Percent(name string) float64 {
	n, err := strconv.ParseFloat(strings.TrimSuffix(p.Text(name), "%"), 64)
	isDecimal := !strings.ContainsAny(p.Text(name), "xX_")
	if err != nil || !isDecimal || !(n > 0 && n <= 100) { // also refuses NaN
		p.reject(name, "is not a valid percentage", "a number above 0 and up to 100")
	}
	p.canonical[name] = fmt.Sprint(n)
	return n
}

// Bool reads true or false.
func (p *Params) Bool(name string) bool { return p.Choice(name, "true", "false") == "true" }

// Choice reads one of several words.
func (p *Params) Choice(name string, accepted ...string) string {
	text := p.Text(name)
	if !slices.Contains(accepted, text) {
		p.reject(name, "is not accepted", strings.Join(accepted, " or "))
	}
	return text
}

// OmitDefault leaves a parameter out of the fault's text while it has its default. A parameter that is added to a fault then changes
// neither the names in stored campaigns nor their random choices.
func (p *Params) OmitDefault(name string) { p.optional = append(p.optional, name) }

// Need adds a capability that the lab must have because of the value of a parameter.
func (p *Params) Need(c lab.Capability) { p.needs = append(p.needs, c) }

// format returns the fault with its parameters, in the order of its spec, and their values.
func (p *Params) format() (text string, values map[string]string) {
	if len(p.spec.Params) == 0 {
		return p.spec.Name, nil
	}
	values = map[string]string{}
	written := faultexpr.Fault{Kind: p.spec.Name}
	for _, param := range p.spec.Params {
		values[param.Name] = cmp.Or(p.canonical[param.Name], p.Text(param.Name))
		if !slices.Contains(p.optional, param.Name) || values[param.Name] != param.Default {
			written.Params = append(written.Params, faultexpr.Param{Name: param.Name, Value: values[param.Name]})
		}
	}
	return written.String(), values
}
