package runner

import (
	"context"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
	"chaosctl/runner/event"
	"chaosctl/runner/schedule"
)

// lossSource has one try, the control that shows whether the checkers would notice a loss.
type lossSource struct {
	plan  *Plan
	limit *timeLimit
	batch *batch // ends at an interrupt, or when a failure makes the control needless

	isNeeded   bool
	hasFailure bool
	options    schedule.Options    // of the cycle that needs it
	result     *metrics.SeededLoss // nil until the try has begun
}

// newLossSource lets the control of a sequential test begin at once, because that test may decide after any cycle.
func newLossSource(p *Plan, limit *timeLimit, interrupt <-chan struct{}) *lossSource {
	stopping, cancel := context.WithCancel(context.Background())
	wait.AfterFunc(stopping, interrupt, cancel)
	return &lossSource{
		plan: p, limit: limit, batch: newBatch(stopping, cancel),
		isNeeded: p.SeedLoss || p.ControlsLoss && p.StopWhen != "" && p.Guarantees.Durable,
	}
}

// comesFirst reports whether the control takes the next free cluster. Otherwise it follows the cycles, whose failure would spare it.
// A search or a replay on several clusters would only end later by that. A search on one waits for a third of its time, in which
// it finds the most failures.
func (s *lossSource) comesFirst() bool {
	p := s.plan
	isLate := time.Until(s.limit.deadline) < p.For-p.For/3
	if p.Repeat != nil {
		return p.SeedLoss || p.Parallel > 1
	}
	return p.SeedLoss || p.StopWhen != "" || p.Search != nil && (p.Search.Elastic || p.Parallel > 1 || isLate)
}

// earlyLoss has the try of a lossSource while that comes first.
type earlyLoss struct {
	noFeedback
	loss *lossSource
}

func (e earlyLoss) next() *try {
	if !e.loss.comesFirst() {
		return nil
	}
	return e.loss.next()
}

// isWaiting reports whether the control is needed, and has not begun.
func (s *lossSource) isWaiting() bool { return s.isNeeded && !s.hasFailure && s.result == nil }

func (s *lossSource) next() *try {
	if !s.isWaiting() {
		return nil
	}
	s.result = &metrics.SeededLoss{Reason: "the shard of the control for losses ended without a result"}
	shard := s.plan.shard(0, 0)
	shard.SeedLoss = true
	if s.plan.isSearch() {
		shard.Until = s.limit.deadline
	}
	shard.Label = "control"
	shard.LossWorkload = s.options.Workload
	if s.plan.isSearch() && s.plan.Search.Surveys { // it has fitted these to the service
		shard.LossClients = min(s.options.Clients, s.plan.Concurrency)
		shard.LossAllowance = s.options.Allowance
		shard.LossWork = s.options.Work
	}
	return &try{Shard: shard}
}

func (s *lossSource) add(r *metrics.Record) {
	if !s.plan.ControlsLoss || s.plan.SeedLoss {
		return
	}
	if isNewFailure(*r) {
		s.hasFailure = true
		s.batch.cancel()
	}
	if !s.isNeeded && metrics.NeedsLossControl(*r) {
		s.isNeeded = true
		parsed, _ := schedule.Parse(s.plan.Registry.Faults, r.FaultSpec) // the cycle has run
		s.options = parsed.Options
		s.options.Workload = s.plan.With(parsed.Options).Workload
	}
}

// handle takes an event of the try, and returns the one for the campaign, if any. Those of its cycle would count as progress.
func (s *lossSource) handle(e event.Event) (_ event.Event, isPassedOn bool) {
	switch e.Type {
	case event.SeededLossChecked:
		s.result = e.SeededLoss
	case event.ShardDied:
		s.result.Reason = "the control for losses has no result: " + e.Error
	case event.ShardStopped:
		s.result.Reason = "the control for losses has no result: " + e.StopReason.Message
	}
	if s.plan.SeedLoss {
		return e, true
	}
	begins := e.Type == event.StageStarted && e.Stage == "start"
	return event.Event{Type: event.ControlStarted, Time: e.Time, Shard: e.Shard, Message: "would a loss be noticed?"}, begins
}

func (s *lossSource) report(facts *metrics.CampaignInfo) {
	switch {
	case s.plan.SeedLoss:
		facts.SeededLoss = s.result
	case s.hasFailure || !s.isNeeded:
	case s.result == nil:
		facts.LossControl = &metrics.SeededLoss{Reason: "the campaign has ended before its control for losses"}
	default:
		facts.LossControl = s.result
	}
}
