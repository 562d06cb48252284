package check_test

import (
	"strings"
	"testing"
	"time"

	"chaosctl/metrics/history"
)

func limitRecovery(h *history.History) { h.Expectations.MaxRecovery = time.Second }

func TestRecoveryTime(t *testing.T) {
	after := func(change func(*history.History)) func(*history.History) {
		return func(h *history.History) { limitRecovery(h); change(h) }
	}
	settle := func(h *history.History, lastReading time.Duration) {
		h.Stages = []history.StageInterval{{Name: "settle_a", Began: 703 * ms, Ended: 2 * time.Second}}
		for i := range h.Observations {
			if o := &h.Observations[i]; o.Stage == history.AtSettleA {
				o.Began, o.Ended = lastReading, 2*time.Second
			}
		}
	}
	checkCases(t, "recovery_time", map[string]testCase{
		"no limit":       {want: notGating(passes())},
		"in time":        {change: limitRecovery, want: passes()},
		"slow agreement": {change: after(func(h *history.History) { settle(h, 1900*ms) }), want: fails()},
		"slow reading":   {change: after(func(h *history.History) { settle(h, 703*ms) }), want: passes()},
		"unreadable for long": {change: after(func(h *history.History) {
			settle(h, 1900*ms)
			unread(h, history.AtSettleA, 1)
		}), want: inconclusive()},
		"unreadable and refused for long": {change: after(func(h *history.History) {
			settle(h, 1900*ms)
			unread(h, history.AtSettleA, 1)
			last := &h.Operations[7]
			last.Invoked, last.Returned, last.Outcome = 705*ms, 1800*ms, history.Unknown
		}), want: fails()},
		"slow restart": {base: killed, change: after(func(h *history.History) { h.Restarts[0].Ready = 1400 * ms }), want: fails()},
		"refused for long": {change: after(func(h *history.History) {
			last := &h.Operations[7]
			last.Invoked, last.Returned, last.Outcome = 705*ms, 1800*ms, history.Unknown
		}), want: fails()},
		"interrupted": {change: after(func(h *history.History) {
			h.Interrupted = true
			settle(h, 1900*ms)
		}), want: inconclusive()},
		"no fault": {change: after(func(h *history.History) { h.FaultWindows = nil }), want: notGating(inconclusive())},
	})
}

