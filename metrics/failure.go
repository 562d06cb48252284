package metrics

import (
	"cmp"
	"maps"
	"slices"
)

// Failure is one reason for which cycles did not pass, over all faults of a campaign.
type Failure struct {
	Title      string    `json:"title,omitempty"`
	Signature  Signature `json:"signature,omitempty"`
	Reproducer string    `json:"reproducer,omitempty"` // the path of its file

	Checker   string  `json:"checker"`
	Verdict   Verdict `json:"verdict"`
	Guarantee string  `json:"guarantee,omitempty"`
	Cycles    int     `json:"cycles"`

	// Of the cycle with the simplest schedule:
	Fault     string   `json:"fault"` // the FaultSpec of its FaultSummary
	Cycle     int      `json:"cycle"`
	Schedule  string   `json:"schedule"`
	Reason    string   `json:"reason"`
	Keys      []string `json:"keys,omitempty"`      // as in Finding
	Key       string   `json:"key,omitempty"`       // that shows it, if the cycle has a clearer failure
	Following []string `json:"following,omitempty"` // other checkers that failed for the same writes or guarantee
	Points    []string `json:"points,omitempty"`    // as in FaultSummary
}

type failureKey struct {
	checker, guarantee string
	verdict            Verdict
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
	keyOf := func(f Finding) failureKey { return failureKey{f.Checker, f.Guarantee, f.Verdict} }
	deciding := decidingFindings(r)
	for _, f := range deciding {
		c.counts[keyOf(f)]++
	}
	for i, cause := range onePerGuarantee(CausesOf(deciding).Causes) {
		f := cause.Check
		e := failureExample{
			Failure: Failure{
				Checker: f.Checker, Verdict: f.Verdict, Guarantee: f.Guarantee, Fault: r.Group(), Cycle: r.Cycle, Schedule: r.FaultSpec,
				Reason: f.Reason, Keys: f.Keys, Following: cause.Following, Points: pointsOfFailure(r),
			},
			finding: f, complexity: []int{len(r.FaultWindows), i, len(r.PrecededBy), len(r.FaultSpec), r.Cycle},
		}
		if i > 0 && len(f.Keys) > 0 {
			e.Key = f.Keys[0]
		}
		if known, exists := c.simplest[keyOf(f)]; !exists || cmp.Or(slices.Compare(e.complexity, known.complexity), cmp.Compare(e.Fault, known.Fault)) < 0 {
			c.simplest[keyOf(f)] = e
		}
	}
}

// onePerGuarantee joins the causes of a cycle that break one guarantee: a single loss also shows as old values and vanished rows.
func onePerGuarantee(all []Cause[Finding]) (distinct []Cause[Finding]) {
	for _, c := range all {
		i := slices.IndexFunc(distinct, func(d Cause[Finding]) bool { return d.Check.Guarantee == c.Check.Guarantee })
		if i < 0 || c.Check.Guarantee == "" {
			distinct = append(distinct, c)
		} else {
			distinct[i].Following = slices.Concat(distinct[i].Following, []string{c.Check.Checker}, c.Following)
		}
	}
	return distinct
}

// sorted returns the worst and clearest failure first.
func (c *failureCounter) sorted() (all []Failure) {
	for _, key := range slices.SortedFunc(maps.Keys(c.simplest), func(a, b failureKey) int {
		return cmp.Or(compareCauses(c.simplest[a].finding, c.simplest[b].finding), cmp.Compare(a.checker, b.checker), cmp.Compare(a.guarantee, b.guarantee))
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
