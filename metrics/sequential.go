package metrics

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"chaosctl/metrics/stats"
)

// SequentialTest is Wald's sequential probability ratio test (Annals of Mathematical Statistics 16, 1945) on the
// probability that a cycle loses an acknowledged write. Unlike a confidence interval, it may be evaluated after
// every cycle.
//
// It compares two hypotheses, Rate (too high) and GoodRate. It accepts when the cycles are 1/(1-Confidence) times
// as likely under GoodRate as under Rate, and rejects in the opposite case. By Ville's inequality, however long
// it runs:
//
//   - a system that loses writes in at least Rate of its cycles is accepted with a probability of at most
//     1-Confidence;
//   - a system that loses writes in at most GoodRate of its cycles is rejected with a probability of at most
//     1-Confidence.
//
// Cycles that do not count for LossClaim are skipped.
type SequentialTest struct {
	Rate       float64 // between 0 and 1
	GoodRate   float64 // between 0 and Rate
	Confidence float64 // at least 0.5, less than 1
	First      int     // number of the first cycle; 0 means 1
}

// goodRateDivisor sets GoodRate to a tenth of Rate. This costs 11 % more cycles than a fixed number would, and
// tolerates a single loss.
const goodRateDivisor = 10

// ParseSequentialTest parses a test such as loss<0.005@0.95, which means loss<RATE@CONFIDENCE. Spaces do not matter.
func ParseSequentialTest(text string) (SequentialTest, error) {
	invalid := func(problem string) (SequentialTest, error) {
		return SequentialTest{}, fmt.Errorf("invalid test %q: %s; use loss<RATE@CONFIDENCE, such as loss<0.005@0.95", text, problem)
	}
	condition, found := strings.CutPrefix(withoutSpaces(text), "loss<")
	if !found {
		return invalid("it must begin with loss<")
	}
	rateText, confidenceText, found := strings.Cut(condition, "@")
	if !found {
		return invalid("the confidence is missing")
	}
	rate, err := strconv.ParseFloat(rateText, 64)
	if err != nil || !(rate > 0 && rate < 1) {
		return invalid("the rate must be between 0 and 1")
	}
	confidence, err := strconv.ParseFloat(confidenceText, 64)
	if err != nil || !(confidence >= 0.5 && confidence < 1) {
		return invalid("the confidence must be at least 0.5 and less than 1")
	}
	return SequentialTest{Rate: rate, GoodRate: rate / goodRateDivisor, Confidence: confidence}, nil
}

// String returns the test in the format of ParseSequentialTest.
func (s SequentialTest) String() string {
	return "loss<" + strconv.FormatFloat(s.Rate, 'g', -1, 64) + "@" + strconv.FormatFloat(s.Confidence, 'g', -1, 64)
}

// Decision is the decision of a sequential test. The zero value is Continue.
type Decision uint8

// The decisions.
const (
	Continue Decision = iota // more cycles are needed
	Accept                   // the rate is below Rate
	Reject                   // the rate is above GoodRate
)

func (d Decision) String() string {
	if names := []string{"continue", "accept", "reject"}; int(d) < len(names) {
		return names[d]
	}
	return fmt.Sprintf("decision(%d)", uint8(d))
}

// TestResult is a decision and the cycles that it is based on.
type TestResult struct {
	Decision Decision
	Counted  int
	Lossy    int // of the counted cycles, those that lost a write
	Summary  string
}

// Evaluate runs the test on all records of one fault.
func (s SequentialTest) Evaluate(records []Record) TestResult {
	var losses lossCounter
	for _, r := range records {
		if r.Purpose == ForRegression {
			continue
		}
		if isDuplicate := losses.add(r); !isDuplicate {
			losses.results[r.Cycle] = independentResult(r)
		}
	}
	run := s.Start()
	for _, cycle := range slices.Sorted(maps.Keys(losses.results)) {
		run.add(cycle, losses.results[cycle])
	}
	return run.Result()
}

// Start begins a test of one fault.
func (s SequentialTest) Start() *SequentialTestRun {
	return &SequentialTestRun{test: s, next: max(s.First, 1), waiting: map[int]lossResult{}}
}

// SequentialTestRun is a test in progress. It counts cycles in the order of their numbers, because cycles
// that lose writes take longer and the first ones to end are a biased sample. Its first decision is final. It is
// not safe for concurrent use.
type SequentialTestRun struct {
	test          SequentialTest
	next          int                // number of the next cycle to count
	waiting       map[int]lossResult // cycles that ended before it
	logLikelihood float64            // logarithm of the likelihood ratio of GoodRate to Rate
	result        TestResult
}

// Add adds the record of a cycle and returns the result so far.
func (r *SequentialTestRun) Add(record Record) TestResult {
	if record.Purpose != ForRegression { // the test is about another fault
		r.add(record.Cycle, independentResult(record))
	}
	return r.Result()
}

// Result returns the result so far.
func (r *SequentialTestRun) Result() TestResult {
	result := r.result
	result.Summary = r.test.describe(result)
	return result
}

func (r *SequentialTestRun) add(cycle int, result lossResult) {
	if cycle < r.next {
		return
	}
	r.waiting[cycle] = result
	for r.result.Decision == Continue {
		result, ended := r.waiting[r.next]
		if !ended {
			return
		}
		delete(r.waiting, r.next)
		r.next++
		if result != uncounted {
			r.count(result == lossy)
		}
	}
}

func (r *SequentialTestRun) count(isLossy bool) {
	s := r.test
	r.result.Counted++
	if isLossy {
		r.result.Lossy++
		r.logLikelihood += math.Log(s.GoodRate / s.Rate)
	} else {
		r.logLikelihood += math.Log1p(-s.GoodRate) - math.Log1p(-s.Rate)
	}
	switch bound := -math.Log1p(-s.Confidence); {
	case r.logLikelihood >= bound:
		r.result.Decision = Accept
	case r.logLikelihood <= -bound:
		r.result.Decision = Reject
	}
}

func (s SequentialTest) describe(r TestResult) string {
	text := fmt.Sprintf("%d of %d cycles lost an acknowledged write: ", r.Lossy, r.Counted)
	method := fmt.Sprintf(" do, by a sequential test with %s confidence", stats.FormatConfidence(s.Confidence))
	switch r.Decision {
	case Accept:
		return text + "fewer than " + stats.FormatPercent(s.Rate, stats.Nearest) + method
	case Reject:
		return text + "more than " + stats.FormatPercent(s.GoodRate, stats.Nearest) + method
	case Continue:
	}
	return text + "not decided"
}
