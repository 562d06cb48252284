package metrics_test

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

func TestRecordJSON(t *testing.T) {
	r := metrics.NewRecord(cycleInfo(), partitioned(), metrics.Fail, findings())
	line, err := json.Marshal(r)
	if err != nil {
		t.Fatal(err)
	}
	golden(t, "testdata/record.jsonl", append(line, '\n'))
	back, err := metrics.ReadRecords(bytes.NewReader(append(line, '\n')))
	if err != nil {
		t.Fatal(err)
	}
	diff(t, []metrics.Record{r}, back)
}

func TestRecordKeepsTheFirstTenKeys(t *testing.T) {
	line, err := json.Marshal(metrics.NewRecord(cycleInfo(), partitioned(), metrics.Fail, nil))
	if err != nil {
		t.Fatal(err)
	}
	const want = `{"cycle":7,"fault":"partition_minority","writes":9,"ok":5,"quorum_not_met":2,"fail":2,` +
		`"count_node0":7,"count_node1":7,"count_node2":6,"convergence_bound":0.8,"schema":"chaosctl/1",`
	if !strings.HasPrefix(string(line), want) {
		t.Errorf("the record begins with %.200s", line)
	}
}

// A record has all keys even if nothing is known, and only some of them may be null.
func TestRecordOfAnEmptyHistory(t *testing.T) {
	full, err := json.Marshal(metrics.NewRecord(cycleInfo(), partitioned(), metrics.Fail, findings()))
	if err != nil {
		t.Fatal(err)
	}
	empty, err := json.Marshal(metrics.NewRecord(history.CycleInfo{}, &history.History{}, metrics.Error, nil))
	if err != nil {
		t.Fatal(err)
	}
	var a, b map[string]any
	if err := json.Unmarshal(full, &a); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(empty, &b); err != nil {
		t.Fatal(err)
	}
	mayBeNull := map[string]bool{
		"count_node0": true, "count_node1": true, "count_node2": true, "convergence_bound": true,
		"reconnect_ms": true, "fault_coverage": true, "harness_error": true, "outage": true,
	}
	for key := range a {
		switch v, ok := b[key]; {
		case !ok:
			t.Errorf("%s is missing", key)
		case v == nil && !mayBeNull[key]:
			t.Errorf("%s is null", key)
		}
	}
	diff(t, len(a), len(b))
}

func TestRecordCountsWrites(t *testing.T) {
	r := metrics.NewRecord(cycleInfo(), partitioned(), metrics.Fail, nil)
	diff(t, r.Writes, r.OK+r.QuorumNotMet+r.Fail)
	diff(t, 1, r.Unknown)
	diff(t, map[string]int{"201": 5, "503": 2, "400": 1, "none": 1}, r.Codes)
}

func TestRecordOfAnUnreadableNode(t *testing.T) {
	h := partitioned()
	for i := range h.Observations {
		if o := &h.Observations[i]; o.Stage == history.AtSettleA && o.Node == 1 {
			o.Error, o.Rows = "no answer", nil
		}
	}
	r := metrics.NewRecord(cycleInfo(), h, metrics.Inconclusive, nil)
	if r.CountNode1 != nil || r.ConvergenceBound != nil {
		t.Errorf("count %v and bound %v with an unreadable node", r.CountNode1, r.ConvergenceBound)
	}
	if r.FinalCounts[2].Rows != nil || r.FinalCounts[2].Error == nil || *r.FinalCounts[2].Error != "connection reset" {
		t.Errorf("final count %+v", r.FinalCounts[2])
	}
	if missing, known := r.MissingAcked["node1"]; known {
		t.Errorf("%d writes are missing on an unreadable node", missing)
	}
}

func TestFlags(t *testing.T) {
	tests := map[string]struct {
		change   func(h *history.History)
		findings []metrics.Finding
		want     []string
	}{
		"none":             {func(*history.History) {}, nil, []string{}},
		"lost_acked":       {func(*history.History) {}, []metrics.Finding{{Checker: "acked_lost", Verdict: metrics.Fail, Keys: []string{"c1-w1"}}}, []string{"lost_acked"}},
		"rows_missing":     {func(h *history.History) { h.Observations[2].Rows = h.Observations[2].Rows[:3] }, nil, []string{"rows_missing"}},
		"rows_extra":       {func(h *history.History) { h.Operations = h.Operations[:4]; h.Expectations.Writes = 4 }, nil, []string{"rows_extra"}},
		"zero_acked":       {zeroAcked, nil, []string{"zero_acked"}},
		"page_full":        {func(h *history.History) { h.Observations[2].PageSize = 4 }, nil, []string{"page_full"}},
		"count_error":      {func(h *history.History) { h.Observations[13].Error = "x" }, nil, []string{"count_error"}},
		"final never read": {func(h *history.History) { h.Observations = h.Observations[:12] }, nil, []string{"count_error"}},
		"fault_no_effect":  {func(h *history.History) { h.FaultWindows[0].Effective = false }, nil, []string{"fault_no_effect"}},
		"stopped node acknowledges": {func(h *history.History) {
			w := &h.FaultWindows[0]
			w.Killed, w.Stopped, w.HealStarted, w.Healed = false, []int{1}, 130*ms, 131*ms
		}, nil, []string{"fault_no_effect"}},
		"heal_late":      {func(h *history.History) { h.FaultWindows[0].Healed = 353 * ms }, nil, []string{"heal_late"}},
		"clock_disorder": {func(h *history.History) { h.Operations[0].Returned = 5 * ms }, nil, []string{"clock_disorder"}},
		"writes_missing": {func(h *history.History) { h.Expectations.Writes = 6 }, nil, []string{"writes_missing"}},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			h := restarted()
			test.change(h)
			diff(t, test.want, metrics.NewRecord(cycleInfo(), h, metrics.Pass, test.findings).Flags)
		})
	}
}

