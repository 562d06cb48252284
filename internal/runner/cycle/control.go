package cycle

import (
	"context"
	"os"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/faults/fault"
	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/sys/callhook"
	"chaosctl/internal/sys/diskcalls"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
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

// fallBackToDrive gives up the disk model of a reproducer if no cluster starts on it, as below another seccomp listener. It reports
// whether it has.
func (r *Runner) fallBackToDrive(ctx context.Context, c *cycle, record metrics.Record) bool {
	if r.Disk != history.ModelDisk || !hasFailed(record) || !workedAt(c).IsZero() || fault.CheckSimulatedDisks(ctx) != nil {
		return false
	}
	r.Disk = history.DriveDisk
	return true
}

// chooseControl returns the control with which an attempt must run again, because its failure may need the profile or a hook.
func (r *Runner) chooseControl(ctx context.Context, c *cycle, record metrics.Record, s callhook.Suspicion) (_ callhook.Control, note string, ok bool) {
	control := r.control
	switch {
	case !hasFailed(record) || c.plan.losesData() || c.killer.outside != nil || control.Filter == diskcalls.WithoutRules:
		return control, "", false
	case s.Tracer:
		control.AvoidsTracer = true
		return control, needsTracer, true
	case s.Ring && (!s.HadRule || r.failsWithoutRules(ctx, c.plan)):
		control.AllowsRing = true
		return control, needsRing, true
	case s.Filter && (!s.HadRule || r.failsWithoutRules(ctx, c.plan)):
		control.Filter = diskcalls.WithoutFilter
		return control, needsFilter, true
	}
	return control, "", c.rec.stopReason == nil && c.profile.mayHaveCaused(record)
}

// hasFailed includes a cluster that did not start.
func hasFailed(r metrics.Record) bool {
	return !r.Interrupted && (r.Verdict == metrics.Fail || r.HarnessError != nil)
}

// failsWithoutRules reports whether the filter alone makes an attempt fail. A disk fault is weaker without the filter, so a pass without
// it would not show that the filter was to blame.
func (r *Runner) failsWithoutRules(ctx context.Context, p *plan) bool {
	logDir := r.LogDir(p.number) + ".control"
	defer os.RemoveAll(logDir)
	trial := *r
	trial.LogDir = func(int) string { return logDir }
	trial.DataDir = nil
	trial.Reuse = 0
	trial.Replayed = nil
	trial.Observes = profile.Nothing
	trial.Deadline = time.Time{}
	trial.control.Filter = diskcalls.WithoutRules
	result, _ := trial.attempt(ctx, p.number, p.attempt, 0, false)
	return hasFailed(result.Record) || result.Record.Interrupted // then the failure is not confirmed either
}

// repeatWithControl runs an attempt again, without a profile. Its result replaces that of the first run.
func (r *Runner) repeatWithControl(first *cycle, control callhook.Control, note string, again func() (Result, bool)) (result Result, repeat bool) {
	before := r.control
	r.control = control
	r.Observes = profile.Nothing
	r.Deadline = time.Time{} // it must reach the same round
	result, repeat = again()
	r.control = before
	if first.rec.profile != nil {
		result.Record.Profile = first.profile.withoutRestarts()
	}
	if note != "" && !hasFailed(result.Record) && !result.Record.Interrupted {
		result.Record.Notes = append(result.Record.Notes, note)
		if workedAt(first).IsZero() { // each later cluster would fail to start, too
			r.control.AllowsRing = control.AllowsRing
		}
	}
	return result, repeat
}

// WithoutFilter returns a runner whose nodes start without the seccomp filter.
func (r *Runner) WithoutFilter() *Runner {
	unfiltered := *r
	unfiltered.control.Filter = diskcalls.WithoutFilter
	return &unfiltered
}
