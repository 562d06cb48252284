package metrics

import (
	"slices"
	"strings"
)

const durable = "durable"

// releasedGuarantee returns the guarantee of a finding in a record from before Finding.Guarantee. New checkers do not belong here.
func releasedGuarantee(checker string) string {
	switch checker {
	case AckedLostCheck, "under_replicated", "crash_durability", "lost_update", "monotonic_reads", "stale_read",
		"false_ack", "false_ack_degraded":
		return durable
	case ConvergenceCheck, "divergence", "resurrected", "late_replication":
		return "converges"
	case CatchesUpCheck:
		return "catches-up"
	case "growth":
		return "bounded"
	case "read_your_writes":
		return "read-your-writes"
	case "linearizable":
		return "linearizable"
	}
	return ""
}

// brokenGuarantees returns the guarantees that failed checks prove to be broken, in the order of the checks.
func brokenGuarantees(faults []FaultSummary) []string {
	var broken []string
	for _, f := range faults {
		for _, c := range f.Checks {
			if g := c.Guarantee; g != "" && c.Gating > 0 && c.Cycles.Fail > 0 && !slices.Contains(broken, g) {
				broken = append(broken, g)
			}
		}
	}
	return broken
}

// DescribeBroken says which guarantees were broken, and what the system is known not to guarantee. It returns "" if none was.
func (s Summary) DescribeBroken() string {
	if len(s.BrokenGuarantees) == 0 {
		return ""
	}
	text := "broken guarantees: " + strings.Join(s.BrokenGuarantees, ", ")
	if s.Weakness != "" && (slices.Contains(s.BrokenGuarantees, durable) || slices.Contains(s.BrokenGuarantees, atLeastOnce)) {
		text += ". A known weakness of the system: " + s.Weakness
	}
	return text
}
