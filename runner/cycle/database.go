package cycle

import (
	"context"
	"encoding/json"
	"net"
	"slices"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/network/portguard"
	"chaosctl/metrics/harshness"
	"chaosctl/metrics/history"
	"chaosctl/runner/clients"
	"chaosctl/runner/effects"
	"chaosctl/runner/load/application"
	"chaosctl/runner/race"
	"chaosctl/runner/schedule"
)

// describedApplication is an adapter whose operations may change an SQL database.
type describedApplication interface {
	application.Server
	sqlstate.Provider
	AllOrNothing() (isCompared, isGuaranteed bool, except []string)
}

// databaseObserver compares the changes of an operation that runs alone under a fault with its undisturbed ones. It implements
// effects.Service.
type databaseObserver struct {
	scope
	load       *loadDriver
	audit      *audit
	work       *workChecker
	requests   *requestLog
	stall      *stallWatch
	isAttached bool
	knowledge  *effects.Knowledge
	cluster    *effects.Cluster

	observer *effects.Observer // nil if the cycle compares nothing
	sampler  sqlstate.Sampler
	bursts   *clients.Bursts
}

// open decides whether the cycle compares the database, and prepares that. Call it before a chain. It connects to nothing yet.
func (d *databaseObserver) open(bursts *clients.Bursts) {
	d.bursts = bursts
	app, isApplication := d.plan.Server.(describedApplication)
	if d.observer != nil || !isApplication || d.isAttached || d.load.workload.BeginAgain == nil || d.plan.Policy.SkipsDatabase {
		return
	}
	isCompared, isGuaranteed, except := app.AllOrNothing()
	d.sampler.Servers = d.serversOf(app)
	isWanted := isGuaranteed || len(d.sampler.Servers) > 0
	if !isCompared || !isWanted {
		return
	}
	if !d.knowledge.IsLearned && d.plan.Baselines != nil {
		_ = json.Unmarshal(d.plan.Baselines, d.knowledge) // without them, the cycle learns its own
	}
	if len(d.sampler.Servers) == 0 {
		d.knowledge.IsLearned = true
		d.knowledge.Problem = "no role is a single server of PostgreSQL, MariaDB or MySQL"
	}
	d.sampler.Except = except
	d.sampler.Catalog = &d.knowledge.Catalog
	config := d.configOf(app)
	config.IsGuaranteed = isGuaranteed
	config.Except = except
	d.observer = &effects.Observer{Service: d, Config: config, Knowledge: d.knowledge, Cluster: d.cluster}
}

func (d *databaseObserver) serversOf(app describedApplication) []sqlstate.Server {
	servers := app.SQLServers(d.nodes.configs())
	for i := range servers {
		servers[i].Dial = func(ctx context.Context, _, address string) (net.Conn, error) {
			return portguard.Dial(portguard.With(ctx, d.plan.Lab), &net.Dialer{}, address)
		}
	}
	return servers
}

func (d *databaseObserver) configOf(app application.Server) effects.Config {
	config := effects.Config{Patience: d.plan.Settings.RecoveryLimit(), LeavesOpen: d.stall.leavesOpen, BeginProof: d.stall.beginProof}
	config.IsOver = func() (isOver bool) {
		d.rec.withHistory(func(*history.History) { isOver = d.plan.isOverdue() || d.nodes.hasUnexplainedExit() })
		return isOver
	}
	for _, o := range app.Operations() {
		if o.IsRead {
			config.Reads = append(config.Reads, o.Name)
		} else {
			config.Operations = append(config.Operations, o.Name)
		}
		if o.Retries > 0 {
			config.Retried = append(config.Retried, o.Name)
		}
	}
	config.HasWorkers = len(d.workers(d.sampler.Servers)) > 0
	invariants := d.invariants()
	config.HasInvariants = len(invariants) > 0
	config.AwaitsWork = slices.ContainsFunc(invariants, holdsEventually)
	return config
}

