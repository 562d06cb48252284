package cycle

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/clients"
	"chaosctl/runner/liveness"
	"chaosctl/runner/load"
)

// shortCycle is the length up to which a cycle counts as short. A sample of requests would slow such cycles down noticeably. So only the
// first of them takes a sample, unless a failed request calls for one.
const shortCycle = time.Second

// slowWork is the time for each change above which a cycle takes no sample. The workers would need several seconds to work it off.
const slowWork = 200 * time.Millisecond

// livenessChecker connects the liveness checks to a cycle. Without probes, it does nothing.
type livenessChecker struct {
	scope
	load       *loadDriver
	observer   *observer
	duty       *dutyTracker
	past       *pastCycles
	isAttached bool

	monitor *liveness.Monitor   // nil before start
	retried []history.Operation // the operations that finish has sent again, after the final read
}

// start begins the liveness checks. Call it after the warm-up, with the namespace of the warm-up.
func (l *livenessChecker) start(ctx context.Context, namespace string) {
	if l.plan.Settings.ProbeRate == 0 {
		return
	}
	config := l.config(namespace)
	if !l.isAttached { // its monitor asks for its health all the time
		config.Ready = l.ready
	}
	if l.load.workload.Read != nil {
		config.List = func(ctx context.Context, node int) error {
			return errorOf(l.observer.readNode(ctx, history.DuringLoad, node, namespace).Error)
		}
	}
	l.monitor = liveness.Start(ctx, config)
}

// findCauses is liveness.FindCauses on the cluster of this cycle.
func (l *livenessChecker) findCauses(ctx context.Context, life liveness.Life, refusals []history.Refusal) {
	if len(l.rec.history.Writers) == 0 { // another node may lead here
		leader := l.nodes.writer(ctx)
		for i := range life.Requests {
			life.Requests[i].Node = leader
		}
	}
	config := l.config(l.rec.history.Namespace)
	config.Known = liveness.Known{} // a sample needs the node that serves it on this cluster
	config.Invariants = nil
	liveness.FindCauses(ctx, config, life, refusals)
}

func (l *livenessChecker) config(namespace string) liveness.Config {
	s := l.plan.Settings
	return liveness.Config{
		Clients:      clients.Direct{Load: l.load.clients},
		Workload:     l.load.workload,
		Namespace:    namespace,
		Nodes:        l.nodes.configs(),
		Serving:      l.rec.history.Serving(),
		Writers:      l.rec.history.Writers,
		Traits:       l.plan.System.Traits(),
		Invariants:   l.invariants(),
		Limit:        s.RecoveryLimit(),
		IsJudged:     s.MaxRecovery > 0 && !l.plan.losesData(), // a loss may break any operation for good
		Interval:     time.Duration(float64(time.Second) / s.ProbeRate),
		IsBrief:      l.past.hasFinished && l.past.wasShort && !l.plan.Policy.KeepsFullChecklist,
		IsSparse:     l.plan.hasBursts(),
		IsPaced:      s.Rate > 0,
		IsSurvey:     l.plan.isSurvey() && s.Rate == 0,
		IsThorough:   l.plan.IsFirst && !l.plan.hasBursts() && s.Rate == 0,
		LaterChecks:  l.plan.Following,
		Elapsed:      l.rec.elapsed,
		Owing:        l.duty.owing,
		Survivors:    l.duty.survivors,
		TakesSample:  l.takesSample,
		Record:       l.record,
		Known:        l.known(),
		Usual:        l.usual(),
		FirstFault:   l.duty.firstFault,
		Recovered:    l.recovered,
		ExpireLogins: l.plan.expireLogins,
	}
}

func (l *livenessChecker) takesSample() bool {
	if l.plan.Schedule.Work >= slowWork {
		return false
	}
	return !l.past.hasFinished || l.rec.elapsed() > shortCycle
}

func (l *livenessChecker) recovered() (at time.Duration) {
	l.rec.withHistory(func(h *history.History) { at = h.UndisturbedFrom(l.rec.elapsed()) })
	return at
}

// known returns the operations that the service has served in earlier cycles with the same workload and number of nodes, and their
// latencies. A cycle on a reused cluster gets a copy, so that only cycles on new clusters add to that knowledge.
func (l *livenessChecker) known() liveness.Known {
	shape := l.shape()
	if l.past.served == nil {
		l.past.served = map[string]liveness.Known{}
	}
	if l.past.served[shape] == nil {
		l.past.served[shape] = liveness.Known{}
	}
	if len(l.plan.precededBy) > 0 {
		return maps.Clone(l.past.served[shape])
	}
	return l.past.served[shape]
}

func (l *livenessChecker) usual() liveness.Usual {
	if l.past.usual == nil {
		l.past.usual = map[string]liveness.Usual{}
	}
	if l.past.usual[l.shape()] == nil {
		l.past.usual[l.shape()] = liveness.Usual{}
	}
	return l.past.usual[l.shape()]
}

func (l *livenessChecker) shape() string {
	return fmt.Sprint(l.plan.Workload.Name, " ", l.plan.Settings.Nodes)
}

func (l *livenessChecker) record(check history.LivenessCheck) {
	l.rec.withHistory(func(h *history.History) { h.Liveness = append(h.Liveness, check) })
}

