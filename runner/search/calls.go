package search

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/cycle"
	"chaosctl/runner/schedule"
	"chaosctl/runner/suite"
)

const (
	// spareChanges is how many more faults at changes a run has for a route than calls. Those that leave no trace share a call, and those
	// that do not get a call would be missing in the other runs.
	spareChanges = 3
	// maxRunFaults bounds a schedule.
	maxRunFaults = 400

	noCalls = "the tests have made no HTTP call to the application"
)

// callTry is a round of the sweep, at a call of a suite.
type callTry struct {
	text, route, request, link string
	name                       string // as that of a target
	traces                     int    // of its outcome
	isOfWorker                 bool
	isRead                     bool
	rank                       int
	misses                     int    // runs in which it has waited for its request in vain
	suspicion                  string // the route and the difference, once it needs a proof
	isBad                      bool   // that difference would fail by itself
	mayBreakTest               bool   // its last run had a failed test that no suspect explains
}

// CallSweep writes the cycles that sweep the calls of a suite. Each is one run on a new cluster.
//
// Suppose that a run has carried 30 faults, and a test has failed. Two calls have left damage, and one has sent a request twice. Each of
// those three gets a run of its own, which waits for repairs and knows whose fault a failed test is. The other 27 run together once more,
// later. If their tests still fail, they are halved until one is left.
type CallSweep struct {
	service    *service
	begun      int // recordings
	recordings []suite.Recording
	encoded    json.RawMessage
	requests   []profile.Request
	problem    string

	calls    map[string]int // by route
	waiting  []*callTry
	races    []*callTry
	suspects []*callTry
	groups   [][]*callTry
	open     map[int][]*callTry // by the number of the cycle

	isBegun   map[string]bool // by suspicion and link: a proof has begun
	isSingled map[string]bool // by route and outcome at a provider: its run without other faults is planned
	hasFailed map[string]bool // by suspicion: it has failed the campaign
	undecided int
}

// Calls returns the sweep of the calls.
func (g *Generator) Calls() *CallSweep {
	return &CallSweep{
		service: g.service, calls: map[string]int{}, open: map[int][]*callTry{},
		isBegun: map[string]bool{}, isSingled: map[string]bool{}, hasFailed: map[string]bool{},
	}
}

// Next returns the cycle with a number, and the recordings for it. With onlyProofs, it begins no further screening.
func (s *CallSweep) Next(number int, onlyProofs bool) (_ Cycle, recordings json.RawMessage, ok bool) {
	options := schedule.Options{Workload: history.Calls, Burst: 1}.String()
	if s.begun < suite.Recordings && s.problem == "" {
		s.begun++
		s.open[number] = nil
		return Cycle{Schedule: formatRound(nil) + " " + options, Observes: profile.Operations}, nil, true
	}
	tries := takeTries(&s.suspects, 1, s.isFresh)
	if len(tries) == 0 && !onlyProofs {
		tries = s.nextScreening()
	}
	if len(tries) == 0 {
		return Cycle{}, nil, false
	}
	s.isBegun[tries[0].suspicion+tries[0].link] = true
	s.open[number] = tries
	rounds := each.Map(tries, func(t *callTry) string { return t.text })
	return Cycle{Schedule: strings.Join(rounds, " then at once ") + " " + options}, s.encoded, true
}

// isFresh reports whether a suspect may well show something new. A queue may repair what a mail server does not, so each link counts.
func (s *CallSweep) isFresh(t *callTry) bool { return s.isOpen(t) && !s.isBegun[t.suspicion+t.link] }

// isOpen reports whether the difference of a suspect has neither failed, nor has its proof running.
func (s *CallSweep) isOpen(t *callTry) bool {
	for _, tries := range s.open {
		if len(tries) == 1 && tries[0].suspicion == t.suspicion {
			return false
		}
	}
	return !s.hasFailed[t.suspicion]
}

func (s *CallSweep) nextScreening() []*callTry {
	changes := map[string]int{}
	hasRoom := func(t *callTry) bool {
		if !t.isRead {
			changes[t.route]++
		}
		return t.isRead || changes[t.route] <= s.calls[t.route]+spareChanges
	}
	if tries := takeTries(&s.waiting, maxRunFaults, hasRoom); len(tries) > 0 {
		return tries
	}
	if tries := takeTries(&s.races, maxRunFaults, func(*callTry) bool { return true }); len(tries) > 0 {
		return tries
	}
	if len(s.groups) > 0 {
		group := s.groups[0]
		s.groups = s.groups[1:]
		return group
	}
	return takeTries(&s.suspects, 1, s.isOpen)
}