func zeroAcked(h *history.History) {
	for i := range h.Operations {
		h.Operations[i].Outcome = history.Unknown
	}
}

func TestMeasureFaultCoverage(t *testing.T) {
	got := metrics.MeasureFaultCoverage(partitioned())
	// Write 5 was in flight when the fault began; writes 6 and 7 were contained.
	diff(t, metrics.FaultCoverage{InFlight: 1, MidWrite: 1, Contained: 2, Acked: 0, Overlapping: 3}, got)
	got = metrics.MeasureFaultCoverage(restarted())
	diff(t, metrics.FaultCoverage{InFlight: 1, MidWrite: 1, Contained: 0, Acked: 0, Overlapping: 0}, metrics.FaultCoverage{
		InFlight: got.InFlight, MidWrite: got.MidWrite, Contained: got.Contained, Acked: got.Acked,
	})
	never := restarted()
	never.FaultWindows[0] = history.FaultWindow{InjectStarted: history.Never, ActiveFrom: history.Never, HealStarted: history.Never, Healed: history.Never}
	diff(t, metrics.FaultCoverage{}, metrics.MeasureFaultCoverage(never))
}

func TestConvergeTimes(t *testing.T) {
	r := metrics.NewRecord(cycleInfo(), partitioned(), metrics.Fail, nil)
	// Node 0 showed everything at its first reading, node 1 at its second, node 2 never.
	diff(t, map[string]*float64{"node0": new(28.0), "node1": new(78.0), "node2": nil}, r.ConvergeMS)
	r = metrics.NewRecord(cycleInfo(), restarted(), metrics.Pass, nil)
	// Survivors count from the last write, the restarted node from its return.
	diff(t, map[string]*float64{"node0": new(32.0), "node1": new(8.0), "node2": new(28.0)}, r.ConvergeMS)
}

func TestNoNodeConvergesAfterALossOrWithDifferentValues(t *testing.T) {
	never := map[string]*float64{"node0": nil, "node1": nil, "node2": nil}
	lost := restarted()
	lost.Operations = append(lost.Operations, op(5, 1, 90*ms, history.OK, 201))
	diff(t, never, metrics.NewRecord(cycleInfo(), lost, metrics.Fail, nil).ConvergeMS)

	different := restarted()
	for i := range different.Observations {
		if o := &different.Observations[i]; o.Node == 1 && len(o.Rows) > 0 {
			o.Rows[0].Hash = "another"
		}
	}
	diff(t, never, metrics.NewRecord(cycleInfo(), different, metrics.Fail, nil).ConvergeMS)
}

func TestTimesWithoutAHeal(t *testing.T) {
	h := partitioned()
	h.FaultWindows[0].Healed = history.Never
	r := metrics.NewRecord(cycleInfo(), h, metrics.Inconclusive, nil)
	diff(t, map[string]*float64{"node0": nil, "node1": nil, "node2": nil}, r.ConvergeMS)
	diff(t, (*float64)(nil), r.ReconnectMS)
	diff(t, false, r.FaultWindows[0].IsHealed())
}

func TestReconnectTime(t *testing.T) {
	tests := map[string]struct {
		history func() *history.History
		change  func(h *history.History)
		want    *float64
	}{
		"the isolated node acknowledges": {partitioned, nil, new(21.0)},
		"a write reaches another node": {partitioned, func(h *history.History) {
			h.Operations[8].Outcome = history.Unknown
		}, new(99.0)},
		"nothing to exchange": {partitioned, func(h *history.History) {
			h.Operations = h.Operations[:6]
		}, nil},
		"the restarted node gets a row": {restarted, nil, new(12.0)},
		"not restarted":                 {restarted, func(h *history.History) { h.Restarts = nil }, nil},
		"another node gets a row from the restarted node": {restarted, func(h *history.History) {
			for i := range h.Observations {
				if o := &h.Observations[i]; o.Node == 0 && o.Began > 400*ms {
					o.Rows = nil
				}
			}
		}, new(52.0)},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			h := test.history()
			if test.change != nil {
				test.change(h)
			}
			diff(t, test.want, metrics.NewRecord(cycleInfo(), h, metrics.Pass, nil).ReconnectMS)
		})
	}
}

func TestConvergenceBoundIsByIdentity(t *testing.T) {
	h := partitioned()
	diff(t, new(0.8), metrics.NewRecord(cycleInfo(), h, metrics.Pass, nil).ConvergenceBound)
	// The number of rows is the same, but one has a value that was never written.
	for i := range h.Observations {
		if o := &h.Observations[i]; o.Stage == history.AtSettleA && o.Node == 2 {
			o.Rows[0].Hash = "another"
		}
	}
	diff(t, new(0.6), metrics.NewRecord(cycleInfo(), h, metrics.Pass, nil).ConvergenceBound)
	zeroAcked(h)
	if bound := metrics.NewRecord(cycleInfo(), h, metrics.Pass, nil).ConvergenceBound; bound != nil {
		t.Errorf("bound %v without an acknowledged write", *bound)
	}
}
