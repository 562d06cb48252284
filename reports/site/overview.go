package site

import (
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports/charts"
)

// overview collects the data of the charts that compare the faults of a campaign.
type overview struct {
	verdicts     []charts.FaultCycles
	away, agreed []charts.Range
	outcomes     map[history.Phase]charts.OutcomeCount

	hasRows, hasFaults bool
}

func newOverview() overview { return overview{outcomes: map[history.Phase]charts.OutcomeCount{}} }

// add adds the cycles of a fault.
func (o *overview) add(f faultCycles) {
	verdicts := charts.FaultCycles{Name: f.name}
	agreed, away := charts.Range{Name: f.name}, charts.Range{Name: f.name}
	for _, c := range f.cycles {
		verdicts.Verdicts = append(verdicts.Verdicts, c.Verdict)
		if c.outage != nil {
			away.Values = append(away.Values, fromMS(c.outage.MS))
		}
		if c.Converged {
			agreed.Values = append(agreed.Values, c.Convergence)
		} else if c.hasRows {
			agreed.Never++
		}
		o.hasRows, o.hasFaults = o.hasRows || c.hasRows, o.hasFaults || !c.isControl
		if c.isControl { // it has no phases
			continue
		}
		for phase, count := range c.outcomes {
			sum := o.outcomes[phase]
			o.outcomes[phase] = charts.OutcomeCount{OK: sum.OK + count.OK, Total: sum.Total + count.Total}
		}
	}
	o.verdicts = append(o.verdicts, verdicts)
	o.agreed = append(o.agreed, agreed)
	o.away = append(o.away, away)
}

func (o *overview) charts() []charts.Chart {
	if len(o.verdicts) == 0 {
		return nil
	}
	all := []charts.Chart{charts.Verdicts(o.verdicts)}
	if o.hasFaults {
		all = append(all, charts.Ranges("Longest outage of each cycle", "acknowledged no write for", o.away), charts.Outcomes(o.outcomes))
	}
	if o.hasRows {
		all = append(all, charts.Ranges("Time until all nodes agreed", "needed", o.agreed))
	}
	return all
}

// outcomesOf returns the numbers of operations by phase.
func outcomesOf(r metrics.Record) map[history.Phase]charts.OutcomeCount {
	counts := make(map[history.Phase]charts.OutcomeCount, len(r.LatencyByPhase))
	for phase, latency := range r.LatencyByPhase {
		counts[phase] = charts.OutcomeCount{OK: latency.OK, Total: latency.N}
	}
	return counts
}
