package cycle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/clients"
	"chaosctl/runner/event"
	"chaosctl/runner/load"
)

// loadDriver owns the workload and its clients, and records their operations.
type loadDriver struct {
	scope
	past *pastCycles

	workload load.Workload // zero before createWorkload
	clients  *clients.Load // nil before createClients
	routing  clients.Routing

	stopBackground func() // also records the operations
}

func newLoadDriver(s scope, past *pastCycles) *loadDriver {
	return &loadDriver{
		scope: s, past: past, stopBackground: func() {},
		routing: clients.Routing{Nodes: s.plan.Settings.Nodes, IsStated: s.plan.System.Routed},
	}
}

// connect prepares the clients of a cluster.Connector, so that no request of the workload waits for that.
func (d *loadDriver) connect(ctx context.Context, nodes []cluster.NodeConfig, cleanup *cleanupStack) error {
	connector, ok := d.plan.Server.(cluster.Connector)
	if !ok {
		return nil
	}
	disconnect, err := connector.Connect(ctx, nodes, d.plan.dir())
	if err != nil {
		return d.past.clusterFailed(err)
	}
	cleanup.push(func(context.Context) error {
		if err := disconnect(); err != nil {
			d.rec.hostFailed("%v", err)
		}
		return nil
	})
	return nil
}

// Env returns the description of a cycle for its workload. The caller adds Rand and Observe.
func Env(s Settings, server cluster.Server, traits history.Traits, configs []cluster.NodeConfig, number int) load.Env {
	return load.Env{
		Server: server, Nodes: configs, Cycle: number, Namespace: namespace(number), Seed: s.Seed.String(),
		Operations: s.Writes, Clients: s.Clients(), Traits: traits, Sharded: traits.Sharded,
	}
}

// observeFunc is load.Env.Observe.
type observeFunc func(ctx context.Context, node int, namespace string) history.Observation

// createWorkload creates the workload of the cycle. That decides which namespaces are read.
func (d *loadDriver) createWorkload(configs []cluster.NodeConfig, observe observeFunc) error {
	env := Env(d.plan.Settings, d.plan.Server, d.plan.System.Traits(), configs, d.plan.number)
	env.Operations = d.plan.operations()
	env.Namespace = d.rec.history.Namespace
	env.Rand = d.plan.stream(forValues)
	env.Observe = observe
	env.Serving = d.rec.history.Serving()
	env.Timeout = max(d.plan.Settings.MaxRecovery, 2*d.plan.System.Defaults.RequestTimeout, d.plan.System.ReadTimeout)
	env.KeepValue = d.rec.values.Keep
	env.MayHaveLostData = d.mayHaveLostData
	env.Lost = func() []int {
		return slices.DeleteFunc(d.rec.history.Serving(), func(node int) bool { return slices.Contains(d.nodes.readable(), node) })
	}
	workload, err := d.plan.Workload.New(env)
	if err != nil {
		return fmt.Errorf("workload %s: %w", d.plan.Workload.Name, err)
	}
	d.workload = workload
	d.rec.history.OtherNamespaces = workload.Namespaces
	if d.workload.Digest != "" {
		d.rec.decide("operations", "%s", d.workload.Digest)
	}
	return nil
}

// mayHaveLostData reports whether a fault so far may have lost data without breaking a guarantee. In doubt, it reports true: only the
// checkers know whether enough copies were left.
func (d *loadDriver) mayHaveLostData() (mayHave bool) {
	guarantees := d.plan.Settings.Guarantees
	d.rec.withHistory(func(h *history.History) {
		hasVolatileExit := !guarantees.Durable && len(h.Exits) > 0
		mayHave = hasVolatileExit || slices.ContainsFunc(h.FaultWindows, func(w history.FaultWindow) bool {
			dropsUnsynced := guarantees.Unsynced && w.Facts[history.DisksCut] > 0
			dropsMemory := !guarantees.Durable && w.MayLeaveDown()
			return w.Disk != history.DiskIntact || dropsUnsynced || dropsMemory
		})
	})
	return mayHave
}

