package fault

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"chaosctl/metrics/history"
)

// HealTimeout bounds one attempt to heal. Healing takes milliseconds on a working host.
const HealTimeout = 5 * time.Second

// Injection is an injected fault.
type Injection interface {
	// Heal ends the fault and returns nil once that is confirmed. It can be called again, ignores
	// the end of ctx, and returns an *UnhealedError after a few seconds without success.
	Heal(ctx context.Context) error
	// Window returns the evidence so far. It is complete after Heal.
	Window() history.FaultWindow
}

// Finisher is an Injection that may need less time than its duration.
type Finisher interface {
	// Done returns a channel that is closed once the fault has done its work.
	Done() <-chan struct{}
}

// Done returns the channel of a Finisher, or else nil.
func Done(active Injection) <-chan struct{} {
	if f, ok := active.(Finisher); ok {
		return f.Done()
	}
	return nil
}

// Active returns the Injection of a fault that is in place now. The window needs no times. It names the Nodes, and is Effective
// with at least one of Facts once the effect was observed.
//
// The function heal ends the fault within the deadline of its context, and may complete the evidence. It is called again only
// after it has failed. If it returns ErrNodeExited, the fault has ended with its node. It is nil if there is nothing to heal,
// as after a kill: the campaign restarts the node.
func (t Target) Active(w history.FaultWindow, heal func(ctx context.Context, w *history.FaultWindow) error) Injection {
	w = cloneWindow(w)
	w.Fault, w.Planned = t.fault.String(), t.fault.Duration
	w.InjectStarted, w.ActiveFrom = max(w.InjectStarted, t.started), t.Elapsed()
	w.HealStarted, w.Healed = history.Never, history.Never
	return &injection{target: t, heal: heal, window: w}
}

// Abort undoes an injection that has failed. It returns the cause of the failure, in an *UnhealedError if undo fails too.
func (t Target) Abort(ctx context.Context, nodes []int, cause error, undo func(context.Context) error) error {
	ctx, cancel := healContext(ctx)
	defer cancel()
	if unhealed := t.unhealed(nodes, undo(ctx)); unhealed != nil {
		unhealed.Cause = cause
		return unhealed
	}
	return cause
}

// unhealed returns nil if the result of a heal means that the fault is gone.
func (t Target) unhealed(nodes []int, err error) *UnhealedError {
	if unhealed, ok := errors.AsType[*UnhealedError](err); ok {
		unhealed.Fault = cmp.Or(unhealed.Fault, t.fault.kind())
		return unhealed
	}
	if err == nil || errors.Is(err, ErrNodeExited) {
		return nil
	}
	return &UnhealedError{Fault: t.fault.kind(), Nodes: nodes, Err: err}
}

// healContext returns a context that outlives ctx and ends after HealTimeout.
func healContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(context.WithoutCancel(ctx), HealTimeout, fmt.Errorf("not confirmed within %v", HealTimeout))
}

// injection is safe for concurrent use.
type injection struct {
	target  Target
	heal    func(context.Context, *history.FaultWindow) error
	healing sync.Mutex // held during Heal

	mu      sync.Mutex // guards the fields below
	window  history.FaultWindow
	healErr *UnhealedError // from the last Heal
}

// Window implements Injection.
func (i *injection) Window() history.FaultWindow {
	w, healErr := i.load()
	switch {
	case healErr != nil:
		w.Reason = healErr.Error()
	case w.Effective:
		w.Reason = ""
	case w.Reason == "":
		w.Reason = "the fault has not observed its effect"
	}
	return w
}

// Heal implements Injection.
func (i *injection) Heal(ctx context.Context) error {
	i.healing.Lock()
	defer i.healing.Unlock()
	w, healErr := i.load()
	if w.IsHealed() {
		return nil
	}
	if w.HealStarted == history.Never {
		w.HealStarted = i.target.Elapsed()
		i.store(w, healErr)
	}
	var err error
	if i.heal != nil {
		ctx, cancel := healContext(ctx)
		defer cancel()
		err = i.heal(ctx, &w)
	}
	if unhealed := i.target.unhealed(slices.Clone(w.Nodes), err); unhealed != nil {
		i.store(w, unhealed)
		return unhealed
	}
	if err != nil {
		w.Facts["exited"] = 1
	}
	w.Healed = i.target.Elapsed()
	i.store(w, nil)
	return nil
}

func (i *injection) load() (history.FaultWindow, *UnhealedError) {
	i.mu.Lock()
	defer i.mu.Unlock()
	return cloneWindow(i.window), i.healErr
}

func (i *injection) store(w history.FaultWindow, healErr *UnhealedError) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.window, i.healErr = cloneWindow(w), healErr
}

func cloneWindow(w history.FaultWindow) history.FaultWindow {
	w.Nodes, w.Isolated, w.Stopped, w.Groups = slices.Clone(w.Nodes), slices.Clone(w.Isolated), slices.Clone(w.Stopped), slices.Clone(w.Groups)
	for i, group := range w.Groups {
		w.Groups[i] = slices.Clone(group)
	}
	w.Drawn = maps.Clone(w.Drawn)
	if w.Facts = maps.Clone(w.Facts); w.Facts == nil {
		w.Facts = map[string]int64{}
	}
	return w
}
