package fault

import (
	"maps"

	"chaosctl/internal/input/faultexpr"
)

// Softener is an Injector with a milder form, which chaosctl minimize tries.
type Softener interface {
	// Soften returns the injector for another value of one parameter, or nil if there is no milder one.
	Soften() (param, value string, milder Injector)
}

// Milder returns the next milder form of a parsed fault, if it has one.
func (f Fault) Milder() (Fault, bool) {
	s, ok := f.Injector.(Softener)
	if !ok || f.values == nil {
		return f, false
	}
	param, value, milder := s.Soften()
	if milder == nil {
		return f, false
	}
	if written := faultexpr.Read(f.Text); written.Has(param) {
		f.Text = written.With(param, value).String()
	}
	f.Injector, f.values = milder, maps.Clone(f.values)
	f.values[param] = value
	return f, true
}
