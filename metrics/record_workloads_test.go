package metrics_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

func TestRecordOfTwoNamespaces(t *testing.T) {
	one := metrics.NewRecord(cycleInfo(), restarted(), metrics.Pass, nil)
	h := restarted()
	for _, op := range h.Operations[:5:5] {
		op.Namespace, op.Key, op.Index = "b", op.Key+"-b", op.Index+5
		h.Operations = append(h.Operations, op)
	}
	for _, o := range h.Observations[:15:15] {
		o.Namespace, o.Rows = "b", append([]history.Row(nil), o.Rows...)
		for i := range o.Rows {
			o.Rows[i].Key += "-b"
		}
		h.Observations = append(h.Observations, o)
	}
	h.Expectations.Writes = 11
	read := h.Operations[0]
	read.Kind, read.Index, read.Code = history.Read, 10, 0
	h.Operations = append(h.Operations, read)
	two := metrics.NewRecord(cycleInfo(), h, metrics.Pass, nil)
	diff(t, 2*one.Writes, two.Writes)
	diff(t, 2*one.OK, two.OK)
	diff(t, 2*one.Acked, two.Acked)
	diff(t, 2*one.FaultCoverage.InFlight, two.FaultCoverage.InFlight)
	diff(t, 2**one.CountNode1, *two.CountNode1)
	diff(t, one.CountNode0, two.CountNode0)
	diff(t, one.ConvergenceBound, two.ConvergenceBound)
	diff(t, one.ConvergeMS, two.ConvergeMS)
	diff(t, one.ReconnectMS, two.ReconnectMS)
	diff(t, one.Flags, two.Flags)
	diff(t, one.LiveNodes, two.LiveNodes)
	diff(t, 2**one.FinalCounts[2].Rows, *two.FinalCounts[2].Rows)
	diff(t, 1, two.LatencyByOutcome["read"].N)

	h.Observations[27].Rows = h.Observations[27].Rows[:4] // of b, node 0, at the end
	h.Observations[29].Error = "reset"
	worse := metrics.NewRecord(cycleInfo(), h, metrics.Pass, nil)
	diff(t, 9, *worse.FinalCounts[0].Rows)
	if worse.FinalCounts[2].Rows != nil || *worse.FinalCounts[2].Error != "reset" {
		t.Errorf("a node that is unreadable in one namespace has a count: %+v", worse.FinalCounts[2])
	}
	diff(t, []string{metrics.FlagCountError}, worse.Flags)
}

// Overwrites and deletes must not set the flags for missing and extra rows.
func TestFlagsOfOverwritesAndDeletes(t *testing.T) {
	h := restarted()
	for i := range 3 {
		again := h.Operations[3]
		again.Index, again.Hash = 5+i, history.ContentHash("again")
		h.Operations = append(h.Operations, again)
	}
	gone := h.Operations[0]
	gone.Index, gone.Kind, gone.Hash, gone.Invoked, gone.Sent, gone.Returned = 8, history.Delete, "", 90*ms, 91*ms, 92*ms
	h.Operations = append(h.Operations, gone)
	h.Expectations.Writes = 9
	for i := range h.Observations {
		if o := &h.Observations[i]; len(o.Rows) > 0 && o.Stage != history.DuringPoll {
			o.Rows = o.Rows[1:]
		}
	}
	r := metrics.NewRecord(cycleInfo(), h, metrics.Pass, nil)
	diff(t, []string{}, r.Flags)
	diff(t, 9, r.Writes)
	diff(t, 1.0, *r.ConvergenceBound)
	if d := cmp.Diff(map[string]int{"node1": 0, "node2": 0}, r.MissingAcked, cmpopts.EquateEmpty()); d != "" {
		t.Error(d)
	}
	h.Operations = h.Operations[:5]
	h.Operations[4].Scheduled = 130 * ms // later than it began
	diff(t, []string{metrics.FlagRowsMissing, metrics.FlagClockDisorder, metrics.FlagWritesMissing},
		metrics.NewRecord(cycleInfo(), h, metrics.Pass, nil).Flags)
}
