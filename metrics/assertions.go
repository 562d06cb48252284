package metrics

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"chaosctl/metrics/history"
)

const (
	maxAssertions      = 1000 // of a record or a summary, and as many broken ones
	maxNamedAssertions = 10
)

// assertionSet merges the results of assertions by their kind and message.
type assertionSet map[[2]string]history.Assertion

func (s *assertionSet) add(all []history.Assertion) {
	for _, a := range all {
		if *s == nil {
			*s = assertionSet{}
		}
		key := [2]string{a.Kind, a.Message}
		known, isKnown := (*s)[key]
		if isKnown || len(*s) < maxAssertions*(1+countIf(a.Broken)) {
			// The result must not depend on the order of the records.
			a.Source, a.Held, a.Broken, a.Details = max(a.Source, known.Source), a.Held || known.Held, a.Broken || known.Broken, ""
			(*s)[key] = a
		}
	}
}

func (s *assertionSet) sorted() []history.Assertion {
	return slices.SortedFunc(maps.Values(*s), func(a, b history.Assertion) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Message, b.Message))
	})
}

func assertionsOf(h *history.History) []history.Assertion {
	var set assertionSet
	for _, n := range h.Assertions {
		set.add(n.Reported)
	}
	return set.sorted()
}

// DescribeAssertions returns lines about the assertions inside the service and their coverage, or none if it reported none.
func (s Summary) DescribeAssertions() []string {
	if len(s.Assertions) == 0 {
		return nil
	}
	var held, broken, goals, covered int
	var missed []string
	for _, a := range s.Assertions {
		switch {
		case a.IsCoverage():
			goals, covered = goals+1, covered+countIf(a.Held)
		case a.Broken:
			broken++
		case a.Held:
			held++
		}
		if !a.Held && !a.Broken && a.Kind != history.AssertUnreachable {
			missed = append(missed, "not covered: "+a.String())
		}
	}
	if more := len(missed) - maxNamedAssertions; more > 0 {
		missed = append(missed[:maxNamedAssertions], fmt.Sprintf("not covered: %d more, see campaign-summary.json", more))
	}
	line := fmt.Sprintf("assertions in the service: %d held, %d broken", held, broken)
	if goals > 0 {
		line += fmt.Sprintf("; %d of %d Sometimes and Reachable covered", covered, goals)
	}
	return append([]string{line}, missed...)
}
