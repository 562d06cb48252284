package timeline_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/reports/timeline"
)

const ms = time.Millisecond

// cycle returns a cycle that passes: five writes to node0, which is then cut off from 100 ms to 200 ms. Every node is read at 90 ms,
// 300 ms and 400 ms.
func cycle() *history.History {
	h := &history.History{
		Expectations: history.Expectations{
			Nodes: 3, Quorum: 2, Threshold: 1, SettleLimit: 50 * ms, MaxRecovery: time.Second,
			Guarantees: history.Guarantees{Durable: true, Convergent: true, CatchesUp: true, Bounded: true},
		},
		Namespace: "main",
		FaultWindows: []history.FaultWindow{{
			ID: "f", Fault: "partition", Nodes: []int{0}, Isolated: []int{0}, Effective: true, Facts: map[string]int64{"dropped": 1},
			InjectStarted: 100 * ms, ActiveFrom: 101 * ms, HealStarted: 200 * ms, Healed: 201 * ms,
		}},
		Stages: []history.StageInterval{{Name: "load", Began: 0, Ended: 250 * ms}, {Name: "settle_a", Began: 250 * ms, Ended: 310 * ms}},
	}
	for i := range 5 {
		write(h, string(rune('a'+i)), "1", 0, time.Duration(10+10*i)*ms)
	}
	for _, r := range []struct {
		stage history.Stage
		at    time.Duration
	}{{history.AtStart, 1 * ms}, {history.DuringLoad, 90 * ms}, {history.AtSettleA, 300 * ms}, {history.AtFinal, 400 * ms}} {
		for node := range 3 {
			o := history.Observation{Node: node, Stage: r.stage, Began: r.at, Ended: r.at + time.Duration(node+1)*ms, Pages: 1, PageSize: 200}
			if r.stage != history.AtStart {
				for _, op := range h.Operations {
					o.Rows = append(o.Rows, history.Row{Key: op.Key, ID: op.Key, Hash: op.Hash})
				}
			}
			h.Observations = append(h.Observations, o)
		}
	}
	return h
}

// write adds an acknowledged write of 5 ms.
func write(h *history.History, key, value string, node int, at time.Duration) *history.Operation {
	h.Operations = append(h.Operations, history.Operation{
		Index: len(h.Operations), Node: node, Key: key, ID: key, Hash: value, Invoked: at, Sent: at + ms, Returned: at + 5*ms,
		Outcome: history.OK, Code: 201,
	})
	return &h.Operations[len(h.Operations)-1]
}

// show changes what nodes show for a key from a time on. Without values, they lack it.
func show(h *history.History, from time.Duration, nodes []int, key string, values ...string) {
	for i := range h.Observations {
		o := &h.Observations[i]
		if o.Began < from || !slices.Contains(nodes, o.Node) {
			continue
		}
		o.Rows = slices.DeleteFunc(o.Rows, func(r history.Row) bool { return r.Key == key })
		for _, value := range values {
			o.Rows = append(o.Rows, history.Row{Key: key, ID: key, Hash: value})
		}
	}
}

// kill replaces the partition by a kill of node0 and its restart at 310 ms.
func kill(h *history.History) {
	w := &h.FaultWindows[0]
	w.Fault, w.Killed, w.Isolated, w.HealStarted, w.Healed = "kill", true, nil, 101*ms, 101*ms
	h.Exits = []history.Exit{{Node: 0, At: 100 * ms, Expected: true, Status: "signal: killed"}}
	h.Restarts = []history.Restart{{Node: 0, Started: 311 * ms, Ready: 320 * ms, Rejoined: 330 * ms}}
	h.Observations = slices.DeleteFunc(h.Observations, func(o history.Observation) bool { return o.Node == 0 && o.Stage == history.AtSettleA })
	first := h.Observations[len(h.Observations)-1]
	first.Node, first.Stage, first.Began, first.Ended, first.Rows = 0, history.AtFirst, 321*ms, 322*ms, slices.Clone(first.Rows)
	h.Observations = append(h.Observations, first)
}

// transactions replaces the operations by committed transactions.
func transactions(h *history.History, steps ...string) {
	h.Expectations.Family, h.Operations = history.Transactions, nil
	for i, data := range steps {
		write(h, "", "", 0, time.Duration(10+10*i)*ms).Data = data
	}
}

// want is the decisive event of a cycle.
type want struct {
	kind timeline.Kind
	at   time.Duration
}

