package check_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

func TestEvaluateVerdict(t *testing.T) {
	loss := func(h *history.History) { lose(h, history.AtFinal, all, key(1)) }
	tests := map[string]struct {
		change func(h *history.History)
		want   metrics.Verdict
	}{
		"healthy":              {func(*history.History) {}, metrics.Pass},
		"a loss":               {loss, metrics.Fail},
		"a loss and an error":  {func(h *history.History) { loss(h); h.Errors = []string{"disk full"} }, metrics.Fail},
		"a loss and no effect": {func(h *history.History) { loss(h); h.FaultWindows[0].Effective = false }, metrics.Fail},
		"an error and no effect": {func(h *history.History) {
			h.Errors = []string{"disk full"}
			h.FaultWindows[0].Effective = false
		}, metrics.Error},
		"an unread node":                           {func(h *history.History) { unread(h, history.AtFinal, 1) }, metrics.Inconclusive},
		"a loss, not guaranteed":                   {func(h *history.History) { guaranteeNothing(h); loss(h) }, metrics.Pass},
		"a crash, nothing guaranteed":              {func(h *history.History) { guaranteeNothing(h); h.Exits = []history.Exit{{Node: 1}} }, metrics.Fail},
		"nothing acknowledged":                     {nothingAcked, metrics.Inconclusive},
		"nothing acknowledged, nothing guaranteed": {func(h *history.History) { guaranteeNothing(h); nothingAcked(h) }, metrics.Inconclusive},
		"empty history":                            {func(h *history.History) { *h = history.History{} }, metrics.Inconclusive},
		"only an error":                            {func(h *history.History) { *h = history.History{Errors: []string{"no room"}} }, metrics.Error},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			h := healthy()
			test.change(h)
			verdict, findings := check.Evaluate(h)
			if verdict != test.want {
				t.Errorf("got %v, want %v: %+v", verdict, test.want, findings)
			}
		})
	}
}

