package check_test

import (
	"testing"
	"time"

	"chaosctl/metrics/history"
)

// rolled adds a fault that restarts nodes 0 and 1. All nodes run from 1 s to 5 s.
func rolled(h *history.History) {
	withProbes(h)
	h.FaultWindows = append(h.FaultWindows, history.FaultWindow{
		Fault: "upgrade", Nodes: []int{0, 1}, Restarted: true, Effective: true,
		InjectStarted: 800 * ms, ActiveFrom: 810 * ms, HealStarted: 6000 * ms, Healed: 6000 * ms,
	})
	h.Exits = []history.Exit{{Node: 0, At: 810 * ms, Expected: true}, {Node: 1, At: 5010 * ms, Expected: true}}
	h.Restarts = []history.Restart{
		{Node: 0, Signaled: 800 * ms, Started: 900 * ms, Ready: 1000 * ms, Rejoined: 1000 * ms, Joined: true},
		{Node: 1, Signaled: 5000 * ms, Started: 5100 * ms, Ready: 5200 * ms, Rejoined: 5200 * ms, Joined: true},
	}
}

func TestServiceBetweenTheStepsOfARollingRestart(t *testing.T) {
	// Node 0 acknowledges 30 writes, and refuses four deletes.
	deletes := func(change func(h *history.History, writes, deletes []history.Operation)) func(*history.History) {
		return func(h *history.History) {
			rolled(h)
			first := len(h.Operations)
			for i := range 34 {
				addProbe(h, 0, time.Duration(1100+50*i)*ms, history.OK)
				if op := &h.Operations[first+i]; i >= 30 {
					op.Kind, op.Key, op.Outcome, op.Code = history.Delete, "deleted", history.Unknown, 503
				}
			}
			addProbe(h, 1, 700*ms, history.OK)
			h.Operations[first+34].Kind = history.Delete
			change(h, h.Operations[first:first+30], h.Operations[first+30:first+34])
		}
	}
	type operations = []history.Operation
	take := func(all operations, d time.Duration) {
		for i := range all {
			all[i].Returned = all[i].Invoked + d
		}
	}
	refusesUntil := func(at time.Duration) func(*history.History) {
		return func(h *history.History) {
			rolled(h)
			addProbe(h, 0, at, history.Refused)
			addProbe(h, 0, at+50*ms, history.OK)
		}
	}
	refused := fails("deleted")
	checkCases(t, "recovery_time", map[string]testCase{
		"recovers in time":         {change: refusesUntil(1500 * ms), want: passes()},
		"recovers late":            {change: refusesUntil(4000 * ms), want: fails()},
		"refuses all deletes":      {change: deletes(func(*history.History, operations, operations) {}), want: refused},
		"deletes time out":         {change: deletes(func(_ *history.History, _, d operations) { take(d, 200*ms) }), want: refused},
		"a slow node":              {change: deletes(func(_ *history.History, w, d operations) { take(w, 120*ms); take(d, 200*ms) }), want: passes()},
		"a slow node that refuses": {change: deletes(func(_ *history.History, w, d operations) { take(w, 120*ms); take(d[1:], 200*ms) }), want: refused},
		"no node can delete":       {change: deletes(func(h *history.History, _, _ operations) { h.Operations = h.Operations[:len(h.Operations)-1] }), want: passes()},
		"one delete works":         {change: deletes(func(_ *history.History, _, d operations) { d[3].Outcome = history.OK }), want: passes()},
		"rows are not found":       {change: deletes(func(_ *history.History, _, d operations) { d[0].NotFound, d[1].NotFound = true, true }), want: passes()},
		"writes fail, too": {change: deletes(func(h *history.History, w, _ operations) {
			h.Expectations.MaxRecovery = 2 * time.Second // longer than they fail
			for i := 1; i < len(w); i += 3 {
				w[i].Outcome = history.Unknown
			}
		}), want: passes()},
		"another fault is active": {change: deletes(func(h *history.History, _, _ operations) {
			h.FaultWindows = append(h.FaultWindows, history.FaultWindow{InjectStarted: 2000 * ms, ActiveFrom: 2000 * ms, HealStarted: 3000 * ms, Healed: 3000 * ms})
		}), want: passes()},
	})
}

func TestAStarvedNodeMayExitUntilItsRestart(t *testing.T) {
	exits := func(node int, at time.Duration) func(*history.History) {
		return func(h *history.History) {
			h.FaultWindows[0].Killed, h.FaultWindows[0].Starved = false, true
			h.Exits = []history.Exit{{Node: node, At: at, Status: "signal: killed"}}
		}
	}
	checkCases(t, "unexpected_exit", map[string]testCase{
		"during the fault":  {base: killed, change: exits(0, 102*ms), want: passes()},
		"another node":      {base: killed, change: exits(1, 102*ms), want: fails()},
		"after its restart": {base: killed, change: exits(0, 450*ms), want: fails()},
	})
}
