package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"chaosctl/internal/input/clip"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// judgeSuite judges the statuses of the calls, and the tests. Damage in the database belongs to all_or_nothing.
func judgeSuite(s *history.Suite) metrics.Finding {
	f := suiteFinding(s)
	f.Checker = history.Calls
	if f.Verdict != metrics.Pass && f.Gating {
		f.Rank = driverRank
	}
	if s.Problem != "" { // it is the reason why no fault was injected
		f.Rank = faultEffectChecker().Decisive.Rank - 1
	}
	return withNumber(f, "calls", s.Calls)
}

func suiteFinding(s *history.Suite) metrics.Finding {
	for _, try := range s.Tries {
		route := clip.Line(try.Route, maxReason)
		switch {
		case !try.IsProven:
		case try.Result == history.CallRefused:
			f := Fail(nil, "%s got %s, and its retry %s, also after the recovery limit", route, describeStatus(try.Status), describeStatus(try.Retry))
			return named(f, "A retry of "+route+" fails", metrics.Signature("retry fails: "+route))
		case try.Result == history.CallDuplicated:
			f := Fail(nil, "one attempt of %s has created %s", route, clip.Line(try.Difference, maxReason))
			return named(f, route+" is done twice at a provider", metrics.Signature("duplicate: "+route))
		case try.Result == history.CallRaced:
			f := Fail(nil, "two copies at once, and not one after the other, leave this: %s", clip.Line(try.Difference, maxReason))
			return named(f, route+" is done twice", metrics.Signature("double submit: "+route))
		}
	}
	switch {
	case s.Failed != nil && len(s.Tries) > 0:
		return failedTest(*s.Failed, s.Tries)
	case s.Problem != "":
		return Inconclusive("%s", clip.Line(s.Problem, maxDefinition))
	case s.Broken != "": // the summary names them once, and does not pass
		return NotTested("some tests fail without faults too")
	case slices.ContainsFunc(s.Tries, func(try history.CallTry) bool { return try.Result.IsBad() }), s.Suspected:
		return NotTested("a fault needs a run of its own")
	}
	return Pass()
}

func failedTest(test history.FailedTest, tries []history.CallTry) metrics.Finding {
	last := tries[len(tries)-1]
	route := clip.Line(last.Route, maxReason)
	reason := fmt.Sprintf("%s fails, and passes without the fault: %s", cmp.Or(clip.Line(test.Name, maxReason), "the command"), clip.Line(test.Assertion, maxError))
	reason += fmt.Sprintf("; %s got %s", route, describeStatus(last.Status))
	if last.Retry != 0 {
		reason += ", and its retry " + describeStatus(last.Retry)
	}
	const longestQuote = 80
	name := cmp.Or(test.Name[strings.LastIndex(test.Name, "::")+1:], "the tests")
	title := fmt.Sprintf("%s breaks %s (%s)", route, clip.Line(strings.TrimPrefix(name, ":"), longestQuote), clip.Line(test.Assertion, longestQuote))
	return named(Fail(nil, "%s", reason), title, metrics.Signature("test fails: "+route))
}

func describeStatus(status int) string {
	if status == history.NoResponse {
		return "no response"
	}
	return fmt.Sprint("status ", status)
}
