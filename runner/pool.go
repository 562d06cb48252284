package runner

import (
	"slices"

	"chaosctl/metrics"
	"chaosctl/runner/event"
)

// Pool is a Launcher with workers that come and go. A shard waits until a worker takes it, and a cycle may run more than once.
type Pool interface {
	Launcher
	// Capacity returns how many shards can run at a time, and how many should be launched, so that no worker waits.
	Capacity() (slots, backlog int)
	// Late returns new results whose shard has ended, or belongs to an earlier run of the campaign.
	Late() []event.Event
	// Changed gets a value when the methods above have something new.
	Changed() <-chan struct{}
}

// accepts reports whether a late result belongs to a cycle of the plan, and gives it the label of its fault.
func (p *Plan) accepts(e *event.Event) bool {
	r := e.Record
	i := slices.Index(p.faultSpecs(), r.FaultSpec)
	isPlanned := (i >= 0 || r.Generated) && r.Cycle >= p.First && r.Cycle < p.First+p.Cycles
	if r.Campaign != p.ID || r.Purpose == metrics.ForTrial || !isPlanned && r.Purpose != metrics.ForRegression {
		return false
	}
	e.Cycle = r.Cycle
	e.Label = generatedLabel(r.Purpose)
	if !r.Generated {
		e.Label = p.label(i)
	}
	return !r.IsSpoiled()
}

// maxPoolCycles bounds the cycles of a shard in a pool, so that a worker that comes late still gets its share.
const maxPoolCycles = 10

// newPoolSource returns a source whose shards get shorter towards the end, so that all workers finish at about the same time
// (guided self-scheduling).
func newPoolSource(p *Plan, pool Pool) *fixedSource {
	s := newFixedSource(p)
	s.size = func(remaining int) int {
		slots, _ := pool.Capacity()
		return poolShardSize(remaining, slots, max(p.Reuse, 1))
	}
	return s
}

// poolShardSize returns the number of cycles for the next shard. A cluster ends with its shard.
func poolShardSize(remaining, slots, reuse int) int {
	if slots == 0 { // the number of workers is still unknown
		return min(reuse, maxPoolCycles)
	}
	clusters := min(remaining/(3*slots), maxPoolCycles) / reuse
	return min(max(clusters, 1)*reuse, (remaining+slots-1)/slots)
}
