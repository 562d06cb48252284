package metrics

import (
	"time"

	"chaosctl/metrics/stats"
)

// Plan is the number of cycles that a claim needs, and their duration.
type Plan struct {
	Claim      float64    `json:"claim"`      // fraction of cycles that lose no acknowledged write
	Confidence float64    `json:"confidence"` // 0 to 1
	Faults     []string   `json:"faults"`     // each needs this many cycles
	Parallel   int        `json:"parallel"`   // concurrent cycles
	CycleMS    *float64   `json:"cycle_ms"`   // mean duration of a cycle; null if unknown
	Source     string     `json:"source"`     // of CycleMS
	Needs      []PlanStep `json:"needs"`      // by number of lossy cycles, from 0
}

// PlanStep is the number of cycles that a claim needs if some of them lose a write.
type PlanStep struct {
	Lossy     int      `json:"lossy"`
	Cycles    int      `json:"cycles"`     // of each fault
	Total     int      `json:"total"`      // of all faults
	DurationS *float64 `json:"duration_s"` // null if the duration of a cycle is unknown
}

// PlanOptions are the parameters of a plan.
type PlanOptions struct {
	Claim, Confidence float64       // both between 0 and 1
	Lossy             int           // largest number of lossy cycles to plan for
	Faults            []string      // none means one
	Parallel          int           // concurrent cycles, at least 1
	Cycle             time.Duration // mean duration of a cycle; 0 if unknown
	Source            string        // of Cycle, for people
}

// NewPlan returns the number of cycles that a claim needs.
func NewPlan(o PlanOptions) (Plan, error) {
	p := Plan{
		Claim: o.Claim, Confidence: o.Confidence, Faults: append([]string{}, o.Faults...),
		Parallel: max(o.Parallel, 1), Source: o.Source, Needs: []PlanStep{},
	}
	if o.Cycle > 0 {
		p.CycleMS = new(Milliseconds(o.Cycle))
	}
	for lossy := range o.Lossy + 1 {
		cycles, err := stats.CyclesNeeded(o.Claim, o.Confidence, lossy)
		if err != nil {
			return Plan{}, err
		}
		step := PlanStep{Lossy: lossy, Cycles: cycles, Total: cycles * max(len(o.Faults), 1)}
		if p.CycleMS != nil {
			rounds := (step.Total + p.Parallel - 1) / p.Parallel
			step.DurationS = new(float64(rounds) * *p.CycleMS / 1000)
		}
		p.Needs = append(p.Needs, step)
	}
	return p, nil
}

// MeanCycle returns the mean duration of cycles, including retries. Without records it returns 0.
func MeanCycle(records []Record) time.Duration {
	if len(records) == 0 {
		return 0
	}
	var total float64
	for _, r := range records {
		total += r.DurationMS * float64(max(r.Attempts, 1))
	}
	return time.Duration(total / float64(len(records)) * float64(time.Millisecond))
}
