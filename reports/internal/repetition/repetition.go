// Package repetition words the results of replays and regression tests for all reports.
package repetition

import (
	"fmt"
	"slices"

	"chaosctl/metrics"
)

// Describe returns sentences about a replay, or about the regression tests of a search.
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

// describeRegressions counts those that passed, and names each other one.
func describeRegressions(s metrics.Summary) []string {
	var lines []string
	for _, r := range s.Regressions {
		if r.Outcome != metrics.Fixed && (r.Outcome != metrics.Unproven || r.Passed == 0) {
			lines = append(lines, "regression "+r.Reproducer+": "+r.Reason)
		}
	}
	if passed := len(s.Regressions) - len(lines); passed > 0 {
		lines = slices.Insert(lines, 0, fmt.Sprintf("%d of %d regression tests passed", passed, len(s.Regressions)))
	}
	return lines
}
