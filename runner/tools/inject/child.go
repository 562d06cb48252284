package inject

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/child"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner"
	"chaosctl/runner/event"
	"chaosctl/runner/injection"
)

const program = "hold-fault"

// expiredStage replaces the stage heal after the time limit.
const expiredStage = "expired"

// limitGrace lets this process heal in good order before the hosts do it alone.
const limitGrace = 5 * time.Second

var errExpired = errors.New("the time of the fault is over")

type task struct {
	Campaign       runner.Campaign `json:"campaign"`
	EndsAfterSteps bool            `json:"ends_after_steps"`
	Limit          time.Duration   `json:"limit"`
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
		harness, err := injection.Build(injection.Blueprint{Lab: session.Lab, Server: attach.Adapter(p.Server), Configs: session.Configs})
		if err != nil {
			return errors.Join(err, session.Close(ctx))
		}
		session.Adopt(harness.Cluster)
		session.Configs = slices.Clone(session.Configs) // its client reads them
		for i := range session.Configs {
			session.Configs[i].Roles = p.service.Roles
		}
		h := &holder{Plan: p, Session: session, harness: harness, limit: t.Limit, emit: func(e event.Event) { _ = parent.Emit(e) }} // the task returns the error
		err = errors.Join(h.run(ctx, t.EndsAfterSteps && p.HasSteps()), session.Close(ctx))
		if err = cmp.Or(h.lost(), err); err != nil { // a lost host explains the rest, and heals itself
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
	harness *injection.Harness
	emit    func(event.Event)
	limit   time.Duration // 0 for none
	expire  func()        // ends the faults

	began   time.Time // the times of fault windows count from it
	monitor *attach.Monitor
	active  []fault.Injection
}

// run holds the faults until ctx ends, the lease lapses, or the service has been unhealthy for too long.
func (h *holder) run(ctx context.Context, endsAlone bool) error {
	patience := h.Server.Attached().Patience(h.campaign.MaxRecovery, h.campaign.ReadyTimeout)
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	h.expire = func() { end(errExpired) }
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
	if remote, ok := h.Lab.(lab.Remote); ok {
		wait.AfterFunc(holding, remote.Lost(), abort)
	}
	go func() {
		if awaitLapse(holding, h.campaign.Agents.Patience(), isParentSuspended) {
			end(errLapsed)
		}
	}()
	err := h.inject(holding)
	if err == nil && !endsAlone {
		<-holding.Done()
	}
	stage := "heal"
	switch cause := context.Cause(ctx); {
	case errors.Is(cause, errExpired):
		stage = expiredStage
	case errors.Is(cause, errLapsed) && !errors.Is(err, errLapsed):
		err = errors.Join(cause, err)
	}
	h.limitHosts(lasting, 0)
	h.emit(event.Event{Type: event.StageStarted, Stage: stage})
	isAborted := holding.Err() != nil && ctx.Err() == nil // then the monitor has the reason
	if err = errors.Join(err, h.heal(lasting)); err != nil && !isAborted || h.lost() != nil {
		return err
	}
	h.monitor.Healed()
	return errors.Join(err, h.monitor.Await(lasting))
}

func (h *holder) lost() error {
	if remote, ok := h.Lab.(lab.Remote); ok {
		return remote.Err()
	}
	return nil
}

func (h *holder) limitHosts(ctx context.Context, limit time.Duration) {
	if limiter, ok := h.Lab.(attach.Limiter); ok {
		_ = limiter.Limit(ctx, limit) // a lost host heals itself
	}
}

// announce reports an active fault. The time limit begins with the last one.
func (h *holder) announce(ctx context.Context, w history.FaultWindow, isLast bool) {
	if isLast && h.limit > 0 {
		h.limitHosts(ctx, h.limit+limitGrace)
		time.AfterFunc(h.limit, h.expire)
	}
	h.emit(event.Event{Type: event.FaultInjected, FaultWindow: &w})
}

func (h *holder) inject(ctx context.Context) error {
	h.began = time.Now()
	moment := injection.Moment{
		Rand: rand.New(rand.NewPCG(uint64(h.campaign.Seed), 0)), Elapsed: func() time.Duration { return time.Since(h.began) },
		ReadyTimeout: h.campaign.RestartLimit(),
	}
	for _, f := range h.schedule.Faults() {
		if len(h.active) == 0 { // a later probe would wait for a paused node
			if err := h.monitor.Await(ctx); err != nil {
				return err
			}
			leader, err := h.Server.Leader(ctx, h.Configs)
			if err != nil {
				return &attach.UnhealthyError{Err: err}
			}
			if moment.Primary = leader; leader == cluster.AnyNode {
				moment.Primary = h.service.Roles.Serving(len(h.Configs))[0]
			}
		}
		prepared, err := h.harness.Prepare(ctx, f)
		if err != nil {
			return err
		}
		active, err := h.monitor.Inject(ctx, f, func() (fault.Injection, error) {
			if f.Spec.Steps {
				h.announce(ctx, history.FaultWindow{Fault: f.String()}, true)
			}
			return h.harness.Inject(ctx, prepared, moment)
		})
		if err != nil {
			return err
		}
		if h.active = append(h.active, active); !f.Spec.Steps {
			h.announce(ctx, active.Window(), len(h.active) == len(h.schedule.Faults()))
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
	err = errors.Join(err, h.harness.Release(ctx), h.Cluster.Close(ctx)) // Close starts the nodes of an existing service
	for _, active := range h.active {
		window := active.Window()
		h.noteSupervisors(&window)
		h.emit(event.Event{Type: event.FaultHealed, FaultWindow: &window})
	}
	return err
}

// noteSupervisors counts the restarts by other programs. A node that has served again was not held down.
func (h *holder) noteSupervisors(w *history.FaultWindow) {
	for node, n := range h.Cluster.Nodes() {
		supervised, ok := n.(lab.Supervised)
		if !ok {
			continue
		}
		_, isScheduled := n.(attach.Scheduled) // nothing can hold it down
		wasEnded := w.MayLeaveDown() && !h.HasSteps() && slices.Contains(w.Nodes, node)
		for _, r := range supervised.SupervisorRestarts() {
			if w.Facts == nil {
				w.Facts = map[string]int64{}
			}
			w.Facts["supervisor_restarts"]++
			switch at := r.Started.Sub(h.began); {
			case wasEnded && isScheduled && at < w.HealStarted:
				after := max(1, (at - w.ActiveFrom).Milliseconds())
				w.Facts[RestartFact] = min(after, cmp.Or(w.Facts[RestartFact], after))
			case wasEnded && !isScheduled && !r.Ready.IsZero():
				w.Effective, w.Reason = false, fmt.Sprintf("a supervisor has restarted %s: give stop under attach to keep it down", h.Configs[node].Label())
			}
		}
	}
}
