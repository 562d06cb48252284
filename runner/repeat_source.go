package runner

import (
	"math"
	"time"

	"chaosctl/metrics"
	"chaosctl/runner/repeat"
)

// taskSource has the tries that look for one failure. Those that have begun run to their end even if the answer is known, because a
// part of a history can give a failure another signature.
type taskSource struct {
	plan    *Plan
	purpose metrics.Purpose
	tally   *repeat.Tally
	numbers *numbering
	limit   *timeLimit
	varied  time.Duration // that variations have taken
}

// ownLimit leaves the whole time to the schedule of the task. Its variations come on top, as they do for the number of tries.
func (s *taskSource) ownLimit() timeLimit {
	if s.limit.deadline.IsZero() || s.tally.LacksOnlyVariations() {
		return timeLimit{}
	}
	return timeLimit{deadline: s.limit.deadline.Add(s.varied)}
}

// next returns a try on a new cluster.
func (s *taskSource) next() *try {
	limit := s.ownLimit()
	if limit.isOver() || !s.numbers.hasRoom(s.tally.CyclesPerTry()) {
		return nil
	}
	texts := s.tally.Next()
	if texts == nil {
		return nil
	}
	shard := s.plan.shard(0, s.numbers.take(len(texts))).withGenerated(s.purpose, texts)
	shard.Until = limit.deadline
	shard.Disk = s.tally.Disk()
	shard.Campaign.Reuse = len(texts)
	shard.Campaign.Attempt = 0
	return &try{Shard: shard}
}

// replaySource runs Campaign.Repeat: first its opening alone, as a replay of a cycle that passed does, and then its tries.
type replaySource struct {
	taskSource
	openingEnd int  // the last cycle of the opening
	isOpening  bool // that cycle has no record yet
}

func newReplaySource(p *Plan, limit *timeLimit) *replaySource {
	return &replaySource{
		taskSource: taskSource{
			plan: p, purpose: metrics.ForReplay, tally: repeat.NewTally(*p.Repeat), numbers: newNumbering(p.First, math.MaxInt), limit: limit,
		},
		openingEnd: p.First + p.Repeat.Opening - 1,
		isOpening:  p.Repeat.Opening > 0,
	}
}

func (s *replaySource) next() *try {
	switch {
	case s.numbers.next <= s.openingEnd:
		return &try{Shard: s.opening()}
	case s.isOpening:
		return nil
	}
	return s.taskSource.next()
}

func (s *replaySource) opening() Shard {
	shard := s.plan.shard(0, s.numbers.next)
	if s.plan.Search != nil {
		shard = shard.withGenerated("", s.plan.Search.Replayed[shard.First-s.plan.First:])
	}
	shard.Disk = s.tally.Disk()
	shard.Last = s.openingEnd
	shard.Until = s.limit.deadline
	s.numbers.skip(s.openingEnd)
	return shard
}

func (s *replaySource) add(r *metrics.Record) {
	s.numbers.skip(r.Cycle)
	if s.tally.IsVariation(*r) {
		s.varied += lengthOf(*r) * time.Duration(s.tally.CyclesPerTry()) / time.Duration(max(1, s.plan.Parallel))
	}
	if r.Cycle > s.openingEnd {
		s.tally.Add(*r)
		return
	}
	s.isOpening = r.Cycle < s.openingEnd
	s.tally.AddOpening(*r, !s.isOpening)
}

func (s *replaySource) report(facts *metrics.CampaignInfo) {
	if !s.plan.Repeat.IsMeasurement {
		facts.Replay = new(s.tally.Result(facts.Stopped != ""))
	}
}

// regressionShare divides the time and the cycles of a campaign. Beyond that part, a regression test gets only the tries that it owes.
const regressionShare = 3

// regressionTest is the source of one element of Campaign.Regressions.
type regressionTest struct {
	taskSource
	task repeat.Task
}

func (s *regressionTest) next() *try {
	if s.tally.Tries() > 0 && !s.tally.OwesTry() && !s.isWithinShare() {
		return nil
	}
	return s.taskSource.next()
}

func (s *regressionTest) isWithinShare() bool {
	p := s.plan
	cycles := s.numbers.next - s.numbers.first
	if p.For == 0 {
		return cycles < p.planned()/regressionShare
	}
	spent := p.For - time.Until(s.limit.deadline)
	return spent < p.For/regressionShare && cycles < p.Cycles/regressionShare
}

func (s *regressionTest) add(r *metrics.Record) {
	if s.has(r) {
		s.tally.Add(*r)
	}
}

// has goes by the schedule, because a cycle is evidence for all tests that share it, and a record need not have a purpose.
func (s *regressionTest) has(r *metrics.Record) bool { return r.Generated && s.tally.Has(*r) }

func (s *regressionTest) report(facts *metrics.CampaignInfo) {
	result := s.tally.Result(facts.Stopped != "")
	result.Inconclusive = result.Outcome == metrics.NotRun || result.Outcome == metrics.Unproven && result.Passed == 0
	if s.task.Skipped != nil { // the user may have asked for that
		result.Inconclusive = s.task.Skipped.Inconclusive
	}
	facts.Regressions = append(facts.Regressions, result)
}

// regressionSource runs the tries of Campaign.Regressions in turn.
type regressionSource struct {
	alternate
	tests   []*regressionTest
	numbers *numbering
}

func newRegressionSource(p *Plan, numbers *numbering, limit *timeLimit) *regressionSource {
	s := &regressionSource{numbers: numbers}
	for _, task := range p.Regressions {
		tries := taskSource{plan: p, purpose: metrics.ForRegression, tally: repeat.NewTally(task), numbers: numbers, limit: limit}
		test := &regressionTest{taskSource: tries, task: task}
		s.tests = append(s.tests, test)
		s.order = append(s.order, test)
	}
	return s
}

// add also restores the numbering of a resumed campaign.
func (s *regressionSource) add(r *metrics.Record) {
	s.alternate.add(r)
	if r.Cycle >= s.numbers.end {
		return
	}
	for _, test := range s.tests {
		if test.has(r) {
			s.numbers.skip(r.Cycle)
			return
		}
	}
	s.numbers.endBefore(r.Cycle)
}
