package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"chaosctl/internal/sys/nodelog"
)

// Node is one member of a cluster. It is safe for concurrent use.
type Node struct {
	config  NodeConfig
	system  Server
	runtime Runtime
	log     *nodelog.Log

	mu     sync.Mutex // guards the fields below
	runs   []*Process // newest last
	closed bool
}

// Config returns the node's configuration.
func (n *Node) Config() NodeConfig { return n.config }

// LogFile returns the path of the file with the node's output, or "" if there is none.
func (n *Node) LogFile() string { return n.log.Path() }

// Process returns the newest run of the node, which may have ended, or nil before the first start.
func (n *Node) Process() *Process {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.newest()
}

// newest is Process for callers that hold mu.
func (n *Node) newest() *Process {
	if len(n.runs) == 0 {
		return nil
	}
	return n.runs[len(n.runs)-1]
}

// Running reports whether a process of the node is left.
func (n *Node) Running() bool { return n.Process().running() }

// Exits returns the ends of all runs, oldest first.
func (n *Node) Exits() []Exit {
	n.mu.Lock()
	defer n.mu.Unlock()
	var exits []Exit
	for _, p := range n.runs {
		if exit, ended := p.Exit(); ended {
			exits = append(exits, exit)
		}
	}
	return exits
}

// Start starts the node, with the data that it already has, and returns once it is ready. It
// returns an *ExitedError if the node ends first. If ctx ends first, it kills the node and returns a
// *NotReadyError.
func (n *Node) Start(ctx context.Context) error {
	config := n.config
	wrote := make(signal, 1)
	config.HasRun, config.Wrote = n.Process() != nil, wrote
	if err := n.init(ctx, config); err != nil {
		return err
	}
	p, err := n.launch(ctx, config, wrote)
	if err != nil {
		return err
	}
	waiting, stopWaiting := context.WithCancel(ctx)
	watched := make(chan struct{})
	go func() {
		defer close(watched)
		select {
		case <-p.Exited():
			stopWaiting()
		case <-waiting.Done():
		}
	}()
	err = n.system.Ready(waiting, config)
	stopWaiting()
	<-watched
	exit, ended := p.Exit()
	switch {
	case ended:
		return &ExitedError{Node: n.config.Index, Status: exit.Status, Output: p.output.Lines()}
	case err == nil:
		p.markReady()
		return nil
	}
	if cause := context.Cause(ctx); cause != nil && !errors.Is(err, cause) {
		err = fmt.Errorf("%w: %w", cause, err)
	}
	err = errors.Join(err, p.kill(context.WithoutCancel(ctx)))
	return &NotReadyError{Node: n.config.Index, Output: p.output.Lines(), Err: err}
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

func (n *Node) launch(ctx context.Context, config NodeConfig, wrote io.Writer) (*Process, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case n.closed:
		return nil, fmt.Errorf("start node %d: %w", n.config.Index, ErrClosed)
	case n.newest().running():
		return nil, fmt.Errorf("start node %d: %w", n.config.Index, ErrRunning)
	}
	if err := os.MkdirAll(n.config.Dir, 0o755); err != nil {
		return nil, fmt.Errorf("start node %d: create its data directory: %w", n.config.Index, err)
	}
	output := newStartTail()
	cmd := n.system.Command(config)
	cmd.Dir = n.config.Dir
	cmd.Stdout = io.MultiWriter(output, n.log, wrote)
	cmd.Stderr = cmd.Stdout
	p, err := startProcess(ctx, n.runtime, n.config.Index, cmd)
	if err != nil {
		return nil, fmt.Errorf("start node %d: %w", n.config.Index, err)
	}
	p.output = output
	n.runs = append(n.runs, p)
	return p, nil
}

// Kill sends SIGKILL to every process of the node and returns once all have ended. It does nothing
// if the node does not run.
func (n *Node) Kill(ctx context.Context) error {
	p := n.Process()
	if !p.running() {
		return nil
	}
	if err := p.kill(ctx); err != nil {
		return fmt.Errorf("kill node %d: %w", n.config.Index, err)
	}
	return nil
}

// close kills the node and prevents another start.
func (n *Node) close(ctx context.Context) error {
	n.mu.Lock()
	n.closed = true
	n.mu.Unlock()
	if err := n.Kill(ctx); err != nil {
		return err
	}
	return n.log.Close()
}
