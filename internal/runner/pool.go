package runner

import (
	"fmt"
	"slices"
	"sync"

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
	i := slices.Index(p.faultSpecs(), e.Record.FaultSpec)
	if i < 0 && !e.Record.Generated || e.Record.Campaign != p.ID || e.Record.Cycle < p.First || e.Record.Cycle >= p.First+p.Cycles {
		return false
	}
	if e.Label, e.Cycle = searchLabel, e.Record.Cycle; !e.Record.Generated {
		e.Label = p.label(i)
	}
	return !e.Record.Interrupted || e.Record.Verdict == metrics.Fail
}

func (r *run) hasRecord(record metrics.Record) bool {
	_, found := r.hasFailed[idOf(record)]
	return found
}

// revise handles the second result of a cycle. A failure replaces any other record, because it is evidence that a pass cannot undo.
func (r *run) revise(e event.Event) error {
	if e.Record.Verdict != metrics.Fail || r.hasFailed[idOf(*e.Record)] {
		return nil
	}
	e.Type = event.CycleRevised
	if err := r.options.Handle(e); err != nil {
		return err
	}
	r.records, r.test = metrics.SummaryBuilder{}, r.plan.sequentialTest()
	for record, err := range r.options.Stored {
		if err != nil {
			return fmt.Errorf("read the finished cycles: %w", err)
		}
		r.summarize(record)
	}
	r.failFast(*e.Record)
	return nil
}

// maxPoolCycles bounds the cycles of a shard in a pool, so that a worker that comes late still gets its share.
const maxPoolCycles = 10

// poolSource cuts shards when they are needed. They get shorter towards the end, so that all workers finish at about the same time
// (guided self-scheduling).
type poolSource struct {
	plan *Plan
	pool Pool

	mu       sync.Mutex // guards the fields below
	finished map[cycleID]bool
	position int // of the next cycle, among those of all schedules
	shards   int
}

func newPoolSource(p *Plan, pool Pool, finished map[cycleID]bool) *poolSource {
	return &poolSource{plan: p, pool: pool, finished: finished}
}

func (s *poolSource) next() (Shard, bool) {
	slots, _ := s.pool.Capacity()
	s.mu.Lock()
	defer s.mu.Unlock()
	p, specs := s.plan, s.plan.faultSpecs()
	isFinished := func() bool { return s.finished[cycleID{specs[s.position/p.Cycles], p.First + s.position%p.Cycles}] }
	for s.position < p.planned() && isFinished() {
		s.position++
	}
	if s.position == p.planned() {
		return Shard{}, false
	}
	size := poolShardSize(p.planned()-s.position, slots, max(p.Reuse, 1))
	shard := p.shard(s.shards, s.position/p.Cycles, p.First+s.position%p.Cycles)
	s.shards++
	for s.position++; shard.Last-shard.First+1 < size && s.position%p.Cycles != 0 && !isFinished(); s.position++ {
		shard.Last++
	}
	return shard, true
}

// poolShardSize returns the number of cycles for the next shard. A cluster ends with its shard.
func poolShardSize(remaining, slots, reuse int) int {
	if slots == 0 { // the number of workers is still unknown
		return min(reuse, maxPoolCycles)
	}
	clusters := min(remaining/(3*slots), maxPoolCycles) / reuse
	return min(max(clusters, 1)*reuse, (remaining+slots-1)/slots)
}

func (s *poolSource) add(r metrics.Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.finished[idOf(r)] = true
}

func (*poolSource) incompleteness() string { return "" }