// cases breaks one property after the other. The key is the checker that must explain the failure.
func cases() map[string]struct {
	change func(h *history.History)
	want   want
} {
	allNodes := []int{0, 1, 2}
	return map[string]struct {
		change func(h *history.History)
		want   want
	}{
		"host":            {func(h *history.History) { h.HostErrors = []string{"disk full"} }, want{timeline.Problem, 250 * ms}},
		"harness":         {func(h *history.History) { h.Errors = []string{"no namespace"} }, want{timeline.Problem, 250 * ms}},
		"fault_effect":    {func(h *history.History) { h.FaultWindows[0].Effective = false }, want{timeline.Fault, 100 * ms}},
		"fault_coverage":  {func(h *history.History) { h.Expectations.MinOverlapping = 1 }, want{timeline.Fault, 100 * ms}},
		"assumptions":     {func(h *history.History) { write(h, "a", "1", 0, 220*ms) }, want{timeline.Write, 220 * ms}},
		"crash_log":       {func(h *history.History) { h.CrashLines = []history.CrashLine{{Node: 1, Line: "panic: x"}} }, want{timeline.Log, 250 * ms}},
		"unexpected_exit": {func(h *history.History) { h.Exits = []history.Exit{{Node: 1, At: 220 * ms, Status: "exit 1"}} }, want{timeline.Exit, 220 * ms}},
		"operations_accepted": {func(h *history.History) {
			h.Expectations.Family, h.Observations = history.Applications, nil
			for i := range 10 {
				op := write(h, "pay", "1", 0, time.Duration(60+i)*ms)
				op.Process, op.Outcome = i, history.Unknown
			}
		}, want{timeline.Write, 69 * ms}},
		"an_invariant": {func(h *history.History) {
			h.Invariants = []history.Invariant{{Name: "an_invariant", Evaluations: []history.Evaluation{{Holds: true}, {Began: 220 * ms, Ended: 221 * ms}}}}
		}, want{timeline.Audit, 220 * ms}},
		"wrong_responses": {func(h *history.History) {
			h.ResponseChecks = []history.ResponseCheck{{Request: "read", Always: true, Responses: 9, Wrong: 1, At: 220 * ms, Error: ".ok is not true"}}
		}, want{timeline.Audit, 220 * ms}},
		"all_or_nothing": {func(h *history.History) {
			h.Expectations.Family = history.Applications
			h.Observations = nil
			op := write(h, "pay", "1", 0, 220*ms)
			parts := []history.Part{{Place: history.Place{Table: "payments"}, State: history.PartTwice}}
			effect := history.Effect{Operation: "pay", Index: op.Index, Ended: 230 * ms, Parts: parts}
			h.Database = &history.Database{IsGuaranteed: true, Compared: 1, Effects: []history.Effect{effect}}
		}, want{timeline.Write, 220 * ms}},
		"provider_duplicates": {func(h *history.History) {
			h.Expectations.Family = history.Applications
			h.Observations = nil
			op := write(h, "pay", "1", 0, 220*ms)
			twice := history.Repeat{Kind: history.RepeatedObject, Route: "POST /charges", Key: op.Key, Found: 2, Usual: 1, Decided: 221 * ms}
			h.Providers = &history.Providers{Compared: 1, Repeats: []history.Repeat{twice}}
		}, want{timeline.Write, 220 * ms}},
		"service_assertions": {func(h *history.History) {
			h.Assertions = []history.NodeAssertions{{Node: 1, Reported: []history.Assertion{{Kind: history.AssertAlways, Broken: true}}}}
		}, want{timeline.Log, 250 * ms}},
		"crash_recovery": {func(h *history.History) {
			kill(h)
			h.Restarts[0].Ready, h.Restarts[0].Rejoined = history.Never, history.Never
		}, want{timeline.Restart, 311 * ms}},
		"corrupted":          {func(h *history.History) { show(h, 300*ms, []int{1}, "b", "x") }, want{timeline.Reading, 300 * ms}},
		"version_divergence": {func(h *history.History) { h.Observations[len(h.Observations)-1].Rows[1].Version = 2 }, want{timeline.Reading, 400 * ms}},
		"version_regression": {func(h *history.History) { h.Observations[3].Rows[1].Version = 2 }, want{timeline.Reading, 300 * ms}},
		"corruption_served": {func(h *history.History) {
			kill(h)
			h.FaultWindows[0].Disk, h.Expectations.Guarantees.DetectsCorruption = history.DiskCorrupt, true
			show(h, 321*ms, []int{0}, "b", "x")
		}, want{timeline.Reading, 321 * ms}},
		"namespace_leak": {func(h *history.History) {
			op := write(h, "other", "1", 1, 220*ms)
			op.Namespace = "second"
			for _, o := range h.Observations {
				o.Namespace, o.Rows = "second", nil
				if o.Began > 220*ms {
					o.Rows = []history.Row{{Key: "other", ID: "other", Hash: "1"}}
				}
				h.Observations = append(h.Observations, o)
			}
			for i := range h.Observations {
				if o := &h.Observations[i]; o.Stage == history.AtFinal && o.Namespace == "" {
					o.Rows = append(o.Rows, history.Row{Key: "other", ID: "other", Hash: "1"})
				}
			}
		}, want{timeline.Reading, 400 * ms}},
		"duplicate": {func(h *history.History) { show(h, 400*ms, []int{2}, "b", "1", "1") }, want{timeline.Reading, 400 * ms}},
		"phantom":   {func(h *history.History) { show(h, 300*ms, allNodes, "z", "1") }, want{timeline.Reading, 300 * ms}},
		"false_ack": {func(h *history.History) {
			write(h, "n", "1", 0, 120*ms)
			show(h, 300*ms, allNodes, "n", "1")
		}, want{timeline.Write, 120 * ms}},
		"false_ack_degraded": {func(h *history.History) {
			h.Expectations.Quorum = 3
			write(h, "n", "1", 1, 120*ms)
			show(h, 300*ms, allNodes, "n", "1")
		}, want{timeline.Write, 120 * ms}},
		"monotonic_reads": {func(h *history.History) { show(h, 300*ms, []int{2}, "b") }, want{timeline.Reading, 300 * ms}},
		"crash_durability": {func(h *history.History) {
			kill(h)
			for i := range h.Observations {
				if o := &h.Observations[i]; o.Stage == history.AtFirst {
					o.Rows = o.Rows[1:]
				}
			}
		}, want{timeline.Reading, 321 * ms}},
		"acked_lost": {func(h *history.History) { show(h, 0, allNodes, "b") }, want{timeline.Write, 20 * ms}},
		"lost_update": {func(h *history.History) {
			h.Expectations.Workload = "mixed"
			write(h, "b", "2", 1, 220*ms)
		}, want{timeline.Write, 220 * ms}},
		"resurrected":      {func(h *history.History) { write(h, "b", "", 1, 220*ms).Kind = history.Delete }, want{timeline.Reading, 400 * ms}},
		"under_replicated": {func(h *history.History) { show(h, 0, []int{1, 2}, "b") }, want{timeline.Write, 20 * ms}},
		"stale_read":       {func(h *history.History) { write(h, "b", "", 0, 220*ms).Kind = history.Read }, want{timeline.Read, 220 * ms}},
		"read_your_writes": {func(h *history.History) {
			h.Expectations.Guarantees.ReadYourWrites = true
			h.Expectations.Guarantees.StaleReads = true // else stale_read explains it: the node has listed the row
			read := write(h, "b", "", 1, 220*ms)
			read.Kind, read.Process = history.Read, h.Operations[1].Process
		}, want{timeline.Read, 220 * ms}},
		"linearizable": {func(h *history.History) {
			h.Expectations.Guarantees.Linearizable = true
			h.Expectations.Guarantees.StaleReads = true // else stale_read explains it: the node has listed the row
			write(h, "b", "", 1, 220*ms).Kind = history.Read
		}, want{timeline.Read, 220 * ms}},
		"convergence": {func(h *history.History) {
			show(h, 0, []int{2}, "b")
			show(h, 400*ms, []int{2}, "b", "1")
		}, want{timeline.Reading, 300 * ms}},
		"divergence": {func(h *history.History) {
			write(h, "n", "1", 0, 120*ms).Outcome = history.Unknown
			show(h, 300*ms, []int{1}, "n", "1")
		}, want{timeline.Reading, 400 * ms}},
		"catches_up": {func(h *history.History) {
			write(h, "n", "1", 0, 120*ms).Outcome = history.Unknown
			show(h, 300*ms, []int{1}, "n", "1")
			show(h, 400*ms, allNodes, "n", "1")
		}, want{timeline.Reading, 300 * ms}},
		"late_replication": {func(h *history.History) {
			missing := h.Observations[len(h.Observations)-1]
			missing.Stage, missing.Began, missing.Ended, missing.Rows = history.DuringPoll, 290*ms, 291*ms, slices.Clone(missing.Rows)
			h.Observations = append(h.Observations, missing)
			show(h, 0, []int{2}, "a")
			show(h, 300*ms, []int{2}, "a", "1")
		}, want{timeline.Reading, 300 * ms}},
		"earlier_keys": {func(h *history.History) {
			h.Rereads = []history.Reread{{Namespace: "chaos-c0", Differ: []string{"a"}, Lost: 1}}
		}, want{timeline.Problem, 250 * ms}},
		"growth": {func(h *history.History) {
			h.Usage = []history.ResourceUsage{
				{Node: "node1", At: 5 * ms, PID: 7, RSSBytes: 1, OpenFiles: 10}, {Node: "node1", At: 240 * ms, PID: 7, RSSBytes: 1, OpenFiles: 999},
			}
		}, want{timeline.Usage, 240 * ms}},
		"isolation": {func(h *history.History) { transactions(h, `[["append",1,1],["r",1,[]]]`) }, want{timeline.Write, 10 * ms}},
		"equal_lists": {func(h *history.History) {
			transactions(h, `[["append",1,1]]`, `[["r",1,[1]]]`)
			show(h, 400*ms, []int{2}, "a")
		}, want{timeline.Reading, 400 * ms}},
		"recovery_time": {func(h *history.History) { h.Expectations.MaxRecovery = 45 * ms }, want{timeline.Stage, 250 * ms}},
	}
}

