package campaign

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/runner/cycle"
	"chaosctl/runner/reproducer"
	"chaosctl/runner/tools/minimize"
)

// requestFacts records, for one signature with any message, which requests have caused the failure and which have passed.
type requestFacts struct {
	guilty   []metrics.Interruption
	passed   map[reproducer.Try]bool           // without their operations and durations
	controls map[string]bool                   // whether each of metrics.Controls has passed
	cases    map[guiltyRequest]reproducer.Case // if a trial has found it
}

// guiltyRequest is a request of an operation. The operation is "" if the trial has run any.
type guiltyRequest struct{ operation, request string }

// caseAt returns the case of a trial that has failed at an interruption. That of another operation may show another bug.
func (f *requestFacts) caseAt(i *metrics.Interruption) (c reproducer.Case, isOfTrial bool) {
	if c, isOfTrial = f.cases[guiltyRequest{i.Operation, i.Request}]; !isOfTrial {
		c, isOfTrial = f.cases[guiltyRequest{"", i.Request}]
	}
	return c, isOfTrial
}

// newRequestFacts restores the facts that a resumed campaign has stored.
func newRequestFacts(stored metrics.Narrowing) *requestFacts {
	f := &requestFacts{guilty: stored.Guilty, passed: map[reproducer.Try]bool{}, controls: map[string]bool{}}
	f.cases = map[guiltyRequest]reproducer.Case{}
	for _, request := range stored.Harmless {
		for _, outcome := range reproducer.LossOutcomes() {
			f.passed[reproducer.Try{Request: request, Outcome: outcome}] = true
		}
	}
	for _, name := range stored.Calm {
		f.controls[name] = true
	}
	return f
}

func (f *requestFacts) isGuilty(request string) bool {
	_, isGuilty := metrics.Narrowing{Guilty: f.guilty}.GuiltyAt(request)
	return isGuilty
}

// narrowing returns the facts for the records of the campaign.
func (f *requestFacts) narrowing(known []metrics.KnownFailure) *metrics.Narrowing {
	n := &metrics.Narrowing{Guilty: slices.Clone(f.guilty), Known: known}
	for t := range f.passed {
		isUntried := func(outcome string) bool { return !f.passed[reproducer.Try{Request: t.Request, Outcome: outcome}] }
		if !slices.ContainsFunc(reproducer.LossOutcomes(), isUntried) && !slices.Contains(n.Harmless, t.Request) {
			n.Harmless = append(n.Harmless, t.Request)
		}
	}
	for name, hasPassed := range f.controls {
		if hasPassed {
			n.Calm = append(n.Calm, name)
		}
	}
	slices.Sort(n.Harmless)
	slices.Sort(n.Calm)
	return n
}

// learn adds the guilty and the passed requests of a cycle or a trial.
func (f *requestFacts) learn(r metrics.Record, signature metrics.Signature) {
	for _, s := range slices.Concat(r.Symptoms, r.Failures()) { // earlier facts may have made a hit guilty
		if s.Signature.WithAnyMessage() == signature && isAtFaultyRequest(s) && !f.isGuilty(s.Interruption.Request) {
			f.guilty = append(f.guilty, metrics.Interruption{
				Request: s.Interruption.Request, Outcome: s.Interruption.Outcome, Operation: s.Interruption.Operation,
			})
		}
	}
	f.learnFromOthers(r, signature)
	for _, w := range r.FaultWindows {
		if !w.Cleared && r.Verdict != metrics.Pass {
			continue
		}
		for _, hit := range w.Requests {
			f.passed[reproducer.Try{Request: history.RequestName(r.Roles, hit.From, hit.To, hit.Name), Outcome: hit.Outcome}] = true
		}
	}
}

// isAtFaultyRequest reports whether a fault at one request explains a symptom. The request at which a race was held has not failed.
func isAtFaultyRequest(s metrics.Symptom) bool {
	return s.Interruption != nil && !s.IsUnlinked && !s.Request.IsRace()
}

// learnFromOthers counts a try as passed for one signature if it has caused a different failure. That failure would end each trial
// there, so the request would stay open for ever, and no other bug could get its own request. A crash counts for both kinds of loss.
func (f *requestFacts) learnFromOthers(r metrics.Record, signature metrics.Signature) {
	for _, s := range r.Symptoms {
		var outcomes []string
		switch {
		case s.Interruption == nil:
		case s.Signature.IsCrash():
			outcomes = reproducer.LossOutcomes()
		case isAtFaultyRequest(s) && s.Signature.WithAnyMessage() != signature:
			outcomes = []string{s.Interruption.Outcome}
		}
		for _, outcome := range outcomes {
			f.passed[reproducer.Try{Request: s.Interruption.Request, Outcome: outcome}] = true
		}
	}
}

