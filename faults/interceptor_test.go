package faults_test

import (
	"context"
	"errors"
	"sync"
	"syscall"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

var errIntercepted = errors.New("failed on purpose")

// interceptor counts the calls of a fault to its target and runs a function before one of them. If
// the function returns an error, the call fails with it.
type interceptor struct {
	mu          sync.Mutex // guards the fields below
	at          int        // number of the call to intercept, from 1; 0 for none
	do          func() error
	calls       int
	intercepted string // the call; empty if there were fewer
}

func (i *interceptor) call(name string) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.calls++
	if i.calls != i.at {
		return nil
	}
	i.intercepted = name
	return i.do()
}

func (i *interceptor) interceptedCall() string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.intercepted
}

// set intercepts the n-th call from now on.
func (i *interceptor) set(n int, do func() error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.at, i.do, i.calls, i.intercepted = n, do, 0, ""
}

// wrap returns a target whose calls pass through the interceptor.
func (i *interceptor) wrap(t fault.Target) fault.Target {
	wrapped := t
	wrapped.Nodes = nil
	for _, p := range t.Nodes {
		wrapped.Nodes = append(wrapped.Nodes, interceptedProcess{p, i})
	}
	wrapped.Requests = interceptedRequests{t.Requests, i}
	if t.Network != nil {
		wrapped.Network = interceptedNetwork{t.Network, i}
	}
	return wrapped
}

type interceptedProcess struct {
	lab.Process
	calls *interceptor
}

func (p interceptedProcess) Signal(sig syscall.Signal) error {
	if err := p.calls.call("send " + sig.String()); err != nil {
		return err
	}
	return p.Process.Signal(sig)
}

func (p interceptedProcess) PIDs() ([]int, error) {
	if err := p.calls.call("list processes"); err != nil {
		return nil, err
	}
	return p.Process.PIDs()
}

func (p interceptedProcess) ThreadStates() ([]byte, error) {
	if err := p.calls.call("read thread states"); err != nil {
		return nil, err
	}
	return p.Process.ThreadStates()
}

type interceptedNetwork struct {
	network lab.Network
	calls   *interceptor
}

func (n interceptedNetwork) Cut(ctx context.Context, links []lab.Link) (lab.Impairment, error) {
	return n.impair(func() (lab.Impairment, error) { return n.network.Cut(ctx, links) })
}

func (n interceptedNetwork) Lose(ctx context.Context, links []lab.Link, probability float64) (lab.Impairment, error) {
	return n.impair(func() (lab.Impairment, error) { return n.network.Lose(ctx, links, probability) })
}

func (n interceptedNetwork) Delay(ctx context.Context, links []lab.Link, delay, jitter time.Duration) (lab.Impairment, error) {
	return n.impair(func() (lab.Impairment, error) { return n.network.Delay(ctx, links, delay, jitter) })
}

func (n interceptedNetwork) impair(start func() (lab.Impairment, error)) (lab.Impairment, error) {
	if err := n.calls.call("change links"); err != nil {
		return nil, err
	}
	impairment, err := start()
	if err != nil {
		return nil, err
	}
	return interceptedImpairment{impairment, n.calls}, nil
}

func (n interceptedNetwork) Intercept(ctx context.Context, node int, handle interceptFunc) (func(context.Context) error, error) {
	if err := n.calls.call("intercept connections"); err != nil {
		return nil, err
	}
	return n.network.Intercept(ctx, node, handle)
}

type interceptedImpairment struct {
	impairment lab.Impairment
	calls      *interceptor
}

func (c interceptedImpairment) Packets(ctx context.Context) (uint64, error) {
	if err := c.calls.call("count packets"); err != nil {
		return 0, err
	}
	return c.impairment.Packets(ctx)
}

func (c interceptedImpairment) Heal(ctx context.Context) error {
	if err := c.calls.call("heal links"); err != nil {
		return err
	}
	return c.impairment.Heal(ctx)
}

type interceptedRequests struct {
	requests fault.Requests
	calls    *interceptor
}

// Unanswered cannot fail, but the interceptor can cancel the context.
func (r interceptedRequests) Unanswered() int {
	_ = r.calls.call("count unanswered requests")
	return r.requests.Unanswered()
}

func (r interceptedRequests) Drain(ctx context.Context) (int, error) {
	if err := r.calls.call("drain requests"); err != nil {
		return 0, err
	}
	return r.requests.Drain(ctx)
}

func (r interceptedRequests) AwaitRecentRequest(ctx context.Context) error {
	if err := r.calls.call("await a request"); err != nil {
		return err
	}
	return r.requests.AwaitRecentRequest(ctx)
}

func (r interceptedRequests) AwaitAcked(ctx context.Context, n int) (node int, err error) {
	if err := r.calls.call("await acknowledgements"); err != nil {
		return 0, err
	}
	return r.requests.AwaitAcked(ctx, n)
}
