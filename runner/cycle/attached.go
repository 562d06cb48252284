package cycle

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	"chaosctl/cluster/hosts/attach"
	"chaosctl/faults/fault"
	"chaosctl/internal/linux/claim"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
)

// attachment is the state of a cycle on an existing service. It is nil for other services, and inject, healed and beforeRound then check
// nothing.
type attachment struct {
	scope
	cleanup *cleanupStack

	server  attach.Server
	prefix  string   // begins each key of the campaign
	suffix  string   // keeps this attempt's namespaces apart from those of other schedules, attempts and resumed runs
	spaces  []string // the namespaces that the cycle has used
	monitor *attach.Monitor
}

func newAttachment(s scope, cleanup *cleanupStack) *attachment {
	server := attach.For(s.plan.Place, s.plan.Server)
	if server == nil {
		return nil
	}
	const suffixLength = 6
	return &attachment{
		scope: s, cleanup: cleanup, server: server,
		prefix: server.Attached().Prefix(s.plan.Campaign, s.plan.Settings.Seed.String()),
		suffix: strings.ToLower(rand.Text()[:suffixLength]),
	}
}

// namespace moves a namespace under the prefix of the campaign.
func (a *attachment) namespace(name string) string {
	name = a.prefix + strings.TrimPrefix(name, "chaos-") + "-" + a.suffix
	a.spaces = each.AppendNew(a.spaces, name)
	return name
}

// inject runs an injection once the service is healthy.
func (a *attachment) inject(ctx context.Context, f fault.Fault, run func() (fault.Injection, error)) (fault.Injection, error) {
	if a == nil {
		return run()
	}
	injected, err := a.monitor.Inject(ctx, f, run)
	return injected, unhealthy(err)
}

func (a *attachment) healed() {
	if a != nil {
		a.monitor.Healed()
	}
}

// beforeRound waits until a new health probe passes. Each fault needs a healthy service. Without this wait, the clients could use up their
// operations while the first fault still waits for the probe.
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

// attach replaces the start of the nodes: it finds their processes, and waits until the service is healthy.
func (a *attachment) attach(ctx context.Context) error {
	patience := a.server.Attached().Patience(a.plan.Settings.MaxRecovery, a.plan.Settings.ReadyTimeout)
	finding, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	release, err := attach.Hold(ctx, a.plan.Lab, a.plan.Place.Attached, claim.Holder())
	if err == nil {
		a.cleanup.push(func(context.Context) error {
			release()
			return nil
		})
		err = a.nodes.cluster.Start(finding)
	}
	if err != nil {
		a.rec.interrupt(unhealthy(&attach.UnhealthyError{Err: err}))
		return err
	}
	a.monitor = attach.Watch(ctx, a.server, a.nodes.all(), patience, func(err *attach.UnhealthyError) { a.rec.interrupt(unhealthy(err)) })
	a.cleanup.push(func(context.Context) error { return a.detach(ctx) }) // after the faults are healed, and before the clients end
	if err := a.beforeRound(ctx); err != nil {
		return err
	}
	a.nodes.wasReady = true
	return nil
}

// detach leaves the service to its owner: every node runs, and the keys of the campaign are gone. The context is that of the stages.
func (a *attachment) detach(ctx context.Context) error {
	defer a.monitor.Stop()
	lasting := context.WithoutCancel(ctx)
	err := a.nodes.cluster.Close(lasting)
	a.healed()
	if err == nil && ctx.Err() == nil {
		_ = a.monitor.Await(ctx) // if it gives up, it ends ctx
	}
	a.monitor.Stop()
	a.rec.adoptStopReason(ctx)
	if a.nodes.wasReady {
		a.removeKeys(lasting)
	}
	return err
}

// removeKeys deletes the keys of the campaign from the service, including those that earlier cycles have left.
func (a *attachment) removeKeys(ctx context.Context) {
	err := a.server.RemoveKeys(ctx, a.nodes.configs(), a.prefix, slices.Concat(a.spaces, a.rec.history.OtherNamespaces)...)
	if err == nil && a.plan.Workload.Family != history.Rows && !a.server.Attached().HasCleanup {
		err = fmt.Errorf("the workload %s needs attach.cleanup for that", a.plan.Workload.Name)
	}
	e := event.Event{Type: event.KeysRemoved}
	if err != nil {
		e.Error = attach.KeysLeft(a.prefix, err).Error()
	}
	a.rec.emit(e)
}