func (l *livenessChecker) ready(ctx context.Context, node int) error {
	config := l.nodes.node(node).Config()
	config.HasRun = true
	return l.plan.Server.Ready(ctx, config)
}

// invariants returns a step for the request of each invariant. The audit judges the responses.
func (l *livenessChecker) invariants() []load.Step {
	auditor, ok := l.plan.Server.(Auditor)
	if !ok {
		return nil
	}
	var steps []load.Step
	for _, v := range auditor.Invariants() {
		if v.Each != "" || v.At != "" { // it is no single request to the node that owes service
			continue
		}
		steps = append(steps, load.Step{
			Operation: "the invariant " + v.Name, IsRead: true, IsPatient: true,
			Try: func(ctx context.Context, node int) load.Attempt {
				return liveness.FromError(errorOf(auditor.Evaluate(ctx, l.nodes.node(node).Config(), v.Name).Error))
			},
		})
	}
	return steps
}

func errorOf(text string) error {
	if text == "" {
		return nil
	}
	return errors.New(text)
}

// watch checks the service in the background until stop is called.
func (l *livenessChecker) watch(ctx context.Context) (stop func()) {
	if l.monitor == nil {
		return func() {}
	}
	stopChecks := l.monitor.Watch(ctx)
	ctx, cancel := context.WithCancel(ctx)
	var asking sync.WaitGroup
	asking.Go(func() {
		for wait.Sleep(ctx, l.plan.Settings.RecoveryLimit()/4) {
			if l.duty.hasActiveFault() { // a slow node excuses the others once it leads
				l.nodes.askLeader(ctx)
			}
		}
	})
	return func() {
		stopChecks()
		cancel()
		asking.Wait()
	}
}

// await waits until the service serves again, unless the active faults excuse it. Call it during watch.
func (l *livenessChecker) await(ctx context.Context) {
	if l.monitor != nil && !l.plan.losesData() {
		l.monitor.Await(ctx)
	}
}

// postponeChecks keeps a fault that aims at one operation from hitting the requests of a liveness check instead. It waits for the
// running check and its changes. Periodic checks then pause until resume is called. The pause ends after shortWait in any case, because
// the service must still be checked during a long fault.
func (l *livenessChecker) postponeChecks(ctx context.Context) (resume func()) {
	if l.monitor == nil {
		return func() {}
	}
	limited, cancel := context.WithTimeout(ctx, l.plan.Settings.RecoveryLimit())
	defer cancel()
	resumeChecks := l.monitor.Postpone(limited)
	l.awaitIdle(ctx)
	timer := time.AfterFunc(l.shortWait(), resumeChecks)
	return func() {
		timer.Stop()
		resumeChecks()
	}
}

// awaitIdle waits until no change is in flight. A check ends at the first response, so its other attempts may outlast it. The wait is
// short, because an attempt may hang until its timeout.
func (l *livenessChecker) awaitIdle(ctx context.Context) {
	limited, cancel := context.WithTimeout(ctx, l.shortWait())
	defer cancel()
	wait.Poll(limited, func(int) bool { return clients.Direct{Load: l.load.clients}.IsIdle() })
}

// shortWait returns a fifth of the recovery limit. A chain waits as long before its first check.
func (l *livenessChecker) shortWait() time.Duration { return l.plan.Settings.RecoveryLimit() / 5 }

// awaitChange replaces await in the control for losses. It reports whether the service has acknowledged a change within the given time.
func (l *livenessChecker) awaitChange(ctx context.Context, patience time.Duration) bool {
	if l.monitor == nil {
		return true
	}
	defer l.load.recordOperations()
	return l.monitor.AwaitChange(ctx, patience, l.plan.Workload.Family == history.Applications)
}

// hasTimedOut reports whether a check has waited in vain for a whole limit, after some time of the cycle.
func hasTimedOut(checks []history.LivenessCheck, since, limit time.Duration) bool {
	isInVain := func(w history.LivenessWait) bool { return !w.Served && w.Until-max(w.From, since) >= limit }
	return slices.ContainsFunc(checks, func(c history.LivenessCheck) bool { return slices.ContainsFunc(c.Waits, isInVain) })
}

// hasBrokenUser reports whether one user's requests have kept failing until the limit. Such a cluster must not be reused: a permitted loss
// may excuse the failure in this cycle, but the next cycle would not know of that loss.
func hasBrokenUser(checks []history.LivenessCheck) bool {
	isInVain := func(w history.LivenessWait) bool { return w.OfUser && !w.Served }
	return slices.ContainsFunc(checks, func(c history.LivenessCheck) bool { return slices.ContainsFunc(c.Waits, isInVain) })
}

// endsInOutage reports whether the last check of a chain has waited in vain. Further requests need not sit out their limits then.
func (l *livenessChecker) endsInOutage() (ends bool) {
	l.rec.withHistory(func(h *history.History) {
		last := h.Liveness[max(0, len(h.Liveness)-1):]
		ends = l.plan.hasBursts() && l.plan.Settings.MaxRecovery > 0 && hasTimedOut(last, 0, l.plan.Settings.MaxRecovery)
	})
	return ends
}

func (l *livenessChecker) finish(ctx context.Context, last []load.Step) {
	if l.monitor != nil && !l.endsInOutage() {
		l.retried = l.monitor.Finish(ctx, last)
	}
	l.past.wasShort = l.rec.elapsed() <= shortCycle
}
