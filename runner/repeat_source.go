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
	return s.tryOf(texts, limit)
}

// tryOf returns a try that runs some schedules on one cluster.
func (s *taskSource) tryOf(texts []string, limit timeLimit) *try {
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
