package cycle

import (
	"slices"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// choseIdleLinks reports whether a cycle is inconclusive because a fault has drawn links that the service does not use.
func choseIdleLinks(r metrics.Record) bool {
	return r.Verdict == metrics.Inconclusive &&
		slices.ContainsFunc(r.FaultWindows, func(w history.FaultWindow) bool { return w.Facts[fault.IdleChoice] > 0 }) &&
		slices.ContainsFunc(r.Findings, func(f metrics.Finding) bool {
			return f.Checker == metrics.FaultEffectCheck && f.Gating && f.Verdict == metrics.Inconclusive
		})
}
