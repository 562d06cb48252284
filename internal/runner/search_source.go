package runner

import (
	"slices"
	"sync"
	"time"

	"chaosctl/internal/runner/search"
	"chaosctl/metrics"
)

// searchLabel names all generated cycles in file names. Their numbers are unique within the campaign.
const searchLabel = "search"

// searchSource gives each shard the generated schedules of one cluster, until the deadline or the planned number of cycles.
type searchSource struct {
	plan     *Plan
	deadline time.Time

	mu        sync.Mutex // guards the fields below
	generator *search.Generator
	finished  map[int]bool
	clusters  int // that were generated
	first     int // the number of its first cycle
	number    int // of the first cycle of the next one
	failovers []time.Duration
}

func newSearchSource(p *Plan) *searchSource {
	s := &searchSource{
		plan: p, first: p.First, number: p.First, finished: map[int]bool{},
		generator: search.New(*p.Search, uint64(p.Seed), p.Nodes, p.Quorum, p.Registry.Faults, p.Schedules).
			AimAt(p.Service.Roles).
			Expect(p.Guarantees, p.MaxRecovery, p.Service.Roles),
	}
	for _, k := range p.Known {
		s.generator.Suspect(k.Faults)
	}
	return s
}

// beginAt leaves the numbers before one to other cycles. It has no effect once the search has begun.
func (s *searchSource) beginAt(number int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.clusters == 0 {
		s.first = number
		s.number = number
	}
}

// next leaves out the cycles that a resumed campaign has finished.
func (s *searchSource) next() (Shard, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.plan
	for end := p.First + p.Cycles; s.number < end && time.Now().Before(s.deadline); {
		texts := p.Search.Replayed
		if texts == nil {
			texts = s.generator.Schedules(s.clusters, s.failover(), time.Until(s.deadline))
		}
		shard := p.shard(s.clusters, 0, s.number).withGenerated(texts[:min(len(texts), end-s.number)])
		shard.Until = s.deadline
		for ; s.number <= shard.Last; s.number++ {
			if s.finished[s.number] {
				shard.First = s.number + 1
			}
		}
		s.clusters++
		if shard.First <= shard.Last {
			return shard, true
		}
	}
	return Shard{}, false
}

// isMeasuring reports whether the cycle that times the failover has yet to end.
func (s *searchSource) isMeasuring() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.finished[s.first] && s.clusters <= search.UnmeasuredClusters
}

// failover returns the median time, or 0 before the first measurement.
func (s *searchSource) failover() time.Duration {
	if len(s.failovers) == 0 {
		return 0
	}
	slices.Sort(s.failovers)
	return s.failovers[(len(s.failovers)-1)/2]
}

func (s *searchSource) add(r metrics.Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.finished[r.Cycle] = true
	s.generator.Observe(metrics.KnownTriggers(r))
	for _, f := range r.Findings {
		if ms, isKnown := f.Numbers[metrics.TakeoverNumber]; isKnown && r.Guarantees["failover"] == metrics.Exercised {
			s.failovers = append(s.failovers, time.Millisecond+time.Duration(ms*float64(time.Millisecond)))
		}
	}
}

func (*searchSource) incompleteness() string { return "" }
