package metrics

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"chaosctl/metrics/history"
)

// Exercise says whether a cycle tested a guarantee.
type Exercise string

// The values of Exercise.
const (
	Exercised Exercise = "exercised" // the cycle would have shown a violation
	Missed    Exercise = "missed"    // its faults could have tested the guarantee, and did not
	Untested  Exercise = "untested"  // its faults or its workload family cannot test it
)

func exercise(isTested, wasPossible bool) Exercise {
	switch {
	case isTested:
		return Exercised
	case wasPossible:
		return Missed
	}
	return Untested
}

// GuaranteeSummary says how often a campaign tested a stated guarantee.
type GuaranteeSummary struct {
	Guarantee string `json:"guarantee"`
	Exercised int    `json:"exercised"` // cycles
	Missed    int    `json:"missed"`    // cycles that could have exercised it
	// Unverified counts the cycles that would have exercised it, had a control shown that a loss is noticed.
	Unverified int `json:"unverified,omitempty"`
}

type guaranteeCount struct {
	GuaranteeSummary
	isRequired bool // a cycle with probes has missed it
	isBlocked  bool // a cycle with only known failures would have exercised it
}

// guaranteeCounter summarizes the exercises of records.
type guaranteeCounter map[string]*guaranteeCount

func (c *guaranteeCounter) add(r Record) {
	if *c == nil {
		*c = guaranteeCounter{}
	}
	isKnown := HasOnlyKnownFailures(r)
	for name, result := range r.Guarantees {
		if (*c)[name] == nil {
			(*c)[name] = &guaranteeCount{GuaranteeSummary: GuaranteeSummary{Guarantee: name}}
		}
		g := (*c)[name]
		if isKnown && result == Exercised { // the known failure may hide any other
			result = exercise(false, remedy(name) != "" && hadEvent(r, name))
			g.isBlocked = g.isBlocked || result == Missed
		}
		g.Exercised += countIf(result == Exercised && !r.isIdle())
		g.Missed += countIf(result == Missed)
		g.isRequired = g.isRequired || result == Missed && r.Probes != nil && r.Purpose != ForRegression
	}
}

// hadEvent reports whether a failed cycle would certainly have exercised a guarantee had it passed. A broken one always counts as
// exercised, even if no passing cycle can test it: a loss also breaks converges on a single node.
func hadEvent(r Record, name string) bool {
	if name == durable {
		return slices.ContainsFunc(r.FaultWindows, func(w history.FaultWindow) bool { return w.Effective && w.Killed })
	}
	return !evidence{findings: r.Findings}.isBroken(name)
}

// summarize adds the guarantees to a summary whose verdict is complete otherwise.
func (c guaranteeCounter) summarize(s *Summary, waived []string) {
	isPass := s.Verdict == Pass // else there are better reasons
	for _, name := range slices.Sorted(maps.Keys(c)) {
		g := c[name]
		s.Guarantees = append(s.Guarantees, g.GuaranteeSummary)
		isSkipped := s.Search.hasSkipped(name)
		if g.Exercised > 0 || g.Missed == 0 && !isSkipped || !isPass {
			continue
		}
		isWaived := slices.Contains(waived, name)
		why := remedy(name)
		switch {
		case isWaived:
			why = "--without leaves out the faults that test it"
		case g.isBlocked:
			why = "the cycles that reached it ended in known failures, and such a cycle tests no guarantee"
		case isSkipped:
			why = "give the search more time with --for, or more --cycles"
		case s.Search != nil && (name == catchesUp || name == failover):
			why = "give the search more time with --for"
		}
		text := fmt.Sprintf("no cycle exercised the guarantee %s: %s", name, why)
		if (g.isRequired || isSkipped) && !isWaived {
			s.Verdict, s.Reasons = Inconclusive, append(s.Reasons, text)
		}
		s.Notes = append(s.Notes, text)
	}
}

// mayHaveReplicas is also true for a record that does not show its nodes.
func mayHaveReplicas(r Record) bool {
	nodes := max(r.Roles.Size(), len(r.FinalCounts), len(r.WritesByNode))
	holding := r.Roles.Holding(nodes)
	for i, node := range holding {
		if slices.ContainsFunc(holding[:i], func(other int) bool { return r.Roles.Of(node).CanReplace(r.Roles.Of(other)) }) {
			return true
		}
	}
	return nodes == 0
}

// CanApply reports whether any campaign could exercise a guarantee on this cluster. Descriptions state those about replicas by default.
func (s Summary) CanApply(guarantee string) bool {
	return !s.HasOneCopy || guarantee != converges && guarantee != catchesUp
}

// DescribeExercised says in how many cycles each stated guarantee was exercised. It returns "" if that is unknown.
func (s Summary) DescribeExercised() string {
	var exercised, others []string
	for _, g := range s.Guarantees {
		if g.Exercised > 0 {
			exercised = append(exercised, fmt.Sprintf("%s %d", g.Guarantee, g.Exercised))
		} else if s.CanApply(g.Guarantee) {
			others = append(others, g.Guarantee)
		}
	}
	var parts []string
	if len(exercised) > 0 {
		parts = append(parts, "cycles that exercised a guarantee: "+strings.Join(exercised, ", "))
	}
	if len(others) > 0 {
		parts = append(parts, "not exercised: "+strings.Join(others, ", "))
	}
	return strings.Join(parts, "; ")
}
