package search

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/profile"
	"chaosctl/runner/schedule"
)

const (
	// maxOccurrences is how many of the equal requests of one operation are hit.
	maxOccurrences = 3
	// maxExchanges replaces it without a decoder, where the equal names stand for different steps.
	maxExchanges = 32
	// roundOverhead is the time of a round besides its operations.
	roundOverhead = 50 * time.Millisecond
)

// sweepTry is one outcome at one request of one operation.
type sweepTry struct {
	operation profile.Operation
	place     requestPlace
	nth       int
	outcome   cheapOutcome

	isSecondary bool // an earlier try has the request in another operation, or it must wait for a timer
	position    int  // of the request among those of its link and class
}

// sweepAim is the place of a try, which all its outcomes share.
type sweepAim struct {
	operation, request string
	nth                int
}

func (a sweepAim) anyOccurrence() sweepAim {
	return sweepAim{operation: a.operation, request: a.request}
}

// untilDone returns the time from the start of the operation until its work is done.
func (t sweepTry) untilDone() time.Duration {
	return time.Duration(t.operation.LatencyMS+t.operation.WorkMS) * time.Millisecond
}

// patience returns how long the fault of a target waits for the request.
func (t sweepTry) patience(of *target) time.Duration { return max(waitFor(of), 2*t.untilDone()) }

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

// occurrences returns one try, still without an outcome, for each time that an operation causes a request. A request that no operation
// causes, such as the handshake of a pool, gets none and is left to the shared rounds.
func occurrences(r profile.Request, survey *profile.Survey) (all []sweepTry) {
	isIt := func(c profile.CausedRequest) bool { return c.Is(r) }
	if classOf(r) == changes && slices.ContainsFunc(survey.Deferred, isIt) {
		anyOne := profile.Operation{Name: schedule.AnyOperation, WorkMS: time.Second.Milliseconds()}
		return []sweepTry{{operation: anyOne, nth: 1, isSecondary: true}}
	}
	limit := maxOccurrences
	if r.Protocol == profile.TCP {
		limit = maxExchanges
	}
	for _, o := range survey.Operations {
		i := slices.IndexFunc(o.Requests, isIt)
		for nth := 1; i >= 0 && nth <= min(o.Requests[i].Times, limit); nth++ {
			all = append(all, sweepTry{operation: o, nth: nth})
		}
	}
	if r.IsHandshake { // it is the same in each connection
		return all[:min(len(all), 1)]
	}
	return all
}

// cheapOutcomes returns the outcomes that the sweep gives a request, in their order. The first error of the server comes second,
// because it reaches other code than any lost connection.
func (p requestPlace) cheapOutcomes(s *service) (all []cheapOutcome) {
	all = each.Map(p.tactics(s, p.quickTypes()...), func(t *tactic) cheapOutcome { return cheapOutcome{tactic: t} })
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
	one.aim = sweepAim{t.operation.Name, t.place.String(), t.nth}
	one.priority = swept
	one.isOnce = true // the tries in depth share their rounds, and have a load
	return one
}

func (t sweepTry) write(m *move) {
	f := t.outcome.tactic.variants[t.outcome.variant]
	patience := t.patience(m.target)
	f = m.with(m.aimed(f, m.cluster.selector(t.place.From)), params{
		"request": t.place.Name, "peers": m.cluster.selector(t.place.To), "direction": "out",
		"nth": t.nth, "count": 1, "wait": patience,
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
