package injection

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/input/clip"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// A signal that another program has sent takes effect a little later.
const (
	signalTimeout = 2 * time.Second
	pollInterval  = 2 * time.Millisecond
)

const stateStopped = 'T' // of a thread, in proc(5)

var errNoInjection = errors.New("it returned neither an injection nor an error")

// failed checks that a fault whose injection has failed has left nothing behind, and returns the error for the caller.
func (w *witness) failed(ctx context.Context, err error) error {
	w.revoke()
	w.mu.Lock()
	acted := w.acted
	w.mu.Unlock()
	_, isUnhealed := errors.AsType[*fault.UnhealedError](err)
	if isUnhealed || errors.Is(err, errAbandoned) || acted && (errors.Is(err, errPanicked) || errors.Is(err, errNoInjection)) {
		return w.unhealed(err, nil)
	}
	if killed := w.find(func(n *node) bool { return n.received().killedAt != history.Never }); killed != nil {
		return w.unhealed(&fault.UnhealedError{Nodes: killed, Err: errors.New("it has killed them")}, err)
	}
	if left := w.awaitNothingLeft(ctx); left != nil {
		return w.unhealed(left, err)
	}
	w.harness.release(w)
	return err
}

// unhealed returns an error whose texts are safe to print. All nodes may be affected, unless err names some.
func (w *witness) unhealed(err, cause error) *fault.UnhealedError {
	u := fault.UnhealedError{Err: err}
	if own, ok := errors.AsType[*fault.UnhealedError](err); ok {
		u = *own
	}
	nodes, _ := w.validNodes(u.Nodes)
	if len(nodes) == 0 {
		nodes = w.find(func(*node) bool { return true })
	}
	if cause == nil {
		cause = u.Cause
	}
	if u.Err == nil {
		u.Err = errors.New("it gave no reason")
	}
	return &fault.UnhealedError{
		Fault: cmp.Or(w.fault.Spec.Name, w.fault.Name), Nodes: nodes, Remedy: clip.Line(u.Remedy, maxText), Err: cleanError(u.Err), Cause: cleanError(cause),
	}
}

// find returns the numbers of the nodes that fulfil a condition.
func (w *witness) find(condition func(*node) bool) []int {
	var numbers []int
	for i, n := range w.nodes {
		if condition(n) {
			numbers = append(numbers, i)
		}
	}
	return numbers
}

// validNodes returns the numbers that are nodes, each once and in order, and whether there were no others.
func (w *witness) validNodes(numbers []int) (valid []int, all bool) {
	valid = slices.DeleteFunc(slices.Clone(numbers), func(n int) bool { return n < 0 || n >= len(w.nodes) })
	all = len(valid) == len(numbers)
	slices.Sort(valid)
	return slices.Clone(slices.Compact(valid)), all
}

// awaitNothingLeft returns an error if a fault that says that it has ended still impairs links or keeps nodes stopped.
func (w *witness) awaitNothingLeft(ctx context.Context) *fault.UnhealedError {
	w.mu.Lock()
	w.finished = true
	w.mu.Unlock()
	if all, _ := w.active(); len(all) > 0 {
		var ends []int
		for _, i := range all {
			for _, l := range i.links {
				ends = append(ends, l.From, l.To)
			}
		}
		return &fault.UnhealedError{Nodes: ends, Err: errors.New("it has not healed the links that it changed")}
	}
	if limited := w.leftLimited(); limited != nil && len(w.harness.unfinished()) == 0 { // one may have begun meanwhile
		return &fault.UnhealedError{Nodes: limited, Err: errors.New("their processes still have less CPU time, memory or file descriptors than before")}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), signalTimeout)
	defer cancel()
	for {
		stopped := w.leftStopped()
		if stopped == nil {
			return nil
		}
		if !wait.Sleep(ctx, pollInterval) {
			return &fault.UnhealedError{
				Nodes: stopped, Err: errors.New("their processes are still stopped"),
				Remedy: fmt.Sprintf("continue them, as with: kill -CONT %d", w.nodes[stopped[0]].PID()),
			}
		}
	}
}

// leftStopped returns the stopped nodes for which this fault answers. While other faults are active, those are the nodes that
// only this one has stopped through its target. The last fault that ends answers for all.
func (w *witness) leftStopped() []int {
	others := w.harness.unfinished()
	var stopped []int
	for i, n := range w.nodes {
		holds := func(by *witness) bool { return by.nodes[i].received().stoppedAt != history.Never }
		if n.hasEnded() || len(others) > 0 && (!holds(w) || slices.ContainsFunc(others, holds)) {
			continue
		}
		// Where threads cannot be read, the signals decide.
		if states, err := n.ThreadStates(); bytes.IndexByte(states, stateStopped) >= 0 || err != nil && holds(w) {
			stopped = append(stopped, i)
		}
	}
	return stopped
}

// undo heals the links that the fault has changed, and continues the nodes that it has stopped.
func (w *witness) undo(ctx context.Context) error {
	w.revoke()
	for _, n := range w.nodes {
		if n.received().stoppedAt != history.Never && !n.hasEnded() {
			_ = n.Signal(syscall.SIGCONT) // it fails if the node has just ended
		}
	}
	var errs []error
	all, _ := w.active()
	for _, i := range all {
		errs = append(errs, i.Heal(ctx))
	}
	return errors.Join(errs...)
}
