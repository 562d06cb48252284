// Package clients runs a workload as concurrent clients, and records their operations.
package clients

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// Config describes the clients of one cycle.
type Config struct {
	Workload   load.Workload
	Spread     bool // as in load.Kind
	Operations int  // planned ones
	Clients    int
	// Rate is the number of operations that start per second, whatever the earlier ones do. With 0, each client waits for its answer.
	Rate float64

	Nodes   []cluster.NodeConfig
	Primary int                  // the node that clients write to first
	Elapsed func() time.Duration // time since the start of the cycle
	// Leader returns the node that accepts changes, or cluster.AnyNode if none is known. It is nil if every node accepts them.
	Leader func(ctx context.Context) int
	// Serving are the nodes that answer clients; empty for all.
	Serving []int
	// Writers are the nodes that accept changes if there is no leader. They share the clients of load.Primary.
	Writers []int
	// ProbeRate is the number of probes per second and node.
	ProbeRate float64
	// ManualFailover is set if no other node replaces a killed leader. After one search in vain, clients then stop searching.
	ManualFailover bool
	// Routing may be nil.
	Routing *Routing
	// Progressed is called after each operation that the cycle waits for, which is no probe or liveness check. It may be nil.
	Progressed func()
}

// Load runs a workload.
type Load struct {
	config    Config
	lastProbe []time.Time  // by node
	searching atomic.Int64 // clients in awaitRetry
	gate      gate         // of all clients
	probeGate gate
	demand    changeDemand
	performed counter // of the planned operations that have begun

	mu           sync.Mutex // guards the fields below
	primary      int        // the node that clients write to
	operations   []history.Operation
	responders   map[int]int       // by index: the node that answered, if the adapter reported one
	ended        []int             // the indexes of the operations that have ended, in order
	sent         int               // changes sent completely, or impossible to send
	unanswered   map[int]bool      // of those, the unanswered ones, by index
	acked        int               // of those, the acknowledged ones
	lastAckFrom  int               // the node that acknowledged the last one
	changed      chan struct{}     // closed and replaced when one of the numbers above changes
	begun        int               // operations of the parts so far
	isLeaderless bool              // a client searched for a leader in vain, and none has answered since
	nodeOf       []int             // the node that each client uses, for load.OwnNode
	isPinned     bool              // load.Primary is one node, although there are several writers
	isBusy       map[int]bool      // the clients of Do
	newest       history.Operation // the write that was acknowledged last
	servedFrom   []time.Duration   // by node: when its last change began, or Never unless it acknowledged that
}

// Part is a part of a load. Parts run one after the other. It implements fault.Requests.
type Part struct {
	*Load
	from, to   int            // indexes of its operations
	sentBefore int            // sent in earlier parts
	finished   chan struct{}  // closed when every operation has ended
	held       heldOperations // guarded by mu
	paced      heldOperations // the same for a Pacer
	burst      chan struct{}  // see Burst

	performedBefore int          // in earlier parts
	clockStart      atomic.Int64 // a time.Duration: the end of LeadIn
}

// New prepares a load.
func New(c Config) *Load {
	c.Routing = cmp.Or(c.Routing, &Routing{Nodes: len(c.Nodes)})
	if c.Progressed == nil {
		c.Progressed = func() {}
	}
	l := &Load{
		config: c, primary: c.Primary,
		operations: make([]history.Operation, c.Operations),
		responders: map[int]int{},
		unanswered: map[int]bool{},
		isBusy:     map[int]bool{},
		changed:    make(chan struct{}),
		nodeOf:     make([]int, c.Clients),
	}
	l.lastProbe, l.servedFrom = make([]time.Time, len(c.Nodes)), slices.Repeat([]time.Duration{history.Never}, len(c.Nodes))
	l.shareClients()
	for i := range l.operations {
		l.operations[i] = notBegun(i)
	}
	return l
}

func notBegun(index int) history.Operation {
	return history.Operation{Index: index, Invoked: history.Never, Sent: history.Never, Returned: history.Never}
}