// narrower runs the trials that decide between the candidates of a failure, unless earlier cycles have done that.
//
// Each candidate first loses its response, and then is lost itself, while its operation runs alone. If none is guilty then, each gets the
// outcome that is closest to the fault. After a kill, for example, its caller is killed just before the response.
type narrower struct {
	*comparer
	*requestFacts
	record metrics.Record
}

func (n *narrower) run() {
	for _, c := range n.symptom.Candidates {
		n.decide(c, c.Own, reproducer.LossOutcomes())
		n.decide(c, c.Requests, reproducer.LossOutcomes())
		n.decide(c, c.Requests, n.closestOutcomes())
		if !n.narrowing(nil).Decides(c) {
			return
		}
	}
	controls := metrics.Controls(n.record, n.symptom)
	for _, name := range slices.Sorted(maps.Keys(controls)) {
		if _, hasRun := n.controls[name]; !hasRun {
			n.runControl(name, controls[name])
		}
	}
}

// decide tries some outcomes at some of the candidates.
func (n *narrower) decide(c metrics.Candidates, requests, outcomes []string) {
	for !n.narrowing(nil).Decides(c) {
		var tries []reproducer.Try
		for _, outcome := range outcomes {
			for _, request := range requests {
				t := reproducer.Try{Request: request, Outcome: outcome}
				if !n.isGuilty(request) && !n.passed[t] {
					tries = append(tries, t)
				}
			}
		}
		if len(tries) == 0 || !n.try(tries[:min(len(tries), maxTries)], c.Operation) {
			return
		}
	}
}

// maxTries bounds the rounds of one trial.
const maxTries = 32

// try reports whether it has learned anything. The chain ends at its first damage.
func (n *narrower) try(tries []reproducer.Try, operation string) (hasLearned bool) {
	kinds := n.failure.Plan.Registry.Faults
	chain, tries := n.failure.Best.Trying(kinds, tries, operation, n.longestFault())
	if len(tries) == 0 {
		return false
	}
	_, _ = n.compare(chain, minimize.Limits{Cycles: 1, Failures: 1}) // at the end of the time, it has no cycle
	guilty := len(n.guilty)
	passed := len(n.passed)
	for _, e := range n.cycles[chain.Key()] {
		r := *e.Record
		n.learn(r, n.symptom.Signature)
		if !n.hasLookedFor(r) {
			continue
		}
		s, hasFailed := n.find(r)
		n.learnFromCaller(r, s, tries)
		for i, t := range tries[:min(len(tries), len(r.FaultWindows))] {
			switch {
			case !hasFailed || r.FaultWindows[i].Cleared:
				n.passed[t] = true // also if it has not come: then its operation does not send it
			case n.isGuilty(t.Request):
				n.cases[guiltyRequest{operation, t.Request}] = chain.Keeping(func(position int) bool { return position == i })
			}
		}
	}
	return len(n.guilty) > guilty || len(n.passed) > passed
}

// learnFromCaller marks a request as guilty if a trial has failed after killing its caller, although the invariant names no operation.
// The kill alone could be the cause, but the control at a quiet moment checks that.
func (n *narrower) learnFromCaller(r metrics.Record, s metrics.Symptom, tries []reproducer.Try) {
	if len(s.Suspects) != 1 || len(s.Candidates) == 0 || s.Suspects[0] >= len(tries) || len(r.FaultWindows[s.Suspects[0]].Requests) == 0 {
		return
	}
	if t := tries[s.Suspects[0]]; !n.isGuilty(t.Request) {
		n.guilty = append(n.guilty, metrics.Interruption{Request: t.Request, Outcome: t.Outcome})
	}
}

// closestOutcomes returns the outcomes that do to one request what the suspects have done to all.
func (n *narrower) closestOutcomes() (outcomes []string) {
	for _, position := range n.symptom.Suspects {
		outcomes = append(outcomes, reproducer.OutcomesLike(n.record.FaultWindows[position])...)
	}
	return each.Unique(outcomes)
}

// longestFault returns how long a caller may have waited.
func (n *narrower) longestFault() (longest time.Duration) {
	for _, position := range n.symptom.Suspects {
		longest = max(longest, n.record.FaultWindows[position].Planned)
	}
	return longest
}

