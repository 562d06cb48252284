package clients

import (
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// Probes keep clients active beyond the planned operations: one client for each node writes at a low rate.
type Probes struct {
	load      *Load
	isRunning func(node int) bool
	interval  time.Duration
	wake      []chan struct{} // one for each client
	stop      chan struct{}
	clients   sync.WaitGroup
	triedFrom map[int]time.Duration // by client's node: when its last finished probe began; guarded by load.mu
	isAwaited bool                  // AwaitService was called; guarded by load.mu
}

// StartProbes starts the clients. Each sends its first probe after one interval, or at Wake. Without a rate, there are none.
func (l *Load) StartProbes(ctx context.Context, isRunning func(node int) bool) *Probes {
	p := &Probes{load: l, isRunning: isRunning, stop: make(chan struct{}), triedFrom: map[int]time.Duration{}}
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
		select {
		case wake <- struct{}{}:
		default:
		}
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
		if !isProbed {
			node = home
			continue
		}
		*last = time.Now()
		op := l.probe(ctx, l.probeClient()+home, node, p.stop)
		if node = home; op.Outcome == history.OK { // it may have found the leader
			node = op.Node
		}
		l.mu.Lock()
		p.triedFrom[home] = op.Invoked
		l.mu.Unlock()
	}
}

// isProbed reports whether a node gets probes now. One that refused the warm-up may only have been slow, or may take over. So it gets
// them while it acknowledges them, or no writer does. The caller holds load.mu.
func (p *Probes) isProbed(node int) bool {
	l := p.load
	serves := func(node int) bool {
		return p.isRunning(node) && (!p.isAwaited || l.servedFrom[node] != history.Never)
	}
	return p.isRunning(node) && (slices.Contains(l.writers(), node) || !slices.ContainsFunc(l.writers(), serves) ||
		l.servedFrom[node] != history.Never)
}

// hasNewWriter reports whether a node that refused the warm-up accepts changes now. The caller holds mu.
func (l *Load) hasNewWriter() bool {
	return slices.ContainsFunc(l.serving(), func(node int) bool { return l.servedFrom[node] != history.Never && !slices.Contains(l.writers(), node) })
}

// probeClient returns the first number that no client of planned operations has.
func (l *Load) probeClient() int {
	if l.config.Rate > 0 {
		return l.config.Operations
	}
	return l.config.Clients
}

func (l *Load) probe(ctx context.Context, client, node int, giveUp <-chan struct{}) history.Operation {
	next := l.config.Workload.Probe
	if next == nil {
		next = l.config.Workload.Begin
	}
	l.mu.Lock()
	call := l.addCall(client)
	begun := next(call)
	begun.Route = load.To(node)
	r := l.begin(call, begun)
	l.mu.Unlock()
	r.giveUp = giveUp
	return l.send(load.WithClient(ctx, client), r)
}

// addCall makes room for an operation beyond the planned ones. The caller holds mu.
func (l *Load) addCall(client int) load.Call {
	l.operations = append(l.operations, notBegun(len(l.operations)))
	return load.Call{Index: len(l.operations) - 1, Client: client}
}

// Do runs an operation beyond the planned ones, and returns it. Calls that overlap get different clients.
func (l *Load) Do(ctx context.Context, begun load.Request) history.Operation {
	l.mu.Lock()
	client := l.probeClient() + len(l.config.Nodes)
	for l.isBusy[client] {
		client++
	}
	l.isBusy[client] = true
	r := l.begin(l.addCall(client), begun)
	l.mu.Unlock()
	op := l.send(load.WithClient(ctx, client), r)
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.isBusy, client)
	return op
}

// AwaitService waits until the service has acknowledged a change that began at since or later. Without a leader, each running
// writer must also have acknowledged its last change, and that must have begun after the faults were healed. It gives up once
// probes have failed for longer than the limit, but not before each node has had one that began at since or later.
func (p *Probes) AwaitService(ctx context.Context, healed, since, limit time.Duration) {
	if p.interval == 0 {
		return
	}
	l := p.load
	l.mu.Lock()
	p.isAwaited = true
	l.mu.Unlock()
	late, isLate := time.After(limit+2*p.interval), false
	tick := time.NewTicker(p.interval) // a node may end meanwhile
	defer tick.Stop()
	for {
		l.mu.Lock()
		isServing, changed := slices.Max(l.servedFrom) >= since, l.changed
		for _, node := range l.config.Writers {
			isServing = isServing && (l.servedFrom[node] >= healed || !p.isRunning(node) || l.isRouted() || l.hasNewWriter())
		}
		givesUp := isLate && !slices.ContainsFunc(l.serving(), func(node int) bool { return p.triedFrom[node] < since && p.isProbed(node) })
		l.mu.Unlock()
		if isServing || givesUp {
			return
		}
		p.Wake()
		select {
		case <-changed:
		case <-tick.C:
		case <-late:
			isLate = true
		case <-ctx.Done():
			return
		}
	}
}
