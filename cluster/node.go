package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"syscall"

	"chaosctl/internal/sys/lifecycle"
	"chaosctl/internal/sys/nodelog"
	"chaosctl/internal/sys/wait"
)

// Node is one member of a cluster. It is safe for concurrent use.
type Node struct {
	config  NodeConfig
	system  Server
	runtime Runtime
	log     *nodelog.Log
	runs    lifecycle.Runs[run, Exit]
	cluster *Cluster

	replacement atomic.Int32               // the next step
	membership  atomic.Pointer[Membership] // nil before the first replacement

	mu     sync.Mutex // guards closed, and is held while a run is launched
	closed bool
}

// Config returns the node's configuration.
func (n *Node) Config() NodeConfig { return n.config }

// LogFile returns the path of the file with the node's output, or "" if there is none.
func (n *Node) LogFile() string { return n.log.Path() }

// Process returns the newest run of the node, which may have ended, or nil before the first start.
func (n *Node) Process() *Process {
	local, _ := n.runs.Newest().(localRun)
	return local.Process
}

// Running reports whether a process of the node is left.
func (n *Node) Running() bool { return n.runs.Running() }

// Exits returns the ends of all runs, oldest first.
func (n *Node) Exits() []Exit { return n.runs.Exits() }

// Start starts the node, with the data that it already has, and returns once it is ready. It
// returns an *ExitedError if the node ends first. If ctx ends first, it kills the node and returns a
// *NotReadyError.
func (n *Node) Start(ctx context.Context) error {
	config := n.config
	wrote := make(signal, 1)
	config.HasRun, config.Wrote = n.runs.Newest() != nil, wrote
	config.Replaced = n.replacement.Load() != original
	output := newStartTail()
	r, err := n.launch(ctx, config, io.MultiWriter(output, n.log, wrote))
	if err != nil {
		return fmt.Errorf("start %s: %w", config.Label(), err)
	}
	err = lifecycle.While(ctx, r, func(ctx context.Context) error { return lifecycle.CompleteStart(ctx, n.system, config, RunFunc(n.run)) })
	if err == nil && !lifecycle.HasExited(r) {
		if err = r.MarkReady(ctx); err == nil {
			return nil
		}
	}
	if lifecycle.HasExited(r) {
		exit, _ := r.Exit()
		return r.Explain(&ExitedError{Node: config.Index, Roles: config.Roles, Status: exit.Status, Output: output.Lines()})
	}
	if cause := context.Cause(ctx); cause != nil && !errors.Is(err, cause) {
		err = fmt.Errorf("%w: %w", cause, err)
	}
	err = errors.Join(err, n.Kill(context.WithoutCancel(ctx)))
	return r.Explain(&NotReadyError{Node: config.Index, Roles: config.Roles, Output: output.Lines(), Err: err})
}

// signal is a writer that gives its channel a value, unless it has one.
type signal chan struct{}

func (s signal) Write(text []byte) (int, error) {
	select {
	case s <- struct{}{}:
	default:
	}
	return len(text), nil
}

func (n *Node) checkCanStartLocked() error {
	switch {
	case n.closed:
		return ErrClosed
	case n.Running():
		return ErrRunning
	}
	return nil
}

func (n *Node) launch(ctx context.Context, config NodeConfig, output io.Writer) (run, error) {
	if err := n.prepare(ctx, config); err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if err := n.checkCanStartLocked(); err != nil {
		return nil, err
	}
	cmd := n.system.Command(config)
	cmd.Dir, cmd.Stdout, cmd.Stderr = config.Dir, output, output
	r, err := startRun(ctx, n.runtime, config.Index, cmd)
	if err == nil {
		n.runs.Add(r)
	}
	return r, err
}

// Kill sends SIGKILL to every process of the node and returns once all have ended. It does nothing
// if the node does not run.
func (n *Node) Kill(ctx context.Context) error {
	r := n.runs.Newest()
	if r == nil || lifecycle.HasExited(r) {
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
