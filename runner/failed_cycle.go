package runner

import (
	"context"
	"fmt"

	"chaosctl/metrics"
	"chaosctl/runner/event"
)

// handleFailure submits the job for a failed cycle. With --fail-fast, a new failure first ends the campaign, and its job runs alone.
// Only if trials may yet show that it is known, the campaign goes on until they have.
func (r *run) handleFailure(record metrics.Record) {
	var job Job
	if record.Verdict == metrics.Fail && r.options.Reduce != nil {
		job = r.options.Reduce(record, r.limit.deadline)
	}
	switch {
	case !r.plan.FailFast || !isNewFailure(record):
		if job != nil {
			r.submit(job)
		}
	case r.options.Reduce == nil || !metrics.MayAllBeKnown(r.plan.Known, record):
		if !r.isStopping() {
			r.lastJob = job
		}
		r.failFast(record)
	case job != nil: // otherwise, the job of an earlier cycle with this schedule decides
		r.submit(func(run func(*Trial), stop <-chan struct{}) {
			job(run, stop)
			if isNewFailure(record.WithDiagnoses(r.options.Diagnoses())) {
				r.failFast(record)
			}
		})
	}
}

func (r *run) failFast(record metrics.Record) {
	r.end(&event.StopReason{Code: event.FailedFast, Message: fmt.Sprintf("cycle %d failed", record.Cycle)})
}

// finishJobs runs the job of the cycle that has ended the campaign. Then it summarizes the records again, with their diagnoses.
func (r *run) finishJobs(ctx context.Context) error {
	if r.lastJob != nil && r.pool == nil && r.endedBy(event.FailedFast) {
		last := newRun(r.plan, Options{Launcher: r.options.Launcher, Stop: r.options.Stop})
		defer last.cancel()
		last.submit(r.lastJob)
		if err := last.execute(ctx); err != nil {
			return err
		}
		if last.endedBy(event.HealUnproven) {
			r.end(last.stopReason)
		}
	}
	if r.options.Diagnoses == nil || len(r.options.Diagnoses()) == 0 {
		return nil
	}
	return r.summarizeStored()
}

func (r *run) summarizeStored() error {
	r.results.reset()
	for record, err := range r.options.Stored {
		if err != nil {
			return fmt.Errorf("read the finished cycles: %w", err)
		}
		r.summarize(record)
	}
	return nil
}
