package campaign

import (
	"slices"

	"chaosctl/internal/runner/reproducer"
	"chaosctl/internal/runner/schedule"
	"chaosctl/metrics"
)

// neededKinds returns the sorted kinds of faults with which the reproducer of a search has failed again, or none.
func neededKinds(p *Plan, file reproducer.File) (kinds []string) {
	if p.Search == nil || file.Failed < 2 || len(file.Before) > 0 {
		return nil
	}
	s, _ := schedule.Parse(p.Registry.Faults, file.Schedule) // without faults, no entry changes
	for _, f := range s.Faults() {
		kinds = append(kinds, metrics.KindsIn(f.String())...)
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// narrowed removes the unneeded kinds from the entries that have all needed ones. An entry with each kind of a chain would never match again.
func narrowed(entries []metrics.KnownFailure, needed []string) (result []metrics.KnownFailure) {
	for _, e := range entries {
		lacksOne := slices.ContainsFunc(needed, func(kind string) bool { return !slices.Contains(e.Faults, kind) })
		if len(needed) > 0 && !lacksOne {
			e.Faults = needed
		}
		if !slices.ContainsFunc(result, func(other metrics.KnownFailure) bool { return slices.Equal(other.Faults, e.Faults) }) {
			result = append(result, e)
		}
	}
	return result
}
