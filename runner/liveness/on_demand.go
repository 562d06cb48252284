package liveness

import (
	"context"
	"sync"
	"time"

	"chaosctl/runner/load"
)

// demand asks Watch for a check that is not due.
type demand struct {
	nodes    []int
	isServed chan bool // has room for the result
}

// Check reports whether some nodes serve each operation. It is as thorough as Await, but takes a sample only after a failure. Call it
// during Watch. The check goes on if ctx ends, because two halves of a wait would prove no outage.
func (m *Monitor) Check(ctx context.Context, nodes []int) bool {
	if !m.config.IsJudged {
		return true
	}
	d := demand{nodes, make(chan bool, 1)}
	select {
	case m.demands <- d:
	case <-ctx.Done():
		return false
	}
	select {
	case isServed := <-d.isServed:
		return isServed
	case <-ctx.Done():
		return false
	}
}

// checkOnDemand needs the turn. The context of the cycle is for the requests that enter the history.
func (m *Monitor) checkOnDemand(ctx, cycle context.Context, nodes []int) bool {
	if m.config.IsSparse && m.period.hasFailed {
		return false
	}
	c := m.newCheck(cycle, load.AfterLoad, m.period)
	c.only = nodes
	return m.checkPeriod(ctx, c) && !m.period.hasFailed
}

// AwaitChange reports whether the service serves a change within some time. With isApplication, a refusal for a reason of its own counts.
// Do not call it during Watch.
func (m *Monitor) AwaitChange(ctx context.Context, patience time.Duration, isApplication bool) (isServed bool) {
	defer m.requests.Wait()
	c := m.newCheck(ctx, load.AfterLoad, m.newPeriod(m.config.Survivors()))
	c.patience = patience
	step := writeStep(c.view)
	if isApplication {
		step.Try = anyChange(c.checklist().Steps)
	}
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	m.run(limited, c, m.config.Survivors, func(ctx context.Context) { isServed = c.await(ctx, c.deal([]load.Step{step})) })
	return isServed
}

// Postpone keeps periodic checks from beginning until resume is called. Unlike Suspend, it holds no client back, and the monitor still
// notices which nodes owe service. It waits for a running check, but not beyond the end of ctx.
func (m *Monitor) Postpone(ctx context.Context) (resume func()) {
	m.postponements.Add(1)
	select {
	case m.turn <- struct{}{}:
		<-m.turn
	case <-ctx.Done():
	}
	return sync.OnceFunc(func() { m.postponements.Add(-1) })
}

// Suspend waits for the running check. It then keeps the clients and further checks from sending requests, until ctx ends. A further
// call with the returned context does nothing.
func (m *Monitor) Suspend(ctx context.Context) context.Context {
	if ctx.Value(suspendedKey{}) != nil {
		return ctx
	}
	select {
	case m.turn <- struct{}{}:
	case <-ctx.Done():
		return ctx
	}
	release := m.config.Clients.HoldAll()
	context.AfterFunc(ctx, func() {
		release()
		<-m.turn
	})
	return context.WithValue(ctx, suspendedKey{}, true)
}

type suspendedKey struct{}
