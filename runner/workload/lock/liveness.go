package lock

import (
	"context"
	"errors"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// maxReleaseDelay is how long one attempt waits until a released lock is free.
const maxReleaseDelay = time.Second

// checklist demands each kind of request, on a lock of its own.
func (w *workload) checklist(c load.Check) load.Checklist {
	p := prober{w.requests, c}
	steps := []load.Step{{Operation: string(history.Acquire), Try: c.Probe, IsProven: true, IsSampled: true}}
	if w.CanRenew {
		steps = append(steps, load.Step{Operation: string(history.Renew), Try: p.renew, IsRequired: true, IsOwedByWriters: true})
	}
	if w.CanRelease {
		steps = append(steps, load.Step{Operation: string(history.Release), Try: p.release, IsRequired: true, IsOwedByWriters: true})
	}
	return load.Checklist{Steps: steps}
}

// prober sends the requests of one liveness check.
type prober struct {
	*requests
	check load.Check
}

func (p prober) send(ctx context.Context, node int, t history.LockEventType, l *lease) load.Attempt {
	r := p.request(t, l)
	if p.check.Occasion == load.BeforeLoad {
		return load.Attempt{WriteResult: r.Send(ctx, p.Nodes[node], func() {}).WriteResult}
	}
	return p.check.Do(ctx, node, func(load.Call) (load.Request, bool) { return r, true })
}

func (p prober) afterAcquire(ctx context.Context, node int, t history.LockEventType) (*lease, load.Attempt) {
	l := p.uncontested(p.check.Namespace, 0)
	if acquired := p.send(ctx, node, history.Acquire, l); acquired.Outcome != cluster.Acknowledged {
		return l, acquired
	}
	return l, p.send(ctx, node, t, l)
}

func (p prober) renew(ctx context.Context, node int) load.Attempt {
	_, renewed := p.afterAcquire(ctx, node, history.Renew)
	return renewed
}

// release counts only if another owner gets the lock well before its TTL has passed.
func (p prober) release(ctx context.Context, node int) load.Attempt {
	l, released := p.afterAcquire(ctx, node, history.Release)
	if released.Outcome != cluster.Acknowledged {
		return released
	}
	waiting, cancel := context.WithTimeout(ctx, min(p.TTL/4, maxReleaseDelay))
	defer cancel()
	for {
		if next := p.send(ctx, node, history.Acquire, p.newLease(l.Namespace, l.Lock, l.client)); !next.Mismatch {
			return next
		}
		if !wait.Sleep(waiting, p.retryInterval()) {
			return load.Attempt{WriteResult: cluster.WriteResult{Err: errors.New("the lock is still taken after its release")}}
		}
	}
}
