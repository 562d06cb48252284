package metrics

import (
	"cmp"
	"slices"
	"strings"
)

const (
	durable = "durable"
	synced  = "synced"
)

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

// BrokenGuarantees returns the guarantees that a cycle has broken, in the order of its findings.
func (r Record) BrokenGuarantees() (broken []string) {
	if r.Verdict != Fail {
		return nil
	}
	for _, f := range decidingFindings(r) {
		broken = withNew(broken, cmp.Or(f.Guarantee, releasedGuarantee(f.Checker)))
	}
	isLossAtPowerCut := slices.ContainsFunc(r.Failures(), func(s Symptom) bool { return s.Cause.Disk == PowerCutDisk })
	if _, isPromised := r.Guarantees[synced]; isPromised && isLossAtPowerCut {
		broken = withNew(broken, synced)
	}
	return broken
}

// withoutUnneededSync takes synced back if trials have shown that no loss needs its power cut. Only some cycles of a failure get trials.
func withoutUnneededSync(broken []string, failures []Failure) []string {
	isCleared := false
	for _, f := range failures {
		if f.Disk == PowerCutDisk && f.Cause.Disk != IntactDisk {
			return broken
		}
		isCleared = isCleared || f.Disk == PowerCutDisk
	}
	return slices.DeleteFunc(broken, func(name string) bool { return isCleared && name == synced })
}

// withNew appends the names that are not empty, and not in a list yet.
func withNew(list []string, names ...string) []string {
	for _, name := range names {
		if name != "" && !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	return list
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
