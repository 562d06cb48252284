package sweep

import (
	"context"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/runner/suite"
)

const (
	// mostTrialHits bounds the calls that one fault hits in a trial. Any of them may be the one that a test looks at.
	mostTrialHits = 20
	// harmlessDelay is the time by which a try may delay its call, so that no timeout of a test is to blame.
	harmlessDelay = 500 * time.Millisecond
)

// testJudge asks the tests about the faults that the application has hidden, and whose effect no row can show.
//
// Suppose that a pass has had 30 tries, and that a test has failed. Four calls were acknowledged in spite of their fault, and have the
// usual rows. A trial runs only those four. If the test fails again, they are halved until one is left. A test that fails with that one,
// passes without it, and fails with it again is a problem.
type testJudge struct {
	Trials []*trial
	// Broken has the tests that have failed in each pass without faults, and Flaky those that have failed in some.
	Broken, Flaky []string
	Description   string // It is that of Broken.
	// HasRepeated is set once such a pass has run on the data of earlier ones, and NeedsNewData if a test has failed in that.
	HasRepeated, NeedsNewData bool
}

type trial struct {
	Plans []string
	// IsNeeded lets a PASS wait for the trial. A test has failed that no other try explains, or a read has failed unnoticed.
	IsNeeded bool
	// Failed has the tests that have failed in each of its passes.
	Failed                    []string
	AwaitsControl, HadControl bool
}

// measure notes why a test may fail after a try although the application is right.
func (s *calls) measure(t *try) {
	inserts := func(trace []Request) int {
		return each.Count(trace, func(q Request) bool { return strings.HasPrefix(q.Name, "INSERT") })
	}
	t.delay = s.Elapsed() - t.call.began - t.call.subject.Latency
	trace := s.promptTrace(t.began)
	t.hasUsedUpID = inserts(trace) > inserts(t.call.subject.Trace)
	isHit := func(q Request) bool { return q.unnumbered() == t.plan.at.unnumbered() }
	t.isSwallowed = !t.sawError && t.plan.at.IsRead && each.Count(trace, isHit) <= each.Count(t.call.subject.Trace, isHit)
}

// needsTest reports whether only a test can tell what a try has done.
func (t *try) needsTest() bool {
	isHidden := !t.sawError || t.subject.isUnseen && t.isAcknowledged() && !t.wasDone
	return isHidden && t.race == nil && !t.plan.isLate && !t.differs && t.delay < harmlessDelay && !t.hasUsedUpID
}

// chooseTrial lets a trial wait for the repeats. One that no PASS needs also waits for the plans that one does.
func (s *calls) chooseTrial() {
	j := &s.Judge
	slices.SortStableFunc(j.Trials, func(a, b *trial) int { return countIf(b.IsNeeded) - countIf(a.IsNeeded) })
	precedes := func(p *plan) bool {
		return s.isProof(p) || !j.Trials[0].IsNeeded && slices.Contains(s.result.Untested, p.need)
	}
	if len(j.Trials) == 0 || s.IsPartial || len(s.Script) == 0 || slices.ContainsFunc(s.queue, precedes) || s.passes > 1 && j.NeedsNewData || s.pass.isFaultless {
		return
	}
	s.pass.trial = j.Trials[0]
	s.pass.isFaultless = j.Trials[0].AwaitsControl
}

func (s *calls) chooseForTrial(o *subject) *plan {
	hits := func(key string) int {
		return each.Count(s.pass.tries, func(t *try) bool { return t.plan.key() == key })
	}
	fitting := each.Filter(s.pass.trial.Plans, func(key string) bool { return s.fits(s.plans[key], o) && hits(key) < mostTrialHits })
	if len(fitting) == 0 {
		return nil
	}
	p := *s.plans[slices.MinFunc(fitting, func(a, b string) int { return hits(a) - hits(b) })]
	p.isOfTrial = true
	return &p
}

