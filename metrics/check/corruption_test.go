package check_test

import (
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

// damaged returns a cycle that passes. Node 0 is killed, its files are damaged, and it repairs them.
func damaged() *history.History {
	h := killed()
	h.FaultWindows[0].Disk, h.Expectations.Guarantees.DetectsCorruption = history.DiskCorrupt, true
	lose(h, history.AtFirst, []int{0}, key(2), key(3))
	h.CrashLines = []history.CrashLine{{Line: "database disk image is malformed", Damage: true}}
	h.Integrity = []history.IntegrityCheck{{Detail: "page 3 is damaged"}}
	return h
}

func refuseToStart(h *history.History) {
	h.Restarts[0].Ready, h.Restarts[0].Rejoined, h.Restarts[0].Error = history.Never, history.Never, "bad checksum"
	h.Exits = append(h.Exits, history.Exit{At: 360 * ms, Status: "exit status 1"})
	for _, stage := range []history.Stage{history.AtFirst, history.AtSettleB, history.AtFinal} {
		unread(h, stage, 0)
	}
}

func serveWrongValue(node int) func(*history.History) {
	return func(h *history.History) { at(h, history.AtFinal, node).Rows[1].Hash = "damaged" }
}

func promiseNoDetection(h *history.History) { h.Expectations.Guarantees.DetectsCorruption = false }

func TestDamagedFilesExcuseOnlyTheirNode(t *testing.T) {
	type changes []func(*history.History)
	staysBehind := func(h *history.History) { lose(h, history.AtSettleB, []int{0}, key(2)) }
	othersLose := func(h *history.History) { lose(h, history.AtFinal, all, key(2)) }
	otherExits := func(h *history.History) { h.Exits = append(h.Exits, history.Exit{Node: 1, At: 600 * ms}) }
	otherStaysDown := func(h *history.History) {
		h.Restarts = append(h.Restarts, history.Restart{Node: 1, Started: 600 * ms, Ready: history.Never, Rejoined: history.Never})
	}
	answersClient := func(hash string) func(*history.History) {
		return func(h *history.History) {
			read := acked(len(h.Operations), 0, 410*ms)
			read.Kind, read.Key, read.Hash, read.Probe = history.Read, key(1), hash, true
			h.Operations = append(h.Operations, read)
		}
	}
	exitsLater := func(h *history.History) { h.Exits = append(h.Exits, history.Exit{At: 600 * ms}) }
	oneCopy := func(h *history.History) { h.Expectations.Quorum = 1 }
	for name, test := range map[string]struct {
		changes changes
		want    metrics.Verdict
	}{
		"it repairs itself":                                {nil, metrics.Pass},
		"it refuses to start":                              {changes{refuseToStart}, metrics.Pass},
		"it refuses reads":                                 {changes{func(h *history.History) { unread(h, history.AtFinal, 0) }}, metrics.Pass},
		"it serves a wrong value":                          {changes{serveWrongValue(0)}, metrics.Fail},
		"it serves without a write":                        {changes{staysBehind}, metrics.Fail},
		"a wrong value without the promise":                {changes{promiseNoDetection, serveWrongValue(0), staysBehind}, metrics.Pass},
		"the damage spreads without the promise":           {changes{promiseNoDetection, serveWrongValue(1)}, metrics.Fail},
		"the others lose a write":                          {changes{refuseToStart, othersLose}, metrics.Fail},
		"another node exits":                               {changes{refuseToStart, otherExits}, metrics.Fail},
		"no copy is left, and another node does not start": {changes{oneCopy, refuseToStart, otherStaysDown}, metrics.Fail},
		"it answers a client wrongly, and exits later":     {changes{answersClient("damaged"), exitsLater}, metrics.Fail},
		"it answers a client rightly, and exits later":     {changes{answersClient(acked(1, 0, 0).Hash), exitsLater}, metrics.Pass},
		"it refuses, and had the only copy":                {changes{oneCopy, refuseToStart, othersLose}, metrics.Pass},
		"it had the only copy, without a promise":          {changes{oneCopy, promiseNoDetection, othersLose}, metrics.Inconclusive},
	} {
		h := damaged()
		for _, change := range test.changes {
			change(h)
		}
		if got, findings := check.Evaluate(h); got != test.want {
			t.Errorf("%s: got %v, want %v: %+v", name, got, test.want, findings)
		}
	}
}

func TestCorruptionServed(t *testing.T) {
	checkCases(t, "corruption_served", map[string]testCase{
		"repaired":     {base: damaged, want: passes()},
		"wrong value":  {base: damaged, change: serveWrongValue(0), want: fails(key(1))},
		"another node": {base: damaged, change: serveWrongValue(1), want: passes()},
		"not promised": {base: damaged, want: notGating(fails(key(1))), change: func(h *history.History) {
			promiseNoDetection(h)
			serveWrongValue(0)(h)
		}},
		"before it crashed": {base: damaged, want: fails(key(1)), change: func(h *history.History) {
			refuseToStart(h)
			*at(h, history.AtFirst, 0) = reading(history.AtFirst, 0, 380*ms, h.Operations[:2]...)
			at(h, history.AtFirst, 0).Rows[1].Hash = "damaged"
		}},
	})
}
