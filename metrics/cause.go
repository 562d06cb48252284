package metrics

import (
	"cmp"
	"math"
	"slices"
	"strings"
)

// Causes groups the checks that did not pass, so that a report can show each cause once, with the checks that follow from it.
type Causes[T any] struct {
	Causes    []Cause[T] // those that decide the verdict come first
	Undecided []string   // other checkers that were inconclusive
}

// Cause is the clearest of the checks that failed for the same writes.
type Cause[T any] struct {
	Check     T
	Following []string // the other checkers
}

// CausesOf groups the findings of a cycle.
func CausesOf(findings []Finding) Causes[Finding] {
	return groupByCause(findings, func(f Finding) Finding { return f }, func(_, _ Finding) bool { return true })
}

// Causes groups the checks of a fault.
func (f FaultSummary) Causes() Causes[CheckSummary] {
	return groupByCause(f.Checks, func(c CheckSummary) Finding {
		return Finding{Checker: c.Checker, Verdict: c.Cycles.Worst(), Gating: c.Gating > 0, Rank: c.Rank, Keys: c.ExampleKeys}
	}, func(cause, other CheckSummary) bool {
		return other.Cycles.Fail <= cause.Cycles.Fail &&
			!slices.ContainsFunc(other.ExampleCycles, func(cycle int) bool { return !slices.Contains(cause.ExampleCycles, cycle) })
	})
}

// groupByCause sorts checks with compareCauses. A check follows an earlier one that has failed for some of the same keys, in the same
// cycles. Otherwise it is a cause of its own. Inconclusive checks after the first cause are only listed as undecided.
func groupByCause[T any](checks []T, finding func(T) Finding, inSameCycles func(cause, other T) bool) Causes[T] {
	checks = slices.Clone(checks)
	slices.SortStableFunc(checks, func(a, b T) int { return compareCauses(finding(a), finding(b)) })
	var g Causes[T]
	for _, check := range checks {
		f := finding(check)
		isCause := func(c Cause[T]) bool {
			lead := finding(c.Check)
			return lead.Verdict == Fail && inSameCycles(c.Check, check) && sharesKeys(lead, f)
		}
		switch i := slices.IndexFunc(g.Causes, isCause); {
		case f.Verdict == Pass, f.Verdict == Inconclusive && !f.Gating:
		case f.Verdict == Inconclusive && len(g.Causes) > 0:
			g.Undecided = append(g.Undecided, f.Checker)
		case i >= 0:
			g.Causes[i].Following = append(g.Causes[i].Following, f.Checker)
		default:
			g.Causes = append(g.Causes, Cause[T]{Check: check})
		}
	}
	return g
}

// compareCauses orders findings: gating ones first, then the worse verdict, then the lower rank. Those without a rank come last.
func compareCauses(a, b Finding) int {
	return cmp.Or(
		cmp.Compare(countIf(b.Gating), countIf(a.Gating)), cmp.Compare(b.Verdict.rank(), a.Verdict.rank()),
		cmp.Compare(cmp.Or(a.Rank, math.MaxInt), cmp.Or(b.Rank, math.MaxInt)),
	)
}

// DescribeFollowing returns a line about the other checkers of a cause, or "".
func (c Cause[T]) DescribeFollowing() string {
	if len(c.Following) == 0 {
		return ""
	}
	return "the same writes also fail " + strings.Join(c.Following, ", ")
}

// DescribeUndecided returns a line about the inconclusive checkers, or "".
func (c Causes[T]) DescribeUndecided() string {
	if len(c.Undecided) == 0 {
		return ""
	}
	return "not decided: " + strings.Join(c.Undecided, ", ")
}