// judgeTests follows a pass. It gets no result if the stage has ended the tests.
func (s *calls) judgeTests(ctx context.Context, result *suite.Tests) {
	p, j := s.pass, &s.Judge
	var failed []string
	if result != nil && !slices.Contains(j.Broken, suite.Unnamed) {
		failed = each.Without(result.Failed, slices.Concat(j.Broken, j.Flaky))
	}
	switch {
	case len(p.tries) == 0 && !p.isLoud && (p.trial == nil || p.isFaultless):
		if result != nil && !p.wasSlow {
			s.noteControl(*result, failed)
		}
	case p.trial != nil:
		s.advanceTrial(ctx, result, failed)
	default:
		for _, t := range each.Filter(p.tries, (*try).needsTest) {
			if isNeeded := len(failed) > 0 && !p.isLoud || t.isSwallowed || s.order == nil; isNeeded || len(failed) > 0 || result == nil {
				j.add(t.plan.key(), isNeeded)
			}
		}
	}
}

func (j *testJudge) add(plan string, isNeeded bool) {
	i := slices.IndexFunc(j.Trials, func(t *trial) bool { return t.IsNeeded == isNeeded && t.Failed == nil })
	if i < 0 {
		i = len(j.Trials)
		j.Trials = append(j.Trials, &trial{IsNeeded: isNeeded})
	}
	j.Trials[i].Plans = each.AppendNew(j.Trials[i].Plans, plan)
}

// noteControl takes a pass without faults. On used data, a failure may only mean that the tests need new data.
func (s *calls) noteControl(result suite.Tests, failed []string) {
	j := &s.Judge
	j.Flaky = each.AppendNew(j.Flaky, each.Without(j.Broken, result.Failed)...)
	j.Broken = each.Intersect(j.Broken, result.Failed)
	j.Description = suite.DescribeBroken(suite.Tests{Failed: j.Broken, Output: result.Output})
	j.HasRepeated = j.HasRepeated || s.passes > 1
	if s.passes > 1 {
		j.NeedsNewData = j.NeedsNewData || len(failed) > 0
	} else {
		j.Flaky = append(j.Flaky, failed...)
	}
	if len(j.Flaky) > 0 {
		s.note("%s", strings.TrimSuffix("some tests fail at times, with or without a fault: "+strings.Join(j.Flaky, ", "), ": "))
	}
	if t := s.pass.trial; t != nil {
		s.pass.hasAdvanced = true
		t.AwaitsControl = false
		t.HadControl = s.passes == 1 || len(failed) == 0
	}
}

func (s *calls) advanceTrial(ctx context.Context, result *suite.Tests, failed []string) {
	p, j := s.pass, &s.Judge
	own := p.trial
	if result == nil {
		return
	}
	p.hasAdvanced = true
	j.Trials = slices.DeleteFunc(j.Trials, func(t *trial) bool { return t == own })
	if own.Failed != nil {
		failed = each.Intersect(failed, own.Failed)
	}
	others := each.Map(each.Filter(p.tries, func(t *try) bool { return !t.needsTest() }), func(t *try) string { return t.plan.key() })
	hidden := each.Without(each.Unique(each.Map(p.tries, func(t *try) string { return t.plan.key() })), others)
	missed := each.Without(own.Plans, slices.Concat(hidden, others))
	add := func(t trial) { j.Trials = append(j.Trials, &t) }
	if len(missed) > 0 && len(missed) < len(own.Plans) { // Their calls have had other faults.
		add(trial{Plans: missed, IsNeeded: own.IsNeeded, Failed: own.Failed})
	}
	switch {
	case len(failed) == 0 || len(hidden) == 0:
	case len(others) > 0:
		add(trial{Plans: hidden, IsNeeded: own.IsNeeded})
	case len(hidden) > 1 && (s.passes == 1 || j.HasRepeated):
		add(trial{Plans: hidden[:len(hidden)/2], IsNeeded: true, Failed: failed})
		add(trial{Plans: hidden[len(hidden)/2:], IsNeeded: true, Failed: failed})
	case len(own.Plans) > 1 || !own.HadControl:
		add(trial{Plans: hidden, IsNeeded: true, Failed: failed, AwaitsControl: true})
	default:
		t := p.tries[len(p.tries)-1]
		problem := t.problem()
		problem.Test = new(result.Describe(failed[0]))
		s.conclude(ctx, t, problem)
		s.dropPlans(func(other *plan) bool { return other.Aim() == t.plan.Aim() })
	}
}
