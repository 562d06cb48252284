package cycle

import (
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

const notConfirmed = "a cycle recovered too late while the host was busy, so it ran again and did not fail"

// needsConfirmation reports whether a cycle of the search has only recovered too late, while other work delayed it. The search fills the
// host, and the measured delay misses processes that wait for each other. Lasting damage counts at once.
func needsConfirmation(c *cycle, r metrics.Record) bool {
	h := &c.rec.history
	if !c.plan.isSearch || r.Verdict != metrics.Fail || r.Interrupted || c.rec.stopReason != nil || len(h.Stalls) == 0 {
		return false
	}
	aboutTime := []string{metrics.RecoveryTimeCheck, metrics.ConvergenceCheck, metrics.CatchesUpCheck, "late_replication"}
	hasOtherFailure := slices.ContainsFunc(r.Findings, func(f metrics.Finding) bool {
		return f.Gating && f.Verdict == metrics.Fail && !slices.Contains(aboutTime, f.Checker)
	})
	hasRecovered := !c.isBroken() && !anyUnreadable(h.LastObservationsAt(history.AtFinal))
	return hasRecovered && !hasOtherFailure
}
