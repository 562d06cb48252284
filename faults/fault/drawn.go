package fault

import "maps"

// WithDrawn returns the fault with the field Drawn of one of its earlier windows, so that it repeats that choice. Brief includes
// these parameters. String does not, because random choices derive from it.
func (f Fault) WithDrawn(drawn map[string]string) Fault {
	if len(drawn) > 0 && f.values != nil {
		f.drawn, f.values = drawn, maps.Clone(f.values)
		maps.Copy(f.values, drawn)
	}
	return f
}

// Drawn returns the value that the fault drew for a parameter in the cycle that is being replayed, or "".
func (t Target) Drawn(parameter string) string { return t.fault.drawn[parameter] }
