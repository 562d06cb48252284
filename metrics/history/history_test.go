// These tests compute a lot in one goroutine.
//ci:race never

package history_test

import (
	"testing"
	"time"

	"chaosctl/metrics/history"
)

func TestContainedInAndOverlaps(t *testing.T) {
	ended := write(0, 10*ms, history.OK, 201) // until 14 ms
	unanswered := ended
	unanswered.Returned = history.Never
	for _, test := range []struct {
		op                  history.Operation
		from, to            int
		contained, overlaps bool
	}{
		{ended, 10, 14, true, true}, {ended, 11, 20, false, true}, {ended, 5, 13, false, true},
		{ended, 15, 20, false, false}, {ended, 1, 9, false, false}, {ended, 11, 12, false, true},
		{unanswered, 0, 100, false, true}, {unanswered, 50, 100, false, true}, {unanswered, 0, 9, false, false},
	} {
		from, to := time.Duration(test.from)*ms, time.Duration(test.to)*ms
		diff(t, [2]bool{test.contained, test.overlaps}, [2]bool{test.op.ContainedIn(from, to), test.op.Overlaps(from, to)})
	}
}

func TestPhaseOf(t *testing.T) {
	h := partitioned() // injected at 98 ms, healed at 603 ms
	injected, healed, ok := h.FaultSpan()
	diff(t, true, ok)
	for _, test := range []struct {
		invoked, returned time.Duration
		want              history.Phase
	}{
		{10 * ms, 97 * ms, history.BeforeFault},
		{10 * ms, 98 * ms, history.DuringFault}, // begun before the fault, answered during it
		{10 * ms, 900 * ms, history.DuringFault},
		{10 * ms, history.Never, history.DuringFault},
		{603 * ms, 610 * ms, history.DuringFault},
		{604 * ms, 610 * ms, history.AfterFault},
	} {
		op := history.Operation{Invoked: test.invoked, Returned: test.returned}
		if got := history.PhaseOf(&op, injected, healed); got != test.want {
			t.Errorf("from %v to %v: phase %s, want %s", test.invoked, test.returned, got, test.want)
		}
	}
	h.FaultWindows[0].Healed = history.Never
	_, healed, _ = h.FaultSpan()
	diff(t, history.Unbounded, healed)
	h.FaultWindows = nil
	_, _, ok = h.FaultSpan()
	diff(t, false, ok)
}

func TestByNamespace(t *testing.T) {
	h := partitioned()
	if parts := h.ByNamespace(); len(parts) != 1 || parts[0] != h {
		t.Error("a history with one namespace is not returned itself")
	}
	h.Operations[1].Namespace, h.Operations[2].Namespace, h.Operations[3].Namespace = "b", "c", h.Namespace
	h.Observations[1].Namespace, h.OtherNamespaces = "b", []string{"d", "b"}
	parts := h.ByNamespace()
	var names []string
	operations, observations := 0, 0
	for _, part := range parts {
		names = append(names, part.Namespace)
		operations += len(part.Operations)
		observations += len(part.Observations)
		diff(t, h.FaultWindows, part.FaultWindows)
		diff(t, h.Expectations, part.Expectations)
	}
	diff(t, []string{h.Namespace, "d", "b", "c"}, names)
	diff(t, len(h.Operations), operations)
	diff(t, len(h.Observations), observations)
	diff(t, h.Operations[1].Key, parts[2].Operations[0].Key)
	diff(t, "b/k", h.Qualified("b", "k"))
	diff(t, "k", h.Qualified(h.Namespace, "k"))
	diff(t, "k", h.Qualified("", "k"))
}

func TestMustSurvive(t *testing.T) {
	acked := func(i int) history.Operation { return write(i, 10*ms, history.OK, 201) } // until 14 ms
	deleteOf0 := func(invoked, returned time.Duration, outcome history.Outcome) history.Operation {
		d := write(0, 0, outcome, 200)
		d.Kind, d.Hash, d.Sent = history.Delete, "", history.Never
		d.Invoked, d.Returned = invoked, returned
		return d
	}
	foundNothing := deleteOf0(20*ms, 21*ms, history.Refused)
	foundNothing.NotFound = true
	for name, test := range map[string]struct {
		delete history.Operation
		want   int
	}{
		"delete that found nothing":            {foundNothing, 1},
		"delete before the write":              {deleteOf0(1*ms, 5*ms, history.OK), 2},
		"unknown delete before the write":      {deleteOf0(1*ms, 5*ms, history.Unknown), 1},
		"concurrent delete":                    {deleteOf0(1*ms, 12*ms, history.OK), 1},
		"delete after the write":               {deleteOf0(20*ms, 21*ms, history.OK), 1},
		"unknown delete after the write":       {deleteOf0(20*ms, 21*ms, history.Unknown), 1},
		"failed delete after the write":        {deleteOf0(20*ms, 21*ms, history.Refused), 2},
		"delete that ends as the write begins": {deleteOf0(1*ms, 10*ms, history.OK), 1},
		"delete without an answer":             {deleteOf0(20*ms, history.Never, history.Unknown), 1},
	} {
		read := acked(1)
		read.Kind = history.Read
		h := &history.History{Operations: []history.Operation{acked(0), acked(1), write(2, 10*ms, history.Unknown, 503), read, test.delete}}
		if got := len(h.MustSurvive()); got != test.want {
			t.Errorf("%s: %d writes must survive, want %d", name, got, test.want)
		}
	}
}

func TestAckWhileStopped(t *testing.T) {
	h := partitioned()
	w := &h.FaultWindows[0]
	w.Stopped = []int{0}
	if op := h.AckWhileStopped(*w); op != nil {
		t.Errorf("%+v does not prove anything", *op)
	}
	h.Operations[4].Outcome = history.OK // from 120 ms to 124 ms
	if op := h.AckWhileStopped(*w); op != &h.Operations[4] {
		t.Errorf("got %v, want operation 4", op)
	}
	w.Stopped = []int{1}
	if op := h.AckWhileStopped(*w); op != nil {
		t.Errorf("%+v was acknowledged by another node", *op)
	}
}
