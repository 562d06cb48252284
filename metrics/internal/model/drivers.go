package model

import (
	"cmp"
	"slices"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// IsFaultFree reports whether no fault can have influenced a run of a driver, not even one of an earlier cycle.
func IsFaultFree(m *Model, r history.DriverRun) bool {
	hadNoFault := len(m.PrecededBy) == 0 || m.IsControl() && !m.Expectations.Generated
	return r.Baseline || hadNoFault && r.Ended < m.firstFault()
}

// OwedRuns returns the runs of a driver during all of which its nodes owed service, and had had their time to recover. The times of
// single requests are unknown, so any other moment of a run may explain its failure.
func OwedRuns(m *Model, d history.Driver) []history.DriverRun {
	duties := findDuties(m)
	limit := cmp.Or(m.Expectations.MaxRecovery, m.Expectations.SettleLimit)
	return slices.DeleteFunc(slices.Clone(d.Runs), func(r history.DriverRun) bool {
		used := m.Serving()
		if d.UsesOneNode {
			used = []int{r.Node}
		}
		return !slices.ContainsFunc(duties, func(duty duty) bool {
			hasRecovered := duty.From == 0 || r.Began-duty.From >= limit
			return hasRecovered && duty.has(r.Began) && duty.has(r.Ended) && len(each.Without(used, duty.nodes)) == 0
		})
	})
}
