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

// anyOperation is the name of no operation, which leaves the choice to the workload.
const anyOperation = ""

// Probes keep clients active beyond the planned operations: one client for each node writes at a low rate.
type Probes struct {
	load      *Load
	isRunning func(node int) bool
	interval  time.Duration
	wake      []chan struct{} // one for each client
	stop      chan struct{}
	clients   sync.WaitGroup
}

// StartProbes starts the clients. Each sends its first probe after one interval, or at Wake. Without a rate, there are none.
func (l *Load) StartProbes(ctx context.Context, isRunning func(node int) bool) *Probes {
	p := &Probes{load: l, isRunning: isRunning, stop: make(chan struct{})}
	if l.config.ProbeRate == 0 {
		return p
	}
	p.interval = time.Duration(float64(time.Second) / l.config.ProbeRate)
	for _, node := range l.serving() {
		wake := make(chan struct{}, 1)
		p.wake = append(p.wake, wake)
		p.clients.Go(func() { p.run(ctx, node, wake) })
	}
	return p
}

// Wake lets each client send a probe now, if its rate allows that.
func (p *Probes) Wake() {
	for _, wake := range p.wake {
		wait.Notify(wake)
	}
}

// Stop returns once the probes in flight have ended.
func (p *Probes) Stop() {
	close(p.stop)
	p.clients.Wait()
}

func (p *Probes) run(ctx context.Context, home int, wake <-chan struct{}) {
	l, node := p.load, home
	last := &l.lastProbe[home] // only this goroutine uses it
	timer := time.NewTimer(p.interval)
	defer timer.Stop()
	for {
		select {
		case <-wake:
		case <-timer.C:
		case <-p.stop:
			return
		case <-ctx.Done():
			return
		}
		select {
		case <-p.stop: // the select above chooses at random
			return
		default:
		}
		if wait := p.interval - time.Since(*last); wait > 0 {
			timer.Reset(wait)
			continue
		}
		timer.Reset(p.interval)
		l.mu.Lock()
		isProbed := p.isProbed(node)
		l.mu.Unlock()
		if !isProbed || l.gate.isClosed() || l.probeGate.isClosed() {
			node = home
			continue
		}
		*last = time.Now()
		op := l.probe(ctx, l.probeClient()+home, node, p.stop)
		if node = home; op.Outcome == history.OK { // it may have found the leader
			node = op.Node
		}
	}
}

// isProbed reports whether a node gets probes now. One that refused the warm-up may only have been slow, or may take over. So it gets
// them while it acknowledges them, or no writer runs. The caller holds load.mu.
func (p *Probes) isProbed(node int) bool {
	l := p.load
	return p.isRunning(node) && (slices.Contains(l.writers(), node) || !slices.ContainsFunc(l.writers(), p.isRunning) ||
		l.servedFrom[node] != history.Never)
}

// probeClient returns the first number that no client of planned operations has.
func (l *Load) probeClient() int {
	if l.config.Rate > 0 {
		return l.config.Operations
	}
	return l.config.Clients
}

func (l *Load) probe(ctx context.Context, client, node int, giveUp <-chan struct{}) history.Operation {
	var r request
	l.locked(func() {
		call := l.addCall(client)
		begun := l.beginner(anyOperation)(call)
		begun.Route = load.To(node)
		r = l.begin(call, begun)
	})
	r.giveUp = giveUp
	return l.exchange(load.WithClient(ctx, client), r)
}

// addCall makes room for an operation beyond the planned ones. The caller holds mu.
func (l *Load) addCall(client int) load.Call {
	l.operations = append(l.operations, notBegun(len(l.operations)))
	return load.Call{Index: len(l.operations) - 1, Client: client}
}

// Do runs an operation beyond the planned ones, and returns it. Calls that overlap get different clients.
func (l *Load) Do(ctx context.Context, begun load.Request) history.Operation {
	defer l.config.Progressed()
	return l.DoInBackground(ctx, begun)
}

// DoInBackground is Do for a client that goes on until it is stopped. Its operations do not count as progress.
func (l *Load) DoInBackground(ctx context.Context, begun load.Request) history.Operation {
	client, r := l.beginExtra(func(load.Call) load.Request { return begun })
	defer l.releaseClient(client)
	return l.exchange(load.WithClient(ctx, client), r)
}

// takeClient returns a client without an operation in progress. The caller holds mu.
func (l *Load) takeClient() int {
	client := l.probeClient() + len(l.config.Nodes)
	for l.isBusy[client] {
		client++
	}
	l.isBusy[client] = true
	return client
}

func (l *Load) releaseClient(client int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.isBusy, client)
}
