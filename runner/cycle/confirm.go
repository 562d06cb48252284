package cycle

import (
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

const notConfirmed = "a cycle recovered too late while the host was busy, so it ran again and did not fail"

// needsConfirmation reports whether a cycle has failed only because the service recovered too late, while the host was
// busy. The measured delay is too low if processes wait for each other. Lasting damage needs
// no confirmation: a second run could pass by luck.
func needsConfirmation(c *cycle, r metrics.Record) bool {
	h := &c.rec.history
	if !c.plan.Policy.ConfirmsLateRecovery || r.Verdict != metrics.Fail || r.Interrupted || c.rec.stopReason != nil || len(h.Stalls) == 0 {
		return false
	}
	aboutTime := []string{metrics.RecoveryTimeCheck, metrics.ConvergenceCheck, metrics.CatchesUpCheck, "late_replication"}
	hasOtherFailure := slices.ContainsFunc(r.Findings, func(f metrics.Finding) bool {
		return f.Gating && f.Verdict == metrics.Fail && !slices.Contains(aboutTime, f.Checker)
	})
	hasRecovered := !c.isBroken() && !anyUnreadable(h.LastObservationsAt(history.AtFinal))
	return hasRecovered && !hasOtherFailure
}
