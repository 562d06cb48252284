package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"

	"chaosctl/cluster/process/lifecycle"
	"chaosctl/internal/files/nodelog"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
)

// Node is one member of a cluster. It is safe for concurrent use.
type Node struct {
	config  NodeConfig
	system  Server
	runtime Runtime
	log     *nodelog.Log
	runs    Runs[OwnRun]
	cluster *Cluster

	unit        lifecycle.Unit
	supervisor  *supervisor
	job         *job          // nil for a member of the cluster
	started     chan struct{} // closed once its program has run
	startedOnce sync.Once

	deployment atomic.Pointer[deployment] // nil before its upgrade

	replacement atomic.Int32               // the next step
	membership  atomic.Pointer[Membership] // nil before the first replacement
	wasEmptied  atomic.Bool                // as in NodeConfig

	mu     sync.Mutex // guards closed, and is held while a run is launched
	closed bool
}

// Config returns the node's configuration.
func (n *Node) Config() NodeConfig { return n.config }

// LogFile returns the path of the file with the node's output, or "" if there is none.
func (n *Node) LogFile() string { return n.log.Path() }

// Process returns the newest run of the node, which may have ended, or nil before the first start.
func (n *Node) Process() *Process { return processOf(n.runs.Newest()) }

// Running reports whether a process of the node is left.
func (n *Node) Running() bool { return n.runs.Running() }

// Exits returns the ends of all runs, oldest first.
func (n *Node) Exits() []Exit { return n.runs.Exits() }

// Start starts the node, with the data that it already has, and returns once it is ready. It
// returns an *ExitedError if the node ends first. If ctx ends first, it kills the node and returns a
// *NotReadyError.
func (n *Node) Start(ctx context.Context) error {
	upgrade := n.deployment.Load()
	if err := upgrade.completeJobsBefore(ctx, n); err != nil {
		return err
	}
	if err := n.supervisor.start(ctx, false); err != nil {
		return err
	}
	if err := upgrade.finish(ctx); err != nil {
		return errors.Join(err, n.Kill(context.WithoutCancel(ctx)))
	}
	return nil
}

func (n *Node) controls() lifecycle.Controls {
	controls := lifecycle.ControlsOf(nil)
	controls.Redeploy = func(change func(*exec.Cmd), isLast bool) {
		n.deployment.Store(newDeployment(n.cluster, change, isLast))
	}
	controls.Guests = slices.DeleteFunc(slices.Clone(n.unit.Guests), func(unit int) bool { return n.cluster.units[unit].job != nil })
	controls.Writers = n.unit.Writers
	controls.Jobs = each.Map(n.cluster.units[len(n.cluster.nodes):], func(other *Node) *lifecycle.Job { return other.unit.Job })
	if n.unit.Policy.Lasts() {
		controls.Supervisor = n.supervisor
	}
	if hasGatedDisk(n) {
		controls.Vacate = func() (func(), func()) { return n.cluster.gate.vacate(n) }
	}
	return controls
}

// Kill sends SIGKILL to every process of the node and returns once all have ended. It does nothing
// if the node does not run.
func (n *Node) Kill(ctx context.Context) error {
	n.supervisor.release()
	r := n.runs.Newest()
	if r == nil || HasExited(r) {
		return nil
	}
	if err := r.Signal(syscall.SIGKILL); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("kill %s: %w", n.config.Label(), err)
	}
	if !wait.For(ctx, r.Exited()) {
		return fmt.Errorf("kill %s: process %d did not end after SIGKILL: %w", n.config.Label(), r.HostPID(), context.Cause(ctx))
	}
	return nil
}

// close kills the node and prevents another start.
func (n *Node) close(ctx context.Context) error {
	n.mu.Lock()
	n.closed = true
	n.mu.Unlock()
	return errors.Join(n.Kill(ctx), n.log.Close())
}
