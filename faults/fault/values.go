package fault

import (
	"fmt"
	"maps"
	"slices"

	"chaosctl/internal/input/faultexpr"
)

// Param returns the value of a parameter, also if that is its default. It returns "" if the kind has no such parameter.
// The parameter "for" is the field Duration.
func (f Fault) Param(name string) string {
	if f.parsedBy == nil {
		return faultexpr.Read(f.Text).Param(name)
	}
	value, exists := f.values[name]
	if exists && name == durationName {
		return f.Duration.String()
	}
	return value
}

// With returns a parsed fault with other values of some parameters, and a new injector. Its errors are those of Parse, also for a
// parameter that does not exist.
func (f Fault) With(values map[string]string) (Fault, error) {
	if f.parsedBy == nil {
		return Fault{}, fmt.Errorf("fault %s has no parameters to replace, because it was not parsed", f.kind())
	}
	written := f.brief()
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if p, exists := f.Spec.param(name); exists && p.Default == values[name] {
			written = written.Without(name)
		} else {
			written = written.With(name, values[name])
		}
	}
	return Parse([]Kind{*f.parsedBy}, written.String())
}

func (f Fault) brief() faultexpr.Fault {
	written := faultexpr.Fault{Kind: f.kind()}
	for _, p := range f.Spec.Params {
		if value := f.Param(p.Name); value != p.Default {
			written.Params = append(written.Params, faultexpr.Param{Name: p.Name, Value: value})
		}
	}
	return written
}
