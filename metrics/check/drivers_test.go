package check_test

import (
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

func TestDrivers(t *testing.T) {
	type runs = []history.DriverRun
	failing := func(r history.DriverRun) history.DriverRun {
		r.Passed = false
		r.Error = "exit status 99"
		r.Detail = strings.Repeat("x", 1000) + "\ncrossed"
		return r
	}
	before := history.DriverRun{Baseline: true, Passed: true}
	during := history.DriverRun{Ended: time.Minute, Passed: true}
	recovered := history.DriverRun{Began: time.Hour, Ended: 2 * time.Hour, Passed: true}
	final := history.DriverRun{Began: 3 * time.Hour, Ended: 4 * time.Hour, Final: true, Passed: true}
	for name, test := range map[string]struct {
		driver  history.Driver
		verdict metrics.Verdict
		reason  string
	}{
		"passes":         {history.Driver{Runs: runs{before, during, final}}, metrics.Pass, ""},
		"in the fault":   {history.Driver{Runs: runs{before, failing(during), final}}, metrics.Pass, "no service was owed"},
		"always":         {history.Driver{Always: true, Runs: runs{before, failing(during), final}}, metrics.Fail, "x crossed"},
		"while owed":     {history.Driver{Runs: runs{before, failing(recovered), final}}, metrics.Fail, "exit status 99"},
		"without faults": {history.Driver{Runs: runs{failing(before)}}, metrics.Inconclusive, "without faults too"},
		"no final run":   {history.Driver{Runs: runs{before, during}}, metrics.Inconclusive, "never ran after"},
		"never finishes": {history.Driver{Runs: runs{before, {Ended: time.Hour, Final: true, Problem: "hangs"}}}, metrics.Inconclusive, "no result: hangs"},
		"needs the load": {history.Driver{Eventually: true, Runs: runs{failing(before), final}}, metrics.Pass, ""},
		"not in the end": {history.Driver{Eventually: true, Runs: runs{before, failing(final)}}, metrics.Fail, "kill"},
		"at no time":     {history.Driver{Eventually: true, Runs: runs{failing(before), failing(final)}}, metrics.Inconclusive, "without faults too"},
	} {
		h := killed()
		test.driver.Name = "k6"
		h.Drivers = []history.Driver{test.driver}
		verdict, findings := check.Evaluate(h)
		if f := findings[len(findings)-1]; verdict != test.verdict || f.Checker != "k6" || !strings.Contains(f.Reason, test.reason) {
			t.Errorf("%s: %v with %+v, want %v with %q", name, verdict, f, test.verdict, test.reason)
		}
	}
}

func TestExitOfAnExternalRoleIsInconclusive(t *testing.T) {
	for isExternal, want := range map[bool]metrics.Verdict{false: metrics.Fail, true: metrics.Inconclusive} {
		h := healthy()
		nodes := h.Expectations.Nodes
		h.Expectations.Nodes++
		h.Roles = history.Roles{{Name: "db", Count: nodes, Serves: true, HoldsData: true}, {Name: "mail", Count: 1, External: isExternal}}
		h.Exits = append(h.Exits, history.Exit{Node: nodes, At: time.Millisecond, Status: "exit status 1"})
		h.Invariants = []history.Invariant{{Name: "mailed", Evaluations: []history.Evaluation{{Final: true}}}}
		if verdict, findings := check.Evaluate(h); verdict != want {
			t.Errorf("external %t: %v with %+v", isExternal, verdict, findings)
		}
	}
}
