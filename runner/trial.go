package runner

import (
	"cmp"
	"context"
	"iter"
	"math"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
	"chaosctl/runner/event"
	"chaosctl/runner/repeat"
)

// Job decides on one trial after the other, as minimize does. Its function run returns when a trial has ended. The job runs as a
// coroutine of the queue, so it must wait for nothing else. It must return soon after stop is closed.
type Job func(run func(*Trial), stop <-chan struct{})

// Trial measures how often a case fails. Its tries share the queue of a campaign, but do not count as its cycles, and are not stored.
type Trial struct {
	Plan      *Plan // has the settings of the case. Its Parallel limits the tries.
	Tally     *repeat.Tally
	Deadline  time.Time         // interrupts its cycles
	LastStart time.Time         // of a try, which may then end; zero for the Deadline
	IsDecided func() bool       // reports whether the tally needs no further cycle
	Handle    func(event.Event) // gets every event, with the nodes' logs of a cycle that did not pass

	awaitsSweep bool // it has no tries, and no other field

	batch   *batch
	tries   taskSource
	running int // tries
}

// AfterSweep returns a trial without cycles. It ends with the sweep of the search, so the later trials of its job do not delay that.
func AfterSweep() *Trial { return &Trial{awaitsSweep: true} }

// StopReason returns why a shard has ended the trial, or nil.
func (t *Trial) StopReason() *event.StopReason {
	if t.batch.endedBy(event.Interrupted) {
		return nil
	}
	return t.batch.stopReason
}

func (t *Trial) begin(campaignStop <-chan struct{}) {
	stopping, cancel := context.WithDeadline(context.Background(), t.Deadline)
	wait.AfterFunc(stopping, campaignStop, cancel)
	t.batch = newBatch(stopping, cancel)
	t.tries = taskSource{
		plan: t.Plan, purpose: metrics.ForTrial, tally: t.Tally, numbers: newNumbering(t.Plan.First, math.MaxInt),
		limit: &timeLimit{deadline: cmp.Or(t.LastStart, t.Deadline)},
	}
}

func (t *Trial) next() *try {
	if t.running >= t.Plan.Parallel || t.batch.isStopping() {
		return nil
	}
	next := t.tries.next()
	if next != nil {
		next.trial = t
		next.Until = t.Deadline
		t.running++
	}
	return next
}

func (t *Trial) handle(e event.Event) {
	switch e.Type {
	case event.ShardStopped:
		t.batch.end(e.StopReason)
	case event.CycleFinished:
		t.Tally.Add(*e.Record)
	}
	if t.IsDecided() {
		t.batch.cancel()
	}
	t.Handle(e)
}

// jobSource has the tries of a Job.
type jobSource struct {
	noFeedback
	stop       <-chan struct{}
	isSweeping func() bool
	resume     func() (*Trial, bool) // nil once the job has returned
	trial      *Trial                // nil before the first one, and after the last one
}

func newJobSource(job Job, stop <-chan struct{}, isSweeping func() bool) *jobSource {
	resume, _ := iter.Pull(func(yield func(*Trial) bool) { // the run resumes each job until it has returned
		job(func(t *Trial) { yield(t) }, stop)
	})
	return &jobSource{stop: stop, isSweeping: isSweeping, resume: resume}
}

func (s *jobSource) next() *try {
	for s.trial != nil || s.beginTrial() {
		if s.trial.awaitsSweep {
			if s.isSweeping() && !wait.IsClosed(s.stop) {
				return nil
			}
			s.trial = nil
			continue
		}
		if !wait.IsClosed(s.stop) {
			if t := s.trial.next(); t != nil {
				return t
			}
		}
		if s.trial.running > 0 {
			return nil
		}
		s.trial.batch.cancel()
		s.trial = nil
	}
	return nil
}

// beginTrial resumes the job, and reports whether that has another trial.
func (s *jobSource) beginTrial() bool {
	if s.resume != nil {
		s.trial, _ = s.resume()
	}
	if s.trial == nil {
		s.resume = nil
		return false
	}
	if !s.trial.awaitsSweep {
		s.trial.begin(s.stop)
	}
	return true
}

// RunJob runs a job without a campaign. The plan gives it a folder and the number of clusters.
func RunJob(ctx context.Context, p *Plan, launcher Launcher, stop <-chan struct{}, job Job) error {
	r := newRun(p, Options{Launcher: launcher, Stop: stop})
	defer r.cancel()
	r.submit(job)
	return r.execute(ctx)
}
