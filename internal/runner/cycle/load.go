package cycle

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/runner/clients"
	"chaosctl/internal/sys/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/load"
)

// runLoad runs a part of the workload, and injects the faults of a round while requests are in flight.
func (c *cycle) runLoad(ctx context.Context, index int) error {
	if err := c.attached.beforeRound(ctx); err != nil {
		return err
	}
	if c.clients == nil {
		c.clients = c.newClients(ctx)
		c.reachFiles()
	}
	rounds := c.deployment.faults[c.Schedule.String()]
	r := &round{cycle: c, part: c.clients.Next(len(rounds)), faults: slices.Clone(rounds[index]), isTimed: c.Schedule.IsTimed(), length: c.Schedule.Length(index)}
	if len(c.history.Writers) > 0 {
		needsPrimary := !c.Generated && slices.ContainsFunc(r.faults, func(f scheduledFault) bool { return f.Spec.Coverage.MidWrite })
		c.clients.Reset(c.firstWriter(), needsPrimary || c.Settings.ProbeRate == 0) // campaigns of releases replay as they ran
	}
	r.probes = c.clients.StartProbes(ctx, c.isRunning)
	defer c.reportProgress(ctx)()
	err := r.run(ctx)
	if isRushed := index+1 < len(rounds) && c.Schedule.Rounds[index+1].AtOnce; err == nil && !isRushed {
		c.awaitService(ctx, r.probes)
	}
	r.probes.Stop()
	if c.history.Operations = c.clients.Operations(); r.isTimed {
		c.history.Expectations.Writes = c.history.Planned()
	}
	c.recordUsage(ctx)
	c.reachFiles()
	return err
}

const progressInterval = 2 * time.Second

// reportProgress emits the number of acknowledged writes until stop is called, because the history gets them only after the load.
func (c *cycle) reportProgress(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var reporter sync.WaitGroup
	reporter.Go(func() {
		for wait.Sleep(ctx, progressInterval) {
			c.Emit(event.Event{Type: event.LoadProgressed, Time: time.Now(), Fault: c.Schedule.Name, Cycle: c.number, Stage: "load", Acked: c.clients.Acked()})
		}
	})
	return func() {
		cancel()
		reporter.Wait()
	}
}

const (
	timedRate   = 100         // operations per second, unless a schedule has its own number
	timedMargin = time.Second // for restarts and events
	maxPlanned  = 100_000
)

// operations returns the number of planned operations. In a timed schedule, that is a limit.
func (r *Runner) operations() int {
	s := r.Schedule
	if !s.IsTimed() || s.Writes > 0 && r.Settings.Rate == 0 {
		return r.Settings.Writes
	}
	most := 0
	for i, round := range s.Rounds {
		length := s.Length(i) + timedMargin
		if r.Settings.Rate > 0 { // such clients cannot slow down
			most = max(most, int(r.Settings.Rate*(length+r.Settings.recoveryLimit()).Seconds()))
		} else {
			most = max(most, int(timedRate*length.Seconds())+len(round.Faults)*clients.BurstPerClient*r.Settings.clients())
		}
	}
	return min(max(most*len(s.Rounds), r.Settings.Writes), maxPlanned)
}

// shortCycle is the length up to which a sample of probes would add much to a cycle. Only the first of such cycles takes one.
const shortCycle = time.Second

// awaitService waits until the service answers clients again, if it has to with the nodes that run.
func (c *cycle) awaitService(ctx context.Context, probes *clients.Probes) {
	if c.history.MustServe(c.downNodes()) {
		ctx, stop := c.whileServiceIsOwed(ctx)
		defer stop()
		healed := time.Duration(0)
		for _, w := range c.history.FaultWindows {
			healed = max(healed, w.Healed)
		}
		since, limit := c.history.UndisturbedFrom(c.elapsed()), c.Settings.recoveryLimit()
		if probes.AwaitService(ctx, healed, since, limit); len(c.history.FaultWindows) > 0 {
			probes.Confirm(ctx, since, limit, !c.hasFinishedCycle || c.elapsed() > shortCycle)
		}
	}
}

