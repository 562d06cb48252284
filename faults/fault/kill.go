package fault

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// Kill kills nodes at the same time and returns the evidence once they have ended. It leaves out nodes that it could not
// kill, for example because they crashed on their own just before, unless it killed none.
func (t Target) Kill(ctx context.Context, nodes ...int) (history.FaultWindow, error) {
	return t.kill(ctx, nodes, func([]int) {})
}

// kill calls a function between the last signal and the ends of the nodes.
func (t Target) kill(ctx context.Context, nodes []int, signalled func(nodes []int)) (history.FaultWindow, error) {
	if len(nodes) == 0 {
		return history.FaultWindow{}, ErrNodeExited
	}
	windows, errs := make([]history.FaultWindow, len(nodes)), make([]error, len(nodes))
	var checks, ends sync.WaitGroup
	for i := 1; i < len(nodes); i++ {
		checks.Go(func() { errs[i] = t.Node(nodes[i]).CheckAlive() })
	}
	errs[0] = t.Node(nodes[0]).CheckAlive()
	checks.Wait()                                   // so that all nodes end at the same time
	first := max(0, slices.Index(nodes, t.Primary)) // before it can answer more requests
	var reached []int
	for k := range nodes {
		i := (first + k) % len(nodes)
		if errs[i] != nil {
			continue
		}
		n := t.Node(nodes[i])
		if windows[i], errs[i] = n.sendKill(ctx); errs[i] == nil {
			reached = append(reached, n.Number)
			ends.Go(func() { errs[i] = n.awaitExit(ctx) })
		}
	}
	signalled(reached)
	ends.Wait()
	err := errors.Join(errs...)
	killed := slices.Index(errs, nil)
	if _, unhealed := errors.AsType[*UnhealedError](err); killed < 0 || unhealed {
		return history.FaultWindow{}, err
	}
	w := windows[killed]
	w.Nodes = nil
	for i, one := range windows {
		if errs[i] == nil {
			w.Nodes = append(w.Nodes, one.Nodes...)
			w.InjectStarted = min(w.InjectStarted, one.InjectStarted)
		}
	}
	slices.Sort(w.Nodes)
	return w, nil
}

// Kill sends SIGKILL without delay, and returns the evidence once the node has ended. CheckAlive, called before, tells the kill
// from a crash. After the signal, the end of ctx no longer matters, because a kill cannot be undone.
func (n Node) Kill(ctx context.Context) (history.FaultWindow, error) {
	w, err := n.sendKill(ctx)
	if err != nil {
		return history.FaultWindow{}, err
	}
	return w, n.awaitExit(ctx)
}

func (n Node) sendKill(ctx context.Context) (history.FaultWindow, error) {
	w := history.FaultWindow{
		Effective: true, Nodes: []int{n.Number}, Killed: true,
		Facts: map[string]int64{"pid": int64(n.Process.PID()), "signal": int64(syscall.SIGKILL)},
	}
	w.InjectStarted = n.target.Elapsed()
	if n.target.Requests != nil {
		w.Facts["unanswered"] = int64(n.target.Requests.Unanswered())
	}
	err := context.Cause(ctx)
	if err == nil {
		err = signal(n.Process, syscall.SIGKILL)
	}
	if err != nil {
		return w, fmt.Errorf("kill %v: %w", n, err)
	}
	return w, nil
}

func (n Node) awaitExit(ctx context.Context) error {
	ctx, cancel := healContext(ctx)
	defer cancel()
	if !wait.For(ctx, n.Process.Exited()) {
		return &UnhealedError{
			Fault:  n.target.fault.kind(),
			Nodes:  []int{n.Number},
			Remedy: fmt.Sprintf("check process %d: it does not end after SIGKILL", n.Process.PID()),
			Err:    fmt.Errorf("end of pid %d after SIGKILL: %w", n.Process.PID(), context.Cause(ctx)),
		}
	}
	return nil
}
