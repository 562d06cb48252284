package inject

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/cluster/attach"
	"chaosctl/internal/runner"
	"chaosctl/internal/runner/injection"
	"chaosctl/internal/sys/child"
	"chaosctl/internal/sys/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
)

const program = "hold-fault"

type task struct {
	Campaign       runner.Campaign `json:"campaign"`
	EndsAfterSteps bool            `json:"ends_after_steps"`
}

// Serve returns the child process of Plan.Run. The function returns the registry of a campaign.
func Serve(extend func(runner.Campaign) (runner.Registry, error)) cluster.Program {
	return child.Task(program, func(ctx context.Context, t task, parent *child.Parent) error {
		c := t.Campaign
		c.Secrets = parent.Secrets
		r, err := extend(c)
		if err != nil {
			return err
		}
		p, err := New(r, c)
		if err != nil {
			return err
		}
		session, err := attach.Open(ctx, p.place, p.Server, c.Quorum)
		if err != nil {
			return err
		}
		h := &holder{Plan: p, Session: session, emit: func(e event.Event) { _ = parent.Emit(e) }} // the task returns the error
		err = errors.Join(h.run(ctx, t.EndsAfterSteps && p.HasSteps()), session.Close(ctx))
		if err = cmp.Or(session.Lab.(lab.Remote).Err(), err); err != nil { // a lost host explains the rest, and heals itself
			h.emit(event.Event{Type: event.ShardStopped, StopReason: stopReason(err)})
		}
		return nil
	})
}

func stopReason(err error) *event.StopReason {
	if unhealed, ok := errors.AsType[*fault.UnhealedError](err); ok {
		return &event.StopReason{Code: event.HealUnproven, Message: unhealed.Error()}
	}
	if unhealthy, ok := errors.AsType[*attach.UnhealthyError](err); ok {
		return &event.StopReason{Code: event.Unhealthy, Message: unhealthy.Error()}
	}
	return &event.StopReason{Code: event.HarnessFailed, Message: err.Error()}
}

// holder is a run in its child process.
type holder struct {
	*Plan
	*attach.Session
	emit func(event.Event)

	monitor  *attach.Monitor
	active   []fault.Injection
	cleanups []func(context.Context) error
}

// run holds the faults until ctx ends, or until the service has been unhealthy for too long.
func (h *holder) run(ctx context.Context, endsAlone bool) error {
	patience := h.Server.Attached().Patience(h.campaign.MaxRecovery, h.campaign.ReadyTimeout)
	finding, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := h.Cluster.Start(finding); err != nil {
		return &attach.UnhealthyError{Err: err}
	}
	lasting := context.WithoutCancel(ctx)
	holding, abort := context.WithCancel(ctx)
	defer abort()
	h.monitor = attach.Watch(lasting, h.Server, h.Cluster.Nodes(), patience, func(*attach.UnhealthyError) { abort() })
	defer h.monitor.Stop()
	remote := h.Lab.(lab.Remote)
	wait.AfterFunc(holding, remote.Lost(), abort)
	err := h.inject(holding)
	if err == nil && !endsAlone {
		<-holding.Done()
	}
	h.emit(event.Event{Type: event.StageStarted, Stage: "heal"})
	isAborted := holding.Err() != nil && ctx.Err() == nil // then the monitor has the reason
	if err = errors.Join(err, h.heal(lasting)); err != nil && !isAborted || remote.Err() != nil {
		return err
	}
	h.monitor.Healed()
	return errors.Join(err, h.monitor.Await(lasting))
}

func (h *holder) inject(ctx context.Context) error {
	harness := injection.New(h.Lab, h.Cluster, h.Server, func(step func(context.Context) error) { h.cleanups = append(h.cleanups, step) })
	began := time.Now()
	moment := injection.Moment{
		Rand: rand.New(rand.NewPCG(uint64(h.campaign.Seed), 0)), Elapsed: func() time.Duration { return time.Since(began) },
		ReadyTimeout: h.campaign.ReadyTimeout,
	}
	for _, f := range h.schedule.Faults() {
		if err := h.monitor.Await(ctx); err != nil {
			return err
		}
		if len(h.active) == 0 {
			leader, err := h.Server.Leader(ctx, h.Configs)
			if err != nil {
				return &attach.UnhealthyError{Err: err}
			}
			if moment.Primary = leader; leader == cluster.AnyNode {
				moment.Primary = h.service.Roles.Serving(len(h.Configs))[0]
			}
		}
		prepared, err := harness.Prepare(ctx, f)
		if err != nil {
			return err
		}
		active, err := h.monitor.Inject(ctx, f, func() (fault.Injection, error) {
			if f.Spec.Steps {
				h.emit(event.Event{Type: event.FaultInjected, FaultWindow: &history.FaultWindow{Fault: f.String()}})
			}
			return harness.Inject(ctx, prepared, moment)
		})
		if err != nil {
			return err
		}
		if h.active = append(h.active, active); !f.Spec.Steps {
			h.emit(event.Event{Type: event.FaultInjected, FaultWindow: new(active.Window())})
		}
	}
	return nil
}

// heal ends the faults, and starts the nodes that they have killed.
func (h *holder) heal(ctx context.Context) (err error) {
	for _, active := range slices.Backward(h.active) {
		if active.Heal(ctx) != nil {
			err = errors.Join(err, active.Heal(ctx))
		}
	}
	for _, step := range slices.Backward(h.cleanups) {
		err = errors.Join(err, step(ctx))
	}
	err = errors.Join(err, h.Cluster.Close(ctx))
	for _, active := range h.active {
		window := active.Window()
		h.emit(event.Event{Type: event.FaultHealed, FaultWindow: &window})
	}
	return err
}
