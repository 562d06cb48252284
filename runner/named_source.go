package runner

import (
	"fmt"
	"math/rand/v2"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
)

// maxShardCycles bounds the cycles per sandbox. Rules of healed partitions stay in a sandbox until
// it ends, and each slows down the next a little.
const maxShardCycles = 50

// fixedSource runs a number of cycles of each schedule. It cuts each shard when that is needed.
type fixedSource struct {
	plan     *Plan
	specs    []string                // of the schedules
	size     func(remaining int) int // returns the cycles of the next shard
	finished map[cycleID]bool
	position int // of the next cycle, among those of all schedules
}

// newFixedSource returns a source whose shards keep Plan.Parallel clusters busy.
func newFixedSource(p *Plan) *fixedSource {
	reuse := max(p.Reuse, 1) // a cluster ends with its shard
	size := min((p.Cycles+p.Parallel-1)/p.Parallel, max(maxShardCycles/reuse, 1)*reuse)
	return &fixedSource{plan: p, specs: p.faultSpecs(), size: func(int) int { return size }, finished: map[cycleID]bool{}}
}

func (s *fixedSource) next() *try {
	p := s.plan
	for s.position < p.planned() && s.isFinished() {
		s.position++
	}
	if s.position == p.planned() {
		return nil
	}
	size := s.size(p.planned() - s.position)
	shard := p.shard(s.position/p.Cycles, p.First+s.position%p.Cycles)
	for s.position++; shard.Last-shard.First+1 < size && s.position%p.Cycles != 0 && !s.isFinished(); s.position++ {
		shard.Last++
	}
	return &try{Shard: shard}
}

// isFinished reports whether the cycle at the position has a record.
func (s *fixedSource) isFinished() bool {
	p := s.plan
	return s.finished[cycleID{s.specs[s.position/p.Cycles], p.First + s.position%p.Cycles}]
}

func (s *fixedSource) add(r *metrics.Record) { s.finished[idOf(*r)] = true }

func (*fixedSource) report(*metrics.CampaignInfo) {}

// adaptiveSource runs the cycles of one cluster at a time, until the deadline or the planned number of cycles. After every schedule has run once, it prefers
// those that often show new outcomes in little time.
type adaptiveSource struct {
	plan    *Plan
	numbers *numbering
	limit   *timeLimit
	random  *rand.Rand

	schedules []scheduleStats
	seen      map[string]bool  // the outcomes of all cycles
	started   int              // cycles
	isStored  map[cycleID]bool // the later cycles that an earlier run of the campaign has finished
}

// scheduleStats are the results of one schedule.
type scheduleStats struct {
	started  int // the numbers that it has used or skipped
	finished int
	novel    int           // cycles with an outcome that no earlier one had
	covered  bool          // a cycle was not inconclusive
	duration time.Duration // of all finished cycles
}

func (s scheduleStats) hasBegun() bool { return s.started > 0 || s.finished > 0 }

func newAdaptiveSource(p *Plan, numbers *numbering, limit *timeLimit) *adaptiveSource {
	seed := uint64(p.Seed)
	return &adaptiveSource{
		plan: p, numbers: numbers, limit: limit, random: rand.New(rand.NewPCG(seed, seed)),
		schedules: make([]scheduleStats, len(p.Schedules)), seen: map[string]bool{}, isStored: map[cycleID]bool{},
	}
}

func (s *adaptiveSource) next() *try {
	p := s.plan
	if s.started >= p.Cycles || s.limit.isOver() {
		return nil
	}
	i := s.choose()
	stats := &s.schedules[i]
	spec := p.Schedules[i].String()
	first := max(p.First+stats.started, s.numbers.takeRest())
	for s.isStored[cycleID{spec, first}] {
		first++
	}
	shard := p.shard(i, first)
	s.started++
	if p.Reuse > 1 && (stats.hasBegun() || len(s.schedules) == 1) { // else some schedules might never run
		for shard.Last-first+1 < p.Reuse && s.started < p.Cycles && !s.isStored[cycleID{spec, shard.Last + 1}] {
			shard.Last++
			s.started++
		}
		shard.Until = s.limit.deadline
	}
	stats.started = shard.Last - p.First + 1
	return &try{Shard: shard}
}

// choose returns the index of a schedule. It prefers schedules without a covered cycle, but does not let them block the others.
func (s *adaptiveSource) choose() int {
	total := 0.0
	weights := make([]float64, len(s.schedules))
	for i, stats := range s.schedules {
		if !stats.hasBegun() {
			return i
		}
		if stats.finished > 0 {
			mean := (stats.duration / time.Duration(stats.finished)).Seconds()
			weights[i] = float64(stats.novel+1) / float64(stats.finished+1) / max(mean, 0.1)
		}
		if !stats.covered {
			weights[i] *= 4
		}
		total += weights[i]
	}
	at := s.random.Float64() * total
	for i, w := range weights {
		if at -= w; at < 0 {
			return i
		}
	}
	return s.random.IntN(len(s.schedules)) // no cycle has finished yet
}

func (s *adaptiveSource) add(r *metrics.Record) {
	for i, f := range s.plan.Schedules {
		if r.Generated || f.String() != r.FaultSpec {
			continue
		}
		stats := &s.schedules[i]
		if r.Cycle >= s.plan.First+stats.started { // of a resumed campaign
			s.isStored[idOf(*r)] = true
			s.started++
		}
		stats.finished++
		stats.duration += time.Duration(r.DurationMS * float64(time.Millisecond))
		stats.covered = stats.covered || r.Verdict != metrics.Inconclusive
		isNovel := false
		for _, outcome := range r.Outcomes() {
			isNovel = isNovel || !s.seen[outcome]
			s.seen[outcome] = true
		}
		if isNovel {
			stats.novel++
		}
	}
}

func (s *adaptiveSource) report(facts *metrics.CampaignInfo) {
	missing := each.Count(s.schedules, func(stats scheduleStats) bool { return stats.finished == 0 })
	if missing > 0 && facts.Stopped == "" {
		facts.Stopped = fmt.Sprintf("%d of %d schedules did not run: give the campaign more time or cycles", missing, len(s.schedules))
	}
}
