package cycle

import (
	"context"
	"os"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
)

// The notes about a failure that needs a hook of chaosctl, and so is not that of the service.
const (
	needsFilter = "a cycle failed with chaosctl's seccomp filter, and ran again without it, where it did not: " +
		"the filter lets signals interrupt calls on files (EINTR), and allows no second seccomp listener"
	needsRing   = "a cycle failed while the disk model refused io_uring, and ran again with it, where it did not"
	needsTracer = "a node ended under chaosctl's tracer, so its cycle ran again without it, and did not fail: " +
		"ptrace breaks sanitizers, and interrupts calls such as epoll_wait (EINTR)"
)

// suspectHooks says which hooks may have harmed the nodes of an attempt.
func suspectHooks(c *cycle) callhook.Suspicion {
	if !c.nodes.exists() {
		return callhook.Suspicion{}
	}
	var crashed, crashedUnharmed []int
	isCrash := func(e cluster.Exit) bool { return !e.Killed && e.At.After(c.rec.started) }
	precedesFaults := func(e cluster.Exit) bool {
		return isCrash(e) && !slices.ContainsFunc(c.rec.history.FaultWindows, func(w history.FaultWindow) bool {
			return w.InjectStarted != history.Never && w.InjectStarted < e.At.Sub(c.rec.started)
		})
	}
	for i, n := range c.nodes.all() {
		if slices.ContainsFunc(n.Exits(), precedesFaults) {
			crashedUnharmed = append(crashedUnharmed, i)
		}
		isFailedStart := func(r history.Restart) bool { return r.Node == i && r.Ready == history.Never }
		if slices.ContainsFunc(n.Exits(), isCrash) || slices.ContainsFunc(c.rec.history.Restarts, isFailedStart) {
			crashed = append(crashed, i)
		}
	}
	return c.nodes.harness.Hooks.Suspect(crashed, crashedUnharmed, workedAt(c))
}

// workedAt returns when the cluster of an attempt was ready for its load, or the zero time.
func workedAt(c *cycle) time.Time {
	if len(c.plan.precededBy) > 0 {
		return c.rec.started
	}
	for _, s := range c.rec.history.Stages {
		if s.Name == history.LoadStage {
			return c.rec.started.Add(s.Began)
		}
	}
	return time.Time{}
}

// fallBackToDrive switches from the disk model to the simulated drive if the cluster did not start. That happens under another seccomp
// listener, for example. It reports whether it has switched.
func (r *Runner) fallBackToDrive(c *cycle, record metrics.Record) bool {
	if r.Disk != history.ModelDisk || !hasFailed(record) || !workedAt(c).IsZero() || fault.CheckSimulatedDisks() != nil {
		return false
	}
	r.Disk = history.DriveDisk
	return true
}

// hasFailed reports whether a run has failed or has a harness error, such as a cluster that did not start. An interrupted run has not
// failed.
func hasFailed(r metrics.Record) bool {
	hasProblem := r.Verdict == metrics.Fail || r.HarnessError != nil
	return hasProblem && !r.Interrupted
}

// failsWithoutRules runs an attempt again with the seccomp filter, but without the rules of its disk faults, and reports whether it
// still fails. Just removing the filter would prove nothing: that also weakens the disk faults, so a real bug could pass.
func (r *Runner) failsWithoutRules(ctx context.Context, p *plan) bool {
	trial := r.trial(p)
	trial.Control.Filter = diskcalls.WithoutRules
	record := trial.runAside(ctx, p)
	return hasFailed(record) || record.Interrupted // then the failure is not confirmed either
}

// trial returns a runner for a variation of a cycle that leaves no files.
func (r *Runner) trial(p *plan) *Runner {
	trial := *r
	trial.LogDir = func(int) string { return r.LogDir(p.number) + ".control" }
	trial.DataDir = nil
	trial.Reuse = 0
	trial.Replayed = nil
	trial.Observes = profile.Nothing
	trial.Deadline = time.Time{}
	return &trial
}

// runAside runs the variation of a trial.
func (r *Runner) runAside(ctx context.Context, p *plan) metrics.Record {
	defer os.RemoveAll(r.LogDir(p.number))
	result, _ := r.attempt(ctx, runID{number: p.number, attempt: p.attempt})
	return result.Record
}