func TestGrowth(t *testing.T) {
	use := func(change func(*history.ResourceUsage)) func(*history.History) {
		return func(h *history.History) {
			h.Expectations.Guarantees.Bounded = true
			first := history.ResourceUsage{Node: "node1", PID: 7, At: ms, RSSBytes: 50 << 20, OpenFiles: 20, DiskBytes: 1 << 20}
			last := first
			last.At = 900 * ms
			change(&last)
			h.Usage = []history.ResourceUsage{first, last}
		}
	}
	repeated := func(hasErrors bool) func(*history.History) {
		return func(h *history.History) {
			use(func(u *history.ResourceUsage) { u.OpenFiles += 1000 })(h)
			h.RepeatsLoad = true
			u := h.Usage[1]
			u.Repeated = true
			for range 2 {
				probe := history.Operation{Probe: true, Outcome: history.OK, Invoked: u.At, Returned: u.At + ms}
				if hasErrors {
					probe.Outcome = history.Unknown
				}
				for range 3 { // fewer failures are no outage
					probe.Index = len(h.Operations)
					h.Operations = append(h.Operations, probe)
				}
				u.At += 2 * ms
				h.Usage = append(h.Usage, u)
			}
		}
	}
	// memory takes the MiB before the load, after it, and after each repetition.
	memory := func(mebibytes ...uint64) func(*history.History) {
		return func(h *history.History) {
			repeated(false)(h)
			for i := range h.Usage {
				h.Usage[i].OpenFiles = 20
				h.Usage[i].RSSBytes = mebibytes[i] << 20
			}
		}
	}
	checkCases(t, "growth", map[string]testCase{
		"garbage of a large process": {change: memory(240, 380, 460, 540), want: notGating(inconclusive())},
		"leak of a large process":    {change: memory(240, 440, 640, 840), want: fails()},
		"leak of a small process":    {change: memory(40, 180, 260, 340), want: fails()},
		"constant":                   {change: use(func(*history.ResourceUsage) {}), want: passes()},
		"a cache":                    {change: use(func(u *history.ResourceUsage) { u.RSSBytes += 100 << 20 }), want: passes()},
		"memory leak":                {change: use(func(u *history.ResourceUsage) { u.RSSBytes += 300 << 20 }), want: fails()},
		"file leak":                  {change: use(func(u *history.ResourceUsage) { u.OpenFiles += 300 }), want: fails()},
		"endless log":                {change: use(func(u *history.ResourceUsage) { u.DiskBytes += 300 << 20 }), want: fails()},
		"restarted":                  {change: use(func(u *history.ResourceUsage) { u.PID, u.RSSBytes = 8, 400<<20 }), want: notGating(inconclusive())},
		"not measured":               {want: notGating(inconclusive())},
		"pool":                       {change: repeated(false), want: passes()},
		"at its limit":               {change: repeated(true), want: fails()},
		"not repeated": {want: notGating(inconclusive()), change: func(h *history.History) {
			use(func(u *history.ResourceUsage) { u.OpenFiles += 300 })(h)
			h.RepeatsLoad = true
		}},
		"not healed": {want: notGating(inconclusive()), change: func(h *history.History) {
			use(func(u *history.ResourceUsage) { u.OpenFiles += 300 })(h)
			h.FaultWindows[0].Healed = history.Never
		}},
	})
}

// The outage is only known if writes ended after the fault.
func TestOutage(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*history.History)
		number string
	}{
		"acknowledged": {func(*history.History) {}, "outage_ms"},
		"refused":      {func(h *history.History) { h.Operations[7].Outcome = history.Refused }, "outage_over_ms"},
		"no write":     {func(h *history.History) { h.Operations = h.Operations[:7] }, ""},
		"no quorum": {func(h *history.History) {
			h.Operations[7].Outcome = history.Refused
			h.FaultWindows = append(h.FaultWindows, history.FaultWindow{Nodes: []int{0, 1, 2}, Killed: true, Effective: true, ActiveFrom: history.Never})
		}, ""},
	} {
		h := healthy()
		test.change(h)
		numbers := checker("recovery_time").Evaluate(h).Numbers
		for _, number := range []string{"outage_ms", "outage_over_ms"} {
			if _, got := numbers[number]; got != (number == test.number) {
				t.Errorf("%s: %v", name, numbers)
			}
		}
	}
}

func TestTakeoverLeavesOutResponsesOnTheirWay(t *testing.T) {
	h := killed()
	h.Expectations.Generated, h.Operations[4] = true, acked(4, 1, 99*ms)
	if numbers := checker("recovery_time").Evaluate(h).Numbers; numbers["outage_ms"] != 1 || numbers["takeover_ms"] != 22 {
		t.Errorf("got %v, want an outage of 1 ms and a takeover of 22 ms", numbers)
	}
}

func TestUnreadableTimeCountsFromTheFirstFailureAfterAReading(t *testing.T) {
	for took, want := range map[time.Duration]string{
		ms:              "could not be read when the nodes had to agree",
		2 * time.Second: "node1 was read after the faults, but from 1m0s on could not be read for 2s",
	} {
		h := healthy()
		h.Expectations.MaxRecovery, h.Expectations.ProbeRate = time.Second, 10
		h.Stages = []history.StageInterval{{Name: "final", Began: time.Minute, Ended: time.Minute + took}}
		unread(h, history.AtFinal, 1)
		o := at(h, history.AtFinal, 1)
		o.Began, o.Ended = time.Minute, time.Minute+took
		if got := checker("recovery_time").Evaluate(h).Reason; !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
