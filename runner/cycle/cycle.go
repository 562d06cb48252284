package cycle

import (
	"cmp"
	"context"
	"fmt"

	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
)

// scope holds what nearly every part of a cycle needs.
type scope struct {
	plan  *plan
	rec   *recorder
	nodes *nodeSet
}

// cycle is one attempt of one cycle. It orders the stages, and its parts do the work.
type cycle struct {
	scope
	deployment         *deployment
	cleanup            *cleanupStack // of this attempt alone
	progress           progress
	fit                *profile.Fit // nil unless findFit has found it
	needsOtherSettings bool         // the fit changes the settings of this attempt

	attached  *attachment // nil unless the service runs already
	logs      *logScanner
	usage     *usageSampler
	inspector *inspector
	profile   *profileRecorder
	requests  *requestLog
	load      *loadDriver
	observer  *observer
	warmer    *warmer
	liveness  *livenessChecker
	faults    *faultRunner
	providers *providerObserver
	chain     *chain
	restarter *restarter
	settler   *settler
	leaks     *leakChecker
	rereader  *rereader
	audit     *audit
	work      *workChecker
	guard     *restartGuard
	drivers   *driverSet
	finalList *finalList
	killer    *killer
}

// newCycle connects the parts. Each one uses only those before it.
func newCycle(p *plan, d *deployment, past *pastCycles) *cycle {
	rec := newRecorder(p, &past.behaviours)
	nodes := &nodeSet{plan: p, rec: rec, past: past, clusterState: &d.nodes}
	s := scope{plan: p, rec: rec, nodes: nodes}
	c := &cycle{scope: s, deployment: d, cleanup: &cleanupStack{}}
	c.attached = newAttachment(s, c.cleanup)
	isAttached := c.attached != nil
	c.logs = &logScanner{scope: s, isAttached: isAttached, logState: &d.logs}
	c.usage = &usageSampler{rec: rec, nodes: nodes}
	c.inspector = &inspector{scope: s, logs: c.logs, isAttached: isAttached, inspectedState: &d.inspected}
	c.load = newLoadDriver(s, past)
	c.observer = &observer{scope: s, load: c.load}
	functions := &functionRecorder{rec: rec, nodes: nodes, observer: c.observer}
	c.profile = &profileRecorder{scope: s, functions: functions, profiledState: &d.profiled}
	c.requests = &requestLog{scope: s}
	c.warmer = &warmer{scope: s, load: c.load, observer: c.observer, usage: c.usage, past: past}
	duty := &dutyTracker{rec: rec, nodes: nodes, active: map[string]fault.Injection{}}
	c.liveness = &livenessChecker{scope: s, load: c.load, observer: c.observer, duty: duty, past: past, isAttached: isAttached}
	c.audit = newAudit(s, c.load)
	c.work = &workChecker{scope: s, load: c.load, duty: duty, liveness: c.liveness, audit: c.audit}
	c.guard = &restartGuard{plan: p, rec: rec, duty: duty, liveness: c.liveness, work: c.work}
	c.faults = &faultRunner{
		scope: s, logs: c.logs, attached: c.attached, duty: duty, liveness: c.liveness, cleanup: c.cleanup,
		guard: c.guard, prepared: d.faults, operator: diskOperator{scope: s},
	}
	c.providers = &providerObserver{scope: s, load: c.load, audit: c.audit, requests: c.requests}
	survey := &surveyor{plan: p, rec: rec, load: c.load, work: c.work, profile: c.profile}
	c.restarter = &restarter{scope: s, observer: c.observer, cleanup: c.cleanup, past: past}
	c.chain = &chain{
		scope: s, faults: c.faults, audit: c.audit, work: c.work, guard: c.guard, survey: survey, providers: c.providers,
		requests: c.requests, restarter: c.restarter,
	}
	c.settler = &settler{
		scope: s, load: c.load, observer: c.observer, lasting: &c.faults.lasting, past: past,
		liveness: c.liveness, lastPoll: map[pollKey]history.Observation{},
	}
	c.leaks = &leakChecker{rec: rec, nodes: nodes, load: c.load, usage: c.usage, settler: c.settler}
	c.rereader = &rereader{scope: s, observer: c.observer, earlierRows: &d.rows}
	c.drivers = newDriverSet(s, duty, past)
	c.finalList = &finalList{scope: s, observer: c.observer, past: past}
	c.killer = &killer{scope: s, load: c.load, attached: c.attached, cleanup: c.cleanup}
	rec.history.Namespace = c.ownName(rec.history.Namespace)
	rec.history.EarlierPeaks = d.peaks
	return c
}

