package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"sync/atomic"
	"time"

	"chaosctl/internal/sys/buildinfo"
	"chaosctl/internal/sys/wait"
	"chaosctl/metrics"
	"chaosctl/runner/event"
)

// Options connect a run to its caller.
type Options struct {
	Launcher Launcher // a Pool, if the shards run on workers
	// Handle consumes every event, one at a time. An error ends the campaign.
	Handle func(event.Event) error
	// Stop ends the campaign in good order when it is closed: active faults are healed, and running
	// cycles get their records.
	Stop <-chan struct{}
	// Finished are the records of a campaign that is resumed; nil for a new one.
	Finished iter.Seq2[metrics.Record, error]
	// StartedAt is when a resumed campaign began first; zero for a new one.
	StartedAt time.Time
	// Stored returns all records that Handle has stored so far. A Pool needs it, because a cycle can get a second result.
	Stored iter.Seq2[metrics.Record, error]
	// Reduce may be nil. It needs a time limit.
	Reduce Reducer
}

// Reducer works on a failed cycle after its record is stored, and takes the place of a cluster meanwhile. It returns by the deadline,
// or when stop is closed. A reason ends the campaign.
type Reducer func(ctx context.Context, failed metrics.Record, deadline time.Time, stop <-chan struct{}) *event.StopReason

// Result is the outcome of a campaign.
type Result struct {
	Summary    metrics.Summary
	StopReason *event.StopReason // nil if every cycle ran
}

// Run runs a plan. It returns an error if events could not be handled, a shard could not be
// started, or ctx ended; everything that the system under test did is in the Result.
func Run(ctx context.Context, p *Plan, o Options) (_ Result, err error) {
	defer func() { err = errors.Join(err, RemoveWork(p.Dir)) }() // not before, because each shard creates its own part
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r, err := newRun(p, o)
	if err != nil {
		return Result{}, fmt.Errorf("read the finished cycles: %w", err)
	}
	if p.SeedLoss {
		if err := r.checkSeededLoss(ctx); err != nil {
			return Result{}, err
		}
	}
	go r.dispatch(ctx)
	err = r.collect(cancel)
	if err == nil {
		err = context.Cause(ctx)
	}
	return Result{Summary: r.summary(), StopReason: r.stopReason}, err
}

// run is a campaign in progress. Unless noted, only the collecting goroutine uses its fields.
type run struct {
	plan     *Plan
	options  Options
	started  time.Time
	source   source
	deadline *time.Time // of the source; nil without a time limit
	pool     Pool       // nil without workers

	stop     chan struct{} // closed when no further cycle may begin
	events   chan delivery
	warmedUp atomic.Bool // a cycle of any shard has reached its load

	finished   int              // cycles with a record
	hasFailed  map[cycleID]bool // for each of them: whether it has a failure that is not known
	records    metrics.SummaryBuilder
	seededLoss *metrics.SeededLoss
	test       *metrics.SequentialTestRun // nil without --stop-when
	stopReason *event.StopReason
}

func newRun(p *Plan, o Options) (*run, error) {
	r := &run{
		plan: p, options: o, started: o.StartedAt, stop: make(chan struct{}), events: make(chan delivery), test: p.sequentialTest(),
		hasFailed: map[cycleID]bool{},
	}
	r.pool, _ = o.Launcher.(Pool)
	if r.started.IsZero() {
		r.started = time.Now()
	}
	finished, spent := map[cycleID]bool{}, timeSpent{}
	fixed := &fixedSource{}
	r.source = fixed
	if p.For > 0 {
		r.source, r.deadline = newTimedSource(p)
	}
	if o.Finished != nil {
		for record, err := range o.Finished {
			if err != nil {
				return nil, err
			}
			finished[idOf(record)] = true
			if o.StartedAt.IsZero() && !record.StartedAt.IsZero() && record.StartedAt.Before(r.started) { // older settings lack the start
				r.started = record.StartedAt
			}
			spent.add(record)
			r.add(record)
		}
	}
	switch {
	case p.For > 0:
		*r.deadline = time.Now().Add(p.For - spent.total(p.Parallel))
	case r.pool != nil:
		r.source = newPoolSource(p, r.pool, finished)
	default:
		fixed.shards = p.shards(finished)
	}
	return r, nil
}

