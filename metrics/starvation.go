package metrics

import (
	"fmt"
	"slices"
)

// StarvedNumber is a number of a finding that is inconclusive because of the host: how long the cycle waited for a CPU.
const StarvedNumber = "starved_ms"

// IsOnlyStarved reports whether a cycle is inconclusive because the host starved it, and shows no sign of lost or wrong data.
// Repeating such a cycle hides nothing.
func IsOnlyStarved(findings []Finding) bool {
	return MergeFindings(findings) == Inconclusive && slices.ContainsFunc(findings, isStarved) && !slices.ContainsFunc(findings, doubtsData)
}

func isStarved(f Finding) bool {
	_, hasWaited := f.Numbers[StarvedNumber]
	return hasWaited && f.Gating && f.Verdict == Inconclusive
}

// doubtsData reports whether data was still missing or wrong when the cycle stopped waiting for it.
func doubtsData(f Finding) bool {
	isAboutTime := slices.Contains([]string{RecoveryTimeCheck, "crash_recovery", ConvergenceCheck, CatchesUpCheck, "late_replication"}, f.Checker)
	return f.Gating && f.Verdict == Inconclusive && !isAboutTime && (isStarved(f) || len(f.Keys) > 0)
}

// repeatCounter counts the runs of cycles that were discarded because the host starved them.
type repeatCounter int

func (c *repeatCounter) add(r Record) { *c += repeatCounter(r.StarvedRepeats) }

func (c *repeatCounter) summarize(s *Summary) {
	s.StarvedRepeats = int(*c)
	if s.StarvedRepeats > 0 {
		s.Notes = append(s.Notes, fmt.Sprintf("repeats of cycles that the host had starved: %d", s.StarvedRepeats))
	}
}
