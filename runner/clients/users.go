package clients

import (
	"context"
	"slices"

	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// NewUser returns a client that no other part of the cycle uses.
func (l *Load) NewUser() (client int) {
	l.locked(func() { client = l.takeClient() })
	return client
}

// SendAs lets a client run one operation. Call it after Rest. It takes a planned operation while one is left.
//
// The second operation of a race uses another node if there are several, because a lock within one process would hide the race.
func (b *Bursts) SendAs(ctx context.Context, client int, name string, cue *load.Cue) history.Operation {
	w := &b.config.Workload
	next := b.beginner(name)
	if w.BeginCued != nil && slices.Contains(w.Operations, name) {
		next = func(c load.Call) load.Request {
			r := w.BeginCued(name, c, cue)
			if cue.First != nil {
				r.Route = load.To(nextNode(b.writers(), b.route(load.Request{}, client)))
			}
			return r
		}
	}
	var index int
	var isPlanned bool
	b.update(func() { index, isPlanned = b.take() })
	if !isPlanned {
		return b.sendExtra(ctx, client, next)
	}
	op := b.performWith(ctx, load.Call{Index: index, Client: client}, nil, next)
	b.addResult(op)
	return op
}

// Retry lets the client of a failed operation continue it.
func (l *Load) Retry(ctx context.Context, failed history.Operation) history.Operation {
	return l.sendExtra(ctx, failed.Process, func(load.Call) load.Request { return l.config.Workload.BeginRetry(failed) })
}

func (l *Load) sendExtra(ctx context.Context, client int, next func(load.Call) load.Request) history.Operation {
	var r request
	l.locked(func() {
		call := l.addCall(client)
		r = l.begin(call, next(call))
	})
	return l.send(load.WithClient(ctx, client), r)
}
