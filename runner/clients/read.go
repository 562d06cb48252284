package clients

import (
	"context"
	"slices"

	"chaosctl/runner/load"
)

// read sends a read. If its node leaves reads to the leader, it tries each other node once, first the one that takes the changes. A read
// for one particular node stays there.
func read(ctx context.Context, l *Load, r request) load.Result {
	result := r.Send(ctx, l.config.Nodes[r.node], func() {})
	if _, isForOneNode := r.Route.Node(); isForOneNode || !result.NotLeader {
		return result
	}
	nodes := l.serving()
	l.mu.Lock()
	first := max(0, slices.Index(nodes, l.primary))
	l.mu.Unlock()
	for _, node := range slices.Concat(nodes[first:], nodes[:first]) {
		if node == r.node || !result.NotLeader {
			continue
		}
		l.mu.Lock()
		l.operations[r.index].Node = node
		l.mu.Unlock()
		result = r.Send(ctx, l.config.Nodes[node], func() {})
	}
	return result
}
