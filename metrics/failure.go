package metrics

import (
	"cmp"
	"maps"
	"slices"

	"chaosctl/internal/metrics/excerpt"
	"chaosctl/metrics/history"
)

// Failure is one reason for which cycles did not pass, over all faults of a campaign.
type Failure struct {
	Title      string    `json:"title,omitempty"`
	Signature  Signature `json:"signature,omitempty"`
	Reproducer string    `json:"reproducer,omitempty"` // the path of its file

	Known   bool           `json:"known,omitempty"`
	Note    string         `json:"note,omitempty"`          // of a known failure
	Entries []KnownFailure `json:"known_entries,omitempty"` // that would make a new failure known

	Checker   string  `json:"checker"`
	Verdict   Verdict `json:"verdict"`
	Guarantee string  `json:"guarantee,omitempty"`
	Cycles    int     `json:"cycles"`

	// Of the cycle with the simplest schedule:
	Fault     string   `json:"fault"` // the FaultSpec of its FaultSummary
	Cycle     int      `json:"cycle"`
	Schedule  string   `json:"schedule"`
	Excerpt   string   `json:"excerpt,omitempty"` // of a long chain: its last rounds before the symptom
	Reason    string   `json:"reason"`
	Keys      []string `json:"keys,omitempty"`      // as in Finding
	Key       string   `json:"key,omitempty"`       // that shows it, if the cycle has a clearer failure
	Following []string `json:"following,omitempty"` // the checkers of its consequences
	Points    []string `json:"points,omitempty"`    // as in FaultSummary
}

// Excerpt returns the last rounds of a long chain before a Symptom.SeenMS, or "" for any other schedule.
func Excerpt(schedule string, windows []history.FaultWindow, seenMS float64) string {
	return excerpt.Of(schedule, windows, seenMS)
}

type failureKey struct {
	signature          Signature // of a failure
	checker, guarantee string    // of a milder verdict
	verdict            Verdict
	isKnown            bool
}

// failureExample is a cycle in which a finding was a cause, and did not follow from another one.
type failureExample struct {
	Failure
	finding    Finding
	complexity []int
}

// failureCounter summarizes the findings that decided the verdicts of cycles, in any order.
type failureCounter struct {
	counts   map[failureKey]int
	simplest map[failureKey]failureExample
}

func (c *failureCounter) add(r Record) {
	if r.Verdict == Pass {
		return
	}
	if c.counts == nil {
		c.counts, c.simplest = map[failureKey]int{}, map[failureKey]failureExample{}
	}
	deciding := decidingFindings(r)
	for i, s := range r.Failures() {
		entry, isKnown := knownAs(r, s)
		key := failureKey{signature: s.Signature, verdict: Fail, isKnown: isKnown}
		example := newFailureExample(r, findingOf(deciding, s.Checker), s, i)
		example.Known = isKnown
		example.Note = entry.Note
		c.counts[key]++
		c.keepSimplest(key, example)
	}
	if r.Verdict == Fail {
		return
	}
	keyOf := func(f Finding) failureKey {
		return failureKey{checker: f.Checker, guarantee: f.Guarantee, verdict: f.Verdict}
	}
	for _, f := range deciding {
		c.counts[keyOf(f)]++
	}
	for i, cause := range CausesOf(deciding).Causes {
		c.keepSimplest(keyOf(cause.Check), newFailureExample(r, cause.Check, Symptom{}, i))
	}
}

// newFailureExample takes the position of a cause among those of its cycle. Only a failure has a symptom.
func newFailureExample(r Record, f Finding, s Symptom, position int) failureExample {
	e := failureExample{
		Failure: Failure{
			Title: s.Title, Signature: s.Signature,
			Checker: f.Checker, Verdict: f.Verdict, Guarantee: f.Guarantee, Fault: r.Group(), Cycle: r.Cycle, Schedule: r.FaultSpec,
			Reason: cmp.Or(s.Reason, f.Reason), Keys: f.Keys, Following: s.Following, Points: pointsOfFailure(r),
			Excerpt: Excerpt(r.FaultSpec, r.FaultWindows, s.SeenMS),
		},
		finding: f, complexity: []int{len(r.FaultWindows), position, len(r.PrecededBy), len(r.FaultSpec), r.Cycle},
	}
	if position > 0 && len(f.Keys) > 0 {
		e.Key = f.Keys[0]
	}
	return e
}

func (c *failureCounter) keepSimplest(key failureKey, e failureExample) {
	known, exists := c.simplest[key]
	if !exists || cmp.Or(slices.Compare(e.complexity, known.complexity), cmp.Compare(e.Fault, known.Fault)) < 0 {
		c.simplest[key] = e
	}
}

// sorted returns the worst and clearest failure first, and the known ones last.
func (c *failureCounter) sorted() (all []Failure) {
	for _, key := range slices.SortedFunc(maps.Keys(c.simplest), func(a, b failureKey) int {
		return cmp.Or(countIf(a.isKnown)-countIf(b.isKnown),
			compareCauses(c.simplest[a].finding, c.simplest[b].finding), cmp.Compare(a.checker, b.checker),
			cmp.Compare(a.guarantee, b.guarantee), cmp.Compare(a.signature, b.signature))
	}) {
		f := c.simplest[key].Failure
		f.Cycles = c.counts[key]
		all = append(all, f)
	}
	return all
}

// decidingFindings returns the gating findings that have the verdict of their cycle.
func decidingFindings(r Record) []Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool {
		return !f.Gating || f.Verdict != r.Verdict || isDueToInterruption(r, f)
	})
}
