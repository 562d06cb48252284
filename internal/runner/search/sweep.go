package search

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/runner/schedule"
	"chaosctl/metrics"
)

const (
	// The sweep comes before all else for one in so many parts of a search, at most for maxHeadStart.
	headStartShare = 2
	maxHeadStart   = time.Minute
	// A chain of the sweep may take so many times as long as planned. Callers that back off for seconds would hold up the cycles behind it.
	maxOverrun = 2
	// maxSweepRounds bounds a chain of the sweep.
	maxSweepRounds = 64
	// maxOccurrences is how many of the equal requests of one operation are hit.
	maxOccurrences = 3
	// roundOverhead is the time of a round besides its operations.
	roundOverhead = 50 * time.Millisecond
)

// sweep gives each request of each operation each cheap outcome, one at a time.
//
// Suppose that the survey has seen "order" cause SELECT, INSERT and COMMIT. The sweep then runs one order and loses the response to its
// INSERT. It checks the invariants, runs the next order, and loses the response to COMMIT. The other outcomes of these two changes
// follow, and then those of SELECT. No round needs a restart, and the seed changes nothing of this order. A chain ends at the first
// damage, so its last round has the guilty operation, request and outcome.
type sweep struct {
	*service
	targets []*target // in their order
	changes int       // the number of those in the two stages of changes
	cycles  int       // that it has begun
}

// sweepTry is one outcome at one request of one operation.
type sweepTry struct {
	operation profile.Operation
	place     requestPlace
	nth       int
	outcome   cheapOutcome

	isSecondary bool // an earlier try has the request in another operation, or it must wait for a timer
	position    int  // of the request among those of its link and class
}

// untilDone returns the time from the start of the operation until its work is done.
func (t sweepTry) untilDone() time.Duration {
	return time.Duration(t.operation.LatencyMS+t.operation.WorkMS) * time.Millisecond
}

// duration estimates the time of the round. A second operation shows that the service has recovered.
func (t sweepTry) duration() time.Duration {
	return time.Duration(t.operation.LatencyMS)*time.Millisecond + t.untilDone() + roundOverhead
}

// cheapOutcome costs at most a connection, and its caller learns it at once.
type cheapOutcome struct {
	tactic  *tactic
	variant int
	error   string // of a server; empty for the other outcomes
	order   int    // among those of its request
	isMinor bool   // callers mostly treat it like an earlier one
}

