package check

import (
	"fmt"
	"strings"

	"chaosctl/internal/input/clip"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

const (
	// assertionsCheck judges only the cycles in which a node has reported assertions.
	assertionsCheck     = "service_assertions"
	maxQuotedAssertions = 3
	maxAssertionQuote   = 1200 // bytes
)

func assertionsChecker() Checker {
	return Checker{
		Name:       assertionsCheck,
		Definition: "No node reports a broken Always or Unreachable assertion of its own code.",
		Check:      serviceAssertions,
		Decisive:   Decisive{Rank: 55, Evidence: Logs}, // before the crash that may follow
	}
}

func serviceAssertions(x *Cycle) metrics.Finding {
	f := pass(false)
	var broken []history.Assertion
	nodes := map[[2]string][]int{}
	key := func(a history.Assertion) [2]string { return [2]string{a.Kind, a.Message} }
	for _, n := range x.Assertions {
		if n.Error != "" {
			f = Inconclusive("not all assertions of %s were read: %s", x.Roles.Label(n.Node), clip.Line(n.Error, maxAssertionQuote))
		}
		for _, a := range n.Reported {
			if !a.Broken {
				continue
			}
			if nodes[key(a)] = append(nodes[key(a)], n.Node); len(nodes[key(a)]) == 1 {
				broken = append(broken, a)
			}
		}
	}
	if len(broken) == 0 {
		return f
	}
	var quotes []string
	for _, a := range broken[:min(len(broken), maxQuotedAssertions)] {
		quotes = append(quotes, fmt.Sprintf("%s broke %s", x.Roles.Labels(nodes[key(a)]), clip.Line(a.String(), maxAssertionQuote)))
	}
	return withNumber(metrics.Finding{Verdict: metrics.Fail, Gating: true, Reason: strings.Join(quotes, "; ")}, "assertions", len(broken))
}
