package cycle

import (
	"context"
	"time"

	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/metrics"
	"chaosctl/metrics/profile"
	"chaosctl/runner/event"
)

// runID says which run of a cycle this is.
type runID struct {
	number         int  // of the cycle
	attempt        int  // seeds the random choices, and lengthens the faults
	starvedRepeats int  // the earlier runs that a busy host has spoiled
	mayRepeat      bool // another attempt may follow
}

// followUp tells the loop of Runner.Run what to do with a result.
type followUp int

const (
	keepResult    followUp = iota
	nextAttempt            // run the cycle with other random choices and longer faults
	repeatStarved          // run the same attempt again, at most maxStarvedRepeats times
)

// finishedRun is one run of a cycle, with the facts that decide whether its result counts.
type finishedRun struct {
	runner *Runner
	cycle  *cycle
	id     runID
	result Result

	isStopped bool // its cluster has been stopped, so a further run gets a new one
	isUsedUp  bool // see wasUsedUp
	suspicion callhook.Suspicion
}

// rerunReason is one reason to discard the result of a run, and to run the cycle again.
type rerunReason struct {
	// applies reports whether the reason holds. Those named switchTo also prepare the runner or the lab for the next run.
	applies func(context.Context) bool

	// Each reason has one of these two:
	rerun    func(context.Context) (Result, followUp) // runs the same attempt at once, on a new cluster
	followUp followUp                                 // leaves the next run to Runner.Run, which may keep the cluster
}

// rerunReasons lists all reasons to run a cycle again. The first one that applies decides. The result of the next run replaces that of
// this one, and is checked against the list too.
//
// The reasons 3 to 8 can replace a failure.
func (f *finishedRun) rerunReasons() []rerunReason {
	return []rerunReason{
		// 1. The survey has shown that the service needs another load or longer limits.
		{applies: f.needsFittedSettings, rerun: f.rerunWithFit},
		// 2. Earlier cycles have used up the data of an application, such as the stock of a shop.
		{applies: f.needsNewCluster, rerun: f.rerun},
		// 3. No cluster starts on the disk model that a reproducer asks for.
		{applies: f.switchToDrive, rerun: f.rerunFailure},
		// 4. A node has ended under the tracer.
		{applies: f.suspectsTracer, rerun: f.rerunWithoutTracer},
		// 5. A node may need io_uring, which the seccomp filter has refused.
		{applies: f.suspectsRing, rerun: f.rerunWithRing},
		// 6. The seccomp filter itself may have caused the failure.
		{applies: f.suspectsFilter, rerun: f.rerunWithoutFilter},
		// 7. The service was too slow while it was being profiled.
		{applies: f.suspectsProfile, rerun: f.rerunWithoutProfile},
		// 8. With Policy.ConfirmsLateRecovery, the service has recovered too late while the host was busy.
		{applies: f.suspectsBusyHost, rerun: f.rerunToConfirm},
		// 9. The fault has met too few requests or only idle links, or the run that is being replayed had another attempt.
		{applies: f.needsNextAttempt, followUp: nextAttempt},
		// 10. The cycle is inconclusive because the host has starved it.
		{applies: f.wasStarved, followUp: repeatStarved},
	}
}

// decide returns the result that counts, and its follow-up. While the cluster of the run is up, it runs nothing, and considers only the
// reasons that can keep the cluster.
func (f *finishedRun) decide(ctx context.Context) (Result, followUp) {
	if p := f.cycle.plan; p.Sweep != nil && p.isOverdue() && !hasFailed(f.result.Record) { // A further run would have no time for a try.
		return f.result, keepResult
	}
	for _, reason := range f.rerunReasons() {
		needsNewCluster := reason.rerun != nil
		if needsNewCluster && !f.isStopped {
			continue
		}
		if !reason.applies(ctx) {
			continue
		}
		if needsNewCluster {
			return reason.rerun(ctx)
		}
		return f.result, reason.followUp
	}
	return f.result, keepResult
}

// endedWithoutPass reports whether the run was not interrupted, and did not pass.
func (f *finishedRun) endedWithoutPass() bool {
	return f.result.Record.Verdict != metrics.Pass && !f.result.Record.Interrupted
}

func (f *finishedRun) needsNewCluster(context.Context) bool {
	stop := f.result.StopReason
	hasOtherProblem := stop != nil && stop.Code != event.WriteRefused
	return f.isUsedUp && f.endedWithoutPass() && f.result.Record.Verdict != metrics.Fail && !hasOtherProblem
}

func (f *finishedRun) switchToDrive(context.Context) bool {
	return f.runner.fallBackToDrive(f.cycle, f.result.Record)
}