func TestDecisiveEvents(t *testing.T) {
	t.Parallel()
	for checker, test := range cases() {
		t.Run(checker, func(t *testing.T) {
			t.Parallel()
			h := cycle()
			test.change(h)
			l := explain(h, timeline.Options{})
			if l.Checker != checker {
				t.Errorf("the events explain %q; findings: %+v", l.Checker, l.Findings)
			}
			var got []want
			for _, e := range l.Events {
				if e.Decisive {
					got = append(got, want{e.Kind, time.Duration(e.At)})
				}
			}
			if diff := cmp.Diff([]want{test.want}, got, cmp.AllowUnexported(want{})); diff != "" {
				t.Errorf("decisive events (-want +got):\n%s\n%+v", diff, l.Events)
			}
		})
	}
}

func TestNoteIsThatOfTheFirstFailure(t *testing.T) {
	t.Parallel()
	h := cycle()
	h.Expectations.MaxRecovery = 45 * ms
	h.Restarts = append(h.Restarts, history.Restart{Node: 1, Started: 500 * ms, Ready: 900 * ms, Rejoined: history.Never})
	l := explain(h, timeline.Options{})
	i := slices.IndexFunc(l.Events, func(e timeline.Event) bool { return e.Decisive })
	if i < 0 || !strings.HasPrefix(l.Events[i].Note, "the agreement of the nodes took") {
		t.Errorf("event %d is decisive, want the agreement with its own reason: %+v", i, l.Events)
	}
}

