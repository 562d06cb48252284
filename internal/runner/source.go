package runner

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"chaosctl/metrics"
)

// source decides which cycles run next. It is safe for concurrent use.
type source interface {
	// next returns the next shard, or false if there is none.
	next() (Shard, bool)
	// add takes the record of a finished cycle into account.
	add(r metrics.Record)
	// incompleteness returns a message if schedules never ran, or "".
	incompleteness() string
}

// measuringSource is a source that needs few clusters while it measures the service.
type measuringSource interface{ isMeasuring() bool }

// learningSource is a source that adds its targets to each new record, before that is stored.
type learningSource interface{ learn(*metrics.Record) }

// repeatingSource is a source that looks for earlier failures, and adds what it has found to the summary.
type repeatingSource interface{ describe(*metrics.CampaignInfo) }

// newTimedSource returns the source of a campaign with a time limit, and its deadline. The caller sets that before the first shard.
func newTimedSource(p *Plan) (source, *time.Time) {
	switch {
	case p.Repeat != nil:
		s := newRepeatSource(p)
		return s, &s.deadline
	case p.Search == nil:
		s := newAdaptiveSource(p, time.Time{})
		return s, &s.deadline
	}
	s := newSearchSource(p)
	if len(p.Regressions) > 0 {
		return newRegressionSource(p, s), &s.deadline
	}
	return s, &s.deadline
}

// fixedSource runs a given list of shards.
type fixedSource struct {
	mu     sync.Mutex
	shards []Shard
}

func (s *fixedSource) next() (Shard, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.shards) == 0 {
		return Shard{}, false
	}
	next := s.shards[0]
	s.shards = s.shards[1:]
	return next, true
}

func (*fixedSource) add(metrics.Record)     {}
func (*fixedSource) incompleteness() string { return "" }

// adaptiveSource runs the cycles of one cluster at a time, until the deadline or the planned number of cycles. After every schedule has run once, it prefers
// those that often show new outcomes in little time.
type adaptiveSource struct {
	plan     *Plan
	deadline time.Time
	random   *rand.Rand

	mu        sync.Mutex // guards the fields below
	schedules []scheduleStats
	seen      map[string]bool // the outcomes of all cycles
	started   int             // cycles
}

// scheduleStats are the results of one schedule.
type scheduleStats struct {
	started  int // cycles
	finished int
	novel    int           // cycles with an outcome that no earlier one had
	covered  bool          // a cycle was not inconclusive
	duration time.Duration // of all finished cycles
}

func newAdaptiveSource(p *Plan, deadline time.Time) *adaptiveSource {
	seed := uint64(p.Seed)
	return &adaptiveSource{
		plan: p, deadline: deadline, random: rand.New(rand.NewPCG(seed, seed)),
		schedules: make([]scheduleStats, len(p.Schedules)), seen: map[string]bool{},
	}
}

func (s *adaptiveSource) next() (Shard, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.started >= s.plan.Cycles || !time.Now().Before(s.deadline) {
		return Shard{}, false
	}
	i := s.choose()
	stats := &s.schedules[i]
	shard, cycles := s.plan.shard(s.started, i, s.plan.First+stats.started), 1
	if s.plan.Reuse > 1 && (stats.started > 0 || len(s.schedules) == 1) { // else some schedules might never run
		cycles = min(s.plan.Reuse, s.plan.Cycles-s.started)
		shard.Last, shard.Until = shard.First+cycles-1, s.deadline
	}
	stats.started += cycles
	s.started += cycles
	return shard, true
}

// choose returns the index of a schedule. It prefers schedules without a covered cycle, but does not let them block the others.
func (s *adaptiveSource) choose() int {
	total := 0.0
	weights := make([]float64, len(s.schedules))
	for i, stats := range s.schedules {
		if stats.started == 0 {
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

func (s *adaptiveSource) add(r metrics.Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, f := range s.plan.Schedules {
		if f.String() != r.FaultSpec {
			continue
		}
		stats := &s.schedules[i]
		if last := r.Cycle - s.plan.First + 1; last > stats.started { // of a resumed campaign
			s.started += last - stats.started
			stats.started = last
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

func (s *adaptiveSource) incompleteness() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	missing := 0
	for _, stats := range s.schedules {
		if stats.finished == 0 {
			missing++
		}
	}
	if missing == 0 {
		return ""
	}
	return fmt.Sprintf("%d of %d schedules did not run: give the campaign more time or cycles", missing, len(s.schedules))
}
