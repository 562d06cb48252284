package cycle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/runner/clients"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// injectTimeout bounds an injection that outlasts the clients.
const injectTimeout = 30 * time.Second

// runLoad runs a part of the workload and injects the faults of a round, one after the other, while requests are in flight.
func (c *cycle) runLoad(ctx context.Context, round int) error {
	if err := c.attached.beforeRound(ctx); err != nil {
		return err
	}
	if c.clients == nil {
		c.clients = c.newClients(ctx)
	}
	injecting, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	part, faults := c.clients.Next(len(c.rounds)), c.rounds[round]
	if len(c.history.Writers) > 0 {
		needsPrimary := slices.ContainsFunc(faults, func(f scheduledFault) bool { return f.Spec.Coverage.MidWrite })
		c.clients.Reset(c.firstWriter(), needsPrimary || c.Settings.ProbeRate == 0) // campaigns of releases replay as they ran
	}
	probes := c.clients.StartProbes(ctx, c.isRunning)
	errs := make([]error, len(faults))
	var active sync.WaitGroup
	active.Go(func() {
		var at trigger
		for i, f := range faults {
			at = c.drawTrigger(f, part.Changes(), at)
			if f.Spec.Steps && part.AwaitSent(injecting, at.sent) == nil { // later faults of the round begin during its steps
				p := pacer{part.Pace(), c, probes}
				active.Go(func() { errs[i] = c.runSteps(ctx, part, f, p) })
				continue
			}
			injected, err := c.injectAt(injecting, part, f, at)
			if err != nil {
				errs[i] = c.faultMissed(ctx, f, err)
				continue
			}
			if f.Duration > 0 {
				probes.Wake()
			}
			active.Go(func() {
				errs[i] = c.keepActive(ctx, injected, f)
				probes.Wake()
			})
		}
	})
	longest := time.Duration(0)
	for _, f := range faults {
		longest = max(longest, faultDuration(f.Duration, c.RequestTimeout, c.attempt))
	}
	part.Run(ctx, longest+longest/2)
	limit := time.AfterFunc(injectTimeout, func() { giveUp(fmt.Errorf("it was not injected %v after the load ended", injectTimeout)) })
	defer limit.Stop()
	active.Wait()
	c.history.Restarts = append(c.history.Restarts, c.harness.TakeRestarts()...)
	err := errors.Join(errs...)
	if isRushed := round+1 < len(c.rounds) && c.Schedule.Rounds[round+1].AtOnce; err == nil && !isRushed {
		c.awaitService(ctx, probes)
	}
	probes.Stop()
	c.history.Operations = c.clients.Operations()
	c.recordUsage(ctx)
	return err
}

// shortCycle is the length up to which a sample of probes would add much to a cycle. Only the first of such cycles takes one.
const shortCycle = time.Second

// awaitService waits until the service answers clients again, if it has to with the nodes that run.
func (c *cycle) awaitService(ctx context.Context, probes *clients.Probes) {
	if c.history.MustServe(c.downNodes()) {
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
	env.Namespace, env.Rand, env.Observe = c.history.Namespace, c.stream(forValues), c.observeDuringLoad
	env.Serving, env.Timeout = c.history.Serving(), max(c.Settings.MaxRecovery, 2*c.RequestTimeout, c.ReadTimeout)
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
		Workload: c.workload, Spread: c.Workload.Spread, Operations: c.Settings.Writes, Clients: c.Settings.clients(), Rate: c.Settings.Rate,
		Nodes: c.configs(), Elapsed: c.elapsed, ManualFailover: c.Settings.Guarantees.ManualFailover,
		Serving: c.history.Serving(), Writers: c.history.Writers, ProbeRate: c.Settings.ProbeRate, Routing: &c.routing,
		MayRefuse: c.Workload.Family != history.Rows && c.Workload.Family != history.Queues,
	}
	if len(config.Writers) == 0 {
		config.Primary, config.Leader = c.leader(ctx, config.Serving[0]), func(ctx context.Context) int { return c.leader(ctx, cluster.AnyNode) }
	}
	return clients.New(config)
}

// leader asks the system for its leader, and records changes. It returns the fallback if every node accepts writes or no
// leader is known that serves clients.
func (c *cycle) leader(ctx context.Context, fallback int) int {
	leader, err := c.Server.Leader(ctx, c.configs())
	if err != nil || leader < 0 || leader >= c.Settings.Nodes {
		leader = cluster.AnyNode
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := len(c.history.Leaders); n == 0 && leader != cluster.AnyNode || n > 0 && c.history.Leaders[n-1].Node != leader {
		c.history.Leaders = append(c.history.Leaders, history.LeaderReport{At: c.elapsed(), Node: leader})
	}
	if leader == cluster.AnyNode || !c.Roles.Of(leader).Serves {
		return fallback
	}
	return leader
}
