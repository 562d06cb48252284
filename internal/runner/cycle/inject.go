package cycle

import (
	"context"
	"errors"
	"fmt"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/runner/clients"
	"chaosctl/internal/runner/injection"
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
func (c *cycle) drawTrigger(f scheduledFault, changes int, earlier trigger) trigger {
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

// injectAt waits for the trigger and injects a fault.
func (c *cycle) injectAt(ctx context.Context, part *clients.Part, f scheduledFault, at trigger) (fault.Injection, error) {
	if err := part.AwaitSent(ctx, at.sent); err != nil {
		return nil, err
	}
	sleep(ctx, at.delay)
	return c.injectIfHealthy(ctx, part, f)
}

// keepActive keeps a fault active for its duration and heals it, unless it lasts until the nodes have settled.
func (c *cycle) keepActive(ctx context.Context, active fault.Injection, f scheduledFault) error {
	window := c.window(active, f)
	c.decide(string(f.purpose("nodes")), "%v", window.Nodes)
	healNow := c.Heal.Next() // before the event, which may cause the signal
	c.emitFault(event.FaultInjected, window)
	c.pushCleanup(active.Heal)
	select {
	case <-time.After(faultDuration(f.Duration, c.RequestTimeout, c.attempt)):
		if f.UntilSettled {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.lasting = append(c.lasting, func(ctx context.Context) error { return c.heal(ctx, active, f) })
			return nil
		}
	case <-healNow:
		c.decide(string(f.purpose("healed")), "on request")
	case <-ctx.Done():
	}
	return c.heal(ctx, active, f)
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

func (c *cycle) heal(ctx context.Context, active fault.Injection, f scheduledFault) error {
	err := active.Heal(ctx)
	c.markLogs()
	window := c.window(active, f)
	c.addWindow(window)
	if err != nil {
		return fmt.Errorf("heal %v: %w", f, err) // the cleanup tries again
	}
	c.emitFault(event.FaultHealed, window)
	return nil
}

// inject injects the fault. If the fault finds no target, it is tried again with the next write.
func (c *cycle) inject(ctx context.Context, part *clients.Part, f scheduledFault) (fault.Injection, error) {
	moment := injection.Moment{Rand: c.stream(f.purpose(forFault)), Elapsed: c.elapsed, Pacer: f.pacer, ReadyTimeout: c.Settings.ReadyTimeout}
	for {
		if len(c.history.Writers) > 0 {
			if moment.Primary = c.firstWriter(); len(c.Roles) > 0 {
				c.leader(ctx, moment.Primary) // for the history: a node behind the front ends may lead
			}
		} else {
			moment.Primary = c.leader(ctx, part.Primary())
		}
		injected, err := c.injectIntoLoad(ctx, part, f, moment)
		var noTarget *fault.NoTargetError
		if !errors.As(err, &noTarget) || part.AwaitSent(ctx, part.Sent()+1) != nil {
			return injected, err
		}
	}
}

// injectIntoLoad injects a fault. If it lasts, some operations wait until it is active.
func (c *cycle) injectIntoLoad(ctx context.Context, part *clients.Part, f scheduledFault, m injection.Moment) (fault.Injection, error) {
	m.Requests = part
	if !f.Spec.Steps && (f.Spec.Coverage.Contained || f.Duration > 0) {
		held := part.Held()
		defer held.Release()
		m.Requests = held
	}
	if !f.Spec.Coverage.MidWrite { // it must not miss its moment
		c.markLogs()
	}
	return c.harness.Inject(ctx, f.Fault, m)
}

// faultMissed records why the fault could not be injected, for the checkers. An injection that failed
// and could not be undone ends the campaign.
func (c *cycle) faultMissed(ctx context.Context, f scheduledFault, err error) error {
	var unhealed *fault.UnhealedError
	var noTarget *fault.NoTargetError
	switch {
	case errors.As(err, &unhealed):
		return &event.StopReason{Code: event.HealUnproven, Message: unhealed.Error()}
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.Is(err, clients.ErrFinished), errors.Is(err, fault.ErrNodeExited), errors.As(err, &noTarget):
		c.addWindow(history.FaultWindow{
			ID: c.windowID(f), Fault: f.String(), Planned: faultDuration(f.Duration, c.RequestTimeout, c.attempt),
			InjectStarted: history.Never, ActiveFrom: history.Never, HealStarted: history.Never, Healed: history.Never,
			Reason: err.Error(),
		})
		return nil
	}
	return fmt.Errorf("inject %v: %w", f, err)
}

func (c *cycle) window(active fault.Injection, f scheduledFault) history.FaultWindow {
	w := active.Window()
	w.ID, w.Planned = c.windowID(f), faultDuration(f.Duration, c.RequestTimeout, c.attempt)
	return w
}

// addWindow is safe for faults that are active at the same time.
func (c *cycle) addWindow(w history.FaultWindow) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.history.FaultWindows = append(c.history.FaultWindows, w)
}

func (c *cycle) windowID(f scheduledFault) string {
	if f.position == 0 {
		return fmt.Sprintf("f-%04d", c.number)
	}
	return fmt.Sprintf("f-%04d-%d", c.number, f.position+1)
}

func (c *cycle) emitFault(t event.Type, w history.FaultWindow) {
	c.Emit(event.Event{Type: t, Time: time.Now(), Fault: c.Schedule.Name, Cycle: c.number, FaultWindow: &w})
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
