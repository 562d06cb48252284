package evaluation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"chaosctl/metrics"
)

// Change is a verdict that differs from the stored one: that of a checker, without Checker that of a cycle, and without Fault that
// of the campaign.
type Change struct {
	Fault     string          `json:"fault,omitempty"`
	Cycle     int             `json:"cycle,omitempty"`
	Checker   string          `json:"checker,omitempty"`
	Old       metrics.Verdict `json:"old"`
	New       metrics.Verdict `json:"new"`
	OldReason string          `json:"old_reason,omitempty"`
	Reason    string          `json:"reason,omitempty"`
}

// String returns the change for people.
func (c Change) String() string {
	text := fmt.Sprintf("the verdict of the campaign changed from %v to %v", c.Old, c.New)
	if c.Fault != "" {
		text = fmt.Sprintf("%s cycle %d: %s changed from %v to %v", c.Fault, c.Cycle, cmp.Or(c.Checker, "the verdict"), c.Old, c.New)
	}
	if text = strings.TrimSuffix(text+": "+c.Reason, ": "); c.OldReason != "" {
		text += " (before: " + c.OldReason + ")"
	}
	return text
}

// addChanges compares the stored record of a cycle with the one from its history.
func (e *evaluator) addChanges(stored, r metrics.Record) {
	if stored.Verdict != r.Verdict {
		e.Changes = append(e.Changes, Change{Fault: r.Fault, Cycle: r.Cycle, Old: stored.Verdict, New: r.Verdict})
	}
	compared := map[string]bool{}
	for _, f := range slices.Concat(r.Findings, stored.Findings) {
		if !f.Gating || f.Verdict == metrics.Pass || compared[f.Checker] {
			continue
		}
		compared[f.Checker] = true
		c := Change{Fault: r.Fault, Cycle: r.Cycle, Checker: f.Checker}
		c.Old, c.OldReason = verdictOf(stored, f.Checker)
		if c.New, c.Reason = verdictOf(r, f.Checker); c.New != c.Old {
			e.Changes = append(e.Changes, c)
		}
	}
}

// verdictOf returns the part of a checker in the verdict of a cycle. One that is absent or does not decide lets the cycle pass.
func verdictOf(r metrics.Record, checker string) (v metrics.Verdict, reason string) {
	for _, f := range r.Findings {
		if f.Checker == checker {
			if reason = f.Reason; f.Gating {
				return f.Verdict, reason
			}
		}
	}
	return metrics.Pass, reason
}

// overturned returns the stored verdicts of the checkers that pass today.
func (r *Result) overturned() (verdicts []metrics.Verdict) {
	for _, c := range r.Changes {
		if c.Checker != "" && c.New == metrics.Pass {
			verdicts = append(verdicts, c.Old)
		}
	}
	return verdicts
}
