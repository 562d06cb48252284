package metrics

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"chaosctl/metrics/history"
)

// EvaluateStoredRecord judges a cycle whose history is missing. A stored fail stays. A stored pass becomes
// inconclusive unless the record itself has the evidence for it. That needs row counts that match the
// acknowledged writes, so that workloads with overwrites or deletes are inconclusive too.
func EvaluateStoredRecord(r Record) Record {
	if isLegacyRecord(r) {
		r.Fault = cmp.Or(r.Fault, "unknown")
		r.FaultSpec = cmp.Or(r.FaultSpec, r.Fault) // the earlier harness had no parameters
		r.Acked = r.OK
		r.Flags = legacyFlags(r)
	}
	verdict := r.Verdict
	if len(r.Findings) > 0 {
		verdict = Merge(verdict, MergeFindings(r.Findings))
	}
	if problems := slices.Concat(missingEvidence(r), contradictingLosses(r), contradictingCounts(r)); len(problems) > 0 {
		verdict = Merge(verdict, Inconclusive)
		r.Findings = append(slices.Clone(r.Findings), Finding{
			Checker: StoredRecordCheck, Verdict: Inconclusive, Gating: true, Reason: strings.Join(problems, "; "),
		})
	}
	r.Verdict = verdict
	return r
}

// isLegacyRecord reports whether a record has counts only, like those of the earlier harness.
func isLegacyRecord(r Record) bool { return r.Schema == "" || len(r.Findings) == 0 }

type problemList []string

func (l *problemList) addIf(condition bool, format string, args ...any) {
	if condition {
		*l = append(*l, fmt.Sprintf(format, args...))
	}
}

// missingEvidence lists the evidence that a record lacks for a pass.
func missingEvidence(r Record) []string {
	if r.Family == history.Commands && !isLegacyRecord(r) { // it has neither nodes nor writes
		return nil
	}
	var problems problemList
	if isLegacyRecord(r) {
		problems = append(problems, "the record has row counts but no findings")
	} else {
		isControl, hasRows := r.Control && len(r.FaultWindows) == 0, r.Family == ""
		for _, required := range []string{HostCheck, HarnessCheck, AssumptionsCheck, FaultEffectCheck, FaultCoverageCheck} {
			isUntestable := isControl && required == FaultEffectCheck || r.Family == history.Drivers && required == FaultCoverageCheck
			problems.addIf(!slices.ContainsFunc(r.Findings, func(f Finding) bool {
				return f.Checker == required && (f.Gating && f.Verdict == Pass || isUntestable)
			}), "%s did not pass", required)
		}
		problems.addIf(lossChecker(r.Family) != "" && !slices.ContainsFunc(r.Findings, func(f Finding) bool {
			return f.Checker == lossChecker(r.Family) && f.Verdict != Inconclusive
		}), "%s was not decided", lossChecker(r.Family))
		problems.addIf(len(r.FaultWindows) == 0 && !isControl || slices.ContainsFunc(r.FaultWindows, func(w history.FaultWindow) bool {
			return (!r.Generated || w.Effective) && (!w.Effective || !w.IsHealed())
		}),
			"a fault had no effect or was not healed")
		problems.addIf(hasRows && r.ConvergenceBound == nil, "the convergence bound is unknown")
	}
	problems.addIf(r.Acked <= 0 && r.Family != history.Drivers, "no write was acknowledged")
	problems.addIf(r.Writes != r.OK+r.QuorumNotMet+r.Fail, "writes is %d, which is not the sum of ok (%d), quorum_not_met (%d) and fail (%d)",
		r.Writes, r.OK, r.QuorumNotMet, r.Fail)
	for _, flag := range []string{
		flagLostAcked, flagZeroAcked, flagPageFull, FlagCountError, flagFaultNoEffect, FlagClockDisorder, FlagWritesMissing,
	} {
		problems.addIf(slices.Contains(r.Flags, flag), "the record has the flag %s", flag)
	}
	problems.addIf(r.HarnessError != nil, "the harness had an error")
	problems.addIf(r.Interrupted, "the cycle was interrupted")
	return problems
}

// contradictingCounts returns the row counts that contradict a pass.
func contradictingCounts(r Record) []string {
	var problems problemList
	problems.addIf(r.Acked != r.OK, "acked is %d and ok is %d", r.Acked, r.OK)
	for i, count := range []*int{r.CountNode0, r.CountNode1, r.CountNode2} {
		if count == nil {
			continue
		}
		const rounding = 1e-6
		problems.addIf(*count > r.Writes, "%s had %d rows after %d writes", history.NodeName(i), *count, r.Writes)
		problems.addIf(!r.Sharded && r.ConvergenceBound != nil && float64(*count) < float64(r.Acked)-(1-*r.ConvergenceBound)*float64(boundedWrites(r))-rounding,
			"%s had %d rows, fewer than the convergence bound allows", history.NodeName(i), *count)
	}
	mustBeEqual := !r.Sharded && slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Checker == CatchesUpCheck && f.Gating })
	total := 0
	for _, c := range r.FinalCounts {
		if c.Rows == nil {
			problems = append(problems, c.Node+" was not read at the end")
			continue
		}
		total += *c.Rows
		problems.addIf(c.PageSize > 0 && *c.Rows > 0 && *c.Rows >= c.Pages*c.PageSize, "the last page of %s was full, so that rows may be missing", c.Node)
		problems.addIf(mustBeEqual && *c.Rows < r.Acked, "%s had %d rows at the end, fewer than the %d acknowledged writes", c.Node, *c.Rows, r.Acked)
	}
	problems.addIf(len(r.FinalCounts) > 0 && total < r.Acked, "all nodes had %d rows together at the end, fewer than the %d acknowledged writes", total, r.Acked)
	return problems
}

// Page sizes of the server that the earlier harness tested.
const (
	legacyDefaultPage = 20
	legacyLargestPage = 200
)

// legacyFlags derives the flags of a legacy record from its counts.
func legacyFlags(r Record) []string {
	anyCount := func(condition func(n int) bool) bool {
		return slices.ContainsFunc([]*int{r.CountNode0, r.CountNode1, r.CountNode2}, func(n *int) bool { return n != nil && condition(*n) })
	}
	set := slices.Clone(r.Flags)
	for _, flag := range []struct {
		name  string
		isSet bool
	}{
		{FlagRowsMissing, anyCount(func(n int) bool { return n < r.OK })},
		{flagRowsExtra, anyCount(func(n int) bool { return n > r.Writes })},
		{flagZeroAcked, r.OK == 0},
		{flagPageFull, anyCount(func(n int) bool { return n == legacyDefaultPage || n == legacyLargestPage })},
		{FlagCountError, r.CountNode1 == nil || r.CountNode2 == nil},
		{FlagWritesMissing, r.Writes != r.OK+r.QuorumNotMet+r.Fail},
	} {
		if flag.isSet && !slices.Contains(set, flag.name) {
			set = append(set, flag.name)
		}
	}
	return set
}
