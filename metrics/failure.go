package metrics

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"chaosctl/metrics/excerpt"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/harshness"
	"chaosctl/metrics/history"
)

// Failure is one reason for which cycles did not pass, over all faults of a campaign.
type Failure struct {
	Title     string    `json:"title,omitempty"`
	Signature Signature `json:"signature,omitempty"`
	Scope
	Reproducer string   `json:"reproducer,omitempty"` // the path of its file
	Needs      []string `json:"needs,omitempty"`      // what minimize has found, such as "with 8 clients, not with 1"

	Known   bool           `json:"known,omitempty"`
	Note    string         `json:"note,omitempty"`          // of a known failure
	Entries []KnownFailure `json:"known_entries,omitempty"` // that would make a new failure known

	Checker   string  `json:"checker"`
	Verdict   Verdict `json:"verdict"`
	Guarantee string  `json:"guarantee,omitempty"`
	Cycles    int     `json:"cycles"`

	// Of its example, the cycle with the mildest and most exact faults:
	Fault     string   `json:"fault"` // the FaultSpec of its FaultSummary
	Cycle     int      `json:"cycle"`
	Schedule  string   `json:"schedule"`
	Excerpt   string   `json:"excerpt,omitempty"` // of a long chain: its last rounds before the symptom
	Reason    string   `json:"reason"`
	Keys      []string `json:"keys,omitempty"`      // as in Finding
	Key       string   `json:"key,omitempty"`       // a key that shows this failure, if the cycle's first key would show another one
	Following []string `json:"following,omitempty"` // the checkers of its consequences
	Points    []string `json:"points,omitempty"`    // as in FaultSummary

	Loss     *Loss     `json:"loss,omitempty"`
	PowerCut *PowerCut `json:"power_cut,omitempty"`
	Stall    *Stall    `json:"stall,omitempty"`

	Interruption *Interruption `json:"interruption,omitempty"` // as in Symptom
	Met          []string      `json:"met,omitempty"`          // as in Symptom
	Awaited      []string      `json:"awaited,omitempty"`      // as in Symptom
	Candidates   []Candidates  `json:"candidates,omitempty"`   // as in Symptom

	Cause     Attribution `json:"cause,omitzero"`
	Alongside []Signature `json:"alongside,omitempty"` // the other failures of its example
	Hint      string      `json:"hint,omitempty"`      // as in Finding
	// Trial is the failure as it has happened in Cause.Folder, if that cycle has fewer or milder faults than the example.
	Trial *Symptom `json:"trial,omitempty"`
}

// Excerpt returns the last rounds of a long chain before a Symptom.SeenMS, or "" for any other schedule.
func Excerpt(schedule string, windows []history.FaultWindow, seenMS float64) string {
	return excerpt.Of(schedule, windows, seenMS)
}

// ID returns its identity.
func (f Failure) ID() failure.ID { return failure.ID{Signature: f.Signature, Scope: f.Scope} }

type failureKey struct {
	failure.ID
	checker, guarantee string // of a milder verdict, which has no ID
	verdict            Verdict
	isKnown            bool
}

// failureExample is a cycle in which a finding was a cause, and did not follow from another one.
type failureExample struct {
	Failure
	finding    Finding
	harshness  harshness.Level
	complexity []int // compared element by element; the lowest becomes the example of its failure
}

// ledger collects the failures of a campaign from its records, in any order. It decides once for each whether it is known, and keeps
// its count, its example and the entries that would accept it.
type ledger struct {
	counts   map[failureKey]int
	simplest map[failureKey]failureExample
	known    knownCounter
	hangs    hangCounter
}

