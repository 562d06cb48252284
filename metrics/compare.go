package metrics

import (
	"cmp"
	"slices"

	"chaosctl/metrics/history"
	"chaosctl/metrics/stats"
)

// compareConfidence is the confidence of the intervals of a comparison.
const compareConfidence = 0.95

// Comparison compares two runs fault by fault.
type Comparison struct {
	A          string            `json:"a"`
	B          string            `json:"b"`
	Confidence float64           `json:"confidence"`
	Differs    []string          `json:"differs"` // settings that differ and may explain the result
	Faults     []FaultComparison `json:"faults"`
}

// FaultComparison compares the cycles of one fault.
//
// Rates count attempts, not cycles. A cycle is retried until its fault affects enough writes, so that a slow system
// needs more attempts per cycle and has more chances to lose a write in each.
type FaultComparison struct {
	Fault    string           `json:"fault"`
	OnlyIn   string           `json:"only_in,omitempty"` // a or b, if the other run does not have the fault
	Failed   RateComparison   `json:"failed"`            // attempts that failed
	Lossy    RateComparison   `json:"lossy"`             // attempts that lost an acknowledged write
	Converge SampleComparison `json:"converge_ms"`       // by cycle: the slowest node; cycles that did not converge are left out
	Latency  SampleComparison `json:"latency_ms"`        // by cycle: the median latency of acknowledged writes
}

// Change is the result of comparing run B with run A.
type Change string

// The changes.
const (
	NotComparable Change = "?"      // a run has no data
	NoDifference  Change = "~"      // no significant difference, which does not prove that there is none
	Worse         Change = "worse"  // B has a higher rate or longer times
	Better        Change = "better" // B has a lower rate or shorter times
)

// Proportion is the fraction K/N with its exact two-sided confidence interval.
type Proportion struct {
	N        int            `json:"n"`
	K        int            `json:"k"`
	Interval stats.Interval `json:"interval"`
}

// RateComparison compares two rates. A change needs both a P below 1-compareConfidence and an interval that
// excludes 0, because the interval is approximate and too narrow for a handful of cycles.
type RateComparison struct {
	A          Proportion      `json:"a"`
	B          Proportion      `json:"b"`
	Difference *stats.Interval `json:"difference"` // B minus A, by Newcombe's method; null without data
	P          *float64        `json:"p"`          // Fisher's exact test, two-sided; null without data
	Change     Change          `json:"change"`
}

// Sample summarizes one measurement per cycle, in milliseconds.
type Sample struct {
	N   int      `json:"n"`
	P50 *float64 `json:"p50"`
	P95 *float64 `json:"p95"`
}

// SampleComparison compares two samples. A change needs a P below 1-compareConfidence.
type SampleComparison struct {
	A      Sample   `json:"a"`
	B      Sample   `json:"b"`
	P      *float64 `json:"p"` // Mann-Whitney U test, two-sided; null without data
	Change Change   `json:"change"`
}

// Compare compares the records of two runs. Faults match if all their parameters are equal, or if each run has
// only one fault of that name.
func Compare(a, b []Record) Comparison {
	c := Comparison{Confidence: compareConfidence, Differs: []string{}, Faults: []FaultComparison{}}
	groupsA, groupsB := groupByFault(a), groupByFault(b)
	for _, group := range groupsA {
		f := FaultComparison{Fault: group.spec}
		match := group.findMatch(groupsA, groupsB)
		if match == nil {
			f.OnlyIn = "a"
			match = &faultRecords{}
		} else if match.spec != group.spec {
			c.Differs = append(c.Differs, "fault "+group.spec+" | "+match.spec)
		}
		groupsB = slices.DeleteFunc(groupsB, func(g *faultRecords) bool { return g == match })
		f.compare(group.records, match.records)
		c.Faults = append(c.Faults, f)
	}
	for _, group := range groupsB {
		f := FaultComparison{Fault: group.spec, OnlyIn: "b"}
		f.compare(nil, group.records)
		c.Faults = append(c.Faults, f)
	}
	return c
}

// Worse reports whether B has a significantly higher rate of failures or losses for any fault.
func (c Comparison) Worse() bool {
	return slices.ContainsFunc(c.Faults, func(f FaultComparison) bool {
		return f.Failed.Change == Worse || f.Lossy.Change == Worse
	})
}

type faultRecords struct {
	fault, spec string
	records     []Record
}

func groupByFault(records []Record) []*faultRecords {
	var groups []*faultRecords
	for _, r := range records {
		spec := cmp.Or(r.Group(), r.Fault) // legacy records have no spec
		i := slices.IndexFunc(groups, func(g *faultRecords) bool { return g.fault == r.Fault && g.spec == spec })
		if i < 0 {
			i = len(groups)
			groups = append(groups, &faultRecords{fault: r.Fault, spec: spec})
		}
		groups[i].records = append(groups[i].records, r)
	}
	return groups
}

