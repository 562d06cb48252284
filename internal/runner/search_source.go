package runner

import (
	"sync"
	"time"

	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/runner/search"
	"chaosctl/internal/sys/each"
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
	resumed   map[int]metrics.Record // by cycle, until the generator has reached that number again
	open      map[int]search.Cycle   // that have no record yet
	queue     []Shard
	shards    int // so far
	first     int // the number of the first cycle
	number    int // of the next generated one
}

func newSearchSource(p *Plan) *searchSource {
	s := &searchSource{plan: p, first: p.First, number: p.First, resumed: map[int]metrics.Record{}, open: map[int]search.Cycle{}}
	s.generator = search.New(search.Config{
		Settings: *p.Search, Seed: uint64(p.Seed), For: p.For,
		Nodes: p.Nodes, Quorum: p.Quorum, Roles: p.Service.Roles,
		Guarantees: p.Guarantees, MaxRecovery: p.MaxRecovery, Known: p.Known,
		Kinds: p.Registry.Faults, Offers: p.Schedules,
	})
	return s
}

// beginAt sets the number of the first cycle, because regression tests have used the lower ones. It has no effect once the search has begun.
func (s *searchSource) beginAt(number int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.hasBegun() {
		s.first = number
		s.number = number
	}
}

func (s *searchSource) hasBegun() bool { return s.number > s.first }

func (s *searchSource) next() (Shard, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !time.Now().Before(s.deadline) {
		return Shard{}, false
	}
	for len(s.queue) == 0 {
		cycles := s.nextCluster()
		if len(cycles) == 0 {
			return Shard{}, false
		}
		s.enqueue(cycles)
	}
	shard := s.queue[0]
	s.queue = s.queue[1:]
	return shard, true
}

func (s *searchSource) nextCluster() []search.Cycle {
	left := s.plan.First + s.plan.Cycles - s.number
	if left <= 0 {
		return nil
	}
	cycles := each.Map(s.plan.Search.Replayed, func(text string) search.Cycle { return search.Cycle{Schedule: text} })
	if len(cycles) == 0 {
		cycles = s.generator.Next(time.Until(s.deadline))
	}
	return cycles[:min(len(cycles), left)]
}

// enqueue numbers the cycles of a cluster. A resumed campaign generates its clusters again, and runs only the numbers without a record.
// The generator gets the other records at their turn, so that it goes on as if there had been no interruption.
func (s *searchSource) enqueue(cycles []search.Cycle) {
	var unfinished []search.Cycle
	for _, c := range cycles {
		if record, isFinished := s.resumed[s.number]; isFinished {
			s.addShard(unfinished)
			unfinished = nil
			s.generator.Learn(c, record)
			delete(s.resumed, s.number)
		} else {
			unfinished = append(unfinished, c)
		}
		s.number++
	}
	s.addShard(unfinished)
}

// addShard queues the cycles just before the current number.
func (s *searchSource) addShard(cycles []search.Cycle) {
	if len(cycles) == 0 {
		return
	}
	texts := each.Map(cycles, func(c search.Cycle) string { return c.Schedule })
	shard := s.plan.shard(s.shards, 0, s.number-len(cycles)).withGenerated(texts)
	shard.Until = s.deadline
	for i, c := range cycles {
		s.open[shard.First+i] = c
		if c.IsProfiled {
			shard.Profiled = append(shard.Profiled, shard.First+i)
		}
	}
	s.shards++
	s.queue = append(s.queue, shard)
}

// isMeasuring reports whether the first cycle has yet to end. Later clusters need its profile and its failover time.
func (s *searchSource) isMeasuring() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, isOpen := s.open[s.first]
	return (isOpen || !s.hasBegun()) && s.shards <= search.OpeningClusters
}

// learn implements learningSource.
func (s *searchSource) learn(r *metrics.Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c, isOpen := s.open[r.Cycle]
	if !isOpen {
		return
	}
	delete(s.open, r.Cycle)
	r.Targets = profile.Targets{Tried: s.generator.Learn(c, *r)}
	if !r.Interrupted { // --resume drops such a record
		r.Targets.Seen = s.generator.TakeNewTargets()
	}
}

// add keeps the records of an earlier run: those of a resumed campaign, and the late results of its workers.
func (s *searchSource) add(r metrics.Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.Cycle >= s.number {
		s.resumed[r.Cycle] = search.Essentials(r)
	}
}

func (*searchSource) incompleteness() string { return "" }