// Next returns the next part of several equal ones.
func (l *Load) Next(parts int) *Part { return l.Take((l.config.Operations + parts - 1) / parts) }

// Take returns a part with the next operations.
func (l *Load) Take(operations int) *Part {
	l.mu.Lock()
	defer l.mu.Unlock()
	total := l.config.Operations
	part := &Part{Load: l, from: l.begun, to: min(total, l.begun+operations), sentBefore: l.sent, finished: make(chan struct{})}
	l.begun, part.burst = part.to, make(chan struct{}, 1)
	part.performedBefore = l.performed.value()
	return part
}

// Run runs the operations of the part, or those that begin before ctx ends, and waits for their end. If the workload is
// spread, it begins them evenly over the duration, unless they take longer.
func (p *Part) Run(ctx context.Context, duration time.Duration) {
	defer close(p.finished)
	var clients sync.WaitGroup
	defer clients.Wait()
	if p.config.Rate > 0 {
		p.runAtRate(ctx, &clients, nil)
		return
	}
	start, interval := p.config.Elapsed(), time.Duration(0)
	if p.config.Spread && p.from < p.to {
		interval = duration / time.Duration(p.to-p.from)
	}
	for client := range p.config.Clients {
		clients.Go(func() {
			for i := p.from; i < p.to && ctx.Err() == nil; i++ {
				if i%p.config.Clients != client {
					continue
				}
				if wait := start + time.Duration(i-p.from)*interval - p.config.Elapsed(); wait > 0 {
					select {
					case <-time.After(wait):
					case <-ctx.Done():
						return
					}
				}
				if p.awaitRelease(ctx, i) {
					p.perform(ctx, load.Call{Index: i, Client: client}, nil)
				}
			}
		})
	}
}

// runAtRate starts operations at scheduled times, each with its own client, so that a stall
// affects every operation that should begin during it.
func (p *Part) runAtRate(ctx context.Context, clients *sync.WaitGroup, stop <-chan struct{}) {
	start, interval := p.config.Elapsed(), time.Duration(float64(time.Second)/p.config.Rate)
	for i := p.from; i < p.to; i++ {
		scheduled := start + time.Duration(i-p.from)*interval
		select {
		case <-time.After(scheduled - p.config.Elapsed()):
		case <-stop:
			return
		case <-ctx.Done():
			return
		}
		p.mu.Lock()
		p.operations[i].Scheduled = scheduled
		p.mu.Unlock()
		clients.Go(func() { p.perform(ctx, load.Call{Index: i, Client: i}, stop) })
	}
}

// request is an operation that has begun.
type request struct {
	load.Request
	index, node int
	isProbe     bool
	giveUp      <-chan struct{} // ends the search for a leader; may be nil
}

// perform runs one operation once. An operation with an unknown outcome is never repeated.
func (l *Load) perform(ctx context.Context, call load.Call, giveUp <-chan struct{}) history.Operation {
	return l.performWith(ctx, call, giveUp, func(c load.Call) load.Request { return l.demand.begin(&l.config.Workload, c) })
}

// performWith is perform with another function in place of Workload.Begin.
func (l *Load) performWith(ctx context.Context, call load.Call, giveUp <-chan struct{}, next func(load.Call) load.Request) history.Operation {
	l.gate.await(ctx)
	var r request
	l.locked(func() {
		r = l.begin(call, next(call))
		l.performed.add()
	})
	r.giveUp = giveUp
	return l.send(load.WithClient(ctx, call.Client), r)
}

// locked runs a function under mu. Each call of the workload needs that: if a panic left mu locked, the deferred calls that wait for the
// other clients would never return, and the process would hang without a message.
func (l *Load) locked(do func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	do()
}

// send runs an operation that counts as progress.
func (l *Load) send(ctx context.Context, r request) history.Operation {
	defer l.config.Progressed()
	return l.exchange(ctx, r)
}

func (l *Load) exchange(ctx context.Context, r request) history.Operation {
	if r = l.tracked(r); r.Kind == history.Read {
		return l.recordResult(r, read(ctx, l, r))
	}
	return l.recordResult(r, l.change(ctx, r))
}

