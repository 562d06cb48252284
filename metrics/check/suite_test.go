package check_test

import (
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

func TestSuite(t *testing.T) {
	tried := func(result history.CallResult, isProven bool) []history.CallTry {
		return []history.CallTry{{Route: "POST /pay", Status: 500, Retry: 409, Result: result, IsProven: isProven}}
	}
	failed := &history.FailedTest{Name: "shop.py::test_pay", Assertion: "assert 2 == 1"}
	for name, test := range map[string]struct {
		suite   history.Suite
		verdict metrics.Verdict
		text    string
	}{
		"excused":      {history.Suite{Tries: tried(history.CallExcused, false)}, metrics.Pass, ""},
		"failed retry": {history.Suite{Tries: tried(history.CallRefused, true)}, metrics.Fail, "its retry status 409"},
		"duplicate":    {history.Suite{Tries: tried(history.CallDuplicated, true)}, metrics.Fail, "at a provider"},
		"race":         {history.Suite{Tries: tried(history.CallRaced, true)}, metrics.Fail, "POST /pay is done twice"},
		"failed test":  {history.Suite{Tries: tried(history.CallDeviant, false), Failed: failed}, metrics.Fail, "breaks test_pay (assert 2 == 1)"},
		"no calls":     {history.Suite{Problem: "no call"}, metrics.Inconclusive, "no call"},
	} {
		_, findings := check.Evaluate(&history.History{Expectations: history.Expectations{Family: history.Drivers}, Suite: &test.suite})
		f := findings[len(findings)-1]
		if f.Checker != history.Calls || f.Verdict != test.verdict || !strings.Contains(f.Title+f.Reason, test.text) {
			t.Errorf("%s: got %+v", name, f)
		}
	}
}
