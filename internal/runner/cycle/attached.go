package cycle

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/cluster/attach"
	"chaosctl/internal/sys/claim"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
)

// attachment is the state of a cycle on a service that runs already. Its methods do nothing if it is nil.
type attachment struct {
	server  attach.Server
	prefix  string   // of the campaign's keys
	suffix  string   // of this attempt's namespaces: other schedules, attempts and resumed runs use the same data
	spaces  []string // that the cycle has used
	monitor *attach.Monitor
}

func (r *Runner) newAttachment() *attachment {
	server := attach.For(r.Place, r.Server)
	if server == nil {
		return nil
	}
	return &attachment{
		server: server, prefix: server.Attached().Prefix(r.Campaign, r.Settings.Seed.String()), suffix: strings.ToLower(rand.Text()[:6]),
	}
}

// namespace moves a namespace under the prefix of the campaign.
func (a *attachment) namespace(name string) string {
	name = a.prefix + strings.TrimPrefix(name, "chaos-") + "-" + a.suffix
	a.spaces = append(a.spaces, name)
	return name
}

// injectIfHealthy is inject, but a service that runs already must be healthy first.
func (r *round) injectIfHealthy(ctx context.Context, f *scheduledFault) (fault.Injection, error) {
	if r.attached == nil {
		return r.inject(ctx, f)
	}
	injected, err := r.attached.monitor.Inject(ctx, f.Fault, func() (fault.Injection, error) { return r.inject(ctx, f) })
	return injected, unhealthy(err)
}

func (a *attachment) healed() {
	if a != nil {
		a.monitor.Healed()
	}
}

// beforeRound waits for a new probe that passes, so that the clients do not use up their operations while a fault waits for that.
func (a *attachment) beforeRound(ctx context.Context) error {
	if a == nil {
		return nil
	}
	return unhealthy(a.monitor.Await(ctx))
}

// unhealthy turns the error of a monitor into a reason to stop.
func unhealthy(err error) error {
	if _, ok := errors.AsType[*attach.UnhealthyError](err); ok {
		return &event.StopReason{Code: event.Unhealthy, Message: err.Error()}
	}
	return err
}

// attachNodes replaces the start of the nodes: it finds their processes, and waits until the service is healthy.
func (c *cycle) attachNodes(ctx context.Context) error {
	a := c.attached
	patience := a.server.Attached().Patience(c.Settings.MaxRecovery, c.Settings.ReadyTimeout)
	finding, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	release, err := attach.Hold(ctx, c.Lab, c.Place.Attached, claim.Holder())
	if err == nil {
		c.pushCleanup(func(context.Context) error { release(); return nil })
		err = c.nodes.Start(finding)
	}
	if err != nil {
		c.interrupt(unhealthy(&attach.UnhealthyError{Err: err}))
		return err
	}
	a.monitor = attach.Watch(ctx, a.server, c.nodes.Nodes(), patience, func(err *attach.UnhealthyError) { c.interrupt(unhealthy(err)) })
	c.pushCleanup(func(context.Context) error { return c.detach(ctx) }) // after the faults are healed, and before the clients end
	if err := a.beforeRound(ctx); err != nil {
		return err
	}
	c.allReady = true
	c.resumeNodes(ctx)
	return nil
}

// detach leaves the service to its owner: every node runs, and the keys of the campaign are gone. The context is that of the stages.
func (c *cycle) detach(ctx context.Context) error {
	a := c.attached
	defer a.monitor.Stop()
	lasting := context.WithoutCancel(ctx)
	err := c.nodes.Close(lasting)
	if a.healed(); err == nil && ctx.Err() == nil {
		_ = a.monitor.Await(ctx) // if it gives up, it ends ctx
	}
	a.monitor.Stop()
	if stop, ok := errors.AsType[*event.StopReason](context.Cause(ctx)); ok && c.stopReason == nil {
		c.stopReason = stop
	}
	if c.allReady {
		c.removeKeys(lasting)
	}
	return err
}

// removeKeys also removes those that earlier cycles of the campaign have left.
func (c *cycle) removeKeys(ctx context.Context) {
	a := c.attached
	err := a.server.RemoveKeys(ctx, c.configs(), a.prefix, slices.Concat(a.spaces, c.history.OtherNamespaces)...)
	if err == nil && c.Workload.Family != history.Rows && !a.server.Attached().HasCleanup {
		err = fmt.Errorf("the workload %s needs attach.cleanup for that", c.Workload.Name)
	}
	e := event.Event{Type: event.KeysRemoved, Time: time.Now(), Fault: c.Schedule.Name, Cycle: c.number}
	if err != nil {
		e.Error = attach.KeysLeft(a.prefix, err).Error()
	}
	c.Emit(e)
}

// recordSupervisors adds the restarts of a node that other programs have made.
func (c *cycle) recordSupervisors(index int, n lab.Node) {
	supervised, ok := n.(lab.Supervised)
	if !ok {
		return
	}
	c.history.Restarts = slices.DeleteFunc(c.history.Restarts, func(r history.Restart) bool { return r.Node == index && r.BySupervisor })
	for _, r := range supervised.SupervisorRestarts() {
		ready := history.Never
		if !r.Ready.IsZero() {
			ready = r.Ready.Sub(c.started)
		}
		if r.Started.After(c.started) {
			c.history.Restarts = append(c.history.Restarts, history.Restart{
				Node: index, Started: r.Started.Sub(c.started), Ready: ready, Rejoined: ready, Joined: true, BySupervisor: true,
			})
		}
	}
	slices.SortStableFunc(c.history.Restarts, func(a, b history.Restart) int { return cmp.Compare(a.Started, b.Started) })
}