func (l *ledger) add(r Record) {
	if l.counts == nil {
		l.counts, l.simplest = map[failureKey]int{}, map[failureKey]failureExample{}
		l.known.proposals = proposals{}
		l.hangs = hangCounter{afterSilence: map[Signature]bool{}, firstOther: map[Signature]int{}}
	}
	// An entry can accept the failure of a command only by its symptom.
	mayBeAccepted := r.Family != history.Commands || r.Verdict != Fail || len(r.Symptoms) > 0
	if mayBeAccepted {
		l.known.add(r)
	}
	deciding := decidingFindings(r)
	failures := r.Failures()
	for i, s := range failures {
		entry, isKnown := knownAs(r, s)
		key := failureKey{ID: s.ID(), verdict: Fail, isKnown: isKnown}
		example := newFailureExample(r, findingOf(deciding, s.Checker), s, i)
		example.Known = isKnown
		example.Note = entry.Note
		for _, other := range slices.Delete(slices.Clone(failures), i, i+1) {
			example.Alongside = append(example.Alongside, other.Signature)
		}
		l.counts[key]++
		l.keepSimplest(key, example)
		switch {
		case !mayBeAccepted:
		case isKnown:
			l.known.countOf(entry).addNarrower(s)
		default:
			l.known.proposals.add(r, s)
			l.hangs.add(r, s)
		}
	}
	if r.Verdict == Fail || r.Verdict == Pass {
		return
	}
	keyOf := func(f Finding) failureKey {
		return failureKey{checker: f.Checker, guarantee: f.Guarantee, verdict: f.Verdict}
	}
	for _, f := range deciding {
		l.counts[keyOf(f)]++
	}
	for i, cause := range CausesOf(deciding).Causes {
		l.keepSimplest(keyOf(cause.Check), newFailureExample(r, cause.Check, Symptom{}, i))
	}
}

// newFailureExample returns a cycle as a candidate for the example of a failure. The position is that of the finding among the causes
// of its cycle. The symptom is zero unless the cycle has failed.
func newFailureExample(r Record, f Finding, s Symptom, position int) failureExample {
	faults := effectsBefore(r, s)
	level := harshness.Of(faults...)
	if s.Signature != "" {
		level = harshness.Level(s.Cause.Harshness)
	}
	isTried := s.Cause.Shown && s.Cause.Schedule != ""
	isAmbiguous := !s.Cause.Shown && !areOfOneKind(faults)
	hasSteps := s.Interruption != nil && len(s.Interruption.Steps) > 0
	isTracedByTrial := s.Interruption != nil && isTried
	isUntraced := !hasSteps && !isTracedByTrial
	isLastFaultKnown := len(faults) == 1 || s.SeenMS > 0
	isExact := len(faults) > 0 && faults[len(faults)-1].Point != "" && isLastFaultKnown
	e := failureExample{
		Failure: Failure{
			Title: s.Title, Signature: s.Signature, Scope: s.Scope, PowerCut: s.PowerCut, Stall: s.Stall, Cause: s.Cause,
			Checker: f.Checker, Verdict: f.Verdict, Guarantee: f.Guarantee, Fault: r.Group(), Cycle: r.Cycle, Schedule: r.FaultSpec,
			Reason: cmp.Or(s.Reason, f.Reason), Keys: f.Keys, Following: s.Following, Points: pointsOfFailure(r),
			Excerpt: Excerpt(r.FaultSpec, r.FaultWindows, s.SeenMS), Trial: smallerTrial(r, s), Hint: hintOf(r, f),
			Interruption: s.Interruption, Met: s.Met, Awaited: s.Awaited, Candidates: s.Candidates,
		},
		finding: f, harshness: level,
		complexity: []int{
			countIf(isUntraced), countIf(level >= harshness.PowerCut), countIf(isAmbiguous), int(level), countIf(!isTried), countIf(!isExact),
			len(r.FaultWindows), position, len(r.PrecededBy), len(r.FaultSpec), r.Cycle,
		},
	}
	e.Loss = s.Loss.stored()
	if position > 0 && len(f.Keys) > 0 {
		e.Key = f.Keys[0]
	}
	if s.Interruption != nil && slices.Index(f.Keys, s.Interruption.Key) > 0 { // the first key belongs to another request
		e.Key = s.Interruption.Key
	}
	return e
}

