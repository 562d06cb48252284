package runner

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/runner/repeat"
)

// regressionShare divides the time and the cycles of a campaign. Beyond that part, a regression test gets only the tries that it owes.
const regressionShare = 3

// regressionTest is the source of one element of Campaign.Regressions.
type regressionTest struct {
	taskSource
	task repeat.Task
}

func (s *regressionTest) next() *try {
	if s.tally.Tries() > 0 && !s.tally.OwesTry() && !s.isWithinShare(0) {
		return nil
	}
	return s.taskSource.next()
}

// isWithinShare reports whether a further cycle may follow some that have no numbers yet.
func (s *regressionTest) isWithinShare(planned int) bool {
	p := s.plan
	if p.OnlyRegressions {
		return true
	}
	cycles := s.numbers.next - s.numbers.first + planned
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
	if s.plan.OnlyRegressions { // as in a replay, only a proof passes
		result.Inconclusive = result.Outcome != metrics.Fixed && result.Outcome != metrics.Unchanged
	}
	if s.task.Skipped != nil { // the user may have asked for that
		result.Inconclusive = s.task.Skipped.Inconclusive
	}
	facts.Regressions = append(facts.Regressions, result)
}

// regressionSource runs Campaign.Regressions before the rest of a campaign. The tests at requests come first, on one cluster. Then all
// tests that are still open take turns, on a new cluster for each try.
type regressionSource struct {
	alternate
	tests   []*regressionTest
	rest    source
	numbers *numbering
	shared  *try // the newest one on a shared cluster
}

func newRegressionSource(p *Plan, numbers *numbering, limit *timeLimit, rest source) *regressionSource {
	s := &regressionSource{numbers: numbers, rest: rest}
	for _, task := range p.Regressions {
		tries := taskSource{plan: p, purpose: metrics.ForRegression, tally: repeat.NewTally(task), numbers: numbers, limit: limit}
		test := &regressionTest{taskSource: tries, task: task}
		s.tests = append(s.tests, test)
		s.order = append(s.order, test)
	}
	return s
}

// next waits for a shared cluster to end. Its results decide which tries follow, and a search would take their numbers.
func (s *regressionSource) next() *try {
	if s.shared != nil && !s.shared.hasEnded {
		return nil
	}
	if s.shared = s.nextShared(); s.shared != nil {
		return s.shared
	}
	return order{&s.alternate, s.rest}.next()
}

// nextShared returns a try with all cycles that the tests at requests need if they pass, or nil. Each test gets one before any gets two.
func (s *regressionSource) nextShared() *try {
	var first *regressionTest
	var texts []string
	owed := 0 // the cycles up to the last one that is the first of its test
	for round, hasMore := 0, true; hasMore; round++ {
		hasMore = false
		for _, test := range s.tests {
			cycles := slices.DeleteFunc(test.tally.SharedTry(round), func(text string) bool {
				return slices.Contains(texts, text) && len(test.plan.parseGenerated(text).Faults()) == 0 // its data is there
			})
			isOwed := round == 0 && test.tally.Tries() == 0
			hasRoom := len(texts)+len(cycles) <= MaxReuse && s.numbers.hasRoom(len(texts)+len(cycles))
			if len(cycles) == 0 || !hasRoom || !isOwed && !test.isWithinShare(len(texts)) {
				continue
			}
			hasMore = true
			first = cmp.Or(first, test)
			texts = append(texts, cycles...)
			if isOwed {
				owed = len(texts)
			}
		}
	}
	if first == nil || first.limit.isOver() {
		return nil
	}
	t := first.tryOf(texts, *first.limit)
	t.IsShared = true
	if p := first.plan; !p.OnlyRegressions {
		t.Reserves = map[int]time.Duration{}
		for number := t.First + owed; number <= t.Last; number++ {
			t.Reserves[number] = p.For - p.For/regressionShare
		}
	}
	return t
}

func (s *regressionSource) add(r *metrics.Record) {
	s.alternate.add(r)
	s.restoreNumbering(r)
	s.rest.add(r)
}

func (s *regressionSource) report(facts *metrics.CampaignInfo) {
	s.alternate.report(facts)
	s.rest.report(facts)
}

func (s *regressionSource) isSweeping() bool { return order{s.rest}.isSweeping() }

// restoreNumbering serves a resumed campaign.
func (s *regressionSource) restoreNumbering(r *metrics.Record) {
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
