package search

import (
	"math/rand/v2"
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
)

// maxAvoidance is the highest probability of avoiding a kind. A kind that always repeats a failure still gets some cycles, because
// another bug may need it too.
const maxAvoidance = 0.9

// suspect is a kind of fault under a workload, as in setup.
type suspect struct{ workload, kind string }

// repeatCounts says how often each kind was in a cycle that only repeated a failure.
type repeatCounts struct {
	failures        []failure.ID
	suspects        []suspect
	cycles, repeats map[suspect]int
}

func newRepeatCounts() repeatCounts {
	return repeatCounts{cycles: map[suspect]int{}, repeats: map[suspect]int{}}
}

// add counts the kinds of a cycle. It reports whether the cycle has failed with only known failures or those of earlier cycles.
func (c *repeatCounts) add(workload string, r metrics.Record) (isRepeat bool) {
	isRepeat = r.Verdict == metrics.Fail
	for _, s := range r.Failures() {
		isSame := func(other failure.ID) bool { return s.ID().Is(other, failure.AtOneRequest) }
		if !slices.ContainsFunc(c.failures, isSame) && !metrics.HasOnlyKnownFailures(r) {
			c.failures = append(c.failures, s.ID())
			isRepeat = false
		}
	}
	var kinds []string
	for _, w := range r.FaultWindows {
		if w.Effective {
			kinds = append(kinds, metrics.KindsIn(w.Fault)...)
		}
	}
	slices.Sort(kinds)
	for _, kind := range slices.Compact(kinds) {
		s := suspect{workload, kind}
		if c.cycles[s] == 0 {
			c.suspects = append(c.suspects, s)
		}
		c.cycles[s]++
		if isRepeat {
			c.repeats[s]++
		}
	}
	return isRepeat
}

// avoidance holds the kinds that one cycle does without.
type avoidance map[suspect]bool

// drawAvoided avoids each kind about as often as its cycles have repeated a failure. An unrelated kind soon has cycles that pass.
func (c *repeatCounts) drawAvoided(random *rand.Rand) avoidance {
	avoided := avoidance{}
	for _, s := range c.suspects {
		avoided[s] = c.repeats[s] > 0 && random.Float64() < min(maxAvoidance, float64(c.repeats[s])/float64(c.cycles[s]))
	}
	return avoided
}

func (a avoidance) has(workload string, kinds []string) bool {
	return slices.ContainsFunc(kinds, func(kind string) bool { return a[suspect{workload, kind}] })
}
