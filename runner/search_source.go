package runner

import (
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/cycle"
	"chaosctl/runner/search"
)

// searchSource gives each shard the generated schedules of one cluster, until the deadline or the planned number of cycles.
type searchSource struct {
	plan      *Plan
	numbers   *numbering
	limit     *timeLimit
	isElastic bool
	isLocal   bool // its shards can get a sequel

	calls          *search.Sweep // nil unless it sweeps a suite
	hasOnlyDrivers bool

	sweep      *search.Sweep
	generator  *search.Generator
	isStored   map[int]bool // the later cycles that an earlier run of the campaign has finished
	open       map[int]openCycle
	hasRecord  bool
	number     int  // of the next generated cycle; 0 before the first
	owesSequel bool // so the next numbers are reserved

	testsDurability bool // one of the cycles so far does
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
	lacksInvariants := workload.Family == history.Applications && len(p.Service.Operations) > 0 && len(p.Service.Invariants) == 0
	s := &searchSource{
		hasOnlyDrivers: workload.Family == history.Drivers,
		plan:           p, numbers: numbers, limit: limit, isElastic: settings.Elastic, isLocal: isLocal,
		isStored: map[int]bool{}, open: map[int]openCycle{},
		generator: search.New(search.Config{
			Settings: settings, Seed: uint64(p.Seed), For: p.For, Cycles: p.Cycles,
			Nodes: p.Nodes, Quorum: p.Quorum, Roles: p.Service.Roles,
			Writes: p.Writes, Concurrency: p.Concurrency, IsApplication: workload.Family == history.Applications,
			IsRestless: p.Rate > 0 || workload.Family == history.Drivers, ShowsNoLoss: workload.Family == history.Drivers || lacksInvariants,
			Guarantees: p.Guarantees, MaxRecovery: p.MaxRecovery, Known: p.Known,
			Kinds: p.Registry.Faults, Offers: p.Schedules,
		}),
	}
	s.sweep = s.generator.Sweep()
	if settings.Calls != "" && settings.Replayed == nil {
		s.calls = s.generator.SweepOfCalls(settings.Calls == search.AlsoCalls && s.hasOnlyDrivers)
	}
	return s
}

