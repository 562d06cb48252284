package runner

import (
	"context"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
	"chaosctl/metrics/profile"
	"chaosctl/runner/cycle"
	"chaosctl/runner/event"
	"chaosctl/runner/schedule"
)

// lossSource has one try, the control that shows whether the checkers would notice a loss.
type lossSource struct {
	plan  *Plan
	limit *timeLimit
	batch *batch // ends at an interrupt, or when a failure makes the control needless

	isNeeded   bool
	isExpected bool // it begins although no cycle needs it yet
	hasFailure bool
	workload   string // of the cycle that needs it
	fit        profile.Fit
	duration   time.Duration       // see controlTime; 0 without a survey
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
	isLate := time.Until(s.limit.deadline) < max(p.For-p.For/3, s.duration)
	if p.Repeat != nil {
		return p.SeedLoss || p.Parallel > 1
	}
	return p.SeedLoss || p.StopWhen != "" || p.Search != nil && (s.hasOtherClusters() || isLate)
}

func (s *lossSource) hasOtherClusters() bool { return s.plan.Search.Elastic || s.plan.Parallel > 1 }

// controlTime estimates the time from the last fault of a search to the end of the control: the recovery from that fault, the start of
// a cluster, its restart, and the operations.
func controlTime(survey profile.Survey) time.Duration {
	const (
		starts   = 3
		drawn    = 60 // operations, besides two of each kind
		overhead = 5 * time.Second
	)
	var eachMS int64
	for _, o := range survey.Operations {
		eachMS += o.LatencyMS
	}
	drawnMS := drawn * eachMS / int64(max(1, len(survey.Operations)))
	needed := overhead + time.Duration(starts*survey.StartMS+2*eachMS+drawnMS+survey.LagMS)*time.Millisecond
	return needed + needed/4 // the host may get busier
}

// reserveTime handles a control that takes longer than the margin at the end of a search. With a start of 10 s, it needs 44 s, which
// is 19 s more. On several clusters, it then begins right after the survey, before a cycle has shown that it is needed. On one, the search
// begins no round in its last 19 s, unless the control has run.
func (s *lossSource) reserveTime(survey *profile.Survey) {
	p := s.plan
	s.duration = controlTime(*survey)
	s.fit = survey.Fit(p.Search.Fitting(p.Concurrency), p.MaxRecovery)
	s.fit.Clients = min(s.fit.Clients, p.Concurrency)
	excess := s.duration - cycle.Margin
	switch {
	case excess <= 0 || !p.Guarantees.Durable || s.result != nil:
	case s.hasOtherClusters():
		s.isExpected = true
	default:
		s.limit.reserved = excess
	}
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

// isWaiting reports whether the control is due, and has not begun.
func (s *lossSource) isWaiting() bool {
	return (s.isNeeded || s.isExpected) && !s.hasFailure && s.result == nil
}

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
	shard.LossWorkload = s.workload
	shard.Fit = new(s.fit)
	s.limit.reserved = 0
	return &try{Shard: shard}
}

func (s *lossSource) add(r *metrics.Record) {
	if !s.plan.ControlsLoss || s.plan.SeedLoss {
		return
	}
	if r.Fit != nil {
		s.fit = *r.Fit
		s.fit.Writes = 0 // the control has its own number
	}
	if s.plan.isSearch() && r.Profile != nil && r.Profile.Survey != nil && !s.hasFailure {
		s.reserveTime(r.Profile.Survey)
	}
	if isNewFailure(*r) {
		s.hasFailure = true
		s.limit.reserved = 0
		s.batch.cancel()
	}
	if !s.isNeeded && metrics.NeedsLossControl(*r) {
		s.isNeeded = true
		parsed, _ := schedule.Parse(s.plan.Registry.Faults, r.FaultSpec) // the cycle has run
		s.workload = s.plan.With(parsed.Options).Workload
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