func TestEvaluateRunsEveryChecker(t *testing.T) {
	var want, got []string
	for _, c := range check.All() {
		if (c.Family == "" || c.Family == history.Rows) && c.Name != "service_assertions" && c.Name != "wrong_responses" { // the history has none
			want = append(want, c.Name)
		}
	}
	_, findings := check.Evaluate(healthy())
	for _, f := range findings {
		got = append(got, f.Checker)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	names := map[string]bool{}
	for _, name := range want {
		if names[name] {
			t.Errorf("two checkers have the name %s", name)
		}
		names[name] = true
	}
}

func TestEvaluateDoesNotChangeTheHistory(t *testing.T) {
	h := killed()
	check.Evaluate(h)
	if diff := cmp.Diff(killed(), h); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func TestFindingsListAtMostMaxKeys(t *testing.T) {
	h := healthy()
	const many = 3 * metrics.MaxKeys
	h.Operations = nil
	for i := range many {
		h.Operations = append(h.Operations, acked(i, 0, 10*ms))
	}
	for _, node := range all {
		at(h, history.AtFinal, node).Rows = nil
	}
	f := checker("acked_lost").Evaluate(h)
	if f.Verdict != metrics.Fail || len(f.Keys) != metrics.MaxKeys || f.Numbers["keys"] != many {
		t.Errorf("got %v with %d keys of %v", f.Verdict, len(f.Keys), f.Numbers["keys"])
	}
	if f.Keys[2] != key(2) || f.Keys[10] != key(10) {
		t.Errorf("keys are not in order: %v", f.Keys)
	}
}

// These cycles passed an earlier harness, which compared sums of row counts.
func TestRowCountsProveNothing(t *testing.T) {
	three := func() *history.History {
		h := healthy()
		h.Operations, h.Expectations.Writes, h.Expectations.MinContained, h.Expectations.MinOverlapping = h.Operations[:3], 3, 0, 0
		return h
	}
	none := func(h *history.History) {
		for _, stage := range []history.Stage{history.AtSettleA, history.AtFinal} {
			for _, node := range all {
				at(h, stage, node).Rows = nil
			}
		}
	}
	extra := three() // nodes hold more rows than writes
	missing := three()
	none(missing)
	page := healthy() // every node lists 2 of 5 acknowledged writes
	for _, stage := range []history.Stage{history.AtSettleA, history.AtFinal} {
		for _, node := range all {
			at(page, stage, node).Rows = at(page, stage, node).Rows[:2]
		}
	}
	timedOut := healthy()
	nothingAcked(timedOut)
	none(timedOut)
	for name, h := range map[string]*history.History{
		"extra rows": extra, "no rows": missing, "only a page": page, "all writes timed out": timedOut,
	} {
		if verdict, _ := check.Evaluate(h); verdict == metrics.Pass {
			t.Errorf("%s: pass", name)
		}
	}
}

// A problem of the host makes the cycle an error, whatever the other checkers find.
func TestHostProblemsAreErrors(t *testing.T) {
	loseWrite := func(h *history.History) { lose(h, history.AtFinal, all, key(1)) }
	for name, test := range map[string]struct {
		change func(h *history.History)
		reason string
	}{
		"disk full": {func(h *history.History) { h.HostErrors = []string{"no space left in /data"} }, "no space left in /data"},
		"disk full, a write is lost": {func(h *history.History) {
			loseWrite(h)
			h.HostErrors = []string{"no space left in /data"}
		}, "no space left in /data"},
		"out of memory": {func(h *history.History) {
			loseWrite(h)
			h.Exits = []history.Exit{{Node: 1, At: 300 * ms, OutOfMemory: true, Status: "signal: killed"}}
		}, "the host ran out of memory and killed node1 after 300ms"},
	} {
		h := healthy()
		test.change(h)
		verdict, findings := check.Evaluate(h)
		if verdict != metrics.Error {
			t.Errorf("%s: verdict %v, want error", name, verdict)
		}
		for _, f := range findings {
			if f.Gating != (f.Checker == "host") {
				t.Errorf("%s: gating of %s is %v", name, f.Checker, f.Gating)
			}
			if f.Checker == "host" && f.Reason != test.reason {
				t.Errorf("%s: got the reason %q, want %q", name, f.Reason, test.reason)
			}
		}
		if r := metrics.NewRecord(history.CycleInfo{}, h, verdict, findings); len(r.LostAcked) > 0 {
			t.Errorf("%s: the record lists lost writes: %v", name, r.LostAcked)
		}
	}
}

// A node that acknowledges writes while it is supposed to be stopped was not stopped. The cycle is neither a pass
// nor, because other nodes relied on that node, a fail.
func TestAckOfAStoppedNode(t *testing.T) {
	h := stopped()
	h.Operations[5].Outcome = history.OK // at node 0, with copies on all three nodes
	if verdict, findings := check.Evaluate(h); verdict != metrics.Fail {
		t.Fatalf("an acknowledgement without a quorum: %v: %+v", verdict, findings)
	}
	h.Operations[6].Node, h.Operations[6].Outcome = 2, history.OK
	verdict, findings := check.Evaluate(h)
	if verdict != metrics.Inconclusive {
		t.Errorf("got %v, want inconclusive", verdict)
	}
	for _, f := range findings {
		switch {
		case f.Checker == "fault_effect":
			if f.Verdict != metrics.Inconclusive || !strings.Contains(f.Reason, "node2 acknowledged write "+key(6)+" while it was supposed to be stopped") {
				t.Errorf("got %+v", f)
			}
		case f.Gating && f.Verdict != metrics.Pass:
			t.Errorf("%s decides the verdict: %v: %s", f.Checker, f.Verdict, f.Reason)
		}
	}
}

func TestNodeThatDoesNotRecoverFromACrash(t *testing.T) {
	h := killed()
	h.Restarts[0].Ready, h.Restarts[0].Rejoined, h.Restarts[0].Error = history.Never, history.Never, "no answer within 10s"
	for _, stage := range []history.Stage{history.AtFirst, history.AtSettleB, history.AtFinal} {
		unread(h, stage, 0)
	}
	verdict, findings := check.Evaluate(h)
	if verdict != metrics.Fail {
		t.Errorf("got %v, want fail", verdict)
	}
	for _, f := range findings {
		if f.Verdict == metrics.Fail && f.Checker != "crash_recovery" {
			t.Errorf("%s fails: %s", f.Checker, f.Reason)
		}
	}
}