// seededLossShard is the index of the shard that checks a seeded loss.
const seededLossShard = -1

func (r *run) checkSeededLoss(ctx context.Context) error {
	s := r.plan.shard(seededLossShard, 0, 0)
	s.SeedLoss = true
	events, err := r.options.Launcher.Launch(ctx, s, r.options.Stop)
	if err != nil {
		return err
	}
	r.seededLoss = &metrics.SeededLoss{Reason: "its shard ended without a result"}
	var handleErr error
	for e := range events {
		switch e.Type {
		case event.SeededLossChecked:
			r.seededLoss = e.SeededLoss
		case event.ShardDied:
			r.seededLoss.Reason = e.Error
		case event.ShardStopped:
			r.seededLoss.Reason = e.StopReason.Message
		}
		if handleErr == nil {
			handleErr = r.options.Handle(e)
		}
	}
	return handleErr
}

// delivery is an event on its way to the collector, or why a shard could not be started.
type delivery struct {
	event.Event
	err error
	// isBarrier marks a delivery without content. When the collector takes it, it has handled all earlier ones.
	isBarrier bool
}

// runShard runs the cycles of a shard. After a death, or a cluster that did not start, the remaining
// cycles run in a new sandbox.
func (r *run) runShard(ctx context.Context, s Shard) {
	s.EndsAtFailure = r.options.Reduce != nil && r.pool == nil
	for s.First <= s.Last && (s.First == s.Campaign.First || s.continues(s.First-1)) && !r.stopping() && ctx.Err() == nil {
		next, failed, err := r.launch(ctx, s)
		if err != nil {
			r.events <- delivery{err: err}
			return
		}
		r.reduce(ctx, failed)
		s.First = next
	}
}

func (r *run) reduce(ctx context.Context, failed []*metrics.Record) {
	for _, record := range failed {
		r.events <- delivery{isBarrier: true} // the record is complete and stored
		if reason := r.options.Reduce(ctx, *record, *r.deadline, r.stop); reason != nil {
			r.events <- delivery{Event: event.Event{Type: event.ShardStopped, Time: time.Now(), StopReason: reason}}
		}
	}
}

// launch runs a shard once. It returns the number of its next cycle, and the failed ones for Options.Reduce.
func (r *run) launch(ctx context.Context, s Shard) (next int, failed []*metrics.Record, err error) {
	events, err := r.options.Launcher.Launch(ctx, s, r.stop)
	if err != nil {
		return 0, nil, err
	}
	started, next, death := time.Now(), s.First, event.Event{}
	for e := range events {
		switch e.Type {
		case event.StageStarted:
			if e.Stage == "load" {
				r.warmedUp.Store(true)
			}
		case event.CycleFinished:
			next = max(next, e.Cycle+1)
			if e.Record.Verdict == metrics.Fail && r.options.Reduce != nil {
				failed = append(failed, e.Record)
			}
		case event.ShardStopped:
			if e.StopReason.Code == event.NotReady && r.warmedUp.Load() {
				continue // other clusters work: this was one bad cycle
			}
			next = s.Last + 1
		case event.ShardDied:
			death = e
		}
		r.events <- delivery{Event: e}
	}
	if next <= s.Last && (death.Error != "" || !r.stopping() && next == s.First) {
		r.reportCrashedCycle(ctx, s, next, started, death)
		next++
	}
	return next, failed, s.removeWork()
}

