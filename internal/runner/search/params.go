package search

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/sys/each"
)

// params are values for parameters of a fault.
type params map[string]any

// set returns a fault with another value of a parameter. It returns the fault itself and false if that does not suit the cluster.
func (m *move) set(f fault.Fault, name string, value any) (fault.Fault, bool) {
	if !slices.ContainsFunc(f.Spec.Params, func(p fault.Param) bool { return p.Name == name }) {
		return f, false
	}
	changed := f.WithDrawn(map[string]string{name: fmt.Sprint(value)})
	if duration, ok := value.(time.Duration); ok && name == "for" {
		changed.Duration = duration
	}
	parsed, err := fault.Parse(m.Kinds, changed.Brief())
	if err != nil || parsed.CheckNodes(m.size) != nil || parsed.DisksLost(m.Quorum) > f.DisksLost(m.Quorum) {
		return f, false
	}
	return parsed, true
}

// with returns a fault with those of some values that it accepts.
func (m *move) with(f fault.Fault, values params) fault.Fault {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		f, _ = m.set(f, name, values[name])
	}
	return f
}

// aimed returns a fault that hits some nodes, or any node if it does not accept them.
func (m *move) aimed(f fault.Fault, target string) fault.Fault {
	param := f.Aim(m.size, 0).Param
	if changed, isAccepted := m.set(f, param, target); isAccepted {
		return changed
	}
	return m.with(f, params{param: "any"})
}

// lasting returns a fault with a duration, which is its downtime if its kind ends nodes.
func (m *move) lasting(f fault.Fault, duration time.Duration) fault.Fault {
	if restarts(f.Spec) {
		return m.with(f, params{"down": duration})
	}
	return m.with(f, params{"for": duration})
}

// withVariants returns the text of a fault with each of some further parameters, or alone if there are none.
func withVariants(text string, variants []string) []string {
	if len(variants) == 0 {
		return []string{text}
	}
	return each.Map(variants, func(variant string) string { return withParams(text, variant) })
}

// withParams adds parameters to the text of a fault.
func withParams(text, params string) string {
	switch open, hasParams := strings.CutSuffix(text, ")"); {
	case params == "":
		return text
	case hasParams:
		return open + "," + params + ")"
	}
	return text + "(" + params + ")"
}

// valueOf returns the value of a parameter in the text of a variant, or "".
func valueOf(text, name string) string {
	_, all, _ := strings.Cut(strings.TrimSuffix(text, ")"), "(")
	for param := range strings.SplitSeq(all, ",") {
		if value, isNamed := strings.CutPrefix(param, name+"="); isNamed {
			return value
		}
	}
	return ""
}

// withoutCall removes the call from the text of a tactic, because the name of a step has the real one.
func withoutCall(text string) string {
	call := "call=" + valueOf(text, "call")
	return strings.NewReplacer("("+call+")", "", "("+call+",", "(").Replace(text)
}
