package check_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

func TestInvariants(t *testing.T) {
	type series = []history.Evaluation
	seen := func(at time.Duration, isFinal, holds bool) history.Evaluation {
		return history.Evaluation{Began: at, Ended: at + time.Millisecond, Final: isFinal, Holds: holds, Detail: "7\x1b"}
	}
	held, broken, kept := seen(0, false, true), seen(time.Minute, true, false), seen(time.Hour, true, true)
	behind := seen(time.Hour, true, false)
	behind.Allowance = time.Hour
	for name, test := range map[string]struct {
		history     *history.History
		eventually  bool
		evaluations series
		verdict     metrics.Verdict
		reason      string
	}{
		"holds":              {killed(), false, series{held, kept}, metrics.Pass, ""},
		"broken for a while": {killed(), false, series{held, broken, kept}, metrics.Fail, "it last held at 0s; faults since then: kill"},
		"before the fault":   {healthy(), false, series{seen(0, false, false)}, metrics.Fail, "before any fault; the response was 7"},
		"only at first":      {healthy(), false, series{held}, metrics.Inconclusive, "never evaluated"},
		"no response":        {healthy(), false, series{kept, {Node: 1, Final: true, Error: "404"}}, metrics.Inconclusive, "at node1 after the load: 404"},
		"wrong program":      {healthy(), false, series{{Problem: "null"}, kept}, metrics.Inconclusive, "could not be evaluated"},
		"in the end":         {killed(), true, series{broken, kept}, metrics.Pass, ""},
		"within its backlog": {killed(), true, series{held, broken, behind}, metrics.Inconclusive, "for their backlog"},
		"not in the end":     {killed(), true, series{held, broken, seen(time.Hour, true, false)}, metrics.Fail, "--max-recovery"},
	} {
		test.history.Invariants = []history.Invariant{{Name: "total", Condition: ". == 8", Eventually: test.eventually, Evaluations: test.evaluations}}
		verdict, findings := check.Evaluate(test.history)
		f := findings[len(findings)-1]
		if verdict != test.verdict || f.Checker != "total" || !strings.Contains(f.Reason, test.reason) || strings.Contains(f.Reason, "\x1b") {
			t.Errorf("%s: %v with %+v, want %v with %q", name, verdict, f, test.verdict, test.reason)
		}
	}
}

func TestBrokenInvariantKeepsItsTime(t *testing.T) {
	h := killed()
	h.Invariants = []history.Invariant{{Name: "total", Evaluations: []history.Evaluation{{Ended: time.Millisecond}}}}
	_, findings := check.Evaluate(h)
	if f := findings[len(findings)-1]; f.Verdict != metrics.Fail || f.SeenMS != 1 {
		t.Errorf("got %+v, want a failure at 1 ms, so that the later kill is not blamed", f)
	}
}

func TestOperationsAccepted(t *testing.T) {
	for outcome, want := range map[history.Outcome]metrics.Verdict{history.OK: metrics.Pass, history.Unknown: metrics.Inconclusive} {
		h := healthy()
		h.Expectations.Family, h.Operations, h.Observations = history.Applications, nil, nil
		for i := range 11 {
			op := acked(i, 0, time.Duration(i)*time.Millisecond)
			op.ID, op.Outcome = "order", history.Unknown
			h.Operations = append(h.Operations, op)
		}
		h.Operations[10].Outcome = outcome
		if f := checker("operations_accepted").Evaluate(h); f.Verdict != want {
			t.Errorf("after %v: %+v, want %v", outcome, f, want)
		}
	}
}

func TestServiceThatMayForgetMustStayConsistent(t *testing.T) {
	for condition, isExcused := range map[string]bool{".total == 8": false, ".count >= ($acked | length)": true} {
		h := killed()
		h.Expectations.Guarantees.Durable = false
		h.Invariants = []history.Invariant{{Name: "total", Condition: condition, Evaluations: []history.Evaluation{{Began: time.Hour, Ended: time.Hour, Final: true}}}}
		verdict, _ := check.Evaluate(h)
		isListed := slices.ContainsFunc(metrics.Excuses(h), func(e metrics.Excuse) bool { return e.What == "violations of invariants" })
		if (verdict != metrics.Fail) != isExcused || isListed != isExcused {
			t.Errorf("%s: %v with the excuses %v", condition, verdict, metrics.Excuses(h))
		}
	}
}
