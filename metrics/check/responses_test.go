package check_test

import (
	"testing"

	"chaosctl/metrics/history"
)

func TestWrongResponses(t *testing.T) {
	checked := func(wrong int, problem string) func(*history.History) {
		return func(h *history.History) {
			h.ResponseChecks = []history.ResponseCheck{{Request: "write", Always: true, Responses: 9, Wrong: wrong, Problem: problem}}
		}
	}
	checkCases(t, "wrong_responses", map[string]testCase{
		"all right":           {change: checked(0, ""), want: passes()},
		"a wrong one":         {change: checked(1, ""), want: fails()},
		"unlike types":        {change: checked(0, "it compares a string"), want: inconclusive()},
		"both of those kinds": {change: checked(1, "it compares a string"), want: fails()},
	})
}
