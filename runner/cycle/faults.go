package cycle

import (
	"context"
	"slices"
	"sync"

	"chaosctl/runner/injection"
	"chaosctl/runner/leases"
	"chaosctl/runner/schedule"
)

// preparedFaults holds the faults that may run on a cluster, by schedule and round. It outlives a cycle.
type preparedFaults map[string][][]scheduledFault

// faultRunner prepares the faults and runs their rounds. It owns the state that the rounds share.
type faultRunner struct {
	scope
	logs     *logScanner
	attached *attachment
	duty     *dutyTracker
	liveness *livenessChecker
	guard    *restartGuard
	cleanup  *cleanupStack
	operator diskOperator

	prepared preparedFaults
	leases   leases.Table
	lasting  lastingFaults
}

// prepare sets up the cluster for every fault of the schedules that may run on it.
func (r *faultRunner) prepare(ctx context.Context) error {
	if r.plan.Schedule.CrashPoints > 0 { // they bring their own disk
		return nil
	}
	var all []*scheduledFault
	for _, s := range append([]schedule.Schedule{r.plan.Schedule}, r.plan.Later...) {
		rounds := scheduleFaults(s)
		for _, faults := range rounds {
			for i := range faults {
				all = append(all, &faults[i])
			}
		}
		r.prepared[s.String()] = rounds
	}
	slices.SortStableFunc(all, func(a, b *scheduledFault) int { return injection.PreparationOrder(a.Fault, b.Fault) })
	for _, f := range all {
		prepared, err := r.nodes.harness.Prepare(ctx, f.Fault)
		if err != nil {
			return err
		}
		f.Fault = prepared
	}
	return nil
}

// prepareRunning sets up a cluster that runs already for another schedule. It reports whether that needs nothing that only a start can
// give the nodes.
func prepareRunning(ctx context.Context, d *deployment, s schedule.Schedule) bool {
	rounds := scheduleFaults(s)
	for _, faults := range rounds {
		for i := range faults {
			prepared, err := d.nodes.harness.PrepareRunning(ctx, faults[i].Fault)
			if err != nil {
				return false
			}
			faults[i].Fault = prepared
		}
	}
	d.faults[s.String()] = rounds
	return true
}

func (r *faultRunner) faultsOf(round int) []scheduledFault {
	if len(r.plan.Schedule.Faults()) == 0 { // such a schedule may run on a cluster that was prepared for another one
		return nil
	}
	return r.prepared[r.plan.Schedule.String()][round]
}

// needsPrimary reports whether a fault of a round must interrupt a write to the primary.
func (r *faultRunner) needsPrimary(round int) bool {
	isMidWrite := func(f scheduledFault) bool { return f.Spec.Coverage.MidWrite }
	return !r.plan.Policy.LimitsFaultWaits && slices.ContainsFunc(r.faultsOf(round), isMidWrite)
}

// runRound runs the faults of a round beside a part of the load.
func (r *faultRunner) runRound(ctx context.Context, index int, load roundLoad) error {
	faults := slices.Clone(r.faultsOf(index))
	isTimed := r.plan.Schedule.IsTimed() || !r.plan.hasOperations()
	closed := make(chan struct{})
	begun := make(chan struct{})
	if load.bursts != nil {
		load.solo = r.plan.Schedule.Rounds[index].Operation()
	}
	windows := &windowRecorder{scope: r.scope, isSolo: load.solo != ""}
	current := &round{
		scope: r.scope, windows: windows, roundLoad: load,
		injector: &injector{
			scope: r.scope, logs: r.logs, attached: r.attached, leases: &r.leases,
			roundLoad: load, liveness: r.liveness, faults: faults, isTimed: isTimed, closed: closed,
		},
		healer: &healer{
			scope: r.scope, logs: r.logs, windows: windows, cleanup: r.cleanup, leases: &r.leases,
			lasting: &r.lasting, duty: r.duty, roundLoad: load, expired: make(chan struct{}),
		},
		guard:      r.guard,
		index:      index,
		faults:     faults,
		isTimed:    isTimed,
		isAttached: r.attached != nil,
		length:     r.plan.Schedule.Length(index),
		begun:      begun,
		begin:      sync.OnceFunc(func() { close(begun) }),
		closed:     closed,
		overdue:    make(chan struct{}),
	}
	err := current.run(ctx)
	r.rec.addRestarts(r.nodes.harness.TakeRestarts()...)
	r.rec.sortRestarts()
	r.rec.withHistory(windows.nameKills) // the liveness check still reads the windows
	if err != nil {
		return err
	}
	return r.operator.endRound(ctx, load)
}
