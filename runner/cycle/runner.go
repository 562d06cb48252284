package cycle

import (
	"cmp"
	"context"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/files/filetree"
	"chaosctl/internal/network/portguard"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/event"
	"chaosctl/runner/schedule"
)

// Runner runs cycles one after the other, in one lab.
type Runner struct {
	Inputs

	kept  *deployment // that a cycle has left to the next one
	past  pastCycles
	reach reach // of the last experiment
}

// Result is the outcome of a cycle.
type Result struct {
	Record     metrics.Record
	History    []byte            // as written by history.Encode
	StopReason *event.StopReason // why no further cycle may follow; nil if one may
}

// Problem says why the cycle did not pass, or returns "".
func (r Result) Problem() string {
	if r.StopReason != nil {
		return r.StopReason.Message
	}
	if r.Record.Verdict == metrics.Pass {
		return ""
	}
	for _, f := range r.Record.Findings {
		if f.Gating && f.Verdict == r.Record.Verdict && f.Reason != "" {
			return strings.TrimSuffix(f.Checker+": "+f.Reason+"; "+f.Hint, "; ")
		}
	}
	return "the verdict was " + string(r.Record.Verdict)
}

// Run runs a cycle, starting with the given attempt. It runs the cycle again while one of finishedRun.rerunReasons applies, and
// returns the last result.
//
// The end of ctx cancels no repeat: the repeat begins, and is interrupted. Otherwise a result that was about to be replaced would
// count as final, and a resumed campaign would keep it.
func (r *Runner) Run(ctx context.Context, number, firstAttempt int) Result {
	firstAttempt = r.firstAttempt(number, firstAttempt)
	if r.runsSuite() && r.Sweep == nil {
		return r.runSuite(ctx, runID{number: number, attempt: firstAttempt})
	}
	attempt := firstAttempt
	starvedRepeats := 0
	var seen *profile.Profile
	for {
		mayRepeat := !r.Policy.SingleAttempt && attempt-firstAttempt < maxAttempts-1
		result, next := r.attempt(ctx, runID{number: number, attempt: attempt, starvedRepeats: starvedRepeats, mayRepeat: mayRepeat})
		seen = cmp.Or(seen, result.Record.Profile)
		result.Record.Profile = seen
		r.Deadline = time.Time{}     // a repeat must reach the same round
		r.Observes = profile.Nothing // a starved cycle has a better chance without the profile
		switch {
		case next == nextAttempt:
			attempt++
		case next == repeatStarved && starvedRepeats < maxStarvedRepeats: // the same attempt has the same choices and durations
			starvedRepeats++
		default:
			r.past.hasFinished = true
			return result
		}
	}
}

// firstAttempt returns the attempt with which a cycle begins.
func (r *Runner) firstAttempt(number, byDefault int) int {
	if i := slices.IndexFunc(r.Replayed, func(a history.Attempt) bool { return a.Cycle == number }); i >= 0 {
		return r.Replayed[i].Attempt
	}
	return byDefault
}

// attempt runs one attempt of a cycle, more than once if a rerunReason asks for that. Whatever happens, there is a record, and everything
// is cleaned up or left to the next cycle.
func (r *Runner) attempt(ctx context.Context, id runID) (Result, followUp) {
	runtime.GC() // now, so that the cycle reuses memory and no collection delays its clients
	ctx = r.EnterLab(ctx)
	c := r.begin(id.number, id.attempt)
	c.rec.starvedRepeats = id.starvedRepeats
	dataDir := ""
	if r.DataDir != nil {
		dataDir = r.DataDir(id.number)
		c.rec.harnessFailed(os.RemoveAll(dataDir)) // of an earlier attempt
	}
	stages, release := c.rec.interruptible(ctx)
	defer release()
	c.run(ctx, stages)
	r.Fit = cmp.Or(r.Fit, c.fit)
	run := &finishedRun{runner: r, cycle: c, id: id, suspicion: suspectHooks(c), isUsedUp: wasUsedUp(c)}
	if c.isReusable() && !run.isUsedUp && !c.needsOtherSettings {
		run.result = c.rec.result()
		result, next := run.decide(ctx)
		if keepsCluster(c, result.Record, next) {
			r.kept = c.handOver(result.Record)
			_ = os.RemoveAll(r.LogDir(id.number)) // of an earlier attempt; if they stay, they do no harm
			return result, next
		}
	}
	run.result = r.tearDown(ctx, c, dataDir)
	run.isStopped = true
	return run.decide(ctx)
}

