package runner

import (
	"slices"
	"time"

	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/runner/search"
	"chaosctl/internal/sys/each"
	"chaosctl/metrics"
)

// searchSource gives each shard the generated schedules of one cluster, until the deadline or the planned number of cycles.
type searchSource struct {
	plan      *Plan
	numbers   *numbering
	limit     *timeLimit
	isElastic bool

	generator *search.Generator
	resumed   map[int]metrics.Record // by cycle, until the generator has reached that number again
	open      map[int]search.Cycle   // that have no record yet
	queue     fifo
	opening   []Shard // the first ones, up to one more than search.OpeningClusters
	number    int     // of the next generated cycle; 0 before the first
}

func newSearchSource(p *Plan, numbers *numbering, limit *timeLimit, isLocal bool) *searchSource {
	s := &searchSource{
		plan: p, numbers: numbers, limit: limit, isElastic: isLocal && p.Search.Elastic,
		resumed: map[int]metrics.Record{}, open: map[int]search.Cycle{},
	}
	s.generator = search.New(search.Config{
		Settings: *p.Search, Seed: uint64(p.Seed), For: p.For,
		Nodes: p.Nodes, Quorum: p.Quorum, Roles: p.Service.Roles,
		Guarantees: p.Guarantees, MaxRecovery: p.MaxRecovery, Known: p.Known,
		Kinds: p.Registry.Faults, Offers: p.Schedules,
	})
	return s
}

func (s *searchSource) next() *try {
	if s.limit.isOver() || s.isElastic && s.isMeasuring() {
		return nil
	}
	s.number = max(s.number, s.numbers.takeRest())
	for {
		if t := s.queue.next(); t != nil {
			return t
		}
		cycles := s.nextCluster()
		if len(cycles) == 0 {
			return nil
		}
		s.enqueue(cycles)
	}
}

func (s *searchSource) nextCluster() []search.Cycle {
	left := s.plan.First + s.plan.Cycles - s.number
	if left <= 0 {
		return nil
	}
	cycles := each.Map(s.plan.Search.Replayed, func(text string) search.Cycle { return search.Cycle{Schedule: text} })
	if len(cycles) == 0 {
		cycles = s.generator.Next(time.Until(s.limit.deadline))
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
	shard := s.plan.shard(0, s.number-len(cycles)).withGenerated("", texts)
	shard.Until = s.limit.deadline
	for i, c := range cycles {
		s.open[shard.First+i] = c
		if c.IsProfiled {
			shard.Profiled = append(shard.Profiled, shard.First+i)
		}
	}
	if len(s.opening) <= search.OpeningClusters {
		s.opening = append(s.opening, shard)
	}
	s.queue.submit(shard)
}

// isMeasuring reports whether the opening clusters all run, and the first cycle has yet to end. Later clusters need its profile and
// its failover time.
func (s *searchSource) isMeasuring() bool {
	hasEnded := func(shard Shard) bool { return !s.isOpen(shard.Last) }
	return len(s.opening) == search.OpeningClusters && s.isOpen(s.numbers.takeRest()) && !slices.ContainsFunc(s.opening, hasEnded)
}

func (s *searchSource) isOpen(cycle int) bool {
	_, isOpen := s.open[cycle]
	return isOpen
}

// add gives a new record its targets. It keeps the records of an earlier run: those of a resumed campaign, and the late results of
// its workers.
func (s *searchSource) add(r *metrics.Record) {
	if r.Cycle >= s.number {
		s.resumed[r.Cycle] = search.Essentials(*r)
	}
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

func (s *searchSource) report(facts *metrics.CampaignInfo) {
	if s.plan.Search.Replayed == nil {
		facts.Offered = s.plan.Faults
		facts.Without = s.plan.Search.Without
		facts.Waived = s.plan.Search.Waived
	}
}
