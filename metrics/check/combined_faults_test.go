package check_test

import (
	"slices"
	"testing"
	"time"

	"chaosctl/metrics/history"
)

// lateKill has a fault that begins before all writes and kills node 0 after four of them, as revert_disk does.
func lateKill() *history.History {
	h := killed()
	h.FaultWindows[0].InjectStarted, h.FaultWindows[0].Disk = 5*ms, history.DiskReverted
	lose(h, history.AtFirst, []int{0}, key(0))
	return h
}

func TestReadsWithDelayedKill(t *testing.T) {
	missesAt := func(at time.Duration) func(*history.History) {
		return func(h *history.History) {
			read := acked(0, 0, at)
			read.Index, read.Kind, read.Hash = len(h.Operations), history.Read, ""
			h.Operations = append(h.Operations, read)
		}
	}
	checkCases(t, "stale_read", map[string]testCase{
		"before the kill":   {base: lateKill, change: missesAt(50 * ms), want: fails(key(0))},
		"after the restart": {base: lateKill, change: missesAt(410 * ms), want: passes()},
		"the fault begins between write and read": {base: lateKill, change: func(h *history.History) {
			h.FaultWindows[0].InjectStarted = 30 * ms
			missesAt(50 * ms)(h)
		}, want: fails(key(0))},
		"the acknowledgement arrives after the kill": {base: lateKill, change: func(h *history.History) {
			h.Operations[0].Returned = 110 * ms
			missesAt(410 * ms)(h)
		}, want: passes()},
	})
	checkCases(t, "monotonic_reads", map[string]testCase{
		"before the kill": {base: lateKill, change: func(h *history.History) {
			h.FaultWindows[0].InjectStarted = 22 * ms
			h.Observations = slices.Insert(h.Observations, 3, reading(history.DuringLoad, 0, 18*ms, h.Operations[0]), reading(history.DuringLoad, 0, 25*ms))
		}, want: fails(key(0))},
		"after the restart": {base: lateKill, change: func(h *history.History) {
			h.Observations = slices.Insert(h.Observations, 3, reading(history.DuringLoad, 0, 18*ms, h.Operations[0]))
			lose(h, history.AtFirst, []int{0}, key(0))
		}, want: passes()},
	})
}

// TestStartOnFailingDisk has a start of node 0 that fails from 200 to 210 ms, and another one at 350 ms.
func TestStartOnFailingDisk(t *testing.T) {
	diskFails := func(node int, from, to time.Duration) func(*history.History) {
		return func(h *history.History) {
			h.FaultWindows = append(h.FaultWindows, history.FaultWindow{
				Nodes: []int{node}, DiskFailed: true, Effective: true, InjectStarted: from, ActiveFrom: from, HealStarted: to, Healed: to,
			})
			h.Restarts = slices.Insert(h.Restarts, 0, history.Restart{Signaled: 100 * ms, Started: 200 * ms, Ready: history.Never, Rejoined: history.Never})
			h.Exits = append(h.Exits, history.Exit{At: 210 * ms, Status: "exit status 1"})
		}
	}
	for _, checker := range []string{"crash_recovery", "unexpected_exit"} {
		checkCases(t, checker, map[string]testCase{
			"during the errors":       {base: killed, change: diskFails(0, 50*ms, 250*ms), want: passes()},
			"errors during the start": {base: killed, change: diskFails(0, 205*ms, 250*ms), want: passes()},
			"after the errors":        {base: killed, change: diskFails(0, 50*ms, 150*ms), want: fails()},
			"before the errors":       {base: killed, change: diskFails(0, 220*ms, 250*ms), want: fails()},
			"errors of another node":  {base: killed, change: diskFails(1, 50*ms, 250*ms), want: fails()},
			"also on the healed disk": {base: killed, change: func(h *history.History) {
				diskFails(0, 50*ms, 250*ms)(h)
				h.Restarts[1].Ready = history.Never
				h.Exits = append(h.Exits, history.Exit{At: 360 * ms, Status: "exit status 1"})
			}, want: fails()},
		})
	}
}
