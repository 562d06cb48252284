package sweep

import (
	"context"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/runner/suite"
)

const (
	// firstPart is the time after which the first recording of a long suite ends, and partPasses the passes with faults on that part.
	firstPart  = 12 * time.Second
	partPasses = 2
	// worthEnding is the rest of a pass from which it is ended after its last fault.
	worthEnding = time.Second
)

// pass is one run of the tests.
type pass struct {
	began time.Duration
	// recorded has the runs of the first one.
	recorded []*run
	// cursor follows the last changing call in the script.
	cursor  int
	hasCome map[int]bool
	// isAstray is set once a changing call has left the script, or has got another response.
	isAstray bool
	// unknown counts the changing calls that the script lacks.
	unknown int
	isID    map[string]bool

	// isFaultless is set if it may have no try, and trial if it may have only those of that one.
	isFaultless bool
	trial       *trial
	// wasSlow is set once the gate has waited so long that a test may have timed out.
	wasSlow bool
	// isIdle says for the first pass whether nothing has followed the calls of a route.
	isIdle map[string]bool

	tries []*try
	// A loud try has left something that a later call or a test may notice. lastLoud is the end of the last one that was no repeat.
	isLoud               bool
	lastLoud, lastChange time.Duration
	lastLinger           time.Duration
	hasAdvanced          bool
}

// mayGoOn reports whether a pass is running, or whether another one is of use.
func (s *calls) mayGoOn() bool {
	if s.present != nil || s.isSpent {
		return s.present != nil
	}
	if len(s.Script) == 0 {
		return s.passes == 0
	}
	return len(s.due()) > 0 || s.Elapsed() < s.Until && (s.IsPartial || len(s.Judge.Trials) > 0 || s.awaitSlowRun(s.scripted()))
}

func (s *calls) scripted() []*subject {
	return each.Map(s.Script, func(e entry) *subject { return s.subjects[e.Subject] })
}

func (s *calls) awaitSlowRun(subjects []*subject) bool {
	return slices.ContainsFunc(subjects, func(o *subject) bool { return s.Variants[o.Variant].awaitsSlowRun() })
}

// step serves the present call, or begins a pass. It then waits for the next call, so that the tests rest while the stage judges.
func (s *calls) step(ctx context.Context) {
	if s.present != nil {
		s.serve(ctx)
	} else if !s.beginPass(ctx) {
		return
	}
	var result *suite.Tests
	for s.goesOn(ctx) && result == nil && s.needsRest() {
		var next *suite.Call
		next, result = s.tests.Next(pollInterval)
		s.collect(ctx, nil)
		s.settleReferences()
		if next != nil {
			s.receive(next)
			return
		}
	}
	s.tests.Stop()
	if s.goesOn(ctx) {
		s.endPass(ctx, result)
	}
}

// beginPass reports false if the next plans need new data. So does the whole recording of a suite, once its first part has had its turn.
func (s *calls) beginPass(ctx context.Context) bool {
	s.passes++
	if due := s.due(); s.IsPartial && (len(due) == 0 || due[0].original == nil && s.FaultyPasses >= partPasses) {
		s.Script = nil
		s.IsPartial = false
		s.FaultyPasses = 0
	}
	s.pass = &pass{began: s.Elapsed(), hasCome: map[int]bool{}, isID: map[string]bool{}, isIdle: map[string]bool{}}
	s.pass.isFaultless = s.passes == 2 && !s.IsPartial && s.order != nil && s.order.RepeatsTests && !s.Judge.HasRepeated
	s.chooseTrial()
	due := s.due()
	isUrgent := func(p *plan) bool { return s.isProof(p) || due[0].original == nil && p.rank[0] == due[0].rank[0] }
	hasUse := slices.ContainsFunc(due, func(p *plan) bool { return isUrgent(p) && s.fitsAny(p, s.ahead()) }) || s.awaitSlowRun(s.ahead())
	if s.passes > 1 && (len(s.Script) == 0 || !hasUse && s.pass.trial == nil && !s.pass.isFaultless) {
		s.isSpent = true
		return false
	}
	s.tests.Begin(ctx)
	return true
}

