package clients

import (
	"context"

	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// Pair has the two clients of a race. The first is the one that runs operations alone.
type Pair struct {
	bursts *Bursts
	second int
}

// NewPair takes a further client. Call it after Rest, and call Close at the end.
func (b *Bursts) NewPair() *Pair {
	p := &Pair{bursts: b}
	p.Replace(true)
	return p
}

// Close releases the second client.
func (p *Pair) Close() { p.bursts.releaseClient(p.second) }

// Replace lets another user take the place of one of the clients.
func (p *Pair) Replace(isSecond bool) {
	if !isSecond {
		p.bursts.ReplaceSoloClient()
		return
	}
	p.bursts.mu.Lock()
	defer p.bursts.mu.Unlock()
	p.second = p.bursts.takeClient()
}

// Send runs an operation beyond the planned ones. The cue may be nil. The two clients use different nodes if there are several, because a
// lock within one process would hide a race.
func (p *Pair) Send(ctx context.Context, name string, cue *load.Cue, isSecond bool) history.Operation {
	b := p.bursts
	var client int
	var r request
	b.locked(func() {
		client = b.soloClient
		node := b.route(load.Request{}, client)
		if isSecond {
			client = p.second
			node = nextNode(b.writers(), node)
		}
		call := b.addCall(client)
		begun := b.config.Workload.BeginCued(name, call, cue)
		begun.Route = load.To(node)
		r = b.begin(call, begun)
	})
	return b.send(load.WithClient(ctx, client), r)
}