// ownName returns a name of a namespace that no earlier attempt of the cycle has used on this cluster.
func (c *cycle) ownName(name string) string {
	if c.attached != nil {
		return c.attached.namespace(name)
	}
	if c.plan.isRetryOnCluster() {
		return fmt.Sprintf("%s-a%d", name, c.plan.attempt)
	}
	return name
}

// skipsLaterRounds reports whether the cycle ends early: its time is over, or a fault has left the service broken. Further
// rounds would only wait for their time limits.
func (c *cycle) skipsLaterRounds() bool {
	hasAwaitedRecovery := len(c.rec.history.FaultWindows) > 0 && !c.progress.skipsRecovery
	if !c.plan.Policy.EndsEarly || !hasAwaitedRecovery {
		return false
	}
	return c.isBroken() || c.audit.hasViolation() || len(c.nodes.down()) > 0 || c.plan.isOverdue()
}

// isBroken reports whether the nodes have stayed different, or a liveness check has waited in vain.
func (c *cycle) isBroken() bool {
	isUnsettled := c.load.workload.Read != nil && !c.settler.hasAgreed
	return isUnsettled || hasTimedOut(c.rec.history.Liveness, 0, c.plan.Settings.RecoveryLimit())
}

// startNodes plans the workload, and waits until all nodes are ready. It starts them on empty data, unless they run already.
func (c *cycle) startNodes(ctx context.Context) error {
	configs := NodeConfigs(c.plan.Lab, c.plan.Settings, c.plan.dir(), c.plan.System.Roles...)
	isRunning := c.nodes.exists()
	if !isRunning { // the persistent client starts within the confinement of the cluster
		if err := c.nodes.create(configs, &c.deployment.cleanup); err != nil {
			return err
		}
	}
	if err := c.load.connect(ctx, configs, c.cleanup); err != nil {
		return err
	}
	if err := c.load.createWorkload(configs, c.observer.observeDuringLoad); err != nil {
		return err
	}
	if isRunning {
		c.profile.watchLinks(ctx)
		c.resumeNodes(ctx)
		return nil
	}
	c.inspector.watchAssertions()
	c.killer.prepare()
	if err := c.faults.prepare(ctx); err != nil {
		return err
	}
	if c.attached == nil {
		c.requests.prepare(ctx)
		c.profile.watchLinks(ctx)
		return c.launchNodes(ctx)
	}
	if err := c.attached.attach(ctx); err != nil {
		return err
	}
	c.resumeNodes(ctx)
	return nil
}

func (c *cycle) launchNodes(ctx context.Context) error {
	ready, cancel := c.plan.Settings.ReadyContext(ctx)
	defer cancel()
	if err := c.nodes.start(ready); err != nil {
		return err
	}
	retried := c.nodes.skipFailedStarts()
	c.logs.skip(retried)
	c.logs.markStarts()
	c.observer.observeStart(ctx, ready)
	c.nodes.harness.SyncDisks() // the files of the first start and of the setup count as installed
	return nil
}

// resumeNodes replaces the start of the nodes on a cluster that runs already.
func (c *cycle) resumeNodes(ctx context.Context) {
	c.usage.resetCPU(ctx)
	ready, cancel := c.plan.Settings.ReadyContext(ctx)
	defer cancel()
	c.observer.observeStart(ctx, ready)
}

// prepareLoad learns how the service behaves without a fault.
func (c *cycle) prepareLoad(ctx context.Context) error {
	c.requests.begin(ctx)
	c.providers.begin()
	c.audit.begin(ctx)
	if err := c.warmUp(ctx); err != nil {
		return err
	}
	c.observer.learnFollowers(ctx, c.warmUpNamespace())
	c.finalList.calibrate(ctx, c.warmUpNamespace(), c.warmer.firstID)
	c.load.createClients(ctx)
	c.load.startBackground(ctx)
	c.liveness.start(ctx, c.warmUpNamespace())
	c.drivers.begin(ctx)
	c.work.awaitWarmUp(ctx)
	if c.plan.needsFit() {
		c.findFit(ctx)
	}
	c.profile.watchNodes(ctx)
	return nil
}

func (c *cycle) warmUpNamespace() string {
	return c.ownName(fmt.Sprintf("chaos-warmup-c%d", c.plan.number))
}

func (c *cycle) warmUp(ctx context.Context) error {
	if c.load.workload.WarmUp == nil {
		c.warmer.skip(ctx)
		return nil
	}
	return c.warmer.run(ctx, c.warmUpNamespace())
}