// TestDecisiveNode writes a key again after its deletion. Only one node still shows the deleted value.
func TestDecisiveNode(t *testing.T) {
	t.Parallel()
	h := cycle()
	write(h, "b", "", 0, 220*ms).Kind = history.Delete
	write(h, "b", "2", 0, 230*ms)
	show(h, 300*ms, []int{0, 2}, "b", "2")
	l := explain(h, timeline.Options{})
	var got []timeline.Shown
	for _, e := range l.Events {
		for _, s := range e.Shown {
			if s.Decisive {
				got = append(got, s)
			}
		}
	}
	if diff := cmp.Diff([]timeline.Shown{{Node: "node1", Values: []string{"1"}, Decisive: true}}, got); diff != "" || l.Checker != "resurrected" {
		t.Errorf("%s: decisive nodes (-want +got):\n%s", l.Checker, diff)
	}
}

// TestEveryCheckerHasADecisiveEvent makes sure that new checkers get a case.
func TestEveryCheckerHasADecisiveEvent(t *testing.T) {
	t.Parallel()
	neverGate := []string{"unknown_writes", "false_nack", "availability", "allowed_anomalies"}
	for _, c := range check.All() {
		if coordinationCases()[c.Name].events != nil {
			continue
		}
		if _, tested := cases()[c.Name]; !tested && queueCases()[c.Name].events == nil && c.Name != "lost_appends" && !slices.Contains(neverGate, c.Name) {
			t.Errorf("%s has no case: define its decisive event", c.Name)
		}
	}
}

// queueCase is a drained queue, and the times of its decisive events.
type queueCase struct {
	events []string // each a type and a message
	want   []time.Duration
}

