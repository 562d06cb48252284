package campaign

import (
	"slices"
	"strings"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/schedule"
)

// kindsWithout returns the sorted kinds that the names of --without stand for.
func kindsWithout(kinds []fault.Kind, names []string) ([]string, error) {
	var without []string
	for _, name := range names {
		if name == AllFaults {
			return nil, errNothingToSearch()
		}
		if name == "" || strings.ContainsAny(name, "(, ") {
			return nil, inputError("--without: %q must be the name of one kind, such as power_cut; repeat the flag for more", name)
		}
		f, err := fault.Parse(kinds, name)
		if err != nil {
			return nil, inputError("--without: %w", err)
		}
		without = append(without, f.Spec.Name)
	}
	slices.Sort(without)
	return slices.Compact(without), nil
}

// applyWithout removes the default faults that need some kinds. A search has done that already. It never removes a fault that a flag names.
func applyWithout(c runner.Campaign, kinds []fault.Kind, without []string, hasDefaults bool) ([]string, error) {
	if len(without) == 0 || c.Search != nil {
		return c.Faults, nil
	}
	if !hasDefaults {
		return nil, inputError("--without applies only to the search, to defaults.faults and to regression tests, " +
			"but --fault, --schedule or the program names the faults: remove the fault there")
	}
	kept := slices.DeleteFunc(slices.Clone(c.Faults), func(text string) bool {
		s, _ := schedule.Parse(kinds, text) // the plan reports a mistake
		return hasAny(s, without)
	})
	if len(kept) == 0 {
		return nil, inputError("--without leaves none of defaults.faults: keep one, or name others with --fault")
	}
	return kept, nil
}

func errNothingToSearch() error {
	return inputError("--without leaves no fault for the search: keep one, or run the control with --fault none")
}

// needsAny reports whether a variant is of one of some kinds, or is written to end in one.
func needsAny(variant string, kinds []string) bool {
	return slices.ContainsFunc(metrics.KindsIn(variant), func(kind string) bool { return slices.Contains(kinds, kind) })
}

// hasAny reports whether a fault of a schedule needs one of some kinds.
func hasAny(s schedule.Schedule, kinds []string) bool {
	return slices.ContainsFunc(s.Faults(), func(f fault.Fault) bool { return needsAny(f.Brief(), kinds) })
}

// hasFault reports whether some offers are more than actions.
func hasFault(kinds []fault.Kind, offers []string) bool {
	return slices.ContainsFunc(offers, func(text string) bool {
		s, _ := schedule.Parse(kinds, text) // it is supported
		return slices.ContainsFunc(s.Faults(), func(f fault.Fault) bool { return !f.Spec.Action })
	})
}