// add takes the record of the survey, and writes into it how long a search needs for the requests.
func (w *sweep) add(r metrics.Record) {
	if !slices.ContainsFunc(r.Profile.Requests, w.canHit) {
		return
	}
	tries := w.list(r.Profile)
	needed := time.Duration(r.DurationMS * float64(time.Millisecond))
	for _, try := range tries {
		if try.stage() == mainChanges && try.outcome.order == 0 {
			needed += try.duration()
		}
	}
	r.Profile.Survey.SweepMS = needed.Milliseconds()
	if len(r.Profile.Survey.Operations) == 0 { // drivers and clients with a fixed rate cannot rest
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

// occurrences returns the operations that cause a request, once for each time. A pool sends its handshake for any operation, once the
// fault has reset its connections.
func occurrences(r profile.Request, survey *profile.Survey) (all []sweepTry) {
	isIt := func(c profile.CausedRequest) bool { return c.Is(r) }
	if classOf(r) == changes && slices.ContainsFunc(survey.Deferred, isIt) {
		anyOne := profile.Operation{Name: schedule.AnyOperation, WorkMS: time.Second.Milliseconds()}
		return []sweepTry{{operation: anyOne, nth: 1, isSecondary: true}}
	}
	for _, o := range survey.Operations {
		i := slices.IndexFunc(o.Requests, isIt)
		for nth := 1; i >= 0 && nth <= min(o.Requests[i].Times, maxOccurrences); nth++ {
			all = append(all, sweepTry{operation: o, nth: nth})
		}
	}
	switch {
	case !r.IsHandshake:
		return all
	case len(all) > 0:
		return all[:1]
	}
	return []sweepTry{{operation: profile.Operation{Name: schedule.AnyOperation}, nth: 1}}
}

// cheapOutcomes has the first error of the server early, because it reaches other code than any lost connection.
func (p requestPlace) cheapOutcomes(s *service) (all []cheapOutcome) {
	for _, t := range p.tactics(s, p.quickTypes()...) {
		all = append(all, cheapOutcome{tactic: t})
	}
	for _, t := range s.tacticsFor(fault.OnFallibleRequest) {
		for i, name := range strings.Fields(p.Errors) {
			place := len(all)
			if i == 0 {
				place = min(1, place)
			}
			all = slices.Insert(all, place, cheapOutcome{tactic: t, error: name, isMinor: i > 0})
		}
	}
	for _, t := range p.tactics(s, p.quickTypes()...) { // a reset raises another exception than a FIN
		for variant := 1; variant < len(t.variants); variant++ {
			all = append(all, cheapOutcome{tactic: t, variant: variant, isMinor: true})
		}
	}
	for i := range all {
		all[i].order = i
	}
	return all
}

// The stages of a sweep, in their order.
const (
	mainChanges   = iota // the main outcomes of each change
	minorChanges         // its other outcomes, and the main ones of secondary tries
	mainOthers           // the main outcomes of each read and handshake
	similarOthers        // all the rest
)

func (t sweepTry) stage() int {
	isChange := t.place.rank == changes
	isMain := !t.isSecondary && !t.outcome.isMinor
	switch {
	case isChange && isMain:
		return mainChanges
	case isChange && t.isSecondary != t.outcome.isMinor:
		return minorChanges
	case isMain && t.nth == 1:
		return mainOthers
	}
	return similarOthers
}

// compareTries gives each request of a class one outcome before any gets a second, and lets the links take turns.
func compareTries(a, b sweepTry) int {
	return cmp.Or(
		a.stage()-b.stage(),
		a.place.rank-b.place.rank,
		a.outcome.order-b.outcome.order,
		a.nth-b.nth,
		a.position-b.position,
	)
}

func (t sweepTry) target(s *service) target {
	suffix := ""
	if t.outcome.error != "" {
		suffix = ", " + t.outcome.error
	}
	one := t.place.target(s, t.outcome.tactic, suffix, nil)
	one.write = t.write
	one.setup = setup{workload: one.workload, isSolo: true}
	one.round = sharedRound{}
	one.request = t.place.String()
	one.priority = swept
	one.isOnce = true // the tries in depth share their rounds, and have a load
	return one
}

func (t sweepTry) write(m *move) {
	f := t.outcome.tactic.variants[t.outcome.variant]
	patience := max(waitFor(m.target), 2*t.untilDone())
	f = m.with(m.aimed(f, m.cluster.selector(t.place.From)), params{
		"request": t.place.Name, "peers": m.cluster.selector(t.place.To), "direction": "out",
		"nth": t.nth, "count": 1, "wait": patience, "reconnect": t.place.IsHandshake,
	})
	if t.outcome.error != "" {
		f = m.with(f, params{"error": t.outcome.error})
	}
	m.putAlone(t.operation.Name, m.lasting(f, max(quickRound, patience)))
	m.expected = t.duration()
}

// putAlone adds a fault during which only one operation runs.
func (m *move) putAlone(operation string, f fault.Fault) {
	m.entries = append(m.entries, entry{Fault: f, event: schedule.Wait{Event: schedule.OnOperation, Operation: operation}})
}

// limitHeadStart lets the rest of a large sweep share the time with the other activities. It gets the time that remains when the next
// cycle begins.
//
// The head start counts the time of all clusters, so that several of them also get other faults early. The changes keep their
// priority until that much time has passed on the clock: a failure may have given them back to the sweep, while other clusters were
// busy with reads.
func (w *sweep) limitHeadStart(remaining time.Duration) {
	headStart := min(w.For/headStartShare, maxHeadStart)
	hasCycles := w.Cycles == 0 || w.cycles < max(1, w.Cycles/(2*headStartShare))
	isEarly := w.For-remaining < headStart || w.cycles == 0
	for i, t := range w.targets {
		hasTime := isEarly && i < w.changes || t.activity().spent < headStart
		t.priority = everyday
		if hasTime && hasCycles {
			t.priority = swept
		}
	}
}

// untried returns the first target with a name that has had no try, or nil.
func (w *sweep) untried(name string) *target {
	i := slices.IndexFunc(w.targets, func(t *target) bool { return t.name == name && t.tries == 0 })
	if i < 0 {
		return nil
	}
	return w.targets[i]
}

// postpone moves the other outcomes at the request of a failed try to the end. They would mostly show the same failure, and each would
// cost a cluster.
func (w *sweep) postpone(failed *target) {
	for _, t := range w.targets {
		if t.request == failed.request {
			t.leaf().lot += float64(len(w.targets))
		}
	}
}