func (s *calls) receive(next *suite.Call) {
	c := &call{Call: next, variant: &variant{}, began: s.Elapsed()}
	if len(s.Script) == 0 && len(s.pass.recorded) == 0 {
		s.notePolls(s.pass.began)
	}
	if c.subject = s.align(c); c.subject == nil {
		c.subject = &subject{again: noRun}
		c.subject.Name = c.Route
		s.pass.unknown += countIf(!c.IsRead)
	} else {
		c.variant = s.Variants[c.subject.Variant]
	}
	s.present = c
	s.found.Calls += countIf(s.passes == 1)
}

func noRun(context.Context) *run { return nil }

func (s *calls) notePolls(since time.Duration) {
	s.Polls = each.AppendNew(s.Polls, each.Map(s.RequestsSince(since), Request.unnumbered)...)
}

// needsRest reports whether the rest of a pass may get a fault, give a reference, or judge a try.
func (s *calls) needsRest() bool {
	p := s.pass
	if len(s.Script) == 0 || s.isSpent {
		return !s.isSpent && !s.hasFirstPart() && (s.Elapsed() < s.Until || !s.WasPartial)
	}
	isJudging := p.isFaultless || p.trial != nil || !p.isLoud && slices.ContainsFunc(p.tries, (*try).needsTest)
	if p.cursor == 0 || !s.IsPartial && (s.length()-s.Script[p.cursor-1].At < worthEnding || isJudging && s.Elapsed() < s.Until) {
		return true
	}
	if s.IsPartial && p.unknown > mostMisses {
		return false
	}
	ahead := s.ahead()
	lacksRuns := slices.ContainsFunc(ahead, func(o *subject) bool { return !s.isReady(o) }) && s.order != nil && s.Elapsed() < s.Until
	return lacksRuns || slices.ContainsFunc(s.due(), func(p *plan) bool { return s.fitsAny(p, ahead) })
}

func (s *calls) hasFirstPart() bool {
	recorded := s.pass.recorded
	return !s.WasPartial && s.order != nil && len(recorded) > 0 && s.Elapsed()-recorded[0].began > firstPart
}

func (s *calls) endPass(ctx context.Context, result *suite.Tests) {
	p := s.pass
	if len(s.Script) == 0 {
		s.IsPartial = result == nil && s.hasFirstPart()
		s.WasPartial = true
		s.isSpent = result == nil && !s.IsPartial || len(p.recorded) == 0
		if result != nil {
			s.found.FirstRun = result
			s.Judge.Broken = result.Failed
			s.Judge.Description = suite.DescribeBroken(*result)
		}
		if !s.isSpent {
			s.endRecording(ctx)
		}
		return
	}
	s.handleExit(ctx)
	if len(s.unsettled) > 0 && len(p.tries) == 0 {
		s.idle(ctx, s.quietTime(), func() bool { return !slices.ContainsFunc(s.unsettled, s.lacksLateWork) })
	}
	s.settleReferences()
	s.judgeTests(ctx, result)
	s.FaultyPasses += countIf(slices.ContainsFunc(p.tries, func(t *try) bool { return t.plan.original == nil }))
	if result != nil && len(p.tries) == 0 && s.passes > 1 && !p.wasSlow {
		for i, e := range s.Script {
			o := s.subjects[e.Subject]
			o.NeedsNewData = o.NeedsNewData || !p.hasCome[i] && !o.SuitsUsedData && !o.IsRead
		}
	}
	s.askForSlowRuns()
	s.noteUncovered()
	s.planCalls()
	switch {
	case p.hasAdvanced || len(s.unsettled) > 0 || s.Elapsed() > s.Until:
	case s.passes > 1:
		s.isSpent = true
	default: // Not even new data brings their calls back, so their needs stay unmet.
		hasRepeat := len(s.queue) > 0 && s.queue[0].original != nil
		due := s.due()
		s.Unrepeated = append(s.Unrepeated, s.openRepeats()...)
		s.queue = slices.DeleteFunc(s.queue, func(p *plan) bool { return slices.Contains(due, p) && (p.original != nil) == hasRepeat })
		s.Judge.Trials = s.Judge.Trials[countIf(p.trial != nil && len(s.Judge.Trials) > 0):]
		for _, v := range s.Variants {
			v.Patience = 0
		}
	}
}

