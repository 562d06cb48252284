package cycle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/faults/fault"
	"chaosctl/internal/runner/clients"
	"chaosctl/internal/runner/injection"
	"chaosctl/internal/sys/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
)

// maxDelay bounds the random delay of an injection after its trigger.
const maxDelay = 2 * time.Millisecond

// trigger is the moment of an injection: a number of writes is sent, plus a small delay.
type trigger struct {
	sent  int
	delay time.Duration
}

// drawTrigger draws a moment between a tenth and six tenths of the load, so that there are writes before and after the fault. A
// fault that is active together with an earlier one begins in the first half of the load that then remains. Without automatic
// failover, no write may be acknowledged after a kill, so every client must have sent one before, and one of them another.
func (c *cycle) drawTrigger(f *scheduledFault, changes int, earlier trigger) trigger {
	r := c.stream(f.purpose(forMoment))
	first := max(1, changes/10)
	if c.Settings.Guarantees.ManualFailover {
		first = max(first, min(c.Settings.clients()+1, changes/2))
	}
	at := trigger{
		sent:  first + r.IntN(max(1, changes/2)),
		delay: time.Duration(r.Int64N(int64(maxDelay))),
	}
	switch {
	case earlier.sent > 0:
		at.sent = earlier.sent + r.IntN(max(1, (changes-earlier.sent)/2))
	case f.Spec.Steps: // they share the rest of the load
		at.sent = first
	case f.atOnce:
		at.sent = 1 + r.IntN(max(1, changes/10))
	}
	c.decide(string(f.purpose("trigger")), "write %d sent + %v", at.sent, at.delay)
	return at
}

// awaitTrigger draws the moment of a fault without a start, which follows an earlier one, and waits for it.
func (r *round) awaitTrigger(ctx context.Context, f *scheduledFault, at *trigger) error {
	if r.isTimed {
		return nil
	}
	*at = r.drawTrigger(f, r.part.Changes(), *at)
	err := r.part.AwaitSent(ctx, at.sent)
	if err == nil && !f.Spec.Steps {
		wait.Sleep(ctx, at.delay)
	}
	return err
}

// keepActive keeps a fault active for its duration and heals it, unless it lasts until the nodes have settled.
func (r *round) keepActive(ctx context.Context, active fault.Injection, f *scheduledFault) error {
	window := r.window(active, f)
	r.decide(string(f.purpose("nodes")), "%v", window.Nodes)
	healNow := r.Heal.Next() // before the event, which may cause the signal
	r.emitFault(event.FaultInjected, window)
	r.pushCleanup(active.Heal)
	select {
	case <-time.After(faultDuration(f.Duration, r.RequestTimeout, r.attempt)):
		if f.UntilSettled {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.lasting = append(r.lasting, func(ctx context.Context) error { return r.heal(ctx, active, f) })
			return nil
		}
	case <-healNow:
		r.decide(string(f.purpose("healed")), "on request")
	case <-ctx.Done():
	}
	return r.heal(ctx, active, f)
}

// healLasting heals the faults that have stayed while the nodes settled.
func (c *cycle) healLasting(ctx context.Context) error {
	var errs []error
	for _, heal := range c.lasting {
		errs = append(errs, heal(ctx))
	}
	c.lasting = nil
	return errors.Join(errs...)
}

func (r *round) heal(ctx context.Context, active fault.Injection, f *scheduledFault) error {
	defer r.leases.release(f)
	err := r.healWithoutStarts(ctx, active, f)
	r.markLogs()
	window := r.window(active, f)
	r.addWindow(window)
	if err != nil {
		return fmt.Errorf("heal %v: %w", f, err) // the cleanup tries again
	}
	r.emitFault(event.FaultHealed, window)
	isDown := window.Killed || window.Restarted && !slices.ContainsFunc(window.Nodes, r.isRunning)
	if f.Down > 0 && isDown && window.Disk != history.DiskGone && !f.UntilSettled {
		r.restartAfter(ctx, f, window)
	}
	return nil
}

func (r *round) healWithoutStarts(ctx context.Context, active fault.Injection, f *scheduledFault) error {
	if f.Spec.ConflictKey == diskKey {
		r.mounts.Lock()
		defer r.mounts.Unlock()
	}
	return active.Heal(ctx)
}

// inject injects a fault once its nodes are free. If it finds no target, it is tried again with the next write.
func (r *round) inject(ctx context.Context, f *scheduledFault) (fault.Injection, error) {
	waiting, cancel := until(ctx, r.closed, nil)
	defer cancel()
	moment := injection.Moment{Rand: r.stream(f.purpose(forFault)), Elapsed: r.elapsed, Pacer: f.pacer, ReadyTimeout: r.Settings.ReadyTimeout}
	moment.Choose = func(shuffled []int, count int) ([]int, error) { return r.leases.choose(f, shuffled, count) }
	for {
		moment.Primary = r.primary(ctx, f)
		aim := f.Aim(r.Settings.Nodes, moment.Primary)
		if aim.Count == 1 && len(f.preferred) == 1 && slices.Contains(aim.Among, f.preferred[0]) {
			aim.Among = f.preferred
		}
		if hasWaited, err := r.leases.acquire(waiting, f, aim); err != nil {
			return nil, err
		} else if hasWaited {
			continue
		}
		f.avoided = r.namedByOthers(f, moment.Primary)
		injected, err := r.injectIntoLoad(ctx, f, moment)
		if _, isEarly := errors.AsType[*fault.NoTargetError](err); !isEarly {
			return injected, err
		}
		if r.leases.release(f); waiting.Err() != nil || r.part.AwaitSent(waiting, r.part.Sent()+1) != nil {
			return nil, err
		}
	}
}

