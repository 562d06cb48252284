package clients

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// Routing collects the evidence that a driver chooses the nodes. It is safe for concurrent use.
type Routing struct {
	Nodes    int  // size of the cluster
	IsStated bool // by the system

	mu     sync.Mutex // guards the fields below
	isSeen bool
	err    error
}

// Track runs a request for a node, and returns the nodes that answered it according to the adapter.
func (r *Routing) Track(ctx context.Context, asked int, send func(context.Context)) []int {
	ctx, responders := load.WithResponders(ctx)
	send(ctx)
	nodes := responders()
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, node := range nodes {
		if node < 0 || node >= r.Nodes {
			r.err = fmt.Errorf("the adapter reported a response from node %d, but the nodes are 0 to %d", node, r.Nodes-1)
			return nil
		}
		r.isSeen = r.isSeen || node != asked
	}
	return nodes
}

// IsRouted reports whether that was stated or seen. It returns an error if the adapter reported an unknown node.
func (r *Routing) IsRouted() (bool, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.IsStated || r.isSeen, r.err
}

// tracked returns a request that records which node answered its last attempt.
func (l *Load) tracked(r request) request {
	send, index := r.Send, r.index
	r.Send = func(ctx context.Context, n cluster.NodeConfig, sent func()) (result load.Result) {
		nodes := l.config.Routing.Track(ctx, n.Index, func(ctx context.Context) { result = send(ctx, n, sent) })
		l.mu.Lock()
		defer l.mu.Unlock()
		if delete(l.responders, index); len(nodes) == 1 {
			l.responders[index] = nodes[0]
		}
		return result
	}
	return r
}

// responder returns the node that answered an operation, or else the one that was asked. The caller holds mu.
func (l *Load) responder(op *history.Operation) (node int, isReported bool) {
	if node, ok := l.responders[op.Index]; ok {
		return node, true
	}
	return op.Node, false
}

// attributed returns a copy of the operations with the nodes that answered. The originals keep the nodes of the clients' sessions.
// The caller holds mu.
func (l *Load) attributed() []history.Operation {
	isRouted := l.isRouted()
	all := slices.Clone(l.operations)
	for i := range all {
		node, isReported := l.responder(&all[i])
		all[i].Node, all[i].Routed = node, isRouted && !isReported
	}
	return all
}

func (l *Load) isRouted() bool {
	isRouted, _ := l.config.Routing.IsRouted() // the cycle reports the error
	return isRouted
}
