package search

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/profile"
)

const (
	// During its head start, the sweep comes before all other targets. That lasts for the time of the search divided by
	// headStartShare, and at most for maxHeadStart.
	headStartShare = 2
	maxHeadStart   = time.Minute
	// A chain of the sweep may take maxOverrun times as long as planned. Without a limit, callers that back off for seconds would
	// hold up the cycles behind it.
	maxOverrun = 2
	// leastSweepLimit keeps one slow round from ending a short chain.
	leastSweepLimit = 20 * time.Second
	// maxSweepRounds bounds a chain of the sweep.
	maxSweepRounds = 64
)

// sweep gives each request of each operation each cheap outcome, one at a time.
//
// Suppose that the survey has seen "order" cause SELECT, INSERT and COMMIT. The sweep then runs one order and loses the response to its
// INSERT. It checks the invariants, runs the next order, and loses the response to COMMIT. The other outcomes of these two changes
// follow, and then those of SELECT. No round needs a restart, and the seed changes nothing of this order. A chain ends at the first
// damage, so its last round has the guilty operation, request and outcome.
type sweep struct {
	*service
	proofs  *proofs
	races   *races
	targets []*target // in their order
	changes int       // how many of the first targets belong to the stages mainChanges and minorChanges
	opening int       // how many of them are the first outcome of a change
	cycles  int       // that it has begun

	waited time.Duration           // for the failures of its head start, which no target is charged for
	guilty map[sweptFailure]string // the first request at which each has appeared
}

// sweptFailure is a failure of the tries of one operation.
type sweptFailure struct {
	operation string
	signature metrics.Signature
}

// add adds the targets of the sweep, given the record of the survey. It also writes an estimate into that record: the time for the
// survey and for one outcome at each change.
func (w *sweep) add(r metrics.Record) {
	if !slices.ContainsFunc(r.Profile.Requests, w.canHit) {
		return
	}
	tries := w.list(r.Profile)
	needed := time.Duration(r.DurationMS * float64(time.Millisecond))
	for _, try := range tries {
		if try.stage() == mainChanges && try.outcome.order == 0 {
			needed += try.duration()
			w.opening++
		}
	}
	r.Profile.Survey.SweepMS = needed.Milliseconds()
	if w.IsRestless {
		return
	}
	slices.SortStableFunc(tries, compareTries)
	for rank, try := range tries {
		t := try.target(w.service)
		t.rank = rank
		w.targets = append(w.targets, w.table.add(t, sweeping))
		if try.stage() <= minorChanges {
			w.changes++
		}
	}
	w.guilty = map[sweptFailure]string{}
}

func (w *sweep) canHit(request profile.Request) bool {
	r, isTarget := w.canonicalRequest(request)
	return isTarget && len(requestPlace{Request: r}.cheapOutcomes(w.service)) > 0
}

func (w *sweep) list(seen *profile.Profile) (tries []sweepTry) {
	type group struct {
		link  string
		class int
	}
	positions := map[group]int{}
	for _, request := range seen.Requests {
		r, isTarget := w.canonicalRequest(request)
		if !isTarget {
			continue
		}
		r.Count = max(r.Count, leastUsualCount) // it is not rare, since an operation causes it
		place := requestPlace{Request: r, rank: classOf(r)}
		g := group{r.Link(), place.rank}
		places := occurrences(request, seen.Survey)
		for _, try := range places {
			try.place = place
			try.isSecondary = try.isSecondary || try.operation.Name != places[0].operation.Name
			try.position = positions[g]
			for _, outcome := range place.cheapOutcomes(w.service) {
				try.outcome = outcome
				tries = append(tries, try)
			}
		}
		positions[g] += min(len(places), 1)
	}
	return tries
}

// prioritize sets the priorities of the sweep's targets before a cycle is chosen. The argument is the time that remains when that
// cycle begins. After its head start, the rest of a large sweep shares the time with the other activities.
//
// The head start ends when the sweep has used that much time on all clusters together, so several clusters reach other faults early.
// Until that much time has also passed on the clock, the waits that prove a failure do not count, and the targets at changes keep their
// priority in any case. A chain that fails returns its remaining targets to the table, and other clusters may have spent the head start
// on reads meanwhile. Once the campaign has failed, no verdict is waiting, so the first outcome of each change keeps its priority too.
func (w *sweep) prioritize(remaining time.Duration) {
	headStart := min(w.For/headStartShare, maxHeadStart)
	hasCycles := w.Cycles == 0 || w.cycles < max(1, w.Cycles/(2*headStartShare))
	mustYield := w.cycles > 0 && w.isVerdictDue(remaining)
	isEarly := w.For-remaining < headStart || w.cycles == 0
	isAbsent := w.absentRequests()
	w.markFailures()
	isWaiting := slices.ContainsFunc(w.targets, func(t *target) bool { return t.isStalled || isOpenTry(t) })
	for i, t := range w.targets {
		spent := t.activity().spent
		if !w.Elastic { // the races have then taken its place, and the tests of the guarantees are waiting for both
			spent += w.races.spent()
		}
		hasEarlyTime := i < w.changes || spent < headStart
		isOpening := w.hasFailed && i < w.opening && !t.isPostponed
		hasTime := isEarly && hasEarlyTime || spent+w.waited < headStart || isOpening
		switch {
		case isAbsent[t.aim] && t.tries == 0, w.proofs.isProven(t.damage), t.isAtFailure && isWaiting:
			t.priority = inDepth
		case (hasTime && hasCycles && !mustYield || t.damage != "") && !t.isAtFailure: // no search should end with damage that it has not judged
			t.priority = swept
		default:
			t.priority = everyday
		}
	}
	w.setShare(isEarly)
	for _, t := range w.soloCallers {
		t.priority = early
		if isAbsent[t.aim] {
			t.priority = inDepth
		}
	}
}

