package clients

import (
	"slices"

	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// writers returns the nodes that may get changes.
func (l *Load) writers() []int {
	if len(l.config.Writers) > 0 {
		return l.config.Writers
	}
	return l.serving()
}

func (l *Load) serving() []int {
	if len(l.config.Serving) > 0 {
		return l.config.Serving
	}
	all := make([]int, len(l.config.Nodes))
	for i := range all {
		all[i] = i
	}
	return all
}

// shareClients deals the clients to the nodes.
func (l *Load) shareClients() {
	nodes := l.serving()
	for client := range l.nodeOf {
		l.nodeOf[client] = nodes[client%len(nodes)]
	}
}

// Rebalance brings clients back to the nodes that they have left.
func (l *Load) Rebalance() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.shareClients()
}

// nextNode returns the node to which clients move from another one.
func nextNode(nodes []int, node int) int {
	return nodes[(slices.Index(nodes, node)+1)%len(nodes)]
}

// Reset starts a round of a system without a leader on all nodes again, or only on the primary.
func (l *Load) Reset(primary int, isPinned bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.primary, l.isPinned = primary, isPinned
	l.shareClients()
}

// route returns the node of a client's request. The caller holds mu.
func (l *Load) route(r load.Request, client int) int {
	if node, ok := r.Route.Node(); ok {
		serving := l.serving()
		if slices.Contains(serving, node) {
			return node
		}
		return serving[node%len(serving)]
	}
	own := &l.nodeOf[client%len(l.nodeOf)]
	if r.Route == load.NextNode {
		*own = nextNode(l.serving(), *own)
	}
	usesAnyNode := r.Route == load.NextNode || r.Route == load.OwnNode
	isSpread := usesAnyNode || len(l.config.Writers) > 0 && !l.isPinned
	if usesAnyNode && r.Kind == history.Read || isSpread && slices.Contains(l.writers(), *own) { // replicas serve reads
		return *own
	}
	return l.primary
}

// leaveNode makes clients continue at the next node after one gave no answer. The caller holds mu.
func (l *Load) leaveNode(op *history.Operation) {
	if own := &l.nodeOf[op.Process%len(l.nodeOf)]; *own == op.Node {
		*own = nextNode(l.serving(), op.Node)
	}
	if op.Node == l.primary {
		l.primary = nextNode(l.writers(), op.Node)
	}
}
