package workload

import (
	"context"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/runner/clients"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// ErrFinished reports that the load ended before the awaited moment.
var ErrFinished = clients.ErrFinished

// Cluster gives the clients access to the cluster under test.
type Cluster struct {
	System  cluster.System
	Nodes   []cluster.NodeConfig
	Elapsed func() time.Duration // time since the start of the cycle
	// Leader returns the node that accepts changes, or cluster.AnyNode if none is known. It is nil if every node accepts them.
	Leader func(ctx context.Context) int
	// ManualFailover is set if no other node replaces a killed leader. After one search in vain, clients then stop searching.
	ManualFailover bool
	// Read reads a namespace of a node in full.
	Read func(ctx context.Context, node int, namespace string) history.Observation
}

// Load runs a plan.
//
// Deprecated: Add a load.Kind to a chaos.Registry, and use chaos.Run.
type Load struct {
	*clientLoad

	mu           sync.Mutex // guards observations
	observations []history.Observation
}

// Part is a part of a load. Parts run one after the other. It implements faults.Requests.
type Part struct {
	*Load
	*clientPart
}

// The aliases keep the embedded fields unexported.
type (
	clientLoad = clients.Load
	clientPart = clients.Part
)

// NewLoad prepares a load. With a rate above 0 it starts that many operations per second,
// whatever the earlier ones do; otherwise each client waits for its answer.
//
// Deprecated: Add a load.Kind to a chaos.Registry, and use chaos.Run.
func NewLoad(plan Plan, c Cluster, clientCount int, rate float64, primary int) *Load {
	l := &Load{}
	observe := func(ctx context.Context, node int, namespace string) history.Observation {
		o := c.Read(ctx, node, namespace)
		l.mu.Lock()
		defer l.mu.Unlock()
		l.observations = append(l.observations, o)
		return o
	}
	l.clientLoad = clients.New(clients.Config{
		Workload: newRows(plan, c.System, load.Env{Nodes: c.Nodes, Observe: observe}).workload(),
		Spread:   plan.isSpread, Operations: len(plan.steps), Clients: clientCount, Rate: rate,
		Nodes: c.Nodes, Primary: primary, Elapsed: c.Elapsed, Leader: c.Leader, ManualFailover: c.ManualFailover,
	})
	return l
}

// Next returns the next part of several equal ones.
func (l *Load) Next(parts int) *Part { return &Part{l, l.clientLoad.Next(parts)} }

// Drain implements faults.Requests.
func (l *Load) Drain(ctx context.Context) (int, error) { return l.clientLoad.Drain(ctx) }

// Operations returns the operations that began, by index.
func (l *Load) Operations() []history.Operation { return l.clientLoad.Operations() }

// Primary returns the node that clients write to.
func (l *Load) Primary() int { return l.clientLoad.Primary() }

// Unanswered implements faults.Requests.
func (l *Load) Unanswered() int { return l.clientLoad.Unanswered() }

// TakeObservations returns the full reads that clients made since the last call.
func (l *Load) TakeObservations() []history.Observation {
	l.mu.Lock()
	defer l.mu.Unlock()
	taken := l.observations
	l.observations = nil
	return taken
}
