package process

import (
	"context"
	"errors"
	"fmt"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

// drainTimeout bounds the time for reading answers that have already arrived.
const drainTimeout = 2 * time.Second

// KillPrimary ends the primary with SIGKILL while writes are in flight.
func KillPrimary() fault.Kind {
	return fault.Kind{
		Spec: fault.Spec{
			Name:    "kill_primary_mid_write",
			Summary: "kill the primary (SIGKILL) while writes are in flight",
			Params: []fault.Param{{
				Name: "exact", Default: "false", Range: "true or false",
				Help: "stop the primary first, read the responses it has already sent, and kill it only if at least one request is still unanswered",
			}},
			ConflictKey: "process",
			Coverage:    fault.Coverage{MidWrite: true},
			Needs:       fault.Needs{Lab: []lab.Capability{lab.Signals}},
		},
		New: func(p *fault.Params) fault.Injector { return killPrimary{p.Bool("exact")} },
	}
}

type killPrimary struct{ exact bool }

// Inject kills the primary and returns once it has ended. With exact=true it returns a *NoTargetError
// and leaves the primary running if no request is unanswered.
func (k killPrimary) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	if t.Requests == nil {
		return nil, errors.New("the target has no requests")
	}
	method := killMidWrite
	if k.exact {
		method = killStopped
	}
	w, err := method(ctx, t, t.Node(t.Primary))
	if err != nil {
		return nil, err
	}
	return t.Active(w, nil), nil
}

// killMidWrite kills the node soon after a request. Otherwise, all answers are sometimes on their way.
func killMidWrite(ctx context.Context, t fault.Target, n fault.Node) (history.FaultWindow, error) {
	if err := n.CheckAlive(); err != nil {
		return history.FaultWindow{}, err
	}
	if err := t.Requests.AwaitRecentRequest(ctx); err != nil {
		return history.FaultWindow{}, fmt.Errorf("wait for a request: %w", err)
	}
	return n.Kill(ctx)
}

// killStopped stops the node, counts the unanswered requests, and kills the node if there is one.
// SIGKILL ends a stopped process without letting it run, so these requests stay unanswered.
func killStopped(ctx context.Context, t fault.Target, n fault.Node) (w history.FaultWindow, err error) {
	started := t.Elapsed()
	threads, err := n.Stop(ctx)
	if err != nil {
		return w, err
	}
	unanswered, err := drain(ctx, t.Requests)
	if err == nil {
		w, err = n.Kill(ctx)
	}
	if err != nil {
		if w.Killed { // the signal was sent
			return w, err
		}
		return w, t.Abort(ctx, []int{n.Number}, err, n.Resume)
	}
	w.InjectStarted, w.Facts["threads_stopped"], w.Facts["unanswered"] = started, int64(threads), int64(unanswered)
	return w, nil
}

// drain returns a *NoTargetError if no request stays unanswered.
func drain(ctx context.Context, requests fault.Requests) (unanswered int, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, drainTimeout, fmt.Errorf("not drained within %v", drainTimeout))
	defer cancel()
	if unanswered, err = requests.Drain(ctx); err != nil {
		return 0, fmt.Errorf("read the responses that have arrived: %w", err)
	}
	if unanswered == 0 {
		return 0, &fault.NoTargetError{Reason: "every request was answered when the primary stopped; use more concurrent requests"}
	}
	return unanswered, nil
}