// keepsCluster reports whether the next attempt or the next cycle gets the cluster of a run.
func keepsCluster(c *cycle, record metrics.Record, next followUp) bool {
	if c.rec.stopReason != nil {
		return false
	}
	return next == nextAttempt || c.plan.mayContinueAfter(record)
}

// tearDown stops the nodes of a cycle, judges it, and removes the files that its result does not need.
func (r *Runner) tearDown(ctx context.Context, c *cycle, dataDir string) Result {
	result := c.stopAndJudge(ctx, dataDir, r.explain)
	r.reach = c.killer.reach
	if result.Record.Verdict != metrics.Pass {
		_ = keepMergedLog(c.plan, c.rec, r.LogDir(c.plan.number)) // RemoveFiles meets the same error
	}
	c.rec.harnessFailed(r.RemoveFiles(c.plan.number, result.Record.Verdict))
	stop := c.rec.stopReason
	result.StopReason = stop
	if stop != nil && stop.Code != event.Unhealthy && result.Record.HarnessError == nil {
		result.Record.HarnessError = &stop.Message
	}
	return result
}

// explain runs the controls that the result of a cycle needs.
func (r *Runner) explain(ctx context.Context, c *cycle, verdict metrics.Verdict) {
	r.excuseOutside(ctx, c, verdict)
	r.explainRefusals(ctx, c)
}

// EnterLab chooses the lab of the next attempt, and returns the context for its requests.
func (r *Runner) EnterLab(ctx context.Context) context.Context {
	if r.kept == nil && r.NextLab != nil {
		r.Lab = r.NextLab(ctx)
	}
	return portguard.With(ctx, r.Lab)
}

// begin returns an attempt on the cluster that the last one has left, or on a new one.
func (r *Runner) begin(number, attempt int) *cycle {
	d := r.kept
	r.kept = nil
	if d == nil {
		d = newDeployment()
	}
	p := &plan{Inputs: r.Inputs, number: number, attempt: attempt, precededBy: slices.Clone(d.attempts)}
	p.Settings = r.fittedSettings()
	p.Heartbeat.Allow(p.patience())
	return newCycle(p, d, &r.past)
}

// RemoveFiles removes the nodes' data, and keeps their logs unless the cycle has passed.
func (r *Runner) RemoveFiles(number int, verdict metrics.Verdict) error {
	dir := WorkDir(r.WorkDir, number, r.Reuse)
	var logErr error
	if verdict == metrics.Pass {
		logErr = os.RemoveAll(r.LogDir(number)) // of an earlier attempt
	} else {
		logErr = KeepLogs(dir, r.LogDir(number), r.Redactor)
	}
	dataErr := filetree.Remove(dir)
	return cmp.Or(logErr, dataErr)
}

// HasCluster reports whether a cycle has left its cluster to the next one. That cycle must run, even if its context has ended,
// because the last cycle of a cluster stops and inspects it.
func (r *Runner) HasCluster() bool { return r.kept != nil }

// Adopt prepares the cluster that a cycle has left for a schedule that Later did not have. It reports whether the schedule can run there.
func (r *Runner) Adopt(ctx context.Context, s schedule.Schedule) bool {
	return s.CrashPoints == 0 && prepareRunning(ctx, r.kept, s)
}

// CrashRecord returns the record of a cycle whose shard died.
func (r *Runner) CrashRecord(info history.CycleInfo, interrupted bool, reason string) metrics.Record {
	h := r.NewHistory(info.Cycle)
	h.Interrupted = interrupted
	if !interrupted {
		h.Errors = []string{reason}
	}
	h.Checkers = nil // others may be the reason for the death, and there is nothing to judge
	verdict, findings := check.Evaluate(&h)
	return metrics.NewRecord(info, &h, verdict, findings)
}
