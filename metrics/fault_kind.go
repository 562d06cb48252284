package metrics

import "chaosctl/internal/input/faultexpr"

// The kinds in which other faults can end.
const (
	killKind     = "kill"
	powerCutKind = "power_cut"
)

func kindOf(fault string) string { return faultexpr.Read(fault).Kind }

// KindsIn returns the kind of a fault with parameters, and the kind in which it ends: crash_at(end=power_cut) is also a power cut.
// Any other fault that restarts its node to reach a phase is also a kill.
func KindsIn(fault string) []string {
	f := faultexpr.Read(fault)
	if ending, _ := endingOf(f); ending != "" {
		return []string{f.Kind, ending}
	}
	return []string{f.Kind}
}

// nameOf returns the kind of a fault, with a parameter that makes it cut the power or restart its node.
func nameOf(fault string) string {
	f := faultexpr.Read(fault)
	if f.Param("end") == killKind {
		return f.Kind
	}
	_, param := endingOf(f)
	return f.Only(param).String()
}

// endingOf returns the other kind in which a fault ends, and the parameter that says so. Both are empty if there is none.
func endingOf(f faultexpr.Fault) (kind, param string) {
	if end := f.Param("end"); end == killKind || end == powerCutKind {
		return end, "end"
	}
	if during := f.Param("during"); during == "start" || during == "catch-up" {
		return killKind, "during"
	}
	return "", ""
}
