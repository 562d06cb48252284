// Package repetition words the results of replays and regression tests for all reports.
package repetition

import (
	"fmt"
	"slices"

	"chaosctl/metrics"
)

// Describe returns sentences about a replay, or about the regression tests of a campaign.
func Describe(s metrics.Summary) []string {
	var lines []string
	if s.Replay != nil && !slices.Contains(s.Reasons, s.Replay.Reason) {
		lines = append(lines, s.Replay.Reason)
	}
	if s.Program != "" {
		lines = append(lines, "ran "+s.Program)
	}
	return append(lines, describeRegressions(s)...)
}

// describeRegressions counts those that passed, and names each other one. Tests that did not run for the same reason share a line.
func describeRegressions(s metrics.Summary) []string {
	passed := 0
	var groups [][]metrics.Repetition
	for _, r := range s.Regressions {
		same := slices.IndexFunc(groups, func(g []metrics.Repetition) bool { return r.Outcome == metrics.NotRun && g[0].Reason == r.Reason })
		switch {
		case r.Outcome == metrics.Fixed, r.Outcome == metrics.Unproven && r.Passed > 0:
			passed++
		case same >= 0:
			groups[same] = append(groups[same], r)
		default:
			groups = append(groups, []metrics.Repetition{r})
		}
	}
	var lines []string
	if passed > 0 {
		lines = append(lines, fmt.Sprintf("%d of %d regression tests passed", passed, len(s.Regressions)))
	}
	for _, g := range groups {
		names := g[0].Reproducer
		if len(g) > 1 {
			names += fmt.Sprintf(" and %d more", len(g)-1)
		}
		lines = append(lines, "regression "+names+": "+g[0].Reason)
	}
	return lines
}