// setShare gives the sweep its large share on top of its head start, until only tries at failures are left.
func (w *sweep) setShare(isEarly bool) {
	if len(w.targets) == 0 {
		return
	}
	activity := w.targets[0].activity()
	activity.share = 1
	if slices.ContainsFunc(w.targets, isOpenTry) {
		activity.share = w.table.shares[sweeping]
	}
	if isEarly {
		activity.granted = activity.spent
	}
}

// markFailures finds the tries that would probably repeat another one, which has failed the campaign or is about to show whether it does.
func (w *sweep) markFailures() {
	isSuspect := map[sweepAim]bool{}
	for _, t := range slices.Concat(w.targets, w.soloCallers) {
		if t.isStalled || t.hasFailed {
			isSuspect[t.aim.anyOccurrence()] = true
		}
	}
	for _, t := range w.targets {
		t.isAtFailure = isSuspect[t.aim.anyOccurrence()] || w.proofs.isExpected(t.damage)
	}
}

// absentRequests returns the requests at which a try has missed, and none has hit. Their untried outcomes lose their priority until a
// further try hits.
func (w *sweep) absentRequests() map[sweepAim]bool {
	isAbsent := map[sweepAim]bool{}
	for _, t := range w.targets {
		isAbsent[t.aim] = isAbsent[t.aim] || t.hasOnlyMissed()
	}
	for _, t := range w.targets {
		isAbsent[t.aim] = isAbsent[t.aim] && t.hits == 0
	}
	return isAbsent
}

// untried returns the first target with a name that has had no try, or nil.
func (w *sweep) untried(name string) *target {
	i := slices.IndexFunc(w.targets, func(t *target) bool { return t.name == name && t.tries == 0 })
	if i < 0 {
		return nil
	}
	return w.targets[i]
}

// postpone moves the tries to the end that would mostly repeat the failure of a try, each at the cost of a cluster: the other outcomes at
// its request. If the same failure has come at another request of its operation, all tries of that operation move. The first outcomes
// of the changes of other operations move to the front, because one missing transaction fails at each request of its operation.
//
// The other outcomes of a new failure also lose their priority, because the campaign fails anyway. Those of a known failure keep it: a
// second bug at the same request must still end the pass.
func (w *sweep) postpone(failed *target, r metrics.Record) {
	isOfOperation := false
	for _, s := range r.Failures() {
		f := sweptFailure{failed.aim.operation, s.Signature}
		w.guilty[f] = cmp.Or(w.guilty[f], failed.aim.request)
		isOfOperation = isOfOperation || w.guilty[f] != failed.aim.request
	}
	for rank, t := range w.targets {
		switch {
		case t.aim.request == failed.aim.request || isOfOperation && t.aim.operation == failed.aim.operation:
			t.leaf().lot += float64(len(w.targets))
			t.isPostponed = true
		case rank < w.opening && t.aim.operation != failed.aim.operation:
			t.leaf().lot -= float64(w.opening)
		}
	}
	failed.hasFailed = failed.hasFailed || !metrics.HasOnlyKnownFailures(r)
	w.markFailures()
}

// awaitsCluster reports whether the sweep has tries left in its head start, and no chain that is running them.
func (w *sweep) awaitsCluster() bool {
	isRunning := slices.ContainsFunc(w.targets, func(t *target) bool { return t.pending > 0 && !t.isStalled })
	return !isRunning && slices.ContainsFunc(w.targets, func(t *target) bool { return t.urgency() == swept })
}

// IsSweeping reports whether the sweep has tries left, apart from those at requests that are absent or have failed already.
func (g *Generator) IsSweeping() bool { return slices.ContainsFunc(g.sweep.targets, isOpenTry) }

func isOpenTry(t *target) bool { return (t.pending > 0 || t.urgency() > inDepth) && !t.isAtFailure }