// reportCrashedCycle writes a record for the cycle in which a shard died. If ctx has ended, the
// cycle counts as interrupted and runs again when the campaign is resumed.
func (r *run) reportCrashedCycle(ctx context.Context, s Shard, number int, started time.Time, death event.Event) {
	record := s.crashRecord(number, started, ctx.Err() != nil, cmp.Or(death.Error, "the shard ended without a result"))
	r.events <- delivery{
		Event: event.Event{
			Type: event.CycleFinished, Time: time.Now(), Shard: s.Index, Fault: record.Fault, Label: s.Label, Cycle: number, Record: &record,
			Logs: death.Logs,
		},
		err: s.keepLogs(number),
	}
}

func (r *run) stopping() bool {
	return wait.IsClosed(r.stop)
}

// collect handles the events of all shards until they have ended.
func (r *run) collect(cancel context.CancelCauseFunc) error {
	var failed error
	for stop := r.options.Stop; ; {
		select {
		case <-stop:
			stop = nil
			r.end(&event.StopReason{Code: event.Interrupted, Message: "the campaign was interrupted"})
		case d, ok := <-r.events:
			if !ok {
				return failed
			}
			if err := r.handle(d); err != nil && failed == nil {
				failed = err
				r.end(&event.StopReason{Code: event.HarnessFailed, Message: err.Error()})
				cancel(err)
			}
		}
	}
}

func (r *run) handle(d delivery) error {
	switch {
	case d.err != nil || d.isBarrier:
		return d.err
	case d.Type == event.ShardStopped:
		r.end(d.StopReason)
	case d.Type == event.CycleFinished && r.isSuperfluous(*d.Record):
		return nil
	}
	if d.Record != nil {
		d.Record.WrittenBy = buildinfo.Writer()
		d.Record.Known = metrics.MatchKnown(r.plan.Known, *d.Record)
	}
	if d.Type == event.CycleFinished && r.hasRecord(*d.Record) {
		return r.revise(d.Event)
	}
	if s, learns := r.source.(learningSource); learns && d.Type == event.CycleFinished {
		s.learn(d.Record)
	}
	if err := r.options.Handle(d.Event); err != nil {
		return err
	}
	if d.Type == event.CycleFinished {
		r.add(*d.Record)
		r.failFast(*d.Record)
	}
	return nil
}

func (r *run) failFast(record metrics.Record) {
	if r.plan.FailFast && record.Verdict == metrics.Fail && !metrics.HasOnlyKnownFailures(record) {
		r.end(&event.StopReason{Code: event.FailedFast, Message: fmt.Sprintf("cycle %d failed", record.Cycle)})
	}
}

// add takes a finished cycle into account.
func (r *run) add(record metrics.Record) {
	r.finished++
	r.source.add(record)
	r.summarize(record)
}

func (r *run) summarize(record metrics.Record) {
	r.hasFailed[idOf(record)] = record.Verdict == metrics.Fail && !metrics.HasOnlyKnownFailures(record)
	r.records.Add(record)
	if r.test == nil {
		return
	}
	if result := r.test.Add(record); result.Decision != metrics.Continue {
		r.end(&event.StopReason{Code: event.EnoughEvidence, Message: result.Summary})
	}
}

// isSuperfluous reports whether a cycle was cut short only because the result of the campaign was
// already known. Such a cycle has nothing to report.
func (r *run) isSuperfluous(record metrics.Record) bool {
	return record.Interrupted && record.Verdict != metrics.Fail && (r.endedBy(event.EnoughEvidence) || r.endedBy(event.FailedFast))
}

func (r *run) endedBy(code event.StopCode) bool {
	return r.stopReason != nil && r.stopReason.Code == code
}

// end stops the campaign. It keeps the first reason, unless a later one is an unproven heal.
func (r *run) end(reason *event.StopReason) {
	if r.stopReason == nil {
		close(r.stop)
		r.stopReason = reason
	} else if reason.Code == event.HealUnproven {
		r.stopReason = reason
	}
}
