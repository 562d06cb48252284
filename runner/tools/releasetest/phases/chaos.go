package phases

import (
	"encoding/json"

	"chaosctl/metrics"
)

// chaos is the result of ChaosPhase: a campaign of faults.
type chaos struct {
	Result
	CyclesPerFault     int                 `json:"cycles_per_fault"`
	WritesPerCycle     int                 `json:"writes_per_cycle"`
	ConvergenceByFault map[string]*float64 `json:"convergence_by_fault"` // null if it is unknown
	Faults             []chaosFault        `json:"faults"`
}

type chaosFault struct {
	Fault       string          `json:"fault"` // with all parameters
	Verdict     metrics.Verdict `json:"verdict"`
	TotalCycles int             `json:"total_cycles"`
	TotalWrites int             `json:"total_writes"`
	TotalOK     int             `json:"total_ok"`
	Lost        int             `json:"lost"` // acknowledged writes that are on no node
}

// NewChaos returns the result of ChaosPhase as JSON.
func NewChaos(s metrics.Summary, cycles, writes int) (json.RawMessage, error) {
	c := chaos{
		Result:         Result{Phase: ChaosPhase, Pass: s.OverallPass, Verdict: s.Verdict, Reasons: append([]string{}, s.Reasons...)},
		CyclesPerFault: cycles, WritesPerCycle: writes, ConvergenceByFault: map[string]*float64{}, Faults: []chaosFault{},
	}
	for _, f := range s.Faults {
		c.Faults = append(c.Faults, chaosFault{f.FaultSpec, f.Verdict, f.TotalCycles, f.TotalWrites, f.TotalOK, f.Lost})
		name := f.Fault
		if _, taken := c.ConvergenceByFault[name]; taken { // a variant with other parameters
			name = f.FaultSpec
		}
		c.ConvergenceByFault[name] = f.ConvergenceBound
	}
	return json.Marshal(c)
}
