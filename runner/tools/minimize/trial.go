package minimize

import (
	"cmp"
	"encoding/json"
	"fmt"
	"time"

	"chaosctl/metrics/stats"
	"chaosctl/runner/reproducer"
)

// Trial is a case, and how often it has shown the failure.
type Trial struct {
	reproducer.Case
	Failed int
	Cycles int // that ran to their end
	Missed int // cycles in which the faults had no effect, or affected too few requests

	PerCycle time.Duration // 0 if it is unknown

	mustHit bool // the case is too small if its faults miss
}

func (t Trial) String() string { return fmt.Sprintf("failed=%d/%d %v", t.Failed, t.Cycles, t.Case) }

// MarshalJSON writes the fields that docs/reference/reproducers.md describes.
func (t Trial) MarshalJSON() ([]byte, error) {
	s := t.Schedule()
	return json.Marshal(struct {
		Schedule string `json:"schedule"`
		Faults   int    `json:"faults"`
		Rounds   int    `json:"rounds"`
		Nodes    int    `json:"nodes"`
		Quorum   int    `json:"quorum"`
		Writes   int    `json:"writes"`
		Clients  int    `json:"clients"`
		Failed   int    `json:"failed"`
		Cycles   int    `json:"cycles"`
		Before   int    `json:"cycles_before"`
	}{s.Brief(), len(s.Faults()), len(s.Rounds), t.Nodes, t.Quorum, t.Writes, t.Clients, t.Failed, t.Cycles, len(t.Before)})
}

// isTooSmall reports whether the case would be inconclusive, not pass, once the bug is fixed.
func (t Trial) isTooSmall() bool { return t.mustHit && t.Missed > 0 }

// Plus returns the trial with the cycles of another one.
func (t Trial) Plus(other Trial) Trial {
	t.Failed += other.Failed
	t.Cycles += other.Cycles
	t.Missed += other.Missed
	t.PerCycle = cmp.Or(other.PerCycle, t.PerCycle)
	return t
}

// rate is the share of the cycles that failed.
func (t Trial) rate() float64 { return float64(t.Failed) / float64(max(t.Cycles, 1)) }

// leastRate is the rate on which a replay will rely.
func (t Trial) leastRate() float64 { return stats.LowerBound(t.Failed, max(t.Cycles, 1), 0.95) }

// probability estimates how likely a cycle fails. It is never 0 or 1.
func (t Trial) probability() float64 { return (float64(t.Failed) + 0.5) / float64(t.Cycles+1) }

// CyclesToFail returns after how many cycles the case has failed some number of times with a probability of 95 %.
func (t Trial) CyclesToFail(times int) (cycles int) {
	p := t.probability()
	exactly := make([]float64, times) // the probability of each lower number of failures
	exactly[0] = 1
	for fewer := 1.0; fewer > 0.05; cycles++ {
		fewer -= p * exactly[times-1]
		for failed := times - 1; failed > 0; failed-- {
			exactly[failed] += p * (exactly[failed-1] - exactly[failed])
		}
		exactly[0] *= 1 - p
	}
	return cycles
}
