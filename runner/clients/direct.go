package clients

import (
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// Direct gives the liveness check its access to a load. Its requests go to one node, and never look for a leader.
type Direct struct{ Load *Load }

// Do implements load.Check.Do.
func (d Direct) Do(ctx context.Context, node int, next func(load.Call) (load.Request, bool)) load.Attempt {
	l := d.Load
	var r request
	var client int
	var isBegun bool
	d.Locked(func() {
		client = l.takeClient()
		var begun load.Request
		begun, isBegun = next(load.Call{Index: len(l.operations), Client: client})
		if isBegun {
			begun.Route = load.To(node)
			r = l.tracked(l.begin(l.addCall(client), begun))
		}
	})
	defer l.releaseClient(client)
	if !isBegun {
		return load.Attempt{IsSkipped: true}
	}
	result := r.Send(load.WithClient(ctx, client), l.config.Nodes[r.node], func() {
		if r.Kind != history.Read {
			l.recordSent(r.index)
		}
	})
	l.recordResult(r, result)
	return load.Attempt{WriteResult: result.WriteResult, IsListed: result.IsListed}
}

// Locked runs a function while no call of the workload's Begin or Done runs.
func (d Direct) Locked(do func()) { d.Load.locked(do) }

// Ended returns the operations that have ended since a time, in the order of their ends.
func (d Direct) Ended(since time.Duration) []history.Operation {
	l := d.Load
	l.mu.Lock()
	defer l.mu.Unlock()
	var ended []history.Operation
	for _, index := range slices.Backward(l.ended) {
		if l.operations[index].Returned < since {
			break
		}
		ended = append(ended, l.operations[index])
	}
	slices.Reverse(ended)
	return ended
}

// IsRouted reports whether a driver chooses the nodes.
func (d Direct) IsRouted() bool { return d.Load.isRouted() }

// HoldProbes suspends the probes until release is called.
func (d Direct) HoldProbes() (release func()) { return d.Load.probeGate.close() }

// HoldAll also keeps the planned operations waiting.
func (d Direct) HoldAll() (release func()) { return d.Load.gate.close() }

// IsIdle reports whether no change is in flight.
func (d Direct) IsIdle() (isIdle bool) {
	d.Locked(func() {
		isIdle = !slices.ContainsFunc(d.Load.operations, func(op history.Operation) bool {
			return op.Kind != history.Read && op.Invoked != history.Never && op.Returned == history.Never
		})
	})
	return isIdle
}

// SendRetries calls Workload.Finish before the end of the load. It is only for applications, whose last operations are their retries.
func (d Direct) SendRetries(ctx context.Context) {
	l := d.Load
	if l.config.Workload.Finish == nil {
		return
	}
	d.Locked(func() { // the clients may resume at any time
		_ = l.config.Workload.Finish(ctx, func(r load.Request) history.Operation { // the end of the cycle calls it again
			l.mu.Unlock()
			defer l.mu.Lock()
			return l.Do(ctx, r)
		})
	})
}

// gate is closed while anybody holds it. Its zero value is open.
type gate struct {
	mu      sync.Mutex
	holders int
	opened  chan struct{} // nil while it is open
}

func (g *gate) close() (open func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.holders == 0 {
		g.opened = make(chan struct{})
	}
	g.holders++
	return sync.OnceFunc(func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.holders--
		if g.holders == 0 {
			close(g.opened)
			g.opened = nil
		}
	})
}

func (g *gate) isClosed() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.holders > 0
}

func (g *gate) await(ctx context.Context) {
	g.mu.Lock()
	opened := g.opened
	g.mu.Unlock()
	if opened != nil {
		wait.For(ctx, opened)
	}
}
