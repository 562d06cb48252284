package cycle

import (
	"context"
	"os/exec"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// SingleNode is a cycle on one node whose caller orders the stages and judges the history, as crash points do. It injects no fault.
type SingleNode struct {
	*Inputs           // read-only
	Number  int       // of the cycle
	Began   time.Time // the start of the history, before any Rewind

	cycle *cycle
}

// NewSingleNode starts nothing yet. The caller must call Close.
func (r *Runner) NewSingleNode(number int) *SingleNode {
	c := r.begin(number, 1)
	c.inspector.ignoresAssertions = true
	return &SingleNode{Inputs: &c.plan.Inputs, Number: number, Began: c.rec.started, cycle: c}
}

// Interruptible returns a context that ends when the cycle cannot go on. It also records the checks of responses.
func (s *SingleNode) Interruptible(ctx context.Context) (_ context.Context, release func()) {
	return s.cycle.rec.interruptible(ctx)
}

// Start plans the workload and starts the node on empty data. beforeStart may change the command of this start and of each later one.
func (s *SingleNode) Start(ctx context.Context, beforeStart func(*exec.Cmd) error) error {
	s.cycle.nodes.beforeStart = beforeStart
	return s.cycle.startNodes(ctx)
}

// WarmUp waits until the node has acknowledged a write.
func (s *SingleNode) WarmUp(ctx context.Context) error { return s.cycle.warmUp(ctx) }

// CalibrateRead records in the history whether a read recognizes a missing key. Call it after WarmUp.
func (s *SingleNode) CalibrateRead(ctx context.Context) {
	s.cycle.finalList.calibrate(ctx, s.cycle.warmUpNamespace(), s.cycle.warmer.firstID)
}

// Load returns the workload that Start has planned. The caller may change it until CreateClients.
func (s *SingleNode) Load() *load.Workload { return &s.cycle.load.workload }

// CreateClients prepares Send.
func (s *SingleNode) CreateClients(ctx context.Context) { s.cycle.load.createClients(ctx) }

// Send runs batches of planned operations, and records them. It stops when the node or ctx ends, or when nextBatch returns no size above 0.
func (s *SingleNode) Send(ctx context.Context, nextBatch func() int) {
	defer s.cycle.load.recordOperations()
	for ctx.Err() == nil && s.IsRunning() {
		count := nextBatch()
		if count <= 0 {
			return
		}
		s.cycle.load.clients.Take(count).Run(ctx, 0)
	}
}

// Acked returns the number of acknowledged writes.
func (s *SingleNode) Acked() int { return s.cycle.load.clients.Acked() }

// Node returns nil if Start has failed to create the node.
func (s *SingleNode) Node() lab.Node {
	if !s.cycle.nodes.exists() {
		return nil
	}
	return s.cycle.nodes.node(0)
}

// IsRunning reports whether the node runs, or its restart policy brings it back.
func (s *SingleNode) IsRunning() bool { return s.cycle.nodes.isRunning(0) }

// Hooks returns the hooks on the calls of the node. They exist once Start calls beforeStart.
func (s *SingleNode) Hooks() *callhook.Cluster { return s.cycle.nodes.harness.Hooks }

// ActionTarget returns the node for the actions of its system.
func (s *SingleNode) ActionTarget() system.ActionTarget {
	n := s.Node()
	return system.ActionTarget{Server: s.Server, Node: n.Config(), Nodes: s.cycle.nodes.configs(), Run: n.Run}
}

// Kill ends the node, and moves its exits and the new lines of its log into the history.
func (s *SingleNode) Kill(ctx context.Context) error {
	if err := s.Node().Kill(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	s.cycle.nodes.recordExits()
	return s.cycle.logs.scan(0, s.Node())
}

// LogSize returns the size of the node's log at the last Kill.
func (s *SingleNode) LogSize() int64 { return s.cycle.logs.scanned[0] }

// Restart starts the node once, and records that. The end of ready limits the start.
func (s *SingleNode) Restart(ready context.Context) history.Restart {
	restart := s.cycle.nodes.startJoined(ready, 0)
	s.cycle.rec.addRestarts(restart)
	return restart
}

// Recover restarts the node as a cycle does after a round, with the same limits and evidence.
func (s *SingleNode) Recover(ctx context.Context) error {
	return s.cycle.restarter.restartTogether(ctx, []int{0})
}

// Read reads all rows of the node, and records nothing.
func (s *SingleNode) Read(ctx context.Context, at history.Stage) []history.Observation {
	return s.cycle.observer.read(ctx, at, []int{0})
}

// Audit records the final evaluations of the invariants in the history. It asks the given auditor, and not the adapter.
func (s *SingleNode) Audit(ctx context.Context, auditor Auditor) error {
	s.cycle.audit.auditor = auditor
	return s.cycle.audit.finish(ctx, false)
}

// CheckIntegrity records what a running node says about its own files, if its adapter can ask that.
func (s *SingleNode) CheckIntegrity(ctx context.Context) {
	if store, ok := s.Server.(cluster.Inspector); ok && s.IsRunning() {
		s.cycle.inspector.checkIntegrity(ctx, store)
	}
}

// History returns the history so far. The caller may change it between the calls of other methods.
func (s *SingleNode) History() *history.History { return &s.cycle.rec.history }

// AddWindow records a fault that the caller has injected.
func (s *SingleNode) AddWindow(w history.FaultWindow) { s.cycle.rec.addWindow(w) }

// Elapsed returns the time on the clock of the history.
func (s *SingleNode) Elapsed() time.Duration { return s.cycle.rec.elapsed() }

// Rewind replaces the history, and sets its clock to a time.
func (s *SingleNode) Rewind(h history.History, now time.Duration) {
	s.cycle.rec.history = h
	s.cycle.rec.started = time.Now().Add(-now)
}

// Close removes the node, and leaves its files.
func (s *SingleNode) Close(ctx context.Context) error {
	c := s.cycle
	if c.nodes.exists() {
		c.deployment.cleanup.push(c.nodes.cluster.Close)
	}
	return c.deployment.cleanup.run(ctx)
}