// leaderPatience bounds the question for the leader if the nodes of a fault do not depend on it, and its moment matters.
const leaderPatience = 50 * time.Millisecond

func (r *round) primary(ctx context.Context, f *scheduledFault) int {
	if nodes := r.Settings.Nodes; len(f.start) > 0 && f.Aim(nodes, 0).Param != "" && !strings.Contains(f.String(), "primary") &&
		slices.Equal(f.Aim(nodes, 0).Among, f.Aim(nodes, 1).Among) {
		var cancel func()
		ctx, cancel = context.WithTimeout(ctx, leaderPatience)
		defer cancel()
	}
	if len(r.history.Writers) == 0 {
		return r.leader(ctx, r.part.Primary())
	}
	if len(r.Roles) > 0 {
		r.askLeader(ctx) // for the history: a node behind the front ends may lead
	}
	return r.firstWriter()
}

// namedByOthers returns the nodes that conflicting faults need, which are to begin together with this one.
func (r *round) namedByOthers(f *scheduledFault, primary int) (nodes []int) {
	for i := range r.faults {
		if other := &r.faults[i]; other != f && len(other.start) == 0 && other.Spec.ConflictKey == f.Spec.ConflictKey {
			if aim := other.Aim(r.Settings.Nodes, primary); aim.Count == len(aim.Among) {
				nodes = append(nodes, aim.Among...)
			}
		}
	}
	return nodes
}

// injectIntoLoad injects a fault while requests are in flight. If it lasts, and the operations may run out, some wait until it is active.
func (r *round) injectIntoLoad(ctx context.Context, f *scheduledFault, m injection.Moment) (fault.Injection, error) {
	m.Requests = r.part
	if !r.isTimed && !f.Spec.Steps && (f.Spec.Coverage.Contained || f.Duration > 0) {
		held := r.part.Held()
		defer held.Release()
		m.Requests = held
	}
	if !f.Spec.Coverage.MidWrite { // it must not miss its moment
		r.markLogs()
	}
	switch {
	case !r.isTimed:
	case len(f.preferred) > 0: // a fault that follows an event starts without delay
		r.part.Burst(ctx, 0)
	default:
		r.part.Burst(ctx, 1+r.stream(f.purpose(forMoment)).IntN(r.Settings.clients()))
	}
	return r.harness.Inject(ctx, f.WithDrawn(r.Drawn[r.windowID(f)]), m)
}

// faultMissed records why the fault could not be injected, for the checkers. An injection that failed
// and could not be undone ends the campaign.
func (c *cycle) faultMissed(ctx context.Context, f *scheduledFault, err error) error {
	var unhealed *fault.UnhealedError
	var noTarget *fault.NoTargetError
	_, isStop := errors.AsType[*event.StopReason](err)
	switch {
	case errors.As(err, &unhealed):
		return &event.StopReason{Code: event.HealUnproven, Message: unhealed.Error()}
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case c.Generated && !isStop, errors.Is(err, clients.ErrFinished), errors.Is(err, fault.ErrNodeExited), errors.As(err, &noTarget):
		c.addWindow(history.FaultWindow{
			ID: c.windowID(f), Fault: f.String(), Planned: faultDuration(f.Duration, c.RequestTimeout, c.attempt),
			InjectStarted: history.Never, ActiveFrom: history.Never, HealStarted: history.Never, Healed: history.Never,
			Reason: err.Error(),
		})
		return nil
	}
	if _, isInvalid := errors.AsType[*fault.ParameterError](err); isInvalid { // every cycle would end like this
		c.interrupt(&event.StopReason{Code: event.HarnessFailed, Message: err.Error()})
	}
	return fmt.Errorf("inject %v: %w", f, err)
}

// nameKills corrects the reasons of faults that found a node ended. They cannot know that another fault has done that.
func (r *round) nameKills() {
	for i, n := range r.nodes.Nodes() {
		if slices.ContainsFunc(n.Exits()[r.deployment.exits[i]:], func(e cluster.Exit) bool {
			return !e.Killed && !r.harness.Caused(i, e) && !r.history.MayExit(i, e.At.Sub(r.started))
		}) {
			return
		}
	}
	windows := r.history.FaultWindows
	for i := range windows {
		w, cause := &windows[i], ""
		for j, other := range windows {
			isNamed := func(node int) bool {
				return slices.Contains(w.Nodes, node) || strings.Contains(w.Reason, r.label(node)+" ")
			}
			if j != i && other.MayLeaveDown() && (cause == "" || j < i && slices.ContainsFunc(other.Nodes, isNamed)) {
				cause = other.Fault
			}
		}
		if cause != "" {
			w.Reason = strings.ReplaceAll(w.Reason, fault.ErrNodeExited.Error(), "the node was down after "+cause)
		}
	}
}

func (c *cycle) window(active fault.Injection, f *scheduledFault) history.FaultWindow {
	w := active.Window()
	w.ID, w.Planned = c.windowID(f), faultDuration(f.Duration, c.RequestTimeout, c.attempt)
	return w
}

// addWindow is safe for faults that are active at the same time.
func (c *cycle) addWindow(w history.FaultWindow) {
	c.markSparedData(&w)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.history.FaultWindows = append(c.history.FaultWindows, w)
}

func (c *cycle) windowID(f *scheduledFault) string { return WindowID(c.number, f.position) }

// WindowID identifies a fault by its cycle and its position in the schedule, from 0.
func WindowID(cycle, position int) string {
	if position == 0 {
		return fmt.Sprintf("f-%04d", cycle)
	}
	return fmt.Sprintf("f-%04d-%d", cycle, position+1)
}

func (c *cycle) emitFault(t event.Type, w history.FaultWindow) {
	c.Emit(event.Event{Type: t, Time: time.Now(), Fault: c.Schedule.Name, Cycle: c.number, FaultWindow: &w})
}
