package suite

import (
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
)

const (
	// briefQuiet lets the requests pass that a node sends just after its response.
	briefQuiet = 15 * time.Millisecond
	// firstQuiet is briefQuiet for a route whose work is not known yet.
	firstQuiet = 100 * time.Millisecond
	// timerTime lets a timer of a second fire, as for an outbox or a first retry.
	timerTime = 1100 * time.Millisecond
	// maxQuietPeriods ends the wait for a service that keeps sending requests.
	maxQuietPeriods = 4
)

// await polls a condition, for a time at most.
func (r *Run) await(limit time.Duration, isDone func() bool) {
	const longestPause = 250 * time.Millisecond
	for began := time.Now(); !isDone(); {
		waited := time.Since(began)
		if waited >= limit || r.HasCrashed() || !wait.Sleep(r.ctx, min(max(briefQuiet/3, waited/8), longestPause, limit-waited)) {
			return
		}
	}
}

// settle waits until the requests since a time have ended, and no new one has come for a while. It returns the time of the last one.
func (r *Run) settle(since time.Time, quiet time.Duration) (lag time.Duration) {
	began := time.Now()
	r.await(maxQuietPeriods*max(quiet, firstQuiet), func() bool {
		isBusy := false
		for _, s := range r.requestsSince(since) {
			lag = max(lag, s.Sent.Sub(began))
			isBusy = isBusy || s.Ended.IsZero()
		}
		return !isBusy && time.Since(began) >= lag+quiet
	})
	return lag
}

// quietAfter returns the time without a request after which a call with some lag has no more work.
func quietAfter(lag time.Duration, hasPolls bool) time.Duration {
	switch {
	case lag == 0:
		return briefQuiet
	case hasPolls:
		return max(timerTime, lag)
	}
	return lag/2 + firstQuiet
}

func lagOf(variants []*variant) time.Duration {
	return slices.Max(append(each.Map(variants, (*variant).lag), 0))
}

// hasLateWrites reports whether the requests that follow the response of a variant have come.
func hasLateWrites(v *variant, delivered []request) bool {
	return !slices.ContainsFunc(v.lateWrites(), func(q request) bool {
		least, _ := v.counts(q)
		return countOf(q, delivered) < least
	})
}

// awaitUsualWork keeps the work of an undisturbed call away from the fault of the next one.
func (r *Run) awaitUsualWork(began time.Time, variants []*variant) {
	lag := lagOf(variants)
	if lag == 0 {
		return
	}
	r.await(lag+quietAfter(lag, r.Known.hasPolls), func() bool {
		delivered := r.deliveredSince(began)
		return !slices.ContainsFunc(variants, func(v *variant) bool { return !hasLateWrites(v, delivered) })
	})
	r.settle(began, briefQuiet)
}
