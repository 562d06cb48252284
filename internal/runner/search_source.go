package runner

import (
	"time"

	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/runner/search"
	"chaosctl/internal/sys/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// searchSource gives each shard the generated schedules of one cluster, until the deadline or the planned number of cycles.
type searchSource struct {
	plan      *Plan
	numbers   *numbering
	limit     *timeLimit
	isElastic bool

	generator *search.Generator
	isStored  map[int]bool // the later cycles that an earlier run of the campaign has finished
	open      map[int]openCycle
	hasRecord bool
	number    int // of the next generated cycle; 0 before the first
}

// openCycle has no record yet.
type openCycle struct {
	search.Cycle
	spec string // as in its record
}

func newSearchSource(p *Plan, numbers *numbering, limit *timeLimit, isLocal bool) *searchSource {
	settings := *p.Search
	settings.Elastic = settings.Elastic && isLocal
	workload, _ := p.Registry.workload(p.Workload) // the planning has found it
	return &searchSource{
		plan: p, numbers: numbers, limit: limit, isElastic: settings.Elastic, isStored: map[int]bool{}, open: map[int]openCycle{},
		generator: search.New(search.Config{
			Settings: settings, Seed: uint64(p.Seed), For: p.For,
			Nodes: p.Nodes, Quorum: p.Quorum, Roles: p.Service.Roles,
			Writes: p.Writes, IsApplication: workload.Family == history.Applications,
			Guarantees: p.Guarantees, MaxRecovery: p.MaxRecovery, Known: p.Known,
			Kinds: p.Registry.Faults, Offers: p.Schedules,
		}),
	}
}

func (s *searchSource) next() *try {
	// Other clusters would fill the host before the first profile has added its targets.
	isMeasuring := s.isElastic && len(s.open) > 0 && !s.hasRecord && !s.generator.HasUrgent()
	if s.limit.isOver() || isMeasuring {
		return nil
	}
	free := s.findFreeNumbers()
	if free == 0 {
		return nil
	}
	if replayed := s.plan.Search.Replayed; len(replayed) > 0 {
		rest := replayed[(s.number-s.plan.First)%len(replayed):]
		return &try{Shard: s.shardOf(rest[:min(free, len(rest))])}
	}
	cycles := s.generator.Next(time.Until(s.limit.deadline), free)
	if len(cycles) == 0 {
		return nil
	}
	shard := s.shardOf(each.Map(cycles, func(c search.Cycle) string { return c.Schedule }))
	for i, c := range cycles {
		number := shard.First + i
		s.open[number] = openCycle{c, shard.scheduleOf(number).String()}
		switch c.Observes {
		case profile.StepsAndLinks:
			shard.Profiled = append(shard.Profiled, number)
		case profile.Functions:
			shard.Covered = append(shard.Covered, number)
		}
	}
	return &try{Shard: shard}
}

// findFreeNumbers moves on to the next cycle without a record, and returns how many of them a cluster can get from there.
func (s *searchSource) findFreeNumbers() (count int) {
	s.number = max(s.number, s.numbers.takeRest())
	for s.isStored[s.number] {
		s.number++
	}
	most := min(s.plan.First+s.plan.Cycles-s.number, max(search.MaxCycles, len(s.plan.Search.Replayed)))
	for count < most && !s.isStored[s.number+count] {
		count++
	}
	return count
}

func (s *searchSource) shardOf(schedules []string) Shard {
	shard := s.plan.shard(0, s.number).withGenerated("", schedules)
	shard.Until = s.limit.deadline
	s.number += len(schedules)
	return shard
}

// add gives a new record its targets. It also gets the records of an earlier run: those of a resumed campaign, and the late results of
// its workers.
func (s *searchSource) add(r *metrics.Record) {
	if r.Cycle >= s.number {
		s.isStored[r.Cycle] = true
	}
	c, isOpen := s.open[r.Cycle]
	delete(s.open, r.Cycle)
	s.hasRecord = s.hasRecord || isOpen
	if !isOpen || c.spec != r.FaultSpec {
		s.generator.Recall(*r)
		if isOpen {
			c.Cancel()
		}
		return
	}
	r.Targets = profile.Targets{Tried: s.generator.Learn(c.Cycle, *r)}
	if !r.Interrupted { // --resume drops such a record
		r.Targets.Seen = s.generator.TakeNewTargets()
	}
}

func (s *searchSource) report(facts *metrics.CampaignInfo) {
	if s.plan.Search.Replayed == nil {
		facts.Offered = s.plan.Faults
		facts.Without = s.plan.Search.Without
		facts.Trusted = s.plan.Search.Trusted
		facts.Waived = s.plan.Search.Waived
	}
}