// begin records the start of an operation. The caller holds mu.
func (l *Load) begin(call load.Call, begun load.Request) request {
	r := request{Request: begun, index: call.Index, isProbe: call.Index >= l.config.Operations}
	r.node = l.route(begun, call.Client)
	op := &l.operations[call.Index]
	op.Process, op.Node, op.Kind, op.Namespace = call.Client, r.node, r.Kind, r.Namespace
	op.Key, op.Hash, op.Expected, op.ID, op.Data = r.Key, r.Hash, r.Expected, r.ID, r.Data
	op.Invoked, op.Probe = l.config.Elapsed(), r.isProbe
	return r
}

func (l *Load) recordSent(index int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	op := &l.operations[index]
	if op.Sent != history.Never || op.Returned != history.Never {
		return
	}
	if op.Sent = l.config.Elapsed(); op.Probe { // faults aim at planned operations
		return
	}
	l.sent++
	l.unanswered[index] = true
	l.notifyChange()
}

func (l *Load) recordResult(r request, result load.Result) history.Operation {
	l.mu.Lock()
	defer l.mu.Unlock()
	op, isRead := &l.operations[r.index], r.Kind == history.Read
	op.Returned = l.config.Elapsed()
	if !isRead || !result.NotLeader { // the liveness check would take it for a stuck key
		l.ended = append(l.ended, r.index)
	}
	op.Code, op.QuorumNotMet, op.NotFound, op.Mismatch = result.Code, result.QuorumNotMet, result.NotFound, result.Mismatch
	op.ID, op.Acks, op.Version = cmp.Or(result.ID, op.ID), result.Acks, result.Version
	op.Hash, op.Data = cmp.Or(result.Hash, op.Hash), cmp.Or(result.Data, op.Data)
	switch {
	case result.Outcome == cluster.Acknowledged:
		op.Outcome = history.OK
	case result.Outcome == cluster.Refused, isRead:
		op.Outcome, op.Error = history.Refused, result.Body
	default:
		op.Outcome = history.Unknown
	}
	if result.Err != nil {
		op.Error = result.Err.Error()
	}
	switch {
	case isRead:
	case op.Outcome == history.OK:
		l.servedFrom[op.Node] = max(l.servedFrom[op.Node], op.Invoked)
		if op.Kind == history.Write {
			l.newest = *op
		}
	case op.Invoked > l.servedFrom[op.Node]:
		l.servedFrom[op.Node] = history.Never
	}
	if !op.Probe && result.Code == 0 && (result.Err != nil || !isRead && op.Outcome != history.OK) {
		l.leaveNode(op)
	}
	if r.Done != nil {
		r.Done(*op)
	}
	switch {
	case op.Probe:
		l.notifyChange()
	case !isRead || l.config.Workload.IsRead == nil:
		l.countAnswer(op)
	}
	return *op
}

// countAnswer updates the numbers that faults wait for. The caller holds mu.
func (l *Load) countAnswer(op *history.Operation) {
	if op.Sent == history.Never { // its node may be gone, but faults wait for progress
		l.sent++
	}
	if op.Outcome == history.OK && op.Kind != history.Read {
		l.acked++
		l.lastAckFrom, _ = l.responder(op)
	}
	delete(l.unanswered, op.Index)
	l.notifyChange()
}

// notifyChange wakes all goroutines that wait for progress. The caller holds mu.
func (l *Load) notifyChange() {
	close(l.changed)
	l.changed = make(chan struct{})
}

// Operations returns the operations that began, by index.
func (l *Load) Operations() []history.Operation {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.DeleteFunc(l.attributed(), func(op history.Operation) bool {
		return op.Invoked == history.Never
	})
}

// Acked returns the number of acknowledged writes so far.
func (l *Load) Acked() (count int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range l.operations {
		if op := &l.operations[i]; op.Kind == history.Write && op.Outcome == history.OK {
			count++
		}
	}
	return count
}
