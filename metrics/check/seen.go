package check

import (
	"slices"
	"sort"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// seenAt returns the SeenMS of a built-in checker's finding. If reads decide it, that is just before the first fault that they do not need.
func seenAt(c Checker, h *history.History, f metrics.Finding) float64 {
	isOfReads := c.Decisive.Event == AtFirstReading || c.Decisive.Event == AtReadingOfNode
	if !isViolation(f) || f.SeenMS > 0 || !isOfReads || len(f.Keys) == 0 {
		return f.SeenMS
	}
	var times []time.Duration
	for _, w := range h.FaultWindows {
		if w.InjectStarted > time.Millisecond {
			times = append(times, w.InjectStarted-time.Microsecond)
		}
	}
	slices.Sort(times)
	first := sort.Search(len(times), func(i int) bool {
		earlier := c.Check(&Cycle{History: withReadsUntil(h, times[i])})
		return isViolation(earlier) && len(earlier.Keys) > 0
	})
	if first == len(times) {
		return 0
	}
	return metrics.Milliseconds(times[first])
}

// withReadsUntil returns a history in which no later response says anything about the data.
func withReadsUntil(h *history.History, at time.Duration) *history.History {
	past := *h
	past.Observations = slices.DeleteFunc(slices.Clone(h.Observations), func(o history.Observation) bool { return o.Ended > at })
	past.Operations = slices.DeleteFunc(slices.Clone(h.Operations), func(op history.Operation) bool { return op.Invoked > at })
	for i := range past.Operations {
		if op := &past.Operations[i]; op.Returned > at {
			op.Outcome = history.Unknown
			op.NotFound = false
			op.Mismatch = false
		}
	}
	return &past
}
