package check_test

import (
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

func TestInvariantsAreJudgedAfterAPermittedLoss(t *testing.T) {
	h := killed()
	h.Expectations.Guarantees.Unsynced = true
	h.Expectations.Quorum = 1
	h.FaultWindows[0].Facts = map[string]int64{history.DisksCut: 1}
	unaware := history.Evaluation{Began: time.Minute, Ended: time.Minute}
	broken := history.Evaluation{Began: time.Hour, Ended: time.Hour, Final: true, Excused: metrics.ExcusedUntil(h)}
	held := broken
	held.Holds = true
	for _, condition := range []string{".total == 8", "length >= ($acked | length)"} {
		for want, last := range map[metrics.Verdict]history.Evaluation{metrics.Pass: held, metrics.Fail: broken} {
			h.Invariants = []history.Invariant{{Name: "kept", Condition: condition, Evaluations: []history.Evaluation{unaware, last}}}
			_, findings := check.Evaluate(h)
			if f := findings[len(findings)-1]; f.Verdict != want || !f.Gating {
				t.Errorf("%s: %+v, want %v", condition, f, want)
			}
		}
	}
}

func TestPowerCutOfARoleWithoutDataPermitsNoLoss(t *testing.T) {
	h := killed()
	h.Expectations.Guarantees.Unsynced = true
	all := len(h.MustSurvive())
	h.FaultWindows[0].Facts = map[string]int64{history.DisksCut: 1}
	if got := len(h.MustSurvive()); got == all {
		t.Fatalf("a power cut of a node with data leaves all %d writes", all)
	}
	h.Roles = history.Roles{{Name: "web", Count: h.Expectations.Nodes, Serves: true}}
	if got := len(h.MustSurvive()); got != all {
		t.Errorf("%d of %d writes must survive", got, all)
	}
}

func TestNodeMustReturnWhateverIsPromised(t *testing.T) {
	for _, promised := range []history.Guarantees{{}, {Durable: true}} {
		h := killed()
		h.Expectations.Guarantees = promised
		h.Liveness = []history.LivenessCheck{{}}
		h.Restarts[0].Ready = history.Never
		if f := checker("crash_recovery").Evaluate(h); f.Verdict != metrics.Fail || !f.Gating || f.Guarantee != "" {
			t.Errorf("%+v: got %+v, want a failure that names no guarantee", promised, f)
		}
	}
}

func TestOneNamespaceDecidesAfterAPermittedLoss(t *testing.T) {
	h := killed()
	h.Expectations.Guarantees.Unsynced = true
	h.Expectations.Quorum = 1
	h.FaultWindows[0].Facts = map[string]int64{history.DisksCut: 1}
	h.OtherNamespaces = []string{second}
	h.Operations[0].Namespace = second // its only write precedes the power cut
	if f := checker("acked_lost").Evaluate(h); f.Verdict != metrics.Pass || !f.Gating {
		t.Errorf("got %+v, want a pass", f)
	}
}
