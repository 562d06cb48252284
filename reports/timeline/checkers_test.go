package timeline_test

import (
	"slices"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/reports/timeline"
)

// TestOwnCheckers also makes sure that the search for the decisive event runs no other checker, which may be slow.
func TestOwnCheckers(t *testing.T) {
	t.Parallel()
	first := cycle().Operations[0]
	for name, test := range map[string]struct {
		check func(*check.Cycle) metrics.Finding
		want  timeline.Kind
	}{
		"a key": {func(c *check.Cycle) metrics.Finding {
			if len(c.Acked()) == 0 {
				return check.Pass()
			}
			return check.Fail([]string{first.Key}, "broken")
		}, timeline.Write},
		"an operation":   {func(*check.Cycle) metrics.Finding { return check.FailAt([]int{first.Index}, "broken") }, timeline.Write},
		"an unknown key": {func(*check.Cycle) metrics.Finding { return check.Fail([]string{"other"}, "broken") }, timeline.Problem},
		"no evidence":    {func(*check.Cycle) metrics.Finding { return check.Fail(nil, "broken") }, timeline.Problem},
	} {
		otherRuns := 0
		checkers := []check.Checker{
			{Name: "own", Definition: "It holds.", Check: test.check},
			{Name: "slow", Definition: "It holds.", Check: func(*check.Cycle) metrics.Finding { otherRuns++; return check.Pass() }},
		}
		h := cycle()
		h.Checkers = check.Names(checkers, "")
		l := explain(h, timeline.Options{Checkers: checkers})
		decisive := slices.DeleteFunc(l.Events, func(e timeline.Event) bool { return !e.Decisive })
		if l.Checker != "own" || otherRuns != 1 || len(decisive) != 1 || decisive[0].Kind != test.want || decisive[0].Note != "broken" {
			t.Errorf("%s: %s has the decisive events %+v; the other checker ran %d times", name, l.Checker, decisive, otherRuns)
		}
	}
}
