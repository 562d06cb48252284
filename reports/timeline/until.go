package timeline

import (
	"slices"
	"time"

	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

// until returns what was known about a cycle at a time. Operations without an answer have an unknown outcome. If only reads count, it
// has all writes.
func until(h *history.History, at time.Duration, event check.Event) *history.History {
	past := *h
	past.Observations = before(h.Observations, at, func(o history.Observation) time.Duration { return o.Ended })
	past.Operations = nil
	for _, op := range h.Operations {
		switch {
		case op.Returned <= at, countsReads(event) && op.Kind != history.Read:
			past.Operations = append(past.Operations, op)
		case op.Invoked <= at:
			op.Returned, op.Outcome, op.NotFound, op.Code = history.Never, history.Unknown, false, 0
			past.Operations = append(past.Operations, op)
		}
	}
	if countsReads(event) {
		return &past
	}
	past.Exits = before(h.Exits, at, func(e history.Exit) time.Duration { return e.At })
	past.Stages = before(h.Stages, at, func(s history.StageInterval) time.Duration { return s.Ended })
	past.Usage = before(h.Usage, at, func(u history.ResourceUsage) time.Duration { return u.At })
	past.Restarts = before(h.Restarts, at, restarted)
	past.Liveness = slices.Clone(h.Liveness)
	for i, c := range past.Liveness {
		past.Liveness[i].Waits = before(c.Waits, at, func(w history.LivenessWait) time.Duration { return w.Until })
	}
	return &past
}

func before[E any](all []E, at time.Duration, when func(E) time.Duration) []E {
	return slices.DeleteFunc(slices.Clone(all), func(e E) bool { return when(e) > at })
}

// restarted returns when a restart ended. One that failed counts from its beginning.
func restarted(r history.Restart) time.Duration { return max(r.Started, r.Ready) }

// ends returns when the events that until distinguishes ended, in order.
func ends(h *history.History, event check.Event) []time.Duration {
	all := []time.Duration{0}
	for _, o := range h.Observations {
		all = append(all, o.Ended)
	}
	for i := range h.Operations {
		if op := &h.Operations[i]; !countsReads(event) || op.Kind == history.Read {
			all = append(all, op.Returned)
		}
	}
	if !countsReads(event) {
		for _, e := range h.Exits {
			all = append(all, e.At)
		}
		for _, s := range h.Stages {
			all = append(all, s.Ended)
		}
		for _, u := range h.Usage {
			all = append(all, u.At)
		}
		for _, w := range livenessWaits(h) {
			all = append(all, time.Duration(w.Until))
		}
		for _, r := range h.Restarts {
			all = append(all, restarted(r))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
