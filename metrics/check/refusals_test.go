package check_test

import (
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

func withProbes(h *history.History) {
	limitRecovery(h)
	h.Expectations.ProbeRate, h.Writers = 20, []int{0, 1, 2}
}

func addProbe(h *history.History, node int, at time.Duration, outcome history.Outcome) {
	op := acked(len(h.Operations), node, at)
	op.Probe, op.Process, op.Outcome = true, 100+node, outcome
	h.Operations = append(h.Operations, op)
}

func TestNodesThatRefuseToServe(t *testing.T) {
	// Node 2 refuses a probe, while the others have long acknowledged theirs.
	refuses := func(stage string, at time.Duration, change func(*history.History)) func(*history.History) {
		return func(h *history.History) {
			withProbes(h)
			h.Stages = append(h.Stages, history.StageInterval{Name: stage, Began: 600 * ms, Ended: 3 * time.Second})
			addProbe(h, 0, 710*ms, history.OK)
			addProbe(h, 2, at, history.Refused)
			change(h)
		}
	}
	unchanged := func(*history.History) {}
	unreadableAt := func(ended time.Duration, change func(*history.History)) func(*history.History) {
		return func(h *history.History) {
			withProbes(h)
			unread(h, history.AtFinal, 1)
			at(h, history.AtFinal, 1).Ended = ended
			change(h)
		}
	}
	checkCases(t, "recovery_time", map[string]testCase{
		"within the limit":    {change: refuses(history.LoadStage, 1500*ms, unchanged), want: passes()},
		"after the limit":     {change: refuses(history.LoadStage, 2500*ms, unchanged), want: fails()},
		"after a restart":     {base: killed, change: refuses(history.RecoverStage, 2500*ms, unchanged), want: fails()},
		"a read-only replica": {change: refuses(history.LoadStage, 2500*ms, func(h *history.History) { h.Writers = []int{0, 1} }), want: passes()},
		"a node that is down": {change: refuses(history.LoadStage, 2500*ms, func(h *history.History) {
			h.Exits = []history.Exit{{Node: 2, At: 300 * ms, Expected: true}}
		}), want: passes()},
		"while it may wait for a killed node": {change: refuses(history.LoadStage, 2500*ms, func(h *history.History) {
			h.Exits, h.Expectations.Guarantees.ManualFailover = []history.Exit{{Node: 1, At: 300 * ms, Expected: true}}, true
		}), want: passes()},
		"for good after one acknowledgement": {change: refuses(history.LoadStage, 2500*ms, func(h *history.History) {
			addProbe(h, 2, 720*ms, history.OK)
			addProbe(h, 2, 800*ms, history.Refused)
		}), want: fails()},
		"once, long after an acknowledgement": {change: refuses(history.LoadStage, 2500*ms, func(h *history.History) {
			addProbe(h, 2, 720*ms, history.OK)
		}), want: passes()},
		"after a replica has taken over": {change: refuses(history.LoadStage, 2500*ms, func(h *history.History) { h.Writers = []int{2} }), want: passes()},
		"during another fault": {change: func(h *history.History) {
			withProbes(h)
			long := h.FaultWindows[0]
			long.ID, long.HealStarted, long.Healed = "long", 2600*ms, 2600*ms
			h.FaultWindows = append(h.FaultWindows, long)
			for i := range h.Operations {
				if op := &h.Operations[i]; op.Returned > long.InjectStarted {
					op.Outcome = history.Refused
				}
			}
			addProbe(h, 2, 2500*ms, history.Refused)
			addProbe(h, 2, 2700*ms, history.OK)
		}, want: passes()},
		"unreadable after the limit":  {change: unreadableAt(3*time.Second, unchanged), want: fails()},
		"unreadable within the limit": {change: unreadableAt(time.Second, unchanged), want: passes()},
		"unreadable without probes": {
			change: unreadableAt(3*time.Second, func(h *history.History) { h.Expectations.ProbeRate = 0 }), want: passes(),
		},
	})
}

// Probes are checked like any write, but the first settling cannot show one that begins after it.
func TestLostProbe(t *testing.T) {
	h := killed()
	withProbes(h)
	addProbe(h, 0, at(h, history.AtSettleA, 1).Ended+ms, history.OK)
	_, findings := check.Evaluate(h)
	want := map[string]metrics.Verdict{metrics.AckedLostCheck: metrics.Fail, metrics.ConvergenceCheck: metrics.Pass}
	for _, f := range findings {
		if verdict, ok := want[f.Checker]; ok && f.Verdict != verdict {
			t.Errorf("%+v, want %v", f, verdict)
		}
	}
}