// takeTries removes the first tries that are wanted from a list.
func takeTries(list *[]*callTry, most int, isWanted func(*callTry) bool) (taken []*callTry) {
	*list = slices.DeleteFunc(*list, func(t *callTry) bool {
		if len(taken) == most || !isWanted(t) {
			return false
		}
		taken = append(taken, t)
		return true
	})
	return taken
}

// Learn takes the record of one of its cycles, and removes the recording from it. It reports false for any other record.
func (s *CallSweep) Learn(r *metrics.Record) bool {
	tries, isOpen := s.open[r.Cycle]
	delete(s.open, r.Cycle)
	switch {
	case !isOpen:
	case tries == nil:
		s.addRecording(r)
	case r.Suite == nil:
		s.undecided += each.Count(tries, func(t *callTry) bool { return t.suspicion != "" })
	default:
		r.Targets.Tried = targetNames(s.addRun(*r, tries))
	}
	return isOpen
}

func (s *CallSweep) addRecording(r *metrics.Record) {
	var recording suite.Recording
	if r.Profile == nil || r.Profile.Survey == nil || json.Unmarshal(r.Profile.Survey.Baselines, &recording) != nil {
		s.problem = "the tests have not run to their end"
		return
	}
	r.Profile.Survey.Baselines = nil
	if len(recording.Calls) == 0 {
		s.problem = noCalls
		return
	}
	for _, request := range r.Profile.Requests {
		if !slices.ContainsFunc(s.requests, func(known profile.Request) bool { return known.String() == request.String() }) {
			s.requests = append(s.requests, request)
		}
	}
	s.recordings = append(s.recordings, recording)
	if len(s.recordings) == suite.Recordings {
		s.encoded, _ = json.Marshal(s.recordings) // they have come as JSON
		s.addTries(suite.Learn(s.recordings, false).Routes())
		r.Targets.Seen = targetNames(s.waiting)
		r.Profile.Survey.SweepRounds = len(s.waiting) + len(s.races)
	}
}

// addRun sorts the tries of a run, and returns those that have hit a request.
func (s *CallSweep) addRun(r metrics.Record, tries []*callTry) (hit []*callTry) {
	results := map[*callTry]history.CallTry{}
	var rest []*callTry
	for position, t := range tries {
		window := cycle.WindowID(r.Cycle, position)
		if slices.Contains(r.Suite.Missed, window) {
			t.misses++
		}
		if i := slices.IndexFunc(r.Suite.Tries, func(result history.CallTry) bool { return result.Window == window }); i >= 0 {
			results[t] = r.Suite.Tries[i]
			t.mayBreakTest = false
			hit = append(hit, t)
		} else if t.misses < maxMisses && len(r.Suite.Tries)+len(r.Suite.Missed) > 0 {
			rest = append(rest, t)
		}
	}
	s.putBack(rest)
	isNewFailure := r.Verdict == metrics.Fail && !metrics.HasOnlyKnownFailures(r)
	if len(tries) == 1 {
		s.hasFailed[tries[0].suspicion] = s.hasFailed[tries[0].suspicion] || isNewFailure
		if r.Verdict != metrics.Fail && results[tries[0]].Result.IsBad() && !results[tries[0]].IsRefuted {
			s.undecided++
		}
	} else {
		s.addScreening(hit, results, r)
	}
	if r.Verdict == metrics.Fail && len(hit) > 0 && isNewFailure { // the other outcomes at its request would mostly repeat that
		last := r.Suite.Tries[len(r.Suite.Tries)-1]
		guilty := hit[slices.IndexFunc(hit, func(t *callTry) bool { return results[t] == last })]
		s.waiting = slices.DeleteFunc(s.waiting, func(t *callTry) bool { return t.route == guilty.route && t.request == guilty.request })
	}
	return each.Filter(hit, func(t *callTry) bool { return t.request != "" })
}

func (s *CallSweep) putBack(tries []*callTry) {
	for _, t := range tries {
		switch {
		case t.suspicion != "":
			s.suspects = append(s.suspects, t)
		case t.request == "":
			s.races = append(s.races, t)
		default:
			s.waiting = append(s.waiting, t)
		}
	}
	slices.SortStableFunc(s.waiting, func(a, b *callTry) int { return a.rank - b.rank })
}