func (l *ledger) keepSimplest(key failureKey, e failureExample) {
	known, exists := l.simplest[key]
	if !exists || cmp.Or(slices.Compare(e.complexity, known.complexity), cmp.Compare(e.Fault, known.Fault)) < 0 {
		l.simplest[key] = e
	}
}

// sorted returns the worst and clearest failure first, and the known ones last.
func (l *ledger) sorted() (all []Failure) {
	l = l.joined()
	for _, key := range slices.SortedFunc(maps.Keys(l.simplest), func(a, b failureKey) int {
		return cmp.Or(countIf(a.isKnown)-countIf(b.isKnown),
			compareCauses(l.clearest(a), l.clearest(b)), cmp.Compare(a.checker, b.checker),
			cmp.Compare(a.guarantee, b.guarantee), cmp.Compare(a.Signature, b.Signature),
			cmp.Compare(l.simplest[a].harshness, l.simplest[b].harshness), cmp.Compare(a.Disk, b.Disk),
			cmp.Compare(a.Writes, b.Writes), cmp.Compare(a.Operation, b.Operation),
			cmp.Compare(l.simplest[a].Cycle*countIf(a.Request != ""), l.simplest[b].Cycle*countIf(b.Request != "")), // A sweep begins with what matters most.
			cmp.Compare(a.Request, b.Request), cmp.Compare(a.Role, b.Role))
	}) {
		f := l.simplest[key].Failure
		f.Cycles = l.counts[key]
		all = append(all, f)
	}
	return all
}

// joined merges each failure into one that differs only by a more exact scope. For example, a loss of writes of unknown age counts as
// the loss of the newest writes, if the campaign has that. The same holds for an unknown role, and for a request that another one
// covers with a mask, such as "GET /orders/7" and "GET /orders/*".
func (l *ledger) joined() *ledger {
	joined := &ledger{counts: maps.Clone(l.counts), simplest: maps.Clone(l.simplest)}
	clearestFirst := slices.SortedFunc(maps.Keys(l.simplest), func(a, b failureKey) int {
		return cmp.Or(clarity(b.Scope)-clarity(a.Scope), cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)))
	})
	for i, key := range clearestFirst {
		first := slices.IndexFunc(clearestFirst[:i], func(clearer failureKey) bool {
			_, isKept := joined.simplest[clearer]
			isOfOneKind := key.Signature != "" && clearer.isKnown == key.isKnown
			return isKept && isOfOneKind && clearer.Is(key.ID, failure.Clearer)
		})
		if first >= 0 {
			clearer := clearestFirst[first]
			joined.counts[clearer] += l.counts[key]
			if e := l.simplest[key]; e.Role != clearer.Role && e.Cause.Shown && len(e.Cause.Faults) == 0 { // it needs no role
				joined.simplest[clearer] = e
			}
			delete(joined.simplest, key)
		}
	}
	return joined
}

// clarity is higher for a scope that is failure.Clearer.
func clarity(s Scope) int {
	return countIf(s.Writes != "") + countIf(s.Role != "") + strings.Count(string(s.Request), "*") + countIf(s.Request != "" && s.Operation != "")
}

// clearest returns the clearest finding among all failures with the signature of the given one. These then sort alike, and stay
// together, the mildest first.
func (l *ledger) clearest(of failureKey) Finding {
	best := l.simplest[of].finding
	for key, e := range l.simplest {
		if of.Signature != "" && key.Signature == of.Signature && key.isKnown == of.isKnown && compareCauses(e.finding, best) < 0 {
			best = e.finding
		}
	}
	return best
}

// decidingFindings returns the gating findings that have the verdict of their cycle.
func decidingFindings(r Record) []Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool {
		return !f.Gating || f.Verdict != r.Verdict || isDueToInterruption(r, f)
	})
}
