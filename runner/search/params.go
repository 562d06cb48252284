package search

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/internal/stdlib/each"
)

// params are values for parameters of a fault.
type params map[string]any

// set returns a fault with another value of a parameter. It returns the fault itself and false if that does not suit the cluster.
func (m *move) set(f fault.Fault, name string, value any) (fault.Fault, bool) {
	parsed, err := f.With(map[string]string{name: fmt.Sprint(value)})
	if err != nil || parsed.CheckNodes(m.size) != nil || parsed.DisksLost(m.Quorum) > f.DisksLost(m.Quorum) {
		return f, false
	}
	return parsed, true
}

// with returns the fault with some parameters changed. It skips each value that the fault or the cluster does not accept.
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

// withVariants returns the text of one fault for each variant, with the common parameters. Without variants, it returns one text.
func withVariants(kind, common string, variants []string) []string {
	if len(variants) == 0 {
		return []string{faultexpr.Join(kind, common)}
	}
	return each.Map(variants, func(variant string) string { return faultexpr.Join(kind, common, variant) })
}
