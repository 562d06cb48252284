package runner

import (
	"sync"
	"time"

	"chaosctl/internal/runner/repeat"
	"chaosctl/internal/runner/search"
	"chaosctl/metrics"
)

// tryShard returns a shard that runs some schedules on one new cluster. They count as generated, so that a fault without effect is
// recorded, and neither repeats its cycle nor ends the campaign.
func tryShard(p *Plan, index, first int, texts []string, deadline time.Time) Shard {
	s := p.shard(index, 0, first).withGenerated(texts)
	s.Until = deadline
	s.IsTry = true
	s.Campaign.Search = &search.Settings{}
	s.Campaign.Reuse = len(texts)
	s.Campaign.Attempt = 0
	return s
}

// repeatSource runs the tries of Campaign.Repeat. Those that have begun run to their end even if the answer is known, because a part
// of a history can give a failure another signature.
type repeatSource struct {
	plan     *Plan
	deadline time.Time

	mu         sync.Mutex // guards the fields below
	tally      *repeat.Tally
	number     int  // of the next cycle
	isOpening  bool // the opening has not ended
	openingEnd int  // its last cycle
}

func newRepeatSource(p *Plan) *repeatSource {
	return &repeatSource{
		plan: p, tally: repeat.NewTally(*p.Repeat), number: p.First,
		isOpening: p.Repeat.Opening > 0, openingEnd: p.First + p.Repeat.Opening - 1,
	}
}

// next lets the opening run alone, as a replay of a cycle that passed does.
func (s *repeatSource) next() (Shard, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.number <= s.openingEnd {
		return s.opening(), true
	}
	if s.isOpening || !time.Now().Before(s.deadline) {
		return Shard{}, false
	}
	texts := s.tally.Next()
	if texts == nil {
		return Shard{}, false
	}
	shard := tryShard(s.plan, s.number, s.number, texts, s.deadline)
	s.number = shard.Last + 1
	return shard, true
}

func (s *repeatSource) opening() Shard {
	shard := s.plan.shard(0, 0, s.number)
	if s.plan.Search != nil {
		shard = shard.withGenerated(s.plan.Search.Replayed[s.number-s.plan.First:])
	}
	shard.Last = s.openingEnd
	shard.Until = s.deadline
	s.number = s.openingEnd + 1
	return shard
}

func (s *repeatSource) add(r metrics.Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.number = max(s.number, r.Cycle+1) // of a resumed campaign
	if r.Cycle > s.openingEnd {
		s.tally.Add(r)
		return
	}
	s.isOpening = r.Cycle < s.openingEnd
	s.tally.AddOpening(r, !s.isOpening)
}

func (s *repeatSource) describe(facts *metrics.CampaignInfo) {
	if !s.plan.Repeat.IsMeasurement {
		facts.Replay = new(s.tally.Result(facts.Stopped != ""))
	}
}

func (*repeatSource) incompleteness() string { return "" }