// mayBlameHarness reports whether the run has a failure that a hook or the profile could explain. Experiments that lose data or watch
// files, and the run of failsWithoutRules, keep their results.
func (f *finishedRun) mayBlameHarness() bool {
	keepsResult := f.cycle.plan.losesData() || f.cycle.killer.outside != nil || f.runner.Control.Filter == diskcalls.WithoutRules
	return hasFailed(f.result.Record) && !keepsResult
}

func (f *finishedRun) suspectsTracer(context.Context) bool {
	return f.mayBlameHarness() && f.suspicion.Tracer
}

func (f *finishedRun) suspectsRing(ctx context.Context) bool {
	return f.mayBlameHarness() && f.suspicion.Ring && f.mayBlameFilter(ctx)
}

func (f *finishedRun) suspectsFilter(ctx context.Context) bool {
	return f.mayBlameHarness() && f.suspicion.Filter && f.mayBlameFilter(ctx)
}

// mayBlameFilter reports whether a pass without the filter would show that the filter caused the failure. If a disk fault has used the
// filter, that takes an extra run; see failsWithoutRules.
func (f *finishedRun) mayBlameFilter(ctx context.Context) bool {
	return !f.suspicion.HadRule || f.runner.failsWithoutRules(ctx, f.cycle.plan)
}

func (f *finishedRun) suspectsProfile(context.Context) bool {
	return f.mayBlameHarness() && f.cycle.rec.stopReason == nil && f.cycle.profile.mayHaveCaused(f.result.Record)
}

func (f *finishedRun) suspectsBusyHost(context.Context) bool {
	return f.id.starvedRepeats == 0 && needsConfirmation(f.cycle, f.result.Record)
}

func (f *finishedRun) needsNextAttempt(context.Context) bool {
	record := f.result.Record
	return f.id.mayRepeat && !record.Interrupted && f.cycle.rec.stopReason == nil && needsAttempt(f.cycle.plan, record)
}

func (f *finishedRun) wasStarved(context.Context) bool {
	record := f.result.Record
	return !record.Interrupted && f.result.StopReason == nil && metrics.IsOnlyStarved(record.Findings)
}

// rerun runs the same attempt again.
func (f *finishedRun) rerun(ctx context.Context) (Result, followUp) {
	return f.runner.attempt(ctx, f.id)
}

// rerunFailure is like rerun, but if the second run is interrupted, its record names the failure of the first one as unconfirmed.
func (f *finishedRun) rerunFailure(ctx context.Context) (Result, followUp) {
	failures := f.result.Record.Failures()
	result, next := f.rerun(ctx)
	if result.Record.Interrupted && len(failures) > 0 {
		result.Record.UnconfirmedFailure = failures[0].Title
	}
	return result, next
}

func (f *finishedRun) rerunWithoutTracer(ctx context.Context) (Result, followUp) {
	control := f.runner.Control
	control.AvoidsTracer = true
	return f.rerunWithControl(ctx, control, needsTracer)
}

func (f *finishedRun) rerunWithRing(ctx context.Context) (Result, followUp) {
	control := f.runner.Control
	control.AllowsRing = true
	return f.rerunWithControl(ctx, control, needsRing)
}

func (f *finishedRun) rerunWithoutFilter(ctx context.Context) (Result, followUp) {
	control := f.runner.Control
	control.Filter = diskcalls.WithoutFilter
	return f.rerunWithControl(ctx, control, needsFilter)
}

func (f *finishedRun) rerunWithoutProfile(ctx context.Context) (Result, followUp) {
	return f.rerunWithControl(ctx, f.runner.Control, "")
}

func (f *finishedRun) rerunToConfirm(ctx context.Context) (Result, followUp) {
	f.id.starvedRepeats++
	return f.rerunWithControl(ctx, f.runner.Control, notConfirmed)
}

// rerunWithControl runs the same attempt again with the given hooks, and without a profile. If the failure is gone, the new record gets
// the note, unless that is empty.
func (f *finishedRun) rerunWithControl(ctx context.Context, control callhook.Control, note string) (Result, followUp) {
	r := f.runner
	before := r.Control
	r.Control = control
	r.Observes = profile.Nothing
	r.Deadline = time.Time{} // it must reach the same round
	result, next := f.rerunFailure(ctx)
	r.Control = before
	if f.cycle.rec.profile != nil {
		result.Record.Profile = f.cycle.profile.withoutRestarts()
	}
	if note != "" && !hasFailed(result.Record) && !result.Record.Interrupted {
		result.Record.Notes = append(result.Record.Notes, note)
		if workedAt(f.cycle).IsZero() { // each later cluster would fail to start, too
			r.Control.AllowsRing = control.AllowsRing
		}
	}
	return result, next
}
