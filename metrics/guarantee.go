package metrics

import (
	"slices"
	"strings"

	"chaosctl/metrics/failure"
)

const (
	durable = "durable"
	synced  = "synced"
)

// BrokenGuarantees returns the guarantees that a cycle has broken, in the order of its findings.
func (r Record) BrokenGuarantees() (broken []string) {
	if r.Verdict != Fail {
		return nil
	}
	for _, f := range decidingFindings(r) {
		broken = withNew(broken, f.Guarantee)
	}
	isLossAtPowerCut := slices.ContainsFunc(r.Failures(), func(s Symptom) bool { return s.Cause.Disk == failure.PowerCutDisk })
	if _, isPromised := r.Guarantees[synced]; isPromised && isLossAtPowerCut {
		broken = withNew(broken, synced)
	}
	return broken
}

// withoutUnneededSync takes synced back if trials have shown that no loss needs its power cut. Only some cycles of a failure get trials.
func withoutUnneededSync(broken []string, failures []Failure) []string {
	isCleared := false
	for _, f := range failures {
		if f.Disk == failure.PowerCutDisk && f.Cause.Disk != failure.IntactDisk {
			return broken
		}
		isCleared = isCleared || f.Disk == failure.PowerCutDisk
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
	if weakness := s.DescribeWeakness(); weakness != "" {
		text += ". " + weakness
	}
	return text
}

// DescribeWeakness says what the system is known not to guarantee, if that may explain a loss. Otherwise it returns "".
func (s Summary) DescribeWeakness() string {
	if s.Weakness != "" && (slices.Contains(s.BrokenGuarantees, durable) || slices.Contains(s.BrokenGuarantees, atLeastOnce)) {
		return "A known weakness of the system: " + s.Weakness
	}
	return ""
}
