package check_test

import (
	"fmt"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

// A checker sees only a history, so a test needs no cluster. To use it in campaigns, append it to the Checkers of a chaos.Registry.
func ExampleChecker() {
	neverRefuses := check.Checker{
		Name:       "never_refuses",
		Definition: "The service refuses no operation.",
		Check: func(c *check.Cycle) metrics.Finding {
			if len(c.Operations) == 0 {
				return check.Inconclusive("no operation was sent")
			}
			for i, op := range c.Operations {
				if op.Outcome == history.Refused {
					return check.FailAt([]int{i}, "the operation on %s was refused", op.Key)
				}
			}
			return check.Pass()
		},
	}

	h := &history.History{Operations: []history.Operation{
		{Kind: history.Write, Key: "apple", Outcome: history.OK},
		{Kind: history.Write, Key: "pear", Outcome: history.Refused},
	}}
	finding := neverRefuses.Check(&check.Cycle{History: h})
	fmt.Printf("%s: %s\n", finding.Verdict, finding.Reason)
	// Output: fail: the operation on pear was refused
}