// createClients creates the clients. Call it after the warm-up, which finds the nodes that accept changes.
func (d *loadDriver) createClients(ctx context.Context) {
	p := d.plan
	config := clients.Config{
		Workload:       d.workload,
		Spread:         p.Workload.Spread,
		Operations:     p.operations(),
		Clients:        p.Settings.Clients(),
		Rate:           p.Settings.Rate,
		Nodes:          d.nodes.configs(),
		Elapsed:        d.rec.elapsed,
		ManualFailover: p.Settings.Guarantees.ManualFailover,
		Serving:        d.rec.history.Serving(),
		Writers:        d.rec.history.Writers,
		ProbeRate:      p.Settings.ProbeRate / float64(p.slowdown()),
		Routing:        &d.routing,
		Progressed:     p.Heartbeat.Advance,
	}
	if !p.hasOperations() {
		config.ProbeRate = 0
	}
	if len(config.Writers) == 0 {
		config.Primary = d.nodes.leader(ctx, config.Serving[0])
		config.Leader = func(ctx context.Context) int { return d.nodes.leader(ctx, cluster.AnyNode) }
	}
	d.clients = clients.New(config)
}

// startBackground starts the clients of Workload.Background.
func (d *loadDriver) startBackground(ctx context.Context) {
	if d.workload.Background == nil {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		d.workload.Background(ctx, func(r load.Request) history.Operation { return d.clients.DoInBackground(ctx, r) })
	})
	d.stopBackground = func() {
		cancel()
		running.Wait()
		d.recordOperations()
	}
}

// nextPart returns the operations of the next round. With needsPrimary, all clients begin at the primary.
func (d *loadDriver) nextPart(needsPrimary bool) *clients.Part {
	parts := len(d.plan.Schedule.Rounds)
	if d.plan.hasBursts() { // unused operations go back to the clients
		parts = 1
	}
	part := d.clients.Next(parts)
	if len(d.rec.history.Writers) > 0 {
		d.clients.Reset(d.nodes.firstWriter(), needsPrimary || d.plan.Settings.ProbeRate == 0) // campaigns of releases replay as they ran
	}
	return part
}

func (d *loadDriver) startProbes(ctx context.Context) *clients.Probes {
	return d.clients.StartProbes(ctx, d.nodes.isRunning)
}

const progressInterval = 2 * time.Second

// reportProgress emits the number of acknowledged writes until stop is called, because the history gets them only after the load.
func (d *loadDriver) reportProgress(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var reporter sync.WaitGroup
	reporter.Go(func() {
		for wait.Sleep(ctx, progressInterval) {
			d.rec.emit(event.Event{Type: event.LoadProgressed, Stage: history.LoadStage, Acked: d.clients.Acked()})
		}
	})
	return func() {
		cancel()
		reporter.Wait()
	}
}

func (d *loadDriver) recordOperations() { d.rec.history.Operations = d.clients.Operations() }

// recordRound records the operations so far. A timed schedule knows their planned number only now.
func (d *loadDriver) recordRound() {
	d.recordOperations()
	if d.plan.Schedule.IsTimed() {
		d.rec.history.Expectations.Writes = d.rec.history.Planned()
	}
}

// recordRouting records whether a driver chooses the nodes. An adapter that reports an unknown node ends the campaign.
func (d *loadDriver) recordRouting() (err error) {
	d.rec.history.Expectations.Routed, err = d.routing.IsRouted()
	d.rec.harnessFailed(err)
	return err
}

// awaitCatchUp lets the workload wait for restarted nodes.
func (d *loadDriver) awaitCatchUp(ctx context.Context) {
	if d.workload.AwaitCatchUp != nil {
		d.workload.AwaitCatchUp(ctx, &d.rec.history)
	}
}

// finish runs the last operations of a workload that has some.
func (d *loadDriver) finish(ctx context.Context) error {
	if d.workload.Finish == nil {
		return nil
	}
	err := d.workload.Finish(ctx, func(r load.Request) history.Operation { return d.clients.Do(ctx, r) })
	d.recordOperations()
	if stop, endsCampaign := errors.AsType[*event.StopReason](err); endsCampaign { // the rest of the history must not pass
		d.rec.history.Errors = append(d.rec.history.Errors, stop.Message)
	}
	return err
}
