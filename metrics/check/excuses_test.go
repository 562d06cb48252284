package check_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

func TestAStarvedHostExcusesOnlyTime(t *testing.T) {
	starve := func(h *history.History, from, delay time.Duration) {
		h.Stalls = []history.Stall{{From: from, Until: from + 2*time.Second, Delay: delay}}
	}
	slowRestart := func(from, delay time.Duration) func(*history.History) {
		return func(h *history.History) {
			limitRecovery(h)
			h.Restarts[0].Ready = h.Restarts[0].Started + 2*time.Second
			starve(h, from, delay)
		}
	}
	checkCases(t, "recovery_time", map[string]testCase{
		"the delay covers the excess": {base: killed, change: slowRestart(350*ms, 1100*ms), want: inconclusive()},
		"it does not":                 {base: killed, change: slowRestart(350*ms, 900*ms), want: fails()},
		"it came later":               {base: killed, change: slowRestart(3*time.Second, 2*time.Second), want: fails()},
	})
	checkCases(t, "acked_lost", map[string]testCase{"a lost write": {base: killed, want: fails(key(1)), change: func(h *history.History) {
		starve(h, 0, 2*time.Second)
		lose(h, history.AtFinal, all, key(1))
	}}})
}

func TestHintsNameTheMissingStatement(t *testing.T) {
	lags := func(h *history.History) { lose(h, history.AtFirst, []int{0}, key(3)) }
	for name, test := range map[string]struct {
		base   func() *history.History
		change func(*history.History)
		want   string
	}{
		"the first reading lags":      {killed, lags, "stale_reads needs_peers routing"},
		"no start without peers":      {killed, func(h *history.History) { h.Restarts[0].Ready = history.Never }, "needs_peers"},
		"an isolated node answers":    {healthy, func(h *history.History) { h.Operations[5].Outcome = history.OK }, "routing"},
		"the write is lost, too":      {killed, func(h *history.History) { lags(h); lose(h, history.AtFinal, all, key(3)) }, ""},
		"the system has no such keys": {killed, func(h *history.History) { lags(h); h.Unstated = nil }, ""},
	} {
		h, statements := test.base(), []string{"stale_reads", "needs_peers", "routing"}
		h.Unstated = statements
		test.change(h)
		verdict, findings := check.Evaluate(h)
		notes := metrics.Summarize(metrics.CampaignInfo{}, []metrics.Record{metrics.NewRecord(history.CycleInfo{}, h, verdict, findings)}).Notes
		var named []string
		for _, s := range statements {
			if strings.Contains(strings.Join(notes, "\n"), s) {
				named = append(named, s)
			}
		}
		if verdict != metrics.Fail || strings.Join(named, " ") != test.want {
			t.Errorf("%s: %v with the notes %q, want a failure that names %q", name, verdict, notes, test.want)
		}
	}
}

func TestExcusesNameNodesAndIntervals(t *testing.T) {
	h := killed()
	h.Expectations.Quorum, h.Expectations.Guarantees.Unsynced = 1, true
	h.FaultWindows[0].Fault, h.FaultWindows[0].Facts[history.DisksCut] = "power_cut", 1
	lose(h, history.AtSettleA, []int{1, 2}, key(3))
	lose(h, history.AtFirst, []int{0}, key(3))
	lose(h, history.AtSettleB, all, key(3))
	lose(h, history.AtFinal, all, key(3))
	if verdict, findings := check.Evaluate(h); verdict != metrics.Pass {
		t.Errorf("%v: %+v", verdict, findings)
	}
	nodes, loss := []string{"node0"}, "may have lost all guaranteed copies in power_cut"
	if diff := cmp.Diff([]metrics.Excuse{
		{What: "failed requests", Count: 1, Nodes: nodes, FromMS: 100, UntilMS: new(400.0), Reason: "down after power_cut"},
		{What: "changes at risk", Count: 4, Nodes: nodes, FromMS: 100, UntilMS: new(450.0), Reason: loss},
		{What: "lost writes", Count: 1, Nodes: nodes, FromMS: 100, UntilMS: new(450.0), Reason: loss},
	}, metrics.Excuses(h)); diff != "" {
		t.Error(diff)
	}
	lose(h, history.AtFinal, all, key(2))
	if verdict, _ := check.Evaluate(h); verdict != metrics.Fail {
		t.Errorf("a loss after the end of the excuse gives %v", verdict)
	}
}

func TestReadsMustFindWhatTheirNodeHas(t *testing.T) {
	findsNothing := func(kind history.OpKind, node int, change func(*history.History)) func(*history.History) {
		return func(h *history.History) {
			op := acked(1, node, 410*ms)
			if op.Index, op.Kind, op.Hash = len(h.Operations), kind, ""; kind == history.Delete {
				op.Outcome, op.NotFound = history.Refused, true
			}
			h.Operations = append(h.Operations, op)
			change(h)
		}
	}
	unlisted := func(h *history.History) { unread(h, history.AtFirst, 0) }
	described := func(h *history.History) { unlisted(h); h.Unstated = []string{"needs_peers"} }
	checkCases(t, "stale_read", map[string]testCase{
		"listed before":              {base: killed, change: findsNothing(history.Read, 1, unlisted), want: fails(key(1))},
		"acknowledged before a kill": {base: killed, change: findsNothing(history.Read, 0, described), want: fails(key(1))},
		"it may need its peers":      {base: killed, change: findsNothing(history.Read, 0, unlisted), want: passes()},
		"a delete misses a row":      {base: killed, change: findsNothing(history.Delete, 0, described), want: fails(key(1))},
		"a delete meets an update": {base: killed, want: notGating(inconclusive()), change: findsNothing(history.Delete, 0, func(h *history.History) {
			described(h)
			update := h.Operations[len(h.Operations)-1]
			update.Index, update.Kind, update.Hash = len(h.Operations), history.Write, "other"
			h.Operations = append(h.Operations, update)
		})},
		"a delete has removed it, too": {base: killed, want: notGating(inconclusive()), change: findsNothing(history.Delete, 0, func(h *history.History) {
			described(h)
			lose(h, history.AtFinal, all, key(1))
		})},
	})
}

func TestAdviceIsAHintOfFailuresOnly(t *testing.T) {
	h := healthy()
	h.Advice = "add cookies: false"
	h.FaultWindows = append(h.FaultWindows, history.FaultWindow{Fault: "pause", Effective: true})
	for _, want := range []string{"", "", h.Advice} { // a pass, a loss, and a loss with a refusal
		if want != "" {
			h.Operations = append(h.Operations, history.Operation{Index: len(h.Operations), Kind: history.Read, Outcome: history.Refused, Code: 403})
		}
		_, findings := check.Evaluate(h)
		hints := ""
		for _, f := range findings {
			hints += f.Hint
		}
		if hints != want {
			t.Errorf("hints %q, want %q", hints, want)
		}
		lose(h, history.AtFinal, all, key(1))
	}
}
