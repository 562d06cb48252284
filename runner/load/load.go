// Package load defines workloads. A workload decides what clients send, what it means that nodes have settled, and what is read at
// the end. The harness runs the clients, and records the client, node, times and outcome of each operation.
package load

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
)

// Kind is one kind of workload.
type Kind struct {
	Name    string
	Summary string // one line
	// Family selects the checkers that judge the workload, besides those for all families. See history.Rows.
	Family string
	// Spread makes clients go on during the whole fault, instead of working as fast as they can.
	Spread bool
	// New returns the workload of one cycle, or an error if the system does not suit it. The nodes have not started yet. It is
	// also called to check each schedule of a campaign.
	New func(Env) (Workload, error)
}

// Env describes the cycle of a workload.
type Env struct {
	Server     cluster.Server // the adapter; a workload asserts the client methods that it needs
	Nodes      []cluster.NodeConfig
	Serving    []int // the nodes that answer clients; empty for all
	Cycle      int
	Namespace  string     // a name that no other cycle of the schedule uses
	Seed       string     // of the campaign
	Operations int        // planned ones
	Clients    int        // they take the operations in turn
	Rand       *rand.Rand // the only source of random choices

	// Observe reads a namespace of a node with Workload.Read, and adds the reading to the history.
	Observe func(ctx context.Context, node int, namespace string) history.Observation
	// Lost returns the nodes that faults have removed for good. Only Workload.Finish may call it. It may be nil.
	Lost func() []int
	// MayHaveLostData reports whether a fault so far may have removed data that a node had stored. It may be nil.
	MayHaveLostData func() bool
	// Timeout is how long Workload.Finish should at least wait for a response: the service may take so long.
	Timeout time.Duration
	// KeepValue offers the history a value that it has as a ContentHash. It may be nil.
	KeepValue func(value string)
	// Sharded means that a reading of a node has only its own keys. It repeats Traits.Sharded.
	Sharded bool
	// Traits are those of the system.
	Traits history.Traits
}

// Remaining returns the nodes that serve clients and are not lost, for Workload.Finish.
func (e Env) Remaining() []cluster.NodeConfig {
	return slices.DeleteFunc(slices.Clone(e.Nodes), func(n cluster.NodeConfig) bool {
		return len(e.Serving) > 0 && !slices.Contains(e.Serving, n.Index) || e.Lost != nil && slices.Contains(e.Lost(), n.Index)
	})
}

// Workload is the work of one cycle. Only Begin is required.
type Workload struct {
	// Begin returns the request for an operation. Calls of Begin and Request.Done never overlap, and must not block.
	Begin func(Call) Request

	// Probe returns a write beyond the planned operations. Probes keep clients active until the service has recovered, and the
	// harness selects their node. Without this function, Begin gets those calls too, with an index of Env.Operations or more.
	Probe func(Call) Request

	// Liveness returns what the service must serve in one liveness check. It is called as Begin is. Without it, the check uses Probe
	// and Recheck.
	Liveness func(Check) Checklist

	// Recheck returns a new request of the same kind as an operation, for the same key if that is safe, or else false. It tests
	// whether the service has recovered from a failure. Without a key, it chooses an existing one. The harness selects the node.
	Recheck func(like history.Operation) (Request, bool)

	// IsRead reports whether a planned operation only reads. With it, faults wait for changes and not for operations.
	IsRead func(index int) bool

	// WarmUp sends one change outside the history. It is repeated until the cluster acknowledges one.
	WarmUp func(ctx context.Context, n cluster.NodeConfig, namespace string, try int) cluster.WriteResult

	// Read returns the state of one node. Nodes are read at the start, while they settle, after a restart and at the end.
	Read func(ctx context.Context, n cluster.NodeConfig, namespace string) (Reading, error)

	// Namespaces lists those that the workload uses besides Env.Namespace.
	Namespaces []string

	// Settled judges one reading of each node and namespace. Without it, nodes have settled when their readings are equal.
	Settled func(h *history.History, readings []history.Observation) State

	// AwaitCatchUp waits briefly for restarted nodes before they are read in full, which would slow them down.
	AwaitCatchUp func(ctx context.Context, h *history.History)

	// Finish runs the last operations after all nodes have settled, such as the draining of a queue. The function do sends one
	// request and adds it to the history. If a node exits meanwhile, as a fault may allow, Finish runs again after its restart.
	Finish func(ctx context.Context, do func(Request) history.Operation) error

	// Background runs clients that keep their own pace, such as watchers. It starts after the warm-up, and must return when ctx ends,
	// which is after Finish. The function do is as in Finish, and safe for concurrent use.
	Background func(ctx context.Context, do func(Request) history.Operation)

	// Digest identifies the planned operations, to compare two runs of one seed.
	Digest string

	// BeginChange is for a workload that mostly reads, and needs IsRead. While a fault waits for changes, it replaces Begin for every
	// second read, and returns a change.
	BeginChange func(Call) Request

	// Operations names the kinds of operations that a schedule can run alone, and BeginOperation is Begin for one of them. Both may be
	// empty.
	Operations     []string
	BeginOperation func(name string, c Call) Request

	// BeginRetry continues an earlier change with its key. It may be nil.
	BeginRetry func(earlier history.Operation) Request
	// BeginCued is BeginOperation for an operation of the sweep. It may be nil.
	BeginCued func(name string, c Call, cue *Cue) Request
}

