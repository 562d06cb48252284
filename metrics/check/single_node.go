package check

import (
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// blameSingleNode keeps a service with one copy from breaking a promise of replication. The checkers of those promises also miss the
// writes that it has lost. If no other checker does, their failure stays as one of durability, if that is promised.
func blameSingleNode(h *history.History, findings []metrics.Finding) {
	if len(h.Holding()) > 1 || len(h.Serving()) > 1 {
		return
	}
	isReported := slices.ContainsFunc(findings, func(f metrics.Finding) bool { return isViolation(f) && f.Guarantee == "durable" })
	for i, f := range findings {
		switch {
		case !isViolation(f) || f.Guarantee != "converges" && f.Guarantee != "catches-up":
		case isReported && f.Signature == diverged:
			findings[i] = NotTested("a single node has no peer")
			findings[i].Checker = f.Checker
			findings[i].Guarantee = f.Guarantee
			findings[i].Numbers = f.Numbers
		case h.Expectations.Guarantees.Durable:
			findings[i].Guarantee = "durable"
		}
	}
}
