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
	// The liveness check finds that node 0 fails deletes from its restart until a time.
	deletes := func(until time.Duration, change func(*history.History, *history.LivenessWait)) func(*history.History) {
		return func(h *history.History) {
			rolled(h)
			w := history.LivenessWait{Operation: "delete", From: 1000 * ms, Until: until}
			for at := w.From; at < until; at += 100 * ms {
				w.Attempts = append(w.Attempts, at)
			}
			if change != nil {
				change(h, &w)
			}
			h.Liveness = []history.LivenessCheck{{Waits: []history.LivenessWait{w}}}
		}
	}
	refusesUntil := func(at time.Duration) func(*history.History) {
		return func(h *history.History) {
			rolled(h)
			addProbe(h, 0, at, history.Refused)
			addProbe(h, 0, at+50*ms, history.OK)
		}
	}
	checkCases(t, "recovery_time", map[string]testCase{
		"recovers in time":     {change: refusesUntil(1500 * ms), want: passes()},
		"recovers late":        {change: refusesUntil(4000 * ms), want: fails()},
		"refuses all deletes":  {change: deletes(3000*ms, nil), want: fails()},
		"deletes work in time": {change: deletes(1900*ms, nil), want: passes()},
		"a slow node":          {change: deletes(2500*ms, func(_ *history.History, w *history.LivenessWait) { w.Allowance = time.Second }), want: passes()},
		"too few attempts":     {change: deletes(3000*ms, func(_ *history.History, w *history.LivenessWait) { w.Attempts = w.Attempts[:2] }), want: passes()},
		"a starved host": {change: deletes(3000*ms, func(h *history.History, _ *history.LivenessWait) {
			h.Stalls = []history.Stall{{From: 1000 * ms, Until: 3000 * ms, Delay: 1200 * ms}}
		}), want: inconclusive()},
		"another fault is active": {change: deletes(3000*ms, func(h *history.History, _ *history.LivenessWait) {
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