// runLoad runs a part of the workload, and injects the faults of a round or a chain while requests are in flight.
func (c *cycle) runLoad(ctx context.Context) error {
	index := c.progress.next
	if err := c.attached.beforeRound(ctx); err != nil {
		return err
	}
	if index == 0 {
		c.inspector.compareFiles()
	}
	c.drivers.start(ctx)
	part := c.load.nextPart(c.faults.needsPrimary(index))
	probes := c.load.startProbes(ctx)
	stopReporting := c.load.reportProgress(ctx)
	defer stopReporting()
	stopChecks := c.liveness.watch(ctx)
	var err error
	c.progress, err = c.chain.run(ctx, c.progress, part, probes)
	c.profile.functions.endWork()
	if err == nil && !c.progress.skipsRecovery {
		c.drivers.keepLoading(ctx)
		c.liveness.await(ctx)
	}
	probes.Stop()
	stopChecks()
	c.load.recordRound()
	c.usage.sample(ctx)
	c.inspector.compareFiles()
	return err
}

// settleSurvivors waits until the running nodes agree.
func (c *cycle) settleSurvivors(ctx context.Context) error {
	if len(c.nodes.down()) == 0 {
		c.profile.finish()
	}
	c.nodes.acceptExits()
	return c.settler.settle(ctx, history.AtSettleA, c.rec.history.Answering(c.nodes.down()))
}

func (c *cycle) restartKilled(ctx context.Context) error {
	defer c.attached.healed()
	c.usage.await()
	c.nodes.expectNoExits()
	return c.restarter.restartKilled(ctx)
}

func (c *cycle) checkRestarted(ctx context.Context) error {
	if !c.restarter.hasRestarted {
		return nil
	}
	stop := c.profile.limitCatchUp()
	defer stop()
	return c.checkLiveness(ctx)
}

// checkLiveness waits until the service serves, while no planned operation runs.
func (c *cycle) checkLiveness(ctx context.Context) error {
	stopChecks := c.liveness.watch(ctx)
	c.liveness.await(ctx)
	stopChecks()
	c.load.recordOperations()
	return nil
}

// settleAll waits until all nodes agree after a restart, and then heals the faults that have lasted until now.
func (c *cycle) settleAll(ctx context.Context) error {
	if c.nodes.anyAwaitsRestart() {
		return errLateExit
	}
	c.profile.finish()
	c.restarter.awaitStable(ctx)
	if c.restarter.hasRestarted {
		c.load.awaitCatchUp(ctx)
		if err := c.settler.settle(ctx, history.AtSettleB, c.nodes.readable()); err != nil {
			return err
		}
	}
	if err := c.faults.lasting.heal(ctx); err != nil || len(c.faults.operator.due()) == 0 {
		return err
	}
	return cmp.Or(c.faults.operator.kill(ctx), errLateExit)
}

// awaitWork lets the workers finish the jobs of a round that has settled. If they do not, that counts as an outage.
func (c *cycle) awaitWork(ctx context.Context) error {
	isDone := c.work.await(ctx)
	c.load.recordOperations()
	if err := c.nodes.checkExits(); err != nil {
		return err
	}
	if !isDone {
		c.progress = c.chain.afterOutage(c.progress)
	}
	return nil
}

func (c *cycle) needsWork() bool {
	return !c.skipsLaterRounds() && c.guard.isNeededAfterSettling(c.progress.next)
}

// finalRead finishes the workload and reads all nodes once more, for the verdict. If the schedule asks for it, it reads them again
// later, to find damage that late retries do.
func (c *cycle) finalRead(ctx context.Context) error {
	if err := c.restarter.awaitLastStarts(ctx); err != nil {
		return err
	}
	if err := c.load.finish(ctx); err != nil {
		return cmp.Or(c.nodes.checkExits(), err)
	}
	if err := c.drivers.finish(ctx); err != nil {
		return err
	}
	if err := c.settler.readAtEnd(ctx); err != nil {
		return err
	}
	if c.plan.Schedule.Watch > 0 {
		wait.Sleep(ctx, c.plan.Schedule.Watch)
		if err := c.settler.readAtEnd(ctx); err != nil {
			return err
		}
	}
	if err := c.audit.finish(ctx, c.liveness.endsInOutage()); err != nil {
		return err
	}
	c.providers.finish(ctx, c.liveness.endsInOutage())
	if err := c.rereader.run(ctx, c.settler.hasAgreed); err != nil {
		return err
	}
	c.finalList.findUnlisted(ctx)
	c.liveness.finish(ctx, c.finalList.steps(c.liveness.monitor))
	return nil
}