// addScreening finds the suspects of a run with several faults. If a crash has ended it, the last fault is guilty, and no test has judged
// the others.
func (s *CallSweep) addScreening(hit []*callTry, results map[*callTry]history.CallTry, r metrics.Record) {
	const fewDeviants = 2
	having := func(wanted ...history.CallResult) []*callTry {
		return each.Filter(hit, func(t *callTry) bool {
			isGuilty := r.Verdict == metrics.Fail && results[t] == r.Suite.Tries[len(r.Suite.Tries)-1]
			return slices.Contains(wanted, results[t].Result) && !isGuilty
		})
	}
	suspects := having(history.CallDamaged, history.CallRefused, history.CallDuplicated, history.CallRaced)
	deviants := having(history.CallDeviant)
	unjudged := having(history.CallClean, history.CallRepeated)
	s.postpone(suspects)
	isExplained := len(deviants)+len(unjudged) < len(hit)
	switch {
	case !r.Suite.Suspected && r.Verdict != metrics.Fail:
		for _, t := range having(history.CallRepeated, history.CallDeviant) { // other tests of its route may look at the provider
			if name := fmt.Sprint(t.route, results[t].Difference, t.link, t.traces); results[t].AtProvider && !s.isSingled[name] {
				s.isSingled[name] = true
				s.addGroups([]*callTry{t})
			}
		}
	case isExplained && len(deviants) > fewDeviants: // one run clears them all if their tests pass
		accuse(deviants)
		s.groups = slices.Insert(s.groups, 0, deviants)
		s.addGroups(unjudged)
	case isExplained || len(deviants) > 0:
		suspects = append(suspects, deviants...)
		s.addGroups(unjudged)
	default:
		accuse(unjudged)
		s.addGroups(unjudged[:len(unjudged)/2], unjudged[len(unjudged)/2:])
	}
	for _, t := range suspects {
		t.suspicion = t.route + ": " + results[t].Difference
		t.isBad = results[t].Result.IsBad()
	}
	s.suspects = append(s.suspects, suspects...)
	bad := each.Filter(s.suspects, func(t *callTry) bool { return t.isBad })
	s.suspects = append(bad, each.Without(s.suspects, bad)...) // their proofs need only one run
}

// accuse keeps the campaign from passing until each of the tries has run again.
func accuse(tries []*callTry) {
	for _, t := range tries {
		t.mayBreakTest = true
	}
}

// postpone moves the tries to the end that will probably repeat some damage: those at the same request, and at the same link of a
// worker, whose job mostly fails as a whole.
func (s *CallSweep) postpone(damaged []*callTry) {
	for _, d := range damaged {
		for _, t := range s.waiting {
			if t.route == d.route && (t.request == d.request || t.isOfWorker && t.link == d.link) {
				t.rank += maxRunFaults
			}
		}
	}
	s.putBack(nil)
}

func (s *CallSweep) addGroups(groups ...[]*callTry) {
	s.groups = append(s.groups, each.Filter(groups, func(g []*callTry) bool { return len(g) > 0 })...)
}

// IsRecording reports whether it awaits a run without faults.
func (s *CallSweep) IsRecording() bool {
	return s.problem == "" && len(s.recordings) < suite.Recordings
}

// NeedsNewData reports whether the drivers pass only once on a cluster, so that no other cycle can use them.
func (s *CallSweep) NeedsNewData() bool {
	return slices.ContainsFunc(s.recordings, func(r suite.Recording) bool { return r.NeedsNewData })
}

// LacksCalls reports whether a recording is empty.
func (s *CallSweep) LacksCalls() bool { return s.problem == noCalls }

// IsSweeping reports whether a first try or a proof is left.
func (s *CallSweep) IsSweeping() bool {
	return s.IsRecording() || len(s.open)+len(s.waiting)+len(s.races) > 0 || slices.ContainsFunc(s.suspects, s.isFresh)
}

// Problem says why it has tried nothing, or returns "".
func (s *CallSweep) Problem() string {
	if s.IsRecording() {
		return "the time has ended before the first fault: raise --for"
	}
	return s.problem
}

// Undecided counts the differences that may be failures and have not had their proof, and the faults that may have broken a test.
func (s *CallSweep) Undecided() int {
	left := each.Filter(s.suspects, func(t *callTry) bool { return s.isFresh(t) || t.isBad && s.isOpen(t) })
	queued := slices.Concat(s.waiting, s.races, slices.Concat(s.groups...))
	for _, tries := range s.open { // the end of the search has cut them off
		queued = append(queued, tries...)
		left = append(left, each.Filter(tries, func(t *callTry) bool { return t.suspicion != "" && !s.hasFailed[t.suspicion] })...)
	}
	accused := each.Count(queued, func(t *callTry) bool { return t.mayBreakTest })
	return s.undecided + accused + len(each.Unique(each.Map(left, func(t *callTry) string { return t.suspicion })))
}
