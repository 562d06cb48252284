package check_test

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

func judged(h *history.History) metrics.Record {
	verdict, findings := check.Evaluate(h)
	return metrics.NewRecord(history.CycleInfo{}, h, verdict, findings)
}

const snapshotPanic = "panic: failed to recover v3 backend from snapshot"

// panicsAtRestart kills all nodes. Nodes 1 and 2 panic at their restart, and the healthy node 0 waits for a quorum.
func panicsAtRestart(h *history.History) {
	h.FaultWindows[0].Nodes = []int{0, 1, 2}
	h.Exits = nil
	h.Restarts = nil
	for node := range 3 {
		h.Exits = append(h.Exits, history.Exit{Node: node, At: 103 * ms, Expected: true})
		h.Restarts = append(h.Restarts, history.Restart{Node: node, Started: 350 * ms, Ready: history.Never, Rejoined: history.Never, Joined: true})
		unread(h, history.AtFinal, node)
	}
	for _, node := range []int{1, 2} {
		h.Exits = append(h.Exits, history.Exit{Node: node, At: 360 * ms, Status: "exit status 2"})
		h.CrashLines = append(h.CrashLines, history.CrashLine{
			Node: node, Line: snapshotPanic, From: 351 * ms, Until: 500 * ms, Message: snapshotPanic, Frame: "etcdserver.NewServer",
		})
	}
	h.Exits = append(h.Exits, history.Exit{Node: 0, At: 440 * ms, Expected: true, Message: "request timed out"})
	h.Operations = h.Operations[:5]
	h.Observations = slices.DeleteFunc(h.Observations, func(o history.Observation) bool { return o.Stage != history.AtStart && o.Readable() })
}