// findMatch returns the group of the same fault in the other run, or nil.
func (g *faultRecords) findMatch(own, others []*faultRecords) *faultRecords {
	if i := slices.IndexFunc(others, func(o *faultRecords) bool { return o.spec == g.spec }); i >= 0 {
		return others[i]
	}
	withName := func(groups []*faultRecords) []*faultRecords {
		return slices.DeleteFunc(slices.Clone(groups), func(o *faultRecords) bool { return o.fault != g.fault })
	}
	if same := withName(others); len(same) == 1 && len(withName(own)) == 1 {
		return same[0]
	}
	return nil
}

func (f *FaultComparison) compare(a, b []Record) {
	f.Failed = compareRates(failureRate(a), failureRate(b))
	f.Lossy = compareRates(lossRate(a), lossRate(b))
	f.Converge = compareSamples(convergenceTimes(a), convergenceTimes(b))
	f.Latency = compareSamples(medianLatencies(a), medianLatencies(b))
}

func failureRate(records []Record) Proportion {
	return rateOfAttempts(records, func(r Record) (counts, failed bool) {
		return r.Verdict == Pass || r.Verdict == Fail, r.Verdict == Fail
	})
}

func lossRate(records []Record) Proportion {
	return rateOfAttempts(records, func(r Record) (counts, lost bool) {
		result, _ := lossResultOf(r)
		return result != uncounted, result == lossy
	})
}

// rateOfAttempts returns the fraction of attempts with an event. Only the last attempt of a cycle can have it,
// because an attempt with a failure is never retried. If the last one had too little coverage, it counts like the
// earlier ones, which were discarded for the same reason.
func rateOfAttempts(records []Record, evaluate func(Record) (counts, event bool)) Proportion {
	events, attempts, hasEvent := 0, 0, map[int]bool{}
	for _, r := range records {
		if counts, event := evaluate(r); counts || r.Checked() > 0 && OnlyLacksCoverage(r.Findings) {
			had, isCounted := hasEvent[clusterOf(r)]
			if !isCounted || !r.followsAnother() { // cycles on one cluster are not independent
				had, attempts = false, attempts+max(r.Attempts, 1)
			}
			events += countIf(event && !had)
			hasEvent[clusterOf(r)] = had || event
		}
	}
	return Proportion{N: attempts, K: events, Interval: stats.ClopperPearson(events, attempts, compareConfidence)}
}

// OnlyLacksCoverage reports whether the only problem of a cycle is that its faults affected too few writes.
func OnlyLacksCoverage(findings []Finding) bool {
	lacking := false
	for _, f := range findings {
		switch {
		case !f.Gating || f.Verdict == Pass:
		case f.Checker != FaultCoverageCheck || f.Verdict != Inconclusive:
			return false
		default:
			lacking = true
		}
	}
	return lacking
}

// MissedAllWrites reports whether no write overlapped a fault, because all of them had ended before, and nothing failed. Other
// checkers are then inconclusive as well.
func MissedAllWrites(findings []Finding) bool {
	missed := false
	for _, f := range findings {
		switch {
		case !f.Gating || f.Verdict == Pass:
		case f.Verdict != Inconclusive:
			return false
		case f.Checker == FaultCoverageCheck:
			overlapping, measured := f.Numbers["overlapping"]
			missed = measured && overlapping == 0
		}
	}
	return missed
}

func compareRates(a, b Proportion) RateComparison {
	c := RateComparison{A: a, B: b, Change: NotComparable}
	if a.N == 0 || b.N == 0 {
		return c
	}
	difference, p := stats.Newcombe(b.K, b.N, a.K, a.N, compareConfidence), stats.FisherExact(a.K, a.N, b.K, b.N)
	c.Difference, c.P, c.Change = &difference, &p, NoDifference
	switch {
	case p >= 1-compareConfidence:
	case difference.Low > 0:
		c.Change = Worse
	case difference.High < 0:
		c.Change = Better
	}
	return c
}

func convergenceTimes(records []Record) []float64 {
	var times []float64
	for _, r := range records {
		if ms, converged := r.ConvergenceTime(); converged {
			times = append(times, ms)
		}
	}
	return times
}

func medianLatencies(records []Record) []float64 {
	var medians []float64
	for _, r := range records {
		if l, ok := r.LatencyByOutcome[history.OK.String()]; ok && l.N > 0 {
			medians = append(medians, l.P50)
		}
	}
	return medians
}

func compareSamples(a, b []float64) SampleComparison {
	c := SampleComparison{A: newSample(a), B: newSample(b), Change: NotComparable}
	if len(a) == 0 || len(b) == 0 {
		return c
	}
	p, shift := stats.MannWhitney(a, b)
	c.P, c.Change = &p, NoDifference
	if p < 1-compareConfidence {
		c.Change = Better
		if shift > 0 {
			c.Change = Worse
		}
	}
	return c
}

func newSample(values []float64) Sample {
	s := Sample{N: len(values)}
	s.P50, s.P95 = quantiles(values)
	return s
}
