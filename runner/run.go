package runner

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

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
	// Reduce returns the job that works on a failed cycle, whose record is stored. The deadline is that of the campaign, or zero.
	// Reduce may be nil, and may return nil.
	Reduce func(failed metrics.Record, deadline time.Time) Job
	// Diagnoses returns the results of those jobs so far. The records of Stored have them too.
	Diagnoses func() []metrics.Diagnosis
	// HeadStart is the time during which the cycles of the campaign come before those jobs.
	HeadStart time.Duration
}

// Result is the outcome of a campaign.
type Result struct {
	Summary    metrics.Summary
	StopReason *event.StopReason // nil if every cycle ran
}

// Run runs a plan. It returns an error if events could not be handled, a shard could not be
// started, or ctx ended; everything that the system under test did is in the Result.
func Run(ctx context.Context, p *Plan, o Options) (Result, error) {
	r := newRun(p, o)
	defer r.cancel()
	r.loss = newLossSource(p, &r.limit, o.Stop)
	defer r.loss.batch.cancel()
	r.campaign = order{earlyLoss{loss: r.loss}, newSource(p, r.pool, &r.limit), r.loss}
	if err := r.resume(); err != nil {
		return Result{}, fmt.Errorf("read the finished cycles: %w", err)
	}
	err := r.execute(ctx)
	if err == nil {
		err = r.finishJobs(ctx)
	}
	return Result{Summary: r.results.summary(r.batch, r.campaign), StopReason: r.stopReason}, err
}

// run executes the queue of tries. One goroutine owns its fields: it takes tries from the sources, and handles their events.
type run struct {
	*batch
	plan    *Plan
	options Options
	pool    Pool // nil without workers
	limit   timeLimit
	results results
	room    *headroom

	// The sources, in the order of their priority.
	jobs       alternate
	unfinished fifo // the cycles that a shard has left to another sandbox
	campaign   order
	loss       *lossSource // a part of campaign; nil without one
	jobsFrom   time.Time   // the end of Options.HeadStart
	lastJob    Job         // of the cycle that has ended the campaign

	events   chan delivery
	launched int // tries
	running  int
}

func newRun(p *Plan, o Options) *run {
	r := &run{
		batch: newBatch(context.WithCancel(context.Background())), plan: p, options: o, room: newHeadroom(),
		results: results{plan: p, started: o.StartedAt}, campaign: order{}, events: make(chan delivery),
	}
	r.pool, _ = o.Launcher.(Pool)
	r.results.reset()
	if o.StartedAt.IsZero() {
		r.results.started = time.Now()
	}
	return r
}

// resume adds the finished cycles, and sets the deadline by the time that they have left.
func (r *run) resume() error {
	var spent timeSpent
	if r.options.Finished != nil {
		for record, err := range r.options.Finished {
			if err != nil {
				return err
			}
			lacksStart := r.options.StartedAt.IsZero() // as older settings do
			if lacksStart && !record.StartedAt.IsZero() && record.StartedAt.Before(r.results.started) {
				r.results.started = record.StartedAt
			}
			spent.add(record)
			r.campaign.add(&record)
			r.summarize(record)
		}
	}
	if r.plan.For > 0 {
		began := time.Now().Add(-spent.total(r.plan.Parallel))
		r.limit.deadline = began.Add(r.plan.For)
		r.jobsFrom = began.Add(r.options.HeadStart)
	}
	return nil
}

// submit adds a job, and forgets those that have returned.
func (r *run) submit(job Job) {
	r.jobs.order = slices.DeleteFunc(r.jobs.order, func(s source) bool {
		j, isJob := s.(*jobSource)
		return isJob && j.resume == nil
	})
	r.jobs.order = append(r.jobs.order, newJobSource(job, r.stop, r.campaign.isSweeping))
}

// handle takes an event of the campaign's own tries.
func (r *run) handle(e event.Event) error {
	if e.Type == event.ShardStopped {
		r.end(e.StopReason)
	}
	if e.Type != event.CycleFinished {
		return r.options.Handle(e)
	}
	if r.isSuperfluous(*e.Record) {
		return nil
	}
	if _, hasRecord := r.results.hasFailed[idOf(*e.Record)]; hasRecord {
		e.Record.Profile.TakeRecording()
		return r.revise(e)
	}
	if r.isCutOff(*e.Record) {
		r.results.cutoff.interrupted = append(r.results.cutoff.interrupted, *e.Record)
		return nil
	}
	r.campaign.add(e.Record)
	e.Record.Profile.TakeRecording()
	if err := r.options.Handle(e); err != nil {
		return err
	}
	r.summarize(*e.Record)
	r.handleFailure(*e.Record)
	return nil
}

// revise handles the second result of a cycle. A failure replaces any other record, because it is evidence that a pass cannot undo.
func (r *run) revise(e event.Event) error {
	if e.Record.Verdict != metrics.Fail || r.results.hasFailed[idOf(*e.Record)] {
		return nil
	}
	e.Type = event.CycleRevised
	if err := r.options.Handle(e); err != nil {
		return err
	}
	if err := r.summarizeStored(); err != nil {
		return err
	}
	r.handleFailure(*e.Record)
	return nil
}

func (r *run) summarize(record metrics.Record) {
	if reason := r.results.add(record); reason != nil {
		r.end(reason)
	}
}

// isSuperfluous reports whether a cycle was cut short only because the result of the campaign was
// already known. Such a cycle has nothing to report.
func (r *run) isSuperfluous(record metrics.Record) bool {
	return record.Interrupted && record.Verdict != metrics.Fail && (r.endedBy(event.EnoughEvidence) || r.endedBy(event.FailedFast))
}

// isCutOff reports whether the end of a search has left a cycle without a verdict. A failure or an error stands.
func (r *run) isCutOff(record metrics.Record) bool {
	return record.Interrupted && record.Verdict == metrics.Inconclusive && r.plan.isSearch() && r.limit.isOver() && !r.isStopping()
}
