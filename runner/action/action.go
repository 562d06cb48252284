// Package action turns the actions of a system into kinds of faults, so that schedules run both alike.
package action

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

const (
	defaultInterval = 20 * time.Millisecond
	maxDuration     = 10 * time.Minute
	// The end of an action waits for its first result, and then for its cancellation. Together that is less than fault.HealTimeout.
	resultTimeout = 3 * time.Second
	cancelTimeout = time.Second
)

// Kind returns the kind of fault that runs an action.
func Kind(a system.Action) fault.Kind {
	spec := fault.Spec{
		Name: a.Name, Summary: a.Summary, Action: true, Needs: fault.Needs{Service: true},
		Params: []fault.Param{
			fault.NodeParam("node", cmp.Or(a.Node, "any"), "the node that runs the action"),
			{Name: "for", Default: "0s", Range: "a duration from 0s to 10m", Help: "how long the action is repeated; with 0s it runs once"},
		},
	}
	if a.RunsCommands {
		spec.Needs.Lab = []lab.Capability{lab.Commands}
	}
	return fault.Kind{Spec: spec, New: func(p *fault.Params) fault.Injector {
		return injector{a, p.Node("node"), p.DurationWithin("for", 0, maxDuration) > 0}
	}}
}

type injector struct {
	action  system.Action
	node    fault.NodeChoice
	repeats bool
}

// CheckNodes implements fault.NodeChecker.
func (i injector) CheckNodes(nodes int) error {
	if nodes < i.action.MinNodes {
		return &fault.ParameterError{Parameter: "node", Problem: fmt.Sprintf("needs a cluster of at least %d nodes", i.action.MinNodes)}
	}
	return nil
}

// exitTimeout is how long the end of a node may show later than the reset of its connections.
const exitTimeout = 200 * time.Millisecond

// Inject returns while the action runs, so that the next fault can interrupt it.
func (i injector) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	n, err := i.node.Select(t)
	if err != nil {
		return nil, err
	}
	target := system.ActionTarget{
		Server: t.Server, Node: t.Configs[n.Number], Nodes: t.Configs,
		Run: func(ctx context.Context, cmd *exec.Cmd) error { return t.Run(ctx, n.Number, cmd) },
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	r := &runs{cancel: cancel, hasResult: make(chan struct{}), done: make(chan struct{}), lastErr: errors.New("it has not finished in time: give it more with its parameter for")}
	go func() {
		defer close(r.done)
		for more := true; more; more = i.repeats && wait.Sleep(ctx, cmp.Or(i.action.Interval, defaultInterval)) {
			wasAlive := !wait.IsClosed(n.Process.Exited())
			err := i.runOnce(ctx, target)
			if err != nil && wasAlive && !wait.IsClosed(r.hasResult) { // after a first failure, the action itself may be wrong
				wait.Within(n.Process.Exited(), exitTimeout)
				r.isInterrupted.Store(wait.IsClosed(n.Process.Exited()))
			}
			if err == nil || ctx.Err() == nil {
				r.record(err)
			}
		}
	}()
	return t.Active(history.FaultWindow{Nodes: []int{n.Number}}, r.stop), nil
}

// runOnce turns a panic into an error, as the harness does for the goroutines that it starts for a fault.
func (i injector) runOnce(ctx context.Context, t system.ActionTarget) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("it panicked: %v", cause)
		}
	}()
	return i.action.Run(ctx, t)
}

// runs counts the runs of one injection.
type runs struct {
	cancel          context.CancelFunc
	hasResult, done chan struct{}
	isInterrupted   atomic.Bool // the node ended while the action ran

	mu                sync.Mutex // guards the fields below
	succeeded, failed int64
	lastErr           error
}

func (r *runs) record(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.succeeded+r.failed == 0 {
		close(r.hasResult)
	}
	if err != nil {
		r.failed, r.lastErr = r.failed+1, err
	} else {
		r.succeeded++
	}
}

// stop never fails, because an action leaves nothing to undo.
func (r *runs) stop(_ context.Context, w *history.FaultWindow) error {
	wait.Within(r.hasResult, resultTimeout)
	r.cancel()
	wait.Within(r.done, cancelTimeout)
	r.mu.Lock()
	defer r.mu.Unlock()
	w.Facts["succeeded"], w.Facts["failed"] = r.succeeded, r.failed
	w.Effective, w.Reason = r.succeeded > 0 || r.isInterrupted.Load(), r.lastErr.Error()
	return nil
}
