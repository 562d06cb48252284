package metrics_test

import (
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// afterKill returns a cycle in which node 0 is killed after 100 ms, with one write before and one at a later time.
func afterKill(second time.Duration) *history.History {
	const kill = 100 * time.Millisecond
	return &history.History{
		Expectations: history.Expectations{
			Nodes: 3, Quorum: 2, Writes: 2, ProbeRate: 20, Guarantees: history.Guarantees{Durable: true, Linearizable: true},
		},
		Operations: []history.Operation{op(0, 0, time.Millisecond, history.OK, 201), op(1, 1, second, history.OK, 201)},
		FaultWindows: []history.FaultWindow{{
			Nodes: []int{0}, Killed: true, Effective: true, InjectStarted: kill, ActiveFrom: kill, HealStarted: kill, Healed: kill,
		}},
		Leaders:  []history.LeaderReport{{Node: 0}},
		Exits:    []history.Exit{{Node: 0, At: kill, Expected: true}},
		Restarts: []history.Restart{{Node: 0, Started: 5 * kill, Ready: 6 * kill, Rejoined: 6 * kill}},
	}
}

func TestGuaranteesMustBeExercised(t *testing.T) {
	t.Parallel()
	const whileDown, before, afterReturn = 200 * time.Millisecond, 20 * time.Millisecond, time.Second
	for name, test := range map[string]struct {
		second   time.Duration
		hasReads bool
		change   func(*history.Expectations)
		want     metrics.Verdict
		note     string
	}{
		"all":                           {whileDown, true, nil, metrics.Pass, ""},
		"no write after the kill":       {before, true, nil, metrics.Inconclusive, "failover: a write must be acknowledged while a node is down"},
		"a write only after the return": {afterReturn, true, nil, metrics.Inconclusive, "failover"},
		"no reads":                      {whileDown, false, nil, metrics.Inconclusive, "linearizable: clients must read single keys: use --workload mixed"},
		"failover is not promised":      {before, true, func(e *history.Expectations) { e.Guarantees.ManualFailover = true }, metrics.Pass, ""},
		"the kill leaves no quorum":     {before, true, func(e *history.Expectations) { e.Quorum = 3 }, metrics.Pass, ""},
		"an earlier release":            {before, true, func(e *history.Expectations) { e.ProbeRate = 0 }, metrics.Pass, "failover"},
	} {
		h := afterKill(test.second)
		if test.change != nil {
			test.change(&h.Expectations)
		}
		found := []metrics.Finding{
			{Checker: metrics.AckedLostCheck, Guarantee: "durable", Verdict: metrics.Pass, Gating: true},
			{Checker: "linearizable", Guarantee: "linearizable", Verdict: metrics.Inconclusive},
		}
		if test.hasReads {
			found[1].Verdict, found[1].Gating = metrics.Pass, true
		}
		s := metrics.Summarize(metrics.CampaignInfo{Planned: 1}, []metrics.Record{metrics.NewRecord(cycleInfo(), h, metrics.Pass, found)})
		if notes := strings.Join(s.Notes, "\n"); s.Verdict != test.want || !strings.Contains(notes, test.note) || (notes == "") != (test.note == "") {
			t.Errorf("%s: %v with the notes %q, want %v with %q", name, s.Verdict, notes, test.want, test.note)
		}
		if !strings.Contains(s.DescribeExercised(), "durable 1") {
			t.Errorf("%s: %s", name, s.DescribeExercised())
		}
	}
}

func TestProbesAreCountedApart(t *testing.T) {
	t.Parallel()
	h := afterKill(200 * time.Millisecond)
	probe := op(2, 2, 300*time.Millisecond, history.OK, 201)
	probe.Probe = true
	h.Operations = append(h.Operations, probe)
	h.Observations = []history.Observation{read(history.AtSettleA, 1, 400*time.Millisecond, h.Operations[:2]...)}
	r := metrics.NewRecord(cycleInfo(), h, metrics.Pass, nil)
	diff(t, []int{2, 2, 2, 2}, []int{r.Writes, r.OK, r.Acked, *r.CountNode1})
	diff(t, &metrics.WriteCount{Writes: 1, OK: 1}, r.Probes)
	diff(t, metrics.WriteCount{Writes: 1, OK: 1}, r.WritesByNode["node2"])
	near(t, "the bound, which counts the missing probe", 2.0/3, *r.ConvergenceBound, 1e-9)
}
