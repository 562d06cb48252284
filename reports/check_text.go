package reports

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/reports/internal/repetition"
)

// checks prints per fault its numbers, its evidence, and every check that did not pass.
func (p printer) checks(s metrics.Summary) {
	p.line("\nCHECKS")
	for _, f := range s.Faults {
		if s.Search != nil && f.Verdict == metrics.Pass || isOnlyFirstFault(s, f) { // the table has it
			continue
		}
		failures := s.Failures
		if f.Verdict != metrics.Fail {
			failures = nil
		}
		writes := describeLosses(failures, f)
		if f.Family == "" && f.Lost == 0 { // it measures the live nodes before any restart, and can be 1 despite a loss
			writes += ", bound " + formatBound(f.ConvergenceBound)
		}
		p.line("  %s %s%s: %d of %d cycles passed%s, %s",
			p.sign(f.Verdict), printable(f.FaultSpec), controlRemark(f.Control), f.Cycles.Pass, max(f.Planned, f.TotalCycles), knownRemark(f.KnownCycles), writes)
		causes := f.Causes()
		for _, c := range causes.Causes {
			p.check(c.Check, f.TotalCycles)
			p.remark("      ", c.DescribeFollowing())
		}
		p.remark("    "+p.sign(metrics.Inconclusive)+" ", causes.DescribeUndecided())
		for _, point := range f.Points {
			p.line("      cycle %d %s%s", f.WorstCycle, pointPrefix(f.FaultSpec), printable(point))
		}
		p.coverage(f)
		p.writesByNode(f)
		p.line("      claim: %s", f.Text)
		for _, limit := range f.Limits {
			p.line("      limit: %s", printable(limit))
		}
		if len(f.UncountedExamples) > 0 {
			p.line("      not counted: %s", printable(notCounted(f.LossClaim)))
		}
	}
	if len(s.Faults) > 1 || s.Search != nil {
		p.line("  all faults: %s", s.Text)
	}
	for _, line := range slices.Concat(s.Search.Describe(), untriedTargets(s.Search), s.DescribeAssertions()) {
		p.line("  %s", printable(line))
	}
	if s.Search != nil { // its faults have no sections of their own
		r := result{Summary: s}
		for _, line := range append(r.limits(), r.describeUnpromised(), r.describeOutage()) {
			p.remark("  ", line)
		}
	}
	for _, u := range s.Unconfirmed {
		if u.Suspect { // the others are among the notes
			p.remark("  "+p.sign(metrics.Inconclusive)+" ", u.String()+"; its schedule: "+u.Schedule)
		}
	}
	if exercised := s.DescribeExercised(); exercised != "" {
		p.line("  %s", printable(exercised))
	}
	if excused := s.DescribeExcused(); excused != "" {
		p.line("  %s", printable(excused))
	}
	for _, note := range slices.Concat(repetition.Describe(s), s.Database.Describe(), s.Races.Describe(), s.Notes) {
		if slices.Contains(s.Reasons, note) {
			p.line("  %s %s", p.sign(metrics.Inconclusive), printable(note))
		} else {
			p.line("  note: %s", printable(note))
		}
	}
}

// writesByNode prints how many writes each node got and did not acknowledge.
func (p printer) writesByNode(f metrics.FaultSummary) {
	if f.Probes.Writes == 0 {
		return
	}
	var parts []string
	for _, node := range slices.Sorted(maps.Keys(f.WritesByNode)) {
		parts = append(parts, fmt.Sprintf("%s %d", printable(f.Roles.LabelOf(node)), f.WritesByNode[node].Writes-f.WritesByNode[node].OK))
	}
	p.line("      writes without an acknowledgement: %s", strings.Join(parts, ", "))
}

// controlRemark follows the name of a fault.
func controlRemark(isControl bool) string {
	if !isControl {
		return ""
	}
	return " (a control without faults)"
}

// coverage prints which requests the fault affected.
func (p printer) coverage(f metrics.FaultSummary) {
	var parts []string
	if f.MidWrite > 0 {
		parts = append(parts, fmt.Sprintf("interrupted a write in %d of %d cycles", f.MidWrite, f.TotalCycles))
	}
	if f.MinContained != nil && *f.MinContained > 0 {
		parts = append(parts, fmt.Sprintf("at least %d writes per cycle began and ended during the fault", *f.MinContained))
	}
	if len(parts) > 0 {
		p.line("      coverage: %s", strings.Join(parts, "; "))
	}
}

func (p printer) check(c metrics.CheckSummary, cycles int) {
	worst := c.Cycles.Worst()
	text := fmt.Sprintf("%s %s: %s", printable(c.Checker), cyclesByVerdict(c, cycles), printable(c.Reason))
	if c.Gating == 0 {
		p.line("      not guaranteed, for information: %s", text)
	} else {
		p.line("    %s %s", p.sign(worst), text)
	}
	p.writes(c)
}

// cyclesByVerdict counts the cycles that a check did not pass, the worst verdict first. It names the
// cycles with the worst verdict.
func cyclesByVerdict(c metrics.CheckSummary, cycles int) string {
	var parts []string
	for _, count := range []struct {
		cycles int
		text   string
	}{
		{c.Cycles.Fail, "failed"},
		{c.Cycles.Error, "had an error"},
		{c.Cycles.Inconclusive, "was inconclusive"},
	} {
		if count.cycles == 0 {
			continue
		}
		part := fmt.Sprintf("%s in %d of %d cycles", count.text, count.cycles, cycles)
		if len(parts) == 0 && len(c.ExampleCycles) > 0 {
			part += fmt.Sprintf(" (%s)", listCycles(c.ExampleCycles))
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, " and ")
}

// writes prints keys that prove a failure.
func (p printer) writes(c metrics.CheckSummary) {
	if len(c.ExampleKeys) == 0 {
		return
	}
	more := ""
	if n := c.Keys - len(c.ExampleKeys); n > 0 {
		more = fmt.Sprintf(" and %d more", n)
	}
	p.line("      writes %s%s", printable(strings.Join(c.ExampleKeys, " ")), more)
}

// notCounted lists the cycles that a claim leaves out, grouped by reason.
func notCounted(c metrics.LossClaim) string {
	var reasons []string
	cycles := map[string][]int{}
	for _, n := range c.UncountedExamples {
		if cycles[n.Reason] == nil {
			reasons = append(reasons, n.Reason)
		}
		cycles[n.Reason] = append(cycles[n.Reason], n.Cycle)
	}
	parts := each.Map(reasons, func(reason string) string { return fmt.Sprintf("%s (%s)", listCycles(cycles[reason]), reason) })
	if more := c.Uncounted - len(c.UncountedExamples); more > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(parts, "; ")
}

func listCycles(numbers []int) string {
	if len(numbers) == 1 {
		return "cycle " + strconv.Itoa(numbers[0])
	}
	return "cycles " + strings.Join(each.Map(numbers, strconv.Itoa), ", ")
}

func untriedTargets(s *metrics.SearchSummary) (lines []string) {
	if s == nil || s.Targets == nil {
		return nil
	}
	const most = 20 // an application has hundreds
	for i, name := range s.Targets.Untried {
		if i == most {
			return append(lines, fmt.Sprintf("%d more targets not tried: --output json names all", len(s.Targets.Untried)-most))
		}
		lines = append(lines, "target not tried: "+name)
	}
	return lines
}