func queueCases() map[string]queueCase {
	return map[string]queueCase{
		"offset_conflicts":    {[]string{"enqueue a", "enqueue b"}, []time.Duration{10 * ms, 20 * ms}},
		"lost_messages":       {[]string{"enqueue a", "enqueue b", "consumed a"}, []time.Duration{20 * ms}},
		"unexpected_messages": {[]string{"enqueue a", "consumed a", "consumed b"}, []time.Duration{30 * ms}},
		"repeated_messages":   {[]string{"enqueue a", "consumed a", "consumed a"}, []time.Duration{20 * ms, 30 * ms}},
		"reordered_messages":  {[]string{"enqueue a", "enqueue b", "consumed b", "consumed a"}, []time.Duration{10 * ms, 20 * ms, 30 * ms, 40 * ms}},
	}
}

func TestDecisiveMessages(t *testing.T) {
	t.Parallel()
	for checker, test := range queueCases() {
		h := cycle()
		h.Expectations.Family, h.Operations = history.Queues, nil
		h.Expectations.Guarantees.ExactlyOnce, h.Expectations.Guarantees.Ordered = true, true
		for i, text := range append(test.events, "empty") {
			kind, message, _ := strings.Cut(text, " ")
			op := write(h, "", "", 0, time.Duration(10+10*i)*ms)
			op.Process, op.Data = 0, history.QueueEvent{Type: history.QueueEventType(kind), Message: message}.String()
			if kind != "enqueue" {
				op.Kind = history.Read
			} else if checker == "offset_conflicts" {
				op.Data = strings.Replace(op.Data, "}", `,"partition":0,"offset":7}`, 1)
			}
		}
		h.Operations[len(test.events)].ID = history.FinalRead
		l := explain(h, timeline.Options{})
		var got []time.Duration
		for _, e := range l.Events {
			if e.Decisive {
				got = append(got, time.Duration(e.At))
			}
		}
		if l.Checker != checker || !slices.Equal(got, test.want) {
			t.Errorf("%s: %s has decisive events at %v, want %v", checker, l.Checker, got, test.want)
		}
	}
}

// TestLostAppend has two decisive events, unlike the cases.
func TestLostAppend(t *testing.T) {
	t.Parallel()
	h := cycle()
	transactions(h, `[["append",1,1]]`, `[["append",1,2]]`, `[["r",1,[1]]]`)
	h.Operations[2].ID = history.FinalRead
	l := explain(h, timeline.Options{})
	var got []time.Duration
	for _, e := range l.Events {
		if e.Decisive {
			got = append(got, time.Duration(e.At))
		}
	}
	if l.Checker != "lost_appends" || !slices.Equal(got, []time.Duration{20 * ms, 30 * ms}) {
		t.Errorf("%s: decisive events at %v", l.Checker, got)
	}
}

func TestPassedCycle(t *testing.T) {
	t.Parallel()
	l := explain(cycle(), timeline.Options{})
	if l.Verdict != metrics.Pass || len(l.Findings) > 0 || l.Key != "" {
		t.Errorf("got %v, key %q, %+v", l.Verdict, l.Key, l.Findings)
	}
	var kinds []timeline.Kind
	for _, e := range l.Events {
		kinds = append(kinds, e.Kind)
	}
	want := []timeline.Kind{timeline.Stage, timeline.Reading, timeline.Fault, timeline.Heal, timeline.Stage, timeline.Reading}
	if diff := cmp.Diff(want, kinds); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func TestDeleteThatWasNeverSentIsNoEvent(t *testing.T) {
	t.Parallel()
	for code, isShown := range map[int]bool{-1: false, 409: true} {
		h := cycle()
		op := write(h, "a", "", 0, 70*ms)
		op.Kind, op.Outcome, op.Code = history.Delete, history.Refused, code
		show(h, 300*ms, []int{0, 1, 2}, "a")
		l := explain(h, timeline.Options{})
		if got := slices.ContainsFunc(l.Events, func(e timeline.Event) bool { return e.Kind == timeline.Delete }); l.Key != "a" || got != isShown {
			t.Errorf("code %d: the story of %q shows the delete: %v, want %v", code, l.Key, got, isShown)
		}
	}
}

func explain(h *history.History, o timeline.Options) timeline.Timeline {
	_, findings := check.EvaluateWith(o.Checkers, h)
	return timeline.FromFindings(history.CycleInfo{}, h, findings, o)
}
