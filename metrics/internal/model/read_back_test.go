package model

import (
	"testing"
	"time"

	"chaosctl/metrics/history"
)

func TestAckOfDeadNode(t *testing.T) {
	for name, test := range map[string]struct {
		changes []part
		want    bool
	}{
		"before the kill":      {[]part{killed(10, 20, 1), acked(1, 9)}, false},
		"while it is dead":     {[]part{killed(10, 20, 1), acked(1, 15)}, true},
		"a refusal":            {[]part{killed(10, 20, 1), answered(1, 15, 502)}, false},
		"while it starts":      {[]part{killed(10, 20, 1), acked(1, 20)}, false},
		"at another node":      {[]part{killed(10, 20, 1), acked(0, 15)}, false},
		"through a driver":     {[]part{killed(10, 20, 1), acked(1, 15), routed}, false},
		"while all are dead":   {[]part{killed(10, 20, 0, 1, 2), acked(1, 15), routed}, true},
		"a kill without proof": {[]part{killed(10, 20, 1), withoutEffect, acked(1, 15)}, false},
	} {
		if got := AckOfDeadNode(modelOf(test.changes...)); (got != nil) != test.want {
			t.Errorf("%s: got %+v, want %v", name, got, test.want)
		}
	}
}

func TestWouldShowLoss(t *testing.T) {
	m := modelOf(acked(0, 5), killed(10, 12, 0))
	each := func(e history.Evaluation) history.Invariant {
		return history.Invariant{Each: "order", Evaluations: []history.Evaluation{e}}
	}
	for name, test := range map[string]struct {
		invariant history.Invariant
		want      bool
	}{
		"after the crash":       {each(history.Evaluation{Final: true, Ended: sec(20)}), true},
		"before the crash":      {each(history.Evaluation{Ended: sec(8)}), false},
		"all is excused":        {each(history.Evaluation{Final: true, Ended: sec(20), Excused: sec(10)}), false},
		"some were tolerated":   {each(history.Evaluation{Final: true, Ended: sec(20), Tolerated: 1}), false},
		"it reads nothing back": {history.Invariant{Condition: ".ok", Evaluations: []history.Evaluation{{Final: true, Ended: sec(20)}}}, false},
	} {
		if got := WouldShowLoss(m, test.invariant); got != test.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestExcusedUntil(t *testing.T) {
	forgetful := func(h *history.History) { h.Expectations.Guarantees.Durable = false }
	for name, test := range map[string]struct {
		changes []part
		want    time.Duration
	}{
		"a kill of all":            {[]part{killed(10, 12, 0, 1, 2)}, 0},
		"a power cut of all":       {[]part{killed(10, 12, 0, 1, 2), withoutPower}, 0},
		"the same without a sync":  {[]part{unsynced, killed(10, 12, 0, 1, 2), withoutPower}, sec(10)},
		"one lost disk":            {[]part{killed(10, 12, 0), withEmptyDisk}, 0},
		"as many as it has copies": {[]part{killed(10, 12, 0, 1), withEmptyDisk}, sec(10)},
		"a kill without a promise": {[]part{forgetful, killed(10, 12, 0)}, sec(13)},
	} {
		if got := modelOf(test.changes...).ExcusedUntil(); got != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

func TestReadOnlyGuestIsNotExcusedByFailedWrites(t *testing.T) {
	for name, test := range map[string]struct {
		readOnly  []int
		readsFail int64
		mayExit   bool
	}{
		"a writer":                {nil, 0, true},
		"a reader":                {[]int{1}, 0, false},
		"a reader, if reads fail": {[]int{1}, 1, true},
	} {
		m := modelOf(func(h *history.History) {
			w := slowed(0, sec(10), sec(20))
			w.DiskFailed, w.Guests, w.ReadOnlyGuests = true, []int{1}, test.readOnly
			w.Facts = map[string]int64{history.ReadsFail: test.readsFail}
			h.FaultWindows = append(h.FaultWindows, w)
		})
		if got := len(m.possibly(failing, sec(15))) == 2; got != test.mayExit {
			t.Errorf("%s: it may exit: %v", name, got)
		}
	}
}