func (n *narrower) runControl(name string, w history.FaultWindow) {
	control, err := n.controlFor(w)
	if err != nil { // the failure then keeps its faults
		return
	}
	for runs := 1; runs <= maxControlRuns && !n.controls[name]; runs++ {
		t, _ := n.compare(control, minimize.Limits{Cycles: runs, Failures: runs})
		if t.Cycles < runs { // the time is over
			return
		}
		n.controls[name] = t.Failed < t.Cycles
	}
}

// maxControlRuns lets a failed control run again, because its fault may have met a guilty request of a probe.
const maxControlRuns = 2

func (n *narrower) controlFor(w history.FaultWindow) (reproducer.Case, error) {
	if w.Fault == "" {
		return n.failure.Best.OnlyLoad(), nil
	}
	anyMoment := faultexpr.Read(w.Fault)
	if anyMoment.Has("request") {
		anyMoment = anyMoment.Only("node", "down", "signal", "grace")
	}
	f, err := fault.Parse(n.failure.Plan.Registry.Faults, anyMoment.String())
	return n.failure.Best.Calm(f), err
}

// needsNarrowing reports whether a failure has candidates, or an entry for a request may yet accept it. A failure that shows another
// guilty request may also decide between the candidates of earlier cycles.
func (r *reducer) needsNarrowing(record metrics.Record, s metrics.Symptom) bool {
	if facts := r.facts[s.Signature.WithAnyMessage()]; facts != nil && isAtFaultyRequest(s) && !facts.isGuilty(string(s.Request)) {
		return true
	}
	mayBeAtRequest := len(s.Candidates) > 0 || len(r.entriesForRequests(s)) > 0
	return !metrics.IsKnown(record, s) && mayBeAtRequest
}

// entriesForRequests returns all that have the signature of a symptom, because a narrowing holds for all its scopes.
func (r *reducer) entriesForRequests(s metrics.Symptom) []metrics.KnownFailure {
	return slices.DeleteFunc(slices.Clone(r.plan.Known), func(k metrics.KnownFailure) bool {
		return k.Request == "" || !k.Names(metrics.Symptom{Signature: s.Signature, Former: s.Former, Scope: k.Scope})
	})
}

func (r *reducer) factsOf(signature metrics.Signature) *requestFacts {
	signature = signature.WithAnyMessage()
	if r.facts[signature] != nil {
		return r.facts[signature]
	}
	var stored metrics.Narrowing
	for _, d := range r.narrowings() {
		if d.Signature == signature {
			stored = *d.Narrowing
		}
	}
	r.facts[signature] = newRequestFacts(stored)
	return r.facts[signature]
}

// narrow stores the facts that trace a failure to a request. The verdict or the number of problems depends on them once a request is
// known or guilty, so the trials then get time after --for.
func (j *reduction) narrow(record metrics.Record, s metrics.Symptom) error {
	signature := s.Signature.WithAnyMessage()
	facts := j.factsOf(signature)
	for stored, err := range reports.Records(j.plan.Dir) {
		if err != nil {
			break // the campaign may be writing the last line
		}
		facts.learn(stored, signature)
	}
	entries := j.entriesForRequests(s)
	limit := min(j.causeBudget, causeLimit, time.Until(j.deadline))
	switch {
	case len(entries) > 0:
		limit = min(causeLimit, time.Until(j.deadline)+knownGrace)
	case len(facts.guilty) > 0:
		limit = min(causeLimit, time.Until(j.deadline)+cycle.MarginOf(j.plan.Service.Roles, len(j.plan.Service.Operations) > 0, j.plan.MaxRecovery)-stopTime)
	}
	f, err := newFailure(j.plan, record, s)
	if err != nil {
		return fmt.Errorf("trace it to a request: %w", err)
	}
	began := time.Now()
	anywhere := s
	anywhere.Signature = signature
	anywhere.Scope = metrics.Scope{}
	f.File = f.File.WithScope(anywhere.Scope)
	(&narrower{&comparer{j.newTrials(f, limit), anywhere, j.cycles}, facts, record}).run()
	if len(entries) == 0 {
		j.causeBudget -= time.Since(began)
	}
	facts.learn(record.WithDiagnoses([]metrics.Diagnosis{{Signature: signature, Narrowing: facts.narrowing(nil)}}), signature)
	j.diagnoses = slices.DeleteFunc(slices.Clone(j.diagnoses), func(d metrics.Diagnosis) bool {
		return d.Narrowing != nil && d.Signature == signature
	})
	j.diagnoses = append(j.diagnoses, metrics.Diagnosis{Signature: signature, Narrowing: facts.narrowing(entries)})
	return reports.WriteDiagnoses(j.plan.Dir, j.diagnoses)
}
