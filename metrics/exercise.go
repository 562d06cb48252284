package metrics

import (
	"fmt"
	"maps"
	"slices"
	"strings"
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

// GuaranteeSummary says how often a campaign tested a promised guarantee.
type GuaranteeSummary struct {
	Guarantee string `json:"guarantee"`
	Exercised int    `json:"exercised"` // cycles
	Missed    int    `json:"missed"`    // cycles that could have exercised it
}

type guaranteeCount struct {
	GuaranteeSummary
	isRequired bool // a cycle with probes has missed it. Earlier releases had none, and their campaigns keep their verdict.
}

// guaranteeCounter summarizes the exercises of records.
type guaranteeCounter map[string]*guaranteeCount

func (c *guaranteeCounter) add(r Record) {
	if *c == nil {
		*c = guaranteeCounter{}
	}
	for name, exercise := range r.Guarantees {
		if (*c)[name] == nil {
			(*c)[name] = &guaranteeCount{GuaranteeSummary: GuaranteeSummary{Guarantee: name}}
		}
		g := (*c)[name]
		g.Exercised += countIf(exercise == Exercised && !r.isIdle())
		g.Missed += countIf(exercise == Missed)
		g.isRequired = g.isRequired || exercise == Missed && r.Probes != nil
	}
}

// summarize adds the guarantees to a summary whose verdict is complete otherwise.
func (c guaranteeCounter) summarize(s *Summary) {
	isPass := s.Verdict == Pass // else there are better reasons
	for _, name := range slices.Sorted(maps.Keys(c)) {
		g := c[name]
		s.Guarantees = append(s.Guarantees, g.GuaranteeSummary)
		if g.Exercised > 0 || g.Missed == 0 || !isPass {
			continue
		}
		text := fmt.Sprintf("no cycle exercised the guarantee %s: %s", name, remedy(name))
		if s.Search != nil && (name == catchesUp || name == failover) {
			text = fmt.Sprintf("no cycle exercised the guarantee %s: give the search more time with --for", name)
		}
		if g.isRequired {
			s.Verdict, s.Reasons = Inconclusive, append(s.Reasons, text)
		}
		s.Notes = append(s.Notes, text)
	}
}

// DescribeExercised says in how many cycles each promised guarantee was exercised. It returns "" if that is unknown.
func (s Summary) DescribeExercised() string {
	var exercised, others []string
	for _, g := range s.Guarantees {
		if g.Exercised > 0 {
			exercised = append(exercised, fmt.Sprintf("%s %d", g.Guarantee, g.Exercised))
		} else {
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