// endRecording idles once, and gives a worker that has not shown itself the recovery limit.
func (s *calls) endRecording(ctx context.Context) {
	s.learnedAt = s.Elapsed()
	s.idle(ctx, idleWindow, nil)
	s.idle(ctx, s.Limit-idleWindow, func() bool { return !s.HasWorkers || s.hasSeenWorker })
	if since := s.Elapsed() - idleWindow/2; s.pass.lastChange < since {
		s.notePolls(since)
	}
	s.addToScript(s.pass.recorded)
	s.askForSlowRuns()
	s.noteUncovered()
	s.planCalls()
	s.waiveBroken(ctx)
	isUnexplained := len(s.Uncovered) > 0 && !s.awaitSlowRun(s.scripted())
	for _, o := range s.scripted() {
		if v := s.Variants[o.Variant]; !o.IsRead && (isUnexplained || s.HasInvariants) {
			v.Patience = max(v.Patience, quietGap, idleWindow*time.Duration(countIf(isUnexplained)))
		}
	}
}

// noteUncovered looks at the requests of a pass without faults, or of any pass if a worker is too slow for one.
func (s *calls) noteUncovered() {
	for _, q := range s.RequestsSince(s.pass.began) {
		if q.IsOfWorker && q.isChange() && (len(s.tries) == 0 || len(s.IsSlow) > 0) {
			s.Uncovered = each.AppendNew(s.Uncovered, q.unnumbered())
		}
	}
}

// waiveBroken sets aside the invariants that the tests break without any fault, as one about the operations of the description does.
func (s *calls) waiveBroken(ctx context.Context) {
	if s.HasInvariants && len(s.tries) == 0 {
		s.Waived = each.AppendNew(s.Waived, s.lastinglyBroken(ctx, map[string]Evaluation{}, s.Elapsed())...)
		s.Waive(s.Waived, nil)
	}
}

// serve gives the present call its tries, or passes it on, and then responds.
func (s *calls) serve(ctx context.Context) {
	c := s.present
	s.handleExit(ctx)
	s.stage.subjects[c.Route] = c.subject
	for p := s.choose(); p != nil && !c.isAnswered && s.goesOn(ctx); p = s.choose() {
		s.queue = slices.DeleteFunc(s.queue, func(other *plan) bool { return other == p })
		s.tryCall(ctx, p)
	}
	if !c.isAnswered && s.goesOn(ctx) {
		s.sendUndisturbed(ctx)
	}
	s.present = nil
	if c.hasLostTurn || !s.goesOn(ctx) {
		return
	}
	if !c.isAcknowledged && !c.IsRead {
		s.pass.isAstray = true
		s.requeueChain(c)
	}
	c.Respond(c.response)
	s.linger(ctx, s.ledger.latest)
	if len(s.Script) > 0 {
		s.askForSlowRuns()
	}
	s.settleReferences()
}

func (s *calls) openRepeats() []string {
	repeats := each.Filter(s.queue, func(p *plan) bool { return p.original != nil && len(p.original.verdict.damage) > 0 })
	return each.Map(repeats, func(p *plan) string { return "the repeat of " + p.at.String() })
}

// finishCalls says what the stage has left to the next cluster, and what no pass has tested.
func (s *calls) finishCalls() {
	s.tests.Stop()
	repeats := s.openRepeats()
	isUnrecorded := len(s.Script) == 0 && s.found.FirstRun == nil || s.IsPartial || s.awaitSlowRun(s.scripted())
	s.result.Left += len(repeats) + len(s.Judge.Trials) + countIf(isUnrecorded)
	s.noteVarying()
	s.found.Recording = s.save()
	s.found.Tries = each.Map(s.tries, (*try).summary)
	s.found.NeedsNewData = s.Judge.NeedsNewData
	s.found.Broken = s.Judge.Description
	open := slices.Concat(repeats, s.Unrepeated)
	for _, q := range s.Uncovered {
		open = append(open, point{Request: Request{Request: q}, Operation: "a worker"}.String())
	}
	if slices.ContainsFunc(s.Judge.Trials, func(t *trial) bool { return t.IsNeeded }) {
		open = append(open, "which fault has broken a test")
	}
	if isUnrecorded {
		open = append(open, "the calls of the tests, whose recording is incomplete")
		s.result.Rest = max(s.result.Rest, s.Elapsed())
	}
	if len(s.Script) > 0 && len(s.Points) == 0 {
		s.found.Problem = "no call of the tests has caused a request from one role to another"
	}
	s.result.Untested = append(s.result.Untested, open...)
	if len(open) > 0 && s.result.Left > 0 && len(s.Script) > 0 {
		s.result.Rest = max(s.result.Rest, s.length()+s.Limit)
	}
}