func TestFailuresOfACycle(t *testing.T) {
	type change = func(*history.History)
	exits := func(node int, text string) change {
		return func(h *history.History) {
			h.Exits = append(h.Exits, history.Exit{Node: node, At: 600 * ms, Status: "exit status 1", Message: text})
		}
	}
	loses := func(stage history.Stage, nodes ...int) change {
		return func(h *history.History) { lose(h, stage, nodes, key(1)) }
	}
	refuses := func(problem string) change {
		return func(h *history.History) {
			h.Expectations.MaxRecovery = time.Second
			wait := history.LivenessWait{Operation: "write", Node: 2, From: 700 * ms, Until: 3000 * ms, Error: problem}
			for at := wait.From; at < wait.Until; at += 100 * ms {
				wait.Attempts = append(wait.Attempts, at)
			}
			h.Liveness = []history.LivenessCheck{{Began: wait.From, Ended: wait.Until, Waits: []history.LivenessWait{wait}}}
		}
	}
	corrupts := func(h *history.History) { at(h, history.AtFinal, 2).Rows[3].Hash = history.ContentHash("garbage") }
	renumbers := func(h *history.History) { at(h, history.AtFinal, 2).Rows[3].ID = "other" }
	asserts := func(h *history.History) {
		h.Assertions = []history.NodeAssertions{{Node: 1, Reported: []history.Assertion{{Message: "1 leader", Broken: true}, {Message: "sorted", Broken: true}}}}
	}
	for name, c := range map[string]struct {
		changes []change
		want    []metrics.Signature
	}{
		"none":                     {},
		"one bug on two nodes":     {[]change{exits(1, "bad page 7"), exits(2, "bad page 12")}, []metrics.Signature{"crash: bad page *"}},
		"two crashes":              {[]change{exits(1, "open: gap"), exits(2, "open: locked")}, []metrics.Signature{"crash: open: gap", "crash: open: locked"}},
		"an exit without a quorum": {[]change{exits(1, "lost the quorum"), exits(2, "gap")}, []metrics.Signature{"crash: gap"}},
		"a silent exit":            {[]change{exits(1, "")}, []metrics.Signature{"crash: no message, exit status 1"}},
		"a loss on one disk":       {[]change{loses(history.AtFirst, 0)}, []metrics.Signature{"data loss"}},
		"a loss and a crash":       {[]change{loses(history.AtFinal, 0, 1, 2), exits(1, "gap")}, []metrics.Signature{"crash: gap", "data loss"}},
		"a loss and a wrong value": {[]change{loses(history.AtFinal, 0, 1, 2), corrupts}, []metrics.Signature{"corrupted data", "data loss"}},
		"ids that differ":          {[]change{renumbers}, []metrics.Signature{"divergence"}},
		"an outage":                {[]change{refuses("status 500: table 3 is sealed")}, []metrics.Signature{"outage: table * is sealed"}},
		"a hang":                   {[]change{refuses("context deadline exceeded")}, []metrics.Signature{"outage: no response"}},
		"an outage after a crash":  {[]change{refuses("status 500: sealed"), exits(1, "gap")}, []metrics.Signature{"crash: gap"}},
		"assertions":               {[]change{asserts, exits(1, "")}, []metrics.Signature{"assertion: 1 leader", "assertion: sorted"}},
	} {
		h := killed()
		for _, change := range c.changes {
			change(h)
		}
		var got []metrics.Signature
		for _, s := range judged(h).Failures() {
			got = append(got, s.Signature)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAPanicExplainsAMemberWithoutQuorum(t *testing.T) {
	h := killed()
	panicsAtRestart(h)
	r := judged(h)
	const detail = snapshotPanic + " (in etcdserver.NewServer)"
	want := []metrics.Symptom{{
		Signature: "crash: " + detail, Title: "A node cannot restart: " + detail, Message: snapshotPanic, SeenMS: 360,
		Checker: "crash_log", Reason: `the log of node1 says "` + snapshotPanic + `"`, Following: []string{"crash_recovery", "unexpected_exit"},
		Suspects: []int{0},
		Cause:    metrics.Attribution{Names: []string{"kill_primary_mid_write"}, Faults: []string{"kill_primary_mid_write"}, Shown: true, Harshness: 2},
	}}
	if d := cmp.Diff(want, r.Failures()); d != "" {
		t.Error(d)
	}
	r.Symptoms = nil
	if old := r.Failures(); len(old) != 1 || old[0].Signature != "crash" || old[0].Checker != "crash_log" {
		t.Errorf("a record without symptoms has the failures %+v", old)
	}
	for _, other := range []metrics.Signature{"", "crash", "crash: panic", "crash: " + snapshotPanic + " (in main.main)"} {
		if other.Matches(want[0].Signature) {
			t.Errorf("%q matches", other)
		}
	}
}

func TestALossIsSeenBeforeLaterFaults(t *testing.T) {
	h := killed()
	lose(h, history.AtFirst, []int{0}, key(1))
	h.FaultWindows = append(h.FaultWindows, history.FaultWindow{
		ID: "f-0002", Fault: "delay", Nodes: []int{1}, Effective: true, InjectStarted: 460 * ms, ActiveFrom: 461 * ms, HealStarted: 470 * ms, Healed: 471 * ms,
	})
	if got := judged(h).Failures(); len(got) != 1 || got[0].SeenMS < 382 || got[0].SeenMS >= 460 {
		t.Errorf("got %+v, want one failure between its reading and the next fault", got)
	}
}

func TestTitleQuotesAPanicThatTheServerCaught(t *testing.T) {
	h := killed()
	h.Expectations.MaxRecovery = time.Second
	wait := history.LivenessWait{Operation: "write", Node: 2, From: 700 * ms, Until: 3000 * ms, Error: "EOF"}
	for at := wait.From; at < wait.Until; at += 100 * ms {
		wait.Attempts = append(wait.Attempts, at)
	}
	h.Liveness = []history.LivenessCheck{{Began: wait.From, Ended: wait.Until, Waits: []history.LivenessWait{wait}}}
	h.Output = []history.OutputLine{{
		Node: 2, At: wait.From, Line: "http: panic serving 127.0.0.1:4711: assignment to entry in nil map", Frame: "main.put", Repeats: 20,
	}}
	const want = "The service does not recover: no response, panic: assignment to entry in nil map (in main.put)"
	if s := judged(h).Failures()[0]; s.Title != want || s.Signature != "outage: no response" {
		t.Errorf("got %q with the signature %q", s.Title, s.Signature)
	}
}
