// Package selftest tests chaosctl itself: with servers that have one deliberate bug each, which the general mix must find, and with a
// healthy server, which must pass.
package selftest

import (
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/stats"
)

// requiredRate is the fraction of the mutants that must be caught.
const requiredRate = 0.9

// Catches reports whether a cycle failed one of the mutant's checkers.
func (m Mutant) Catches(r metrics.Record) bool {
	return slices.ContainsFunc(r.Findings, func(f metrics.Finding) bool {
		return f.Gating && f.Verdict == metrics.Fail && slices.Contains(m.Checkers, f.Checker)
	})
}

// Campaign is the result of one campaign against a mutant. The campaign ends when the mutant is caught.
type Campaign struct {
	Seed     string   `json:"seed"`
	Caught   bool     `json:"caught"`
	Cycles   int      `json:"cycles"` // until then
	Seconds  float64  `json:"seconds"`
	Schedule string   `json:"schedule,omitempty"` // of the cycle that caught it
	Failed   []string `json:"failed"`             // all checkers that failed
	Stopped  string   `json:"stopped,omitempty"`  // why the campaign ended early

	Signatures []metrics.Signature `json:"signatures,omitempty"` // of all its failures
}

// EvaluateCampaign evaluates the cycles of a campaign.
func EvaluateCampaign(m Mutant, records []metrics.Record) Campaign {
	c := Campaign{Failed: []string{}}
	for _, r := range records {
		for _, f := range r.Findings {
			if f.Gating && f.Verdict == metrics.Fail && !slices.Contains(c.Failed, f.Checker) {
				c.Failed = append(c.Failed, f.Checker)
			}
		}
		for _, s := range r.Failures() {
			c.Signatures = union(c.Signatures, s.Signature)
		}
		if !c.Caught {
			c.Cycles++
		}
		if !c.Caught && m.Catches(r) {
			c.Caught, c.Schedule = true, r.FaultSpec
		}
	}
	return c
}

// Detection is the result of a mutant.
type Detection struct {
	Mutant    string     `json:"mutant"`
	Kind      Kind       `json:"kind"`
	Campaigns []Campaign `json:"campaigns"`
	Caught    int        `json:"caught"` // campaigns that caught it
	// MedianCycles and MedianSeconds are those until the mutant was caught, or nil if half of the campaigns missed it.
	MedianCycles  *float64 `json:"median_cycles"`
	MedianSeconds *float64 `json:"median_seconds"`

	Signatures []metrics.Signature `json:"signatures,omitempty"` // of all campaigns
}

// NewDetection summarizes the campaigns against a mutant.
func NewDetection(m Mutant, campaigns []Campaign) Detection {
	d := Detection{Mutant: m.Name, Kind: m.Kind, Campaigns: campaigns}
	var cycles, seconds []float64
	for _, c := range campaigns {
		d.Signatures = union(d.Signatures, c.Signatures...)
		if c.Caught {
			d.Caught++
			cycles, seconds = append(cycles, float64(c.Cycles)), append(seconds, c.Seconds)
		}
	}
	d.MedianCycles, d.MedianSeconds = median(cycles, len(campaigns)), median(seconds, len(campaigns))
	return d
}

// median returns the median of n values, of which the largest are missing. It is nil if they include the median.
func median(values []float64, n int) *float64 {
	if n == 0 || len(values) <= n/2 {
		return nil
	}
	slices.Sort(values)
	middle := values[n/2]
	if n%2 == 0 {
		middle = (middle + values[n/2-1]) / 2
	}
	return &middle
}

// Control is the result of the healthy server.
type Control struct {
	Verdict                metrics.Verdict `json:"verdict"` // of its campaign
	Cycles                 int             `json:"cycles"`
	Passed                 int             `json:"passed"`
	FalsePositives         int             `json:"false_positives"` // cycles that failed
	FalsePositiveRateUpper float64         `json:"false_positive_rate_upper"`
	Issues                 []Issue         `json:"issues"`
	Stopped                string          `json:"stopped,omitempty"` // why the campaign ended early
}

// Issue is a finding that kept cycles of the healthy server from passing.
type Issue struct {
	Checker  string          `json:"checker"`
	Verdict  metrics.Verdict `json:"verdict"`
	Cycles   int             `json:"cycles"`
	Schedule string          `json:"schedule"` // of the first such cycle
	Example  int             `json:"example"`  // its number
	Reason   string          `json:"reason"`   // in that cycle
}

// confidence is the confidence of Control.FalsePositiveRateUpper.
const confidence = 0.95

// EvaluateControl counts the cycles that the healthy server passed.
func EvaluateControl(verdict metrics.Verdict, records []metrics.Record) Control {
	c := Control{Verdict: verdict, Cycles: len(records), Issues: []Issue{}}
	for _, r := range records {
		switch r.Verdict {
		case metrics.Pass:
			c.Passed++
			continue
		case metrics.Fail:
			c.FalsePositives++
		}
		for _, f := range r.Findings {
			if f.Gating && f.Verdict != metrics.Pass {
				c.addIssue(r, f)
			}
		}
	}
	c.FalsePositiveRateUpper = stats.UpperBound(c.FalsePositives, c.Cycles, confidence)
	return c
}

func (c *Control) addIssue(r metrics.Record, f metrics.Finding) {
	for i, issue := range c.Issues {
		if issue.Checker == f.Checker && issue.Verdict == f.Verdict {
			c.Issues[i].Cycles++
			return
		}
	}
	c.Issues = append(c.Issues, Issue{Checker: f.Checker, Verdict: f.Verdict, Cycles: 1, Schedule: r.FaultSpec, Example: r.Cycle, Reason: f.Reason})
}

// Result is the result of a self-test.
type Result struct {
	Passed  bool        `json:"passed"`
	Caught  int         `json:"caught"` // mutants that more than half of their campaigns caught
	Mutants []Detection `json:"mutants"`
	Healthy Control     `json:"healthy"`

	Identity Identity `json:"identity"`
}

// Evaluate sets Identity, Caught and Passed. 90 % of the mutants must be caught, and the healthy server must pass a campaign of all planned
// cycles.
func (r *Result) Evaluate(mutants, healthyCycles int) {
	r.Identity = identityOf(r.Mutants)
	r.Caught = 0
	for _, d := range r.Mutants {
		if d.MedianCycles != nil {
			r.Caught++
		}
	}
	r.Passed = mutants > 0 && float64(r.Caught) >= requiredRate*float64(mutants) &&
		r.Healthy.Verdict == metrics.Pass && r.Healthy.Cycles == healthyCycles
}
