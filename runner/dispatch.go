package runner

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"chaosctl/internal/stdlib/buildinfo"
	"chaosctl/metrics"
	"chaosctl/runner/event"
)

// workNameLength gives 40 random bits. A longer name would leave less room for the paths of Unix sockets.
const workNameLength = 8

// delivery is an event of a try on its way to the run, or the end of that try.
type delivery struct {
	event.Event
	from *try
	err  error // of the harness, in place of the event

	sequel chan<- generatedCycles // gets that of the try, in place of the event

	hasEnded bool
	next     int // the first cycle that the ended try has not run
}

// execute launches tries as the capacity of the pool or of this host allows, and handles their events until no source has another.
// It takes each try from its source only when it can begin.
func (r *run) execute(ctx context.Context) error {
	ctx, kill := context.WithCancelCause(ctx)
	defer kill(nil)
	var changed <-chan struct{}
	var ticks <-chan time.Time
	room := r.room
	room.awaitsStarts = r.plan.isSearch() && r.plan.Search.Surveys && r.plan.Service.Roles.AreDifferent()
	if r.plan.Elastic {
		room.perCore = maxRepeatsPerCore
	}
	if r.pool != nil {
		changed = r.pool.Changed()
	} else if r.plan.Elastic || r.plan.Repeat == nil && r.plan.Search != nil && r.plan.Search.Elastic {
		ticks = time.Tick(idleInterval)
		room.admits(0)
	}
	check := func(err error) {
		if err != nil {
			r.end(&event.StopReason{Code: event.HarnessFailed, Message: err.Error()})
			kill(err)
		}
	}
	check(r.fill(ctx))
	for interrupt := r.options.Stop; r.running > 0; {
		select {
		case <-interrupt:
			interrupt = nil
			r.end(&event.StopReason{Code: event.Interrupted, Message: "the campaign was interrupted"})
		case <-changed:
			check(r.fill(ctx))
		case <-ticks:
			room.awaitsControl = r.loss != nil && r.loss.isWaiting()
			if room.admits(r.running) {
				r.launchNext(ctx, r.queue())
			}
			check(r.fill(ctx))
		case d := <-r.events:
			room.observe(d, r.running)
			before := r.running
			check(r.receive(ctx, d))
			if r.running < before && ticks != nil && room.admitsSuccessor(r.running) {
				r.launchNext(ctx, r.queue())
			}
		}
	}
	r.cancel()
	r.jobs.next()                                                  // no trial has a try now, so each job runs to its end
	return errors.Join(context.Cause(ctx), RemoveWork(r.plan.Dir)) // not before, because each shard creates its own part
}

// queue ends with the jobs too, for a campaign that runs out of cycles within its head start.
func (r *run) queue() source { return order{r.begunWork(), r.campaign, &r.jobs} }

// begunWork has the tries that come before new ones of the campaign.
func (r *run) begunWork() source {
	if time.Now().Before(r.jobsFrom) {
		return &r.unfinished
	}
	return order{&r.jobs, &r.unfinished}
}

// fill launches as many tries as run in any case. It first passes on the late results of a pool.
func (r *run) fill(ctx context.Context) error {
	capacity := r.plan.Parallel
	if r.pool != nil {
		if err := r.handleLate(); err != nil {
			return err
		}
		slots, backlog := r.pool.Capacity()
		if r.plan.For > 0 { // a shard that waits would begin after the time limit
			backlog = slots
		}
		capacity = max(backlog, 1)
	}
	isFull := func() bool {
		mayYield := r.pool == nil && r.plan.Search != nil && r.plan.Search.Elastic
		return r.running >= capacity || mayYield && r.room.favorsSweep() && r.running >= max(1, capacity/2)
	}
	for hasMore := true; hasMore && !isFull(); {
		hasMore = r.launchNext(ctx, r.queue())
	}
	return nil
}

func (r *run) handleLate() error {
	for _, e := range r.pool.Late() {
		if !r.plan.accepts(&e) {
			continue
		}
		stamp(e.Record, r.plan)
		if err := r.handle(e); err != nil {
			return err
		}
	}
	return nil
}

// stamp adds the facts to a record that only the parent of its shard knows.
func stamp(r *metrics.Record, p *Plan) {
	r.WrittenBy = buildinfo.Writer()
	r.Known = metrics.MatchKnown(p.Known, *r)
}

// launchNext reports whether a source had a try.
func (r *run) launchNext(ctx context.Context, s source) bool {
	if r.isStopping() || ctx.Err() != nil {
		return false
	}
	if r.limit.isOver() {
		r.unfinished = fifo{}
	}
	t := s.next()
	if t == nil {
		return false
	}
	if t.Sweep != nil && !t.Sweep.IsExtra {
		r.room.beginSweep()
	}
	t.Index = r.launched
	t.Dir = r.plan.Dir
	t.WorkName = rand.Text()[:workNameLength]
	if t.Purpose == "" && !t.SeedLoss {
		t.Fit = r.results.fit
	}
	r.launched++
	r.running++
	l := launch{try: t, batch: r.batch, stop: r.stop, events: r.events}
	if t.trial != nil {
		t.Label = fmt.Sprintf("%s-%d", t.Label, t.Index) // each trial numbers its own cycles
		l.batch = t.trial.batch
	}
	if t.SeedLoss {
		l.batch = r.loss.batch
	}
	if r.pool == nil { // a pool can only stop all of its shards
		t.EndsAtFailure = t.trial != nil || t.IsShared || r.options.Reduce != nil && (r.plan.For > 0 || r.plan.FailFast)
		l.stop = l.batch.stop
	}
	go l.run(ctx, r.options.Launcher)
	return true
}

func (r *run) receive(ctx context.Context, d delivery) error {
	if d.Record != nil {
		stamp(d.Record, d.from.plan)
	}
	switch {
	case d.err != nil:
		return d.err
	case d.sequel != nil:
		d.sequel <- d.from.sequel.write()
		return r.fill(ctx) // the other clusters have waited for the same record
	case d.hasEnded:
		return r.replace(ctx, d.from, d.next)
	case d.from.SeedLoss:
		if d.MissedDeadline {
			r.end(&event.StopReason{Code: event.HarnessFailed, Message: "the control for losses has no result: " + d.Error})
		}
		if e, isPassedOn := r.loss.handle(d.Event); isPassedOn {
			return r.options.Handle(e)
		}
		return nil
	case d.from.trial == nil:
		return r.handle(d.Event)
	case d.Type == event.ShardStopped && d.StopReason.Code == event.HealUnproven:
		r.end(d.StopReason)
	case d.MissedDeadline && r.options.Handle != nil: // the job only sees a cycle with an error
		return r.options.Handle(d.Event)
	}
	d.from.trial.handle(d.Event)
	return nil
}

// replace launches the tries after one that has ended. Work that has begun keeps its place, even beyond the capacity.
func (r *run) replace(ctx context.Context, ended *try, next int) error {
	r.running--
	ended.hasEnded = true
	switch {
	case ended.IsShared: // its source plans the rest again
	case ended.trial != nil:
		ended.trial.running--
	case ended.search != nil && r.results.hasFailed[cycleID{cycle: next - 1}]:
		ended.search.takeBack(next, ended.Last)
	case !ended.SeedLoss && ended.continues(next-1): // after a death, a failure, or a cluster that did not start
		ended.First = next
		r.unfinished.submit(ended.Shard)
	}
	r.launchNext(ctx, r.begunWork())
	return r.fill(ctx)
}
