package minimize

import (
	"slices"

	"chaosctl/internal/runner/cycle"
	"chaosctl/internal/runner/schedule"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// keepDrawn writes the parameters that faults drew in the failed cycle into the case, so that every trial has them.
func (f *Failure) keepDrawn(r metrics.Record) {
	f.drawn = map[int]map[string]string{}
	position := 0
	for _, round := range f.original.rounds {
		for i := range round.Faults {
			for _, w := range r.FaultWindows {
				if w.Drawn != nil && w.ID == cycle.WindowID(r.Cycle, position) {
					round.Faults[i], f.drawn[position] = round.Faults[i].WithDrawn(w.Drawn), w.Drawn
				}
			}
			position++
		}
	}
	f.original.Case = f.original.withRounds(f.original.rounds)
}

// keepInjected drops the generated faults that found no target. In a named schedule, they would wait long for one.
func (f *Failure) keepInjected(r metrics.Record) (err error) {
	f.original.Case = f.original.keeping(func(position int) bool {
		return slices.ContainsFunc(r.FaultWindows, func(w history.FaultWindow) bool {
			return w.ID == cycle.WindowID(r.Cycle, position) && w.InjectStarted != history.Never
		})
	})
	options := f.schedule.Options
	f.schedule, err = schedule.Parse(f.Stored.Registry.Faults, f.original.Schedule) // it has the drawn parameters
	f.schedule.Options, f.drawn = options, nil
	f.schedule.Text = f.schedule.Brief()
	return err
}

// drawnFor gives these parameters to cycles of the stored schedule, whose text must stay because the random choices derive from it.
func (f *Failure) drawnFor(first, cycles int) map[string]map[string]string {
	byWindow := map[string]map[string]string{}
	for position, drawn := range f.drawn {
		for i := range cycles {
			byWindow[cycle.WindowID(first+i, position)] = drawn
		}
	}
	return byWindow
}