// Call identifies an operation.
type Call struct {
	Index  int // in the cycle, from 0
	Client int // it runs one operation at a time
}

type clientKey struct{}

// WithClient returns the context of a client's requests.
func WithClient(ctx context.Context, client int) context.Context {
	return context.WithValue(ctx, clientKey{}, client)
}

// ClientOf returns the client that sends a request, for adapters that keep a session for each. It returns false for requests of the
// harness, such as readings.
func ClientOf(ctx context.Context) (client int, ok bool) {
	client, ok = ctx.Value(clientKey{}).(int)
	return client, ok
}

// Request is an operation that begins. Fields without a comment are those of history.Operation.
type Request struct {
	Kind                          history.OpKind
	Namespace                     string
	Key, Hash, Expected, ID, Data string

	Route Route
	// Send sends the request once, and calls sent after its last byte. It is called again only if the request had no effect
	// and another node may take it.
	Send func(ctx context.Context, n cluster.NodeConfig, sent func()) Result
	// Done gets the finished operation. It may be nil.
	Done func(history.Operation)
}

// Result is the answer to a request. Refused without a Code means that the node could not be reached. A read that is not acknowledged counts as refused.
type Result struct {
	cluster.WriteResult
	Hash, Data string // replace those of the request, unless they are empty
	IsListed   bool   // the description lists this very response as a refusal
}

// Route selects the node of a request.
type Route int

// The routes. Clients leave a node that gives no answer, and send changes to the leader if their node refuses them.
const (
	Primary  Route = iota // the leader; without one, the nodes share the clients, unless a fault needs writes on node 0
	OwnNode               // the node that this client uses
	NextNode              // the one after it, which the client uses from now on
	firstNode
)

// To returns the route to one node.
func To(node int) Route { return firstNode + Route(node) }

// Node returns the argument of To, or false for another route.
func (r Route) Node() (int, bool) { return int(r - firstNode), r >= firstNode }

// Reading is the state of a node. Any state fits into rows: a counter is one row whose hash is its value.
type Reading struct {
	Rows     []history.Row
	Pages    int // number of requests
	PageSize int // requested rows per page
}

// State says how far nodes are from having settled.
type State uint8

// The states.
const (
	Unsettled State = iota // they may still settle
	Settled
	Lost // something is on none of them; the wait ends once they stop changing
)

// Equal reports whether all nodes were read and show the same rows in each namespace.
func Equal(readings []history.Observation) bool {
	first := map[string]history.Observation{}
	for _, o := range readings {
		before, ok := first[o.Namespace]
		if !o.Readable() || ok && !before.SameRows(o) {
			return false
		}
		first[o.Namespace] = o
	}
	return len(readings) > 0
}
