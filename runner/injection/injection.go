package injection

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/input/clip"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// injection is the fault.Injection that a cycle gets. It is safe for concurrent use.
type injection struct {
	witness *witness
	foreign fault.Injection

	healing   sync.Mutex // held during Heal; guards the fields below
	evidence  evidence
	claim     history.FaultWindow // the last one that the fault has made
	abandoned error               // set if a call of Heal still runs

	mu     sync.Mutex // guards window
	window history.FaultWindow
}

// activate verifies the claims of a fault whose Inject has just returned.
func (i *injection) activate(ctx context.Context) error {
	w := i.witness
	i.evidence.witness = w
	err := i.readClaim(ctx)
	i.evidence.awaitKills(ctx, i.claim)
	i.evidence.returnedAt = time.Now()
	i.evidence.first = w.observe(ctx, i.claim)
	i.evidence.last = i.evidence.first
	activeFrom := w.activeFrom()
	window := i.evidence.verify(i.claim)
	w.markEmptied(window)
	i.publish(window, w.includeHold(window, history.FaultWindow{
		InjectStarted: i.beganAt(window), ActiveFrom: activeFrom, HealStarted: history.Never, Healed: history.Never,
	}))
	return err
}

// emptiable is a lab.Node that sets NodeConfig.WasEmptied for its next start.
type emptiable interface{ MarkEmptied() }

// markEmptied marks the nodes that have lost their files. An empty folder does not show that, because many nodes never write a file.
func (w *witness) markEmptied(verified history.FaultWindow) {
	if verified.Disk != history.DiskEmpty || !verified.Effective {
		return
	}
	for _, node := range verified.Nodes {
		if n, ok := w.nodes[node].member.(emptiable); ok {
			n.MarkEmptied()
		}
	}
}

// injectStarted is the time of the first signal if all nodes were killed through the target. Requests that are in flight
// then were hit by the kill, whereas the fault may have waited long for its moment. A node that gets SIGKILL after a grace period has been
// shutting down since the signal before it.
func (w *witness) injectStarted(verified history.FaultWindow) time.Duration {
	if !verified.Killed {
		return w.started
	}
	kills := each.Map(verified.Nodes, func(node int) time.Duration { return w.nodes[node].received().killedAt })
	if slices.Contains(kills, history.Never) {
		return w.started
	}
	firsts := each.Map(verified.Nodes, func(node int) time.Duration { return w.nodes[node].received().sentAt })
	return min(slices.Min(kills), slices.Min(firsts))
}

// readClaim asks the fault for its window. If that fails, the last claim stays, without an effect.
func (i *injection) readClaim(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	cancel() // it has only the grace period
	claim, err := guard(ctx, "Window", func() (history.FaultWindow, error) { return clone(i.foreign.Window()), nil })
	if err != nil {
		i.claim.Effective, i.claim.Reason = false, err.Error()
		return err
	}
	i.claim = claim
	return nil
}

// publish stores verified claims with the times of the harness.
func (i *injection) publish(w, times history.FaultWindow) {
	w.ID, w.Fault, w.Planned = "", i.witness.fault.String(), i.witness.fault.Duration
	w.UntilSettled, w.Action = i.witness.fault.UntilSettled, i.witness.fault.Spec.Action
	w.InjectStarted, w.ActiveFrom, w.HealStarted, w.Healed = times.InjectStarted, times.ActiveFrom, times.HealStarted, times.Healed
	w.Requests = nil // the cycle adds them at its end
	w.Guests = guestsOf(i.witness, w)
	w.ReadOnlyGuests = readOnlyGuests(i.witness, w)
	w.Touched = i.touched(w)
	i.mu.Lock()
	defer i.mu.Unlock()
	i.window = w
}

// Done implements fault.Finisher.
func (i *injection) Done() <-chan struct{} { return fault.Done(i.foreign) }

// Window implements fault.Injection.
func (i *injection) Window() history.FaultWindow {
	i.mu.Lock()
	defer i.mu.Unlock()
	return clone(i.window)
}

// Heal implements fault.Injection.
func (i *injection) Heal(ctx context.Context) error {
	i.healing.Lock()
	defer i.healing.Unlock()
	w, times := i.witness, i.Window()
	if times.IsHealed() || i.abandoned != nil {
		return i.abandoned
	}
	if times.HealStarted == history.Never {
		times.HealStarted = w.moment.Elapsed()
		_ = i.readClaim(ctx) // the fault is healed in any case, and asked again then
		i.evidence.last = w.observe(ctx, i.claim)
		w.followRestarts(i.claim)
	}
	healed, err := i.heal(ctx)
	if errors.Is(err, errAbandoned) {
		i.abandoned = err // it may hold the lock of its window
		w.revoke()
	} else {
		_ = i.readClaim(ctx) // a failure is in the claim
	}
	window := i.evidence.verify(i.claim)
	w.noteBypasses(&window)
	if times.Healed = healed; err != nil {
		window.Reason = clip.Line(err.Error(), maxText)
	}
	i.publish(window, times)
	return err
}

// heal returns the time at which the fault was gone, or Never and an *fault.UnhealedError.
func (i *injection) heal(ctx context.Context) (time.Duration, error) {
	w := i.witness
	ctx, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), fault.HealTimeout, fmt.Errorf("not confirmed within %v", fault.HealTimeout))
	defer cancel()
	if _, err := guard(ctx, "Heal", func() (any, error) { return nil, i.foreign.Heal(ctx) }); err != nil {
		return history.Never, w.unhealed(err, nil)
	}
	if left := w.awaitNothingLeft(ctx); left != nil {
		return history.Never, w.unhealed(left, nil)
	}
	w.harness.release(w)
	return w.moment.Elapsed(), nil
}

func clone(w history.FaultWindow) history.FaultWindow {
	w.Nodes, w.Stopped, w.Isolated, w.Groups = slices.Clone(w.Nodes), slices.Clone(w.Stopped), slices.Clone(w.Isolated), slices.Clone(w.Groups)
	for i, group := range w.Groups {
		w.Groups[i] = slices.Clone(group)
	}
	w.Facts, w.Drawn = maps.Clone(w.Facts), maps.Clone(w.Drawn)
	return w
}
