package repeat

import (
	"slices"

	"chaosctl/metrics"
)

// SharedTry returns the schedules of one of the tries that complete the proof if they all pass, counted from 0. It returns none after the
// last one, and if the task needs a new cluster for each try.
func (t *Tally) SharedTry(index int) []string {
	own := t.variants[0]
	if !t.task.IsAtRequest || t.hasLeftShared || t.hasFailed() || own.ignored > 0 {
		return nil
	}
	for _, v := range t.open() {
		tries := v.needed - v.passed - v.ignored
		if v == own && t.task.MaxTries > 0 {
			tries = min(tries, t.task.MaxTries-v.passed)
		}
		if index < tries {
			return v.cycles(t.task, v.schedules[0])
		}
		index -= tries
	}
	return nil
}

// isShared reports whether the cluster of a cycle has run more than the earlier cycles of its try.
func (t *Tally) isShared(r metrics.Record) bool {
	own := slices.Index(t.task.Before, r.FaultSpec)
	if t.variantOf(r) != nil {
		own = len(t.task.Before)
	}
	return t.task.IsAtRequest && len(r.PrecededBy) > max(own, 0)
}

// addShared takes a cycle whose cluster has run other tests. Only a pass counts there. An earlier test may have done the damage that
// the cycle shows, or filled a cache so that its request does not come. After any other result, new clusters decide.
func (t *Tally) addShared(r metrics.Record) {
	alone := NewTally(t.task)
	alone.find = t.find
	alone.add(alone.variantOf(r), r)
	switch {
	case t.suspicion != nil:
	case alone.hasFailed():
		t.hasLeftShared = true
		t.suspicion = alone
		t.variants[0].passed = 0
	case alone.variants[0].ignored > 0:
		t.hasLeftShared = true
	default:
		t.add(t.variantOf(r), r)
	}
}

// isSuspected reports whether the task has failed on a shared cluster, and new clusters have not yet given it all its passes.
func (t *Tally) isSuspected() bool {
	if t.suspicion == nil {
		return false
	}
	for _, v := range t.live() {
		if v.passed > 0 {
			return len(t.open()) > 0
		}
	}
	return true
}

func (t *Tally) suspectedOutcome() (metrics.Recurrence, string) {
	r := t.suspicion.Result(false)
	return r.Outcome, r.Reason + "; its cluster had run other tests, which may be the cause"
}
