package runner

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"chaosctl/internal/runner/repeat"
	"chaosctl/metrics"
)

// regressionShare divides the time and the cycles of a search. Beyond that part, a regression test gets only its first try.
const regressionShare = 3

// regressionSource runs the tries of Campaign.Regressions in turn, and then the search.
type regressionSource struct {
	plan   *Plan
	search *searchSource

	mu          sync.Mutex // guards the fields below
	tallies     []*repeat.Tally
	number      int  // of the next cycle, or of the first one of the search
	isSearching bool // no further try begins
	isRunning   bool // the records of a resumed campaign have all been added
}

func newRegressionSource(p *Plan, search *searchSource) *regressionSource {
	s := &regressionSource{plan: p, search: search, number: p.First}
	for _, task := range p.Regressions {
		s.tallies = append(s.tallies, repeat.NewTally(task))
	}
	return s
}

func (s *regressionSource) next() (Shard, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isRunning = true
	if texts := s.nextTry(); texts != nil {
		shard := tryShard(s.plan, MaxCycles+s.number, s.number, texts, s.search.deadline) // the search counts its shards from 0
		s.number = shard.Last + 1
		return shard, true
	}
	s.isSearching = true
	s.search.beginAt(s.number)
	return s.search.next()
}

func (s *regressionSource) nextTry() []string {
	p := s.plan
	timeLeft := time.Until(s.search.deadline)
	if s.isSearching || timeLeft <= 0 {
		return nil
	}
	cycles := s.number - p.First
	isWithinShare := p.For-timeLeft < p.For/regressionShare && cycles < p.Cycles/regressionShare
	for _, t := range slices.SortedStableFunc(slices.Values(s.tallies), func(a, b *repeat.Tally) int { return a.Tries() - b.Tries() }) {
		if t.Tries() > 0 && !isWithinShare {
			break
		}
		if texts := t.Next(); texts != nil && cycles+len(texts) <= p.Cycles {
			return texts
		}
	}
	return nil
}

func (s *regressionSource) add(r metrics.Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	isTry := false
	for _, t := range s.tallies {
		if t.Has(r) {
			isTry = true
			t.Add(r)
		}
	}
	s.search.add(r)
	switch {
	case s.isRunning:
	case isTry:
		s.number = max(s.number, r.Cycle+1)
	default:
		s.isSearching = true
	}
}

// learn implements learningSource.
func (s *regressionSource) learn(r *metrics.Record) { s.search.learn(r) }

// isMeasuring implements measuringSource.
func (s *regressionSource) isMeasuring() bool { return s.search.isMeasuring() }

func (s *regressionSource) describe(facts *metrics.CampaignInfo) {
	for _, t := range s.tallies {
		facts.Regressions = append(facts.Regressions, t.Result(facts.Stopped != ""))
	}
}

func (s *regressionSource) incompleteness() string {
	missing := 0
	for i, t := range s.tallies {
		if s.plan.Regressions[i].Skipped == nil && t.Result(false).Outcome == metrics.NotRun {
			missing++
		}
	}
	if missing == 0 {
		return ""
	}
	return fmt.Sprintf("%d of %d regression tests did not run: give the search more time or cycles", missing, len(s.tallies))
}