// workers returns the nodes that may do work after a response.
func (d *databaseObserver) workers(databases []sqlstate.Server) (nodes []int) {
	for node := range d.plan.Settings.Nodes {
		role := d.plan.System.Roles.Of(node)
		isDatabase := slices.ContainsFunc(databases, func(s sqlstate.Server) bool { return s.Node == node })
		if !role.Serves && role.IsTested() && !isDatabase {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

func (d *databaseObserver) invariants() []history.Invariant {
	if d.audit.auditor == nil {
		return nil
	}
	return d.audit.auditor.Invariants()
}

// close runs after a chain. An open connection could delay the stop of the database, and a node that restarts must find no change log.
func (d *databaseObserver) close() {
	d.sampler.Close()
	if d.observer != nil {
		d.observer.Pause()
	}
}

// survey learns the baselines, and returns them for the other clusters of the search.
func (d *databaseObserver) survey(ctx context.Context) json.RawMessage {
	if d.observer == nil {
		return nil
	}
	d.learn(ctx)
	d.sampler.Close()                    // the profile would have the writes to its change logs
	text, _ := json.Marshal(d.knowledge) // without them, each cluster learns its own
	return text
}

func (d *databaseObserver) learn(ctx context.Context) {
	if !d.knowledge.IsLearned {
		d.alone(ctx, func() { d.observer.Learn(ctx) })
	}
	d.record()
}

// awaitWork waits until the workers have made an operation's changes in the database. A survey needs that if no invariant waits for them:
// it would otherwise miss their requests, or count them for the next operation.
func (d *databaseObserver) awaitWork(ctx context.Context, operation string) {
	if d.observer != nil && !d.observer.AwaitsWork {
		d.observer.AwaitWork(ctx, operation)
	}
}

// comparePair returns nil if the cycle compares nothing. Call it while no other operation runs.
func (d *databaseObserver) comparePair(ctx context.Context, plan race.Plan, window string) *effects.PairComparison {
	if d.observer != nil {
		d.learn(ctx)
	}
	return d.observer.ComparePair(ctx, effects.PairOptions{Pair: plan.Pair, Window: window, IsHurried: plan.Holds == race.FirstHolds})
}

func (d *databaseObserver) record() {
	if d.observer == nil {
		return
	}
	result := d.observer.Result()
	d.rec.withHistory(func(h *history.History) { h.Database = result })
}

// observe runs a round. It compares the database if the round has one operation, and one fault that only hits a request.
func (d *databaseObserver) observe(ctx context.Context, round schedule.Round, run func(context.Context) error) error {
	aim, isAimed := aimOf(round)
	hitsOneRequest := isAimed && aim.request != "" && round.Faults[0].Param("each") != "true"
	if d.observer == nil || !hitsOneRequest || !d.rest(ctx) {
		d.sampler.Close()
		err := run(ctx)
		d.skip(round)
		return err
	}
	defer clients.Direct{Load: d.load.clients}.HoldProbes()()
	defer d.record()
	d.learn(ctx)
	var observed *effects.Round
	d.alone(ctx, func() { observed = d.observer.Begin(ctx, round.Operation()) })
	if observed == nil {
		return run(ctx)
	}
	earlier := len(d.windows())
	err := run(observed.Context(ctx))
	windows := d.windows()[earlier:]
	if err != nil || len(windows) != 1 || harshness.EndsNodes(windows[0]) || d.nodes.hasUnexplainedExit() {
		d.skip(round)
		return err
	}
	if windows[0].Effective { // otherwise its operations count as undisturbed
		d.alone(ctx, func() {
			if observed.End(ctx, windows[0].ID) {
				d.replaceBlockedUser(ctx, round.Operation())
			}
		})
		d.excuseBlockedUser()
	}
	return nil
}

// replaceBlockedUser goes on with another user if the damage that a round has left open blocks its own. The cycle that judges that
// damage also judges this consequence.
func (d *databaseObserver) replaceBlockedUser(ctx context.Context, operation string) {
	op := d.Send(ctx, operation)
	if monitor := d.work.liveness.monitor; op.Outcome != history.OK && monitor != nil {
		monitor.ExcuseUser(op.Process)
		d.bursts.ReplaceSoloClient()
		d.observer.Pause() // the first operation of a user may differ from the baseline
	}
}

// excuseBlockedUser spares a search the second wait for a user whose retry has failed for the whole limit. Others must still be served.
func (d *databaseObserver) excuseBlockedUser() {
	monitor := d.work.liveness.monitor
	if monitor == nil || !d.plan.Policy.EndsEarly {
		return
	}
	for _, e := range d.observer.Result().Failing() {
		for _, op := range (clients.Direct{Load: d.load.clients}).Ended(0) {
			if op.Index == e.Index && e.Retry == history.RetryFailed {
				monitor.ExcuseUser(op.Process)
			}
		}
	}
}

func (d *databaseObserver) skip(round schedule.Round) {
	if len(round.Faults) > 0 {
		d.cluster.Disturb()
	}
	if d.observer != nil {
		d.observer.Pause()
	}
}

func (d *databaseObserver) windows() (all []history.FaultWindow) {
	d.rec.withHistory(func(h *history.History) { all = slices.Clone(h.FaultWindows) })
	return all
}

func (d *databaseObserver) rest(ctx context.Context) bool {
	limited, cancel := context.WithTimeout(ctx, d.plan.Settings.RecoveryLimit())
	defer cancel()
	return d.bursts.Rest(limited)
}

// alone calls do while the liveness check sends no operations, which would change the database too.
func (d *databaseObserver) alone(ctx context.Context, do func()) {
	_, resume := d.suspendChecks(ctx)
	defer resume()
	do()
}

// suspendChecks is alone until resume is called. Calls of alone within that time need the returned context.
func (d *databaseObserver) suspendChecks(ctx context.Context) (_ context.Context, resume func()) {
	suspended, resume := context.WithCancel(ctx)
	if monitor := d.work.liveness.monitor; monitor != nil {
		suspended = monitor.Suspend(suspended)
	}
	d.work.liveness.awaitIdle(ctx)
	return suspended, resume
}

// endsCycle reports whether a further round would only hide the cause of a failure, or meet a service that no longer works.
func (d *databaseObserver) endsCycle() bool {
	if d.observer == nil {
		return false
	}
	needsNewCluster := d.cluster.IsSpent && d.plan.Policy.EndsEarly
	return d.observer.HasFailed() || needsNewCluster
}

// Read implements effects.Service.
func (d *databaseObserver) Read(ctx context.Context) (*sqlstate.Sample, error) {
	return d.sampler.Read(ctx)
}

// TakeSources implements effects.Service.
func (d *databaseObserver) TakeSources() []string {
	if d.requests.proxy == nil {
		return nil
	}
	return d.requests.proxy.TakeSources()
}

// Send implements effects.Service.
func (d *databaseObserver) Send(ctx context.Context, name string) history.Operation {
	return d.bursts.SendExtra(ctx, name)
}

// Repeat implements effects.Service.
func (d *databaseObserver) Repeat(ctx context.Context, like history.Operation) history.Operation {
	return d.bursts.SendAgain(ctx, like, false)
}

// Retry implements effects.Service.
func (d *databaseObserver) Retry(ctx context.Context, failed history.Operation) history.Operation {
	return d.bursts.SendAgain(ctx, failed, true)
}

// Ended implements effects.Service.
func (d *databaseObserver) Ended(since time.Duration) (ended []history.Operation, isIdle bool) {
	direct := clients.Direct{Load: d.load.clients}
	isIdle = direct.IsIdle()
	return direct.Ended(since), isIdle
}

// InvariantsHold implements effects.Service.
func (d *databaseObserver) InvariantsHold(ctx context.Context) bool {
	return len(d.brokenInvariants(ctx)) == 0
}

// brokenInvariants evaluates all once. One that has never held may only need more load, and does not count.
func (d *databaseObserver) brokenInvariants(ctx context.Context) (broken []history.Invariant) {
	since := d.rec.started.Add(d.work.freshFrom)
	for _, p := range d.work.pending(true) {
		if p.isJudged && d.audit.ask(ctx, p.Name, p.node, since).IsBroken() {
			broken = append(broken, p.Invariant)
		}
	}
	for i, v := range d.invariants() {
		isBroken := func(node int) bool { return d.audit.ask(ctx, v.Name, node, since).IsBroken() }
		if holdsAlways(v) && !d.audit.isWaived(i) && slices.ContainsFunc(d.audit.nodesOf(v), isBroken) {
			broken = append(broken, v)
		}
	}
	return broken
}

// Elapsed implements effects.Service.
func (d *databaseObserver) Elapsed() time.Duration { return d.rec.elapsed() }