func (s *searchSource) next() *try {
	if s.calls != nil {
		if t := s.nextOf(s.calls); t != nil || s.hasOnlyCalls() {
			return t
		}
	}
	if t := s.nextOf(s.sweep); t != nil {
		return t
	}
	// Other clusters would fill the host before the first profile has added its targets.
	isMeasuring := s.isElastic && len(s.open) > 0 && !s.hasRecord && !s.generator.HasUrgent()
	if s.limit.isOver() || isMeasuring || s.owesSequel {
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
	cycles := s.generator.Next(time.Until(s.limit.deadline), s.besideSweep(free))
	if len(cycles) == 0 {
		return nil
	}
	shard := s.shardOf(each.Map(cycles, func(c search.Cycle) string { return c.Schedule }))
	shard.generatedCycles = s.begin(shard.First, cycles)
	mayContinue := s.isLocal && free > 1 && s.plan.Reuse > 1
	if cycles[0].Observes == profile.Operations && mayContinue {
		s.awaitSequel(&shard, cycles[0])
	}
	if s.takesBack() {
		shard.search = s
	}
	return &try{Shard: shard}
}

// hasOnlyCalls reports whether the service has no load for other cycles, or those would test nothing. Drivers may need new data, so
// they wait for the first cycle of calls.
func (s *searchSource) hasOnlyCalls() bool {
	last := s.calls.Suite()
	if last == nil {
		return s.plan.Search.Calls == search.OnlyCalls || s.hasOnlyDrivers
	}
	isMistake := s.plan.Service.HasTestCommand && last.Problem != ""
	return s.plan.Search.Calls == search.OnlyCalls || isMistake || s.hasOnlyDrivers && last.NeedsNewData
}

// nextOf returns a cycle that chooses its own rounds, or nil. The free numbers after its own are for the tries that fail in it.
func (s *searchSource) nextOf(sweep *search.Sweep) *try {
	if s.findFreeNumbers() == 0 || s.limit.isOver() || s.owesSequel {
		return nil
	}
	hasOwnCluster := s.plan.Parallel > 1 || !s.isLocal
	if sweep == s.calls && s.hasOnlyCalls() {
		hasOwnCluster = s.plan.Search.Calls == search.OnlyCalls || s.calls.Suite() != nil
	}
	c, order, ok := sweep.Next(s.number, time.Until(s.limit.deadline), hasOwnCluster)
	if !ok {
		return nil
	}
	shard := s.shardOf([]string{c.Schedule})
	shard.Limits = map[int]time.Duration{shard.First: c.Limit}
	shard.Recording = sweep.Recording()
	shard.Sweep = &cycle.Sweep{Order: order}
	for s.takesBack() && len(shard.Sweep.Numbers) < search.MaxCycles-1 && s.findFreeNumbers() > 0 {
		shard.Sweep.Numbers = append(shard.Sweep.Numbers, s.number)
		s.number++
	}
	return &try{Shard: shard}
}

// besideSweep limits the cycles of a cluster while a sweep runs. They cannot be recalled once the sweep should have the processors.
func (s *searchSource) besideSweep(cycles int) int {
	if s.isElastic && s.sweep.IsSweeping() {
		return min(cycles, s.sweep.OtherCycles())
	}
	return cycles
}

// takesBack reports whether the numbers of cycles may stay unused.
func (s *searchSource) takesBack() bool { return s.isLocal && s.plan.Cycles == MaxCycles }

// takeBack lets the generator choose again after a failure. The rest of a failed chain then comes before the cycles that were queued
// behind it.
func (s *searchSource) takeBack(first, last int) {
	for number := first; number <= last; number++ {
		s.open[number].Cancel()
		delete(s.open, number)
	}
}

func (s *searchSource) isSweeping() bool {
	isSweeping := s.sweep.IsSweeping() || s.calls != nil && s.calls.IsSweeping()
	return isSweeping && !s.limit.isOver() && s.number < s.plan.First+s.plan.Cycles
}

// begin gives some cycles their numbers, and awaits their records.
func (s *searchSource) begin(first int, cycles []search.Cycle) generatedCycles {
	numbered := generatedCycles{Generated: map[int]string{}}
	numbered.Limits = map[int]time.Duration{}
	numbered.Reserves = map[int]time.Duration{}
	for i, c := range cycles {
		number := first + i
		numbered.Generated[number] = c.Schedule
		s.open[number] = openCycle{c, s.plan.parseGenerated(c.Schedule).String()}
		if c.Limit > 0 {
			numbered.Limits[number] = c.Limit
		}
		if s.testsDurability && s.limit.reserved > 0 { // without that test, the control would be of no use
			numbered.Reserves[number] = s.limit.reserved
		}
		s.testsDurability = s.testsDurability || s.generator.TestsDurability(c)
		switch c.Observes {
		case profile.StepsAndLinks:
			numbered.Profiled = append(numbered.Profiled, number)
		case profile.Functions:
			numbered.Covered = append(numbered.Covered, number)
		case profile.Operations:
			numbered.Surveyed = append(numbered.Surveyed, number)
		}
	}
	return numbered
}

// awaitSequel lets the cluster of a survey go on with the cycles that follow from it.
func (s *searchSource) awaitSequel(shard *Shard, survey search.Cycle) {
	shard.Last++
	shard.Generated[shard.Last] = survey.Schedule
	s.number++
	shard.AwaitsSequel = true
	shard.Foreseen = s.generator.Foresee()
	for _, text := range shard.Foreseen {
		shard.Janitors = append(shard.Janitors, s.plan.parseGenerated(text).Janitors()...)
	}
	shard.Janitors = shard.neededJanitors(shard.First)
	second := shard.Last
	s.owesSequel = true
	shard.sequel = newSequel(func() generatedCycles {
		s.owesSequel = false
		s.number = second
		cycles := s.generator.Continue(survey, time.Until(s.limit.deadline), min(s.findFreeNumbers(), s.besideSweep(s.plan.Reuse)-1))
		s.number = second + max(1, len(cycles))
		return s.begin(second, cycles)
	})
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
	if s.calls != nil && s.calls.Learn(*r) || s.sweep.Learn(*r) || r.Suite != nil {
		return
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
	if !r.IsSpoiled() { // --resume drops such a record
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