// probeRestarted tests whether the service accepts changes after killed nodes have returned.
func (c *cycle) probeRestarted(ctx context.Context) error {
	if c.hasRestarted {
		probes := c.clients.StartProbes(ctx, c.isRunning)
		c.awaitService(ctx, probes)
		probes.Stop()
		c.history.Operations = c.clients.Operations()
	}
	return nil
}

func (c *cycle) isRunning(node int) bool { return c.nodes.Nodes()[node].Running() }

// firstWriter returns the primary of a system without a leader: the first node that serves, unless it is gone or accepts no changes.
func (c *cycle) firstWriter() int {
	return c.history.Writers[max(0, slices.IndexFunc(c.history.Writers, c.isRunning))]
}

// Env returns the description of a cycle for its workload. The caller adds Rand and Observe.
func Env(s Settings, server cluster.Server, configs []cluster.NodeConfig, number int) load.Env {
	return load.Env{
		Server: server, Nodes: configs, Cycle: number, Namespace: namespace(number), Seed: s.Seed.String(),
		Operations: s.Writes, Clients: s.clients(),
	}
}

// planLoad creates the workload of the cycle. That decides which namespaces are read.
func (c *cycle) planLoad(configs []cluster.NodeConfig) (err error) {
	env := Env(c.Settings, c.Server, configs, c.number)
	env.Operations, env.Sharded = c.operations(), c.Sharded
	env.Namespace, env.Rand, env.Observe = c.history.Namespace, c.stream(forValues), c.observeDuringLoad
	env.Serving, env.Timeout = c.history.Serving(), max(c.Settings.MaxRecovery, 2*c.RequestTimeout, c.ReadTimeout)
	env.KeepValue = c.values.keep
	env.Lost = func() []int {
		return slices.DeleteFunc(c.history.Serving(), func(node int) bool { return slices.Contains(c.allNodes(), node) })
	}
	if c.workload, err = c.Workload.New(env); err != nil {
		return fmt.Errorf("workload %s: %w", c.Workload.Name, err)
	}
	if c.history.OtherNamespaces = c.workload.Namespaces; c.workload.Digest != "" {
		c.decide("operations", "%s", c.workload.Digest)
	}
	return nil
}

func (c *cycle) newClients(ctx context.Context) *clients.Load {
	config := clients.Config{
		Workload: c.workload, Spread: c.Workload.Spread, Operations: c.operations(), Clients: c.Settings.clients(), Rate: c.Settings.Rate,
		Nodes: c.configs(), Elapsed: c.elapsed, ManualFailover: c.Settings.Guarantees.ManualFailover,
		Serving: c.history.Serving(), Writers: c.history.Writers, ProbeRate: c.Settings.ProbeRate, Routing: &c.routing, Sharded: c.Sharded,
		MayRefuse: c.Workload.Family != history.Rows && c.Workload.Family != history.Queues,
	}
	if len(config.Writers) == 0 {
		config.Primary, config.Leader = c.leader(ctx, config.Serving[0]), func(ctx context.Context) int { return c.leader(ctx, cluster.AnyNode) }
	}
	return clients.New(config)
}

// leader returns the fallback if every node accepts writes, or no leader is known that serves clients.
func (c *cycle) leader(ctx context.Context, fallback int) int {
	if leader := c.askLeader(ctx); leader != cluster.AnyNode && c.Roles.Of(leader).Serves {
		return leader
	}
	return fallback
}

// askLeader asks the system for its leader, and records changes.
func (c *cycle) askLeader(ctx context.Context) int {
	leader, err := c.Server.Leader(ctx, c.configs())
	if err != nil || leader < 0 || leader >= c.Settings.Nodes {
		leader = cluster.AnyNode
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := len(c.history.Leaders); n == 0 && leader != cluster.AnyNode || n > 0 && c.history.Leaders[n-1].Node != leader {
		c.history.Leaders = append(c.history.Leaders, history.LeaderReport{At: c.elapsed(), Node: leader})
	}
	return leader
}
