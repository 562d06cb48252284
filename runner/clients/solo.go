package clients

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// Rest lets no further operation begin until the next burst, and reports whether those in flight have ended before ctx.
func (b *Bursts) Rest(ctx context.Context) bool {
	b.update(func() {
		b.isResting = true
		b.pending = 0
	})
	return b.await(ctx, func() bool { return b.inFlight == 0 })
}

// SendAlone lets one client run one of Workload.Operations. For any other name, the workload chooses. Call it after Rest.
// It returns false if the part has no operation left. Closing giveUp ends the search for a leader.
//
// A service may lock a user out for a while after a failed request. So if it refuses the workload's choice in an expected way, another
// client takes over. After any other failure the client stays, because it may be broken for good.
func (b *Bursts) SendAlone(ctx context.Context, name string, giveUp <-chan struct{}) (op history.Operation, isSent bool) {
	var index int
	b.update(func() { index, isSent = b.take() })
	if !isSent {
		return op, false
	}
	var isExpectedRefusal bool
	op = b.performWith(ctx, load.Call{Index: index, Client: b.soloClient}, giveUp, func(c load.Call) load.Request {
		r := b.beginner(name)(c)
		send := r.Send
		r.Send = func(ctx context.Context, n cluster.NodeConfig, sent func()) load.Result {
			result := send(ctx, n, sent)
			isExpectedRefusal = result.Outcome == cluster.Refused && (result.IsListed || result.Code == http.StatusTooManyRequests)
			return result
		}
		return r
	})
	b.addResult(op)
	if isExpectedRefusal && !slices.Contains(b.config.Workload.Operations, name) {
		b.soloClient = b.NewUser()
	}
	return op, true
}

// beginner returns the function that begins an operation with a name. If Workload.Operations lacks the name, the workload chooses.
//
// The call decides between Begin and Probe, so that no caller can ask Begin for an operation that the workload has not planned. A workload
// with operations always uses Probe, because that draws only changes.
func (l *Load) beginner(name string) func(load.Call) load.Request {
	w := &l.config.Workload
	return func(c load.Call) load.Request {
		isPlanned := c.Index < l.config.Operations
		switch {
		case slices.Contains(w.Operations, name):
			return w.BeginOperation(name, c)
		case w.Probe == nil, isPlanned && len(w.Operations) == 0:
			return w.Begin(c)
		}
		return w.Probe(c)
	}
}

// beginExtra gives a further client one operation beyond the planned ones. The caller must release the client.
func (l *Load) beginExtra(begin func(load.Call) load.Request) (client int, r request) {
	l.mu.Lock()
	defer l.mu.Unlock()
	call := l.addCall(l.takeClient())
	return call.Client, l.begin(call, begin(call))
}

// SendOne lets a further client run one operation beyond the planned ones.
func (l *Load) SendOne(ctx context.Context, name string) history.Operation {
	client, r := l.beginExtra(l.beginner(name))
	defer l.releaseClient(client)
	return l.send(load.WithClient(ctx, client), r)
}

// SendTogether lets some further clients send one change each at the same time, beyond the planned operations. That is the operation with
// a name, if Workload.Operations has it. It returns the longest latency, and the changes that got no decision of the service.
func (l *Load) SendTogether(ctx context.Context, clients int, name string) (longest time.Duration, unserved []history.Operation) {
	results := make([]history.Operation, clients)
	var running sync.WaitGroup
	for i := range results {
		client, r := l.beginExtra(l.beginner(name))
		running.Go(func() { results[i] = l.send(load.WithClient(ctx, client), r) })
	}
	running.Wait()
	for _, op := range results {
		l.releaseClient(op.Process)
		longest = max(longest, op.Returned-op.Invoked)
	}
	return longest, each.Filter(results, isUnserved)
}

// isUnserved reports whether an operation has ended without a decision of the service.
func isUnserved(op history.Operation) bool {
	isUnreachable := op.Outcome == history.Refused && op.Code == 0 && !op.NotFound && !op.Mismatch
	return op.IsServerError() || isUnreachable
}
