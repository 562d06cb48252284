package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
)

// RunFunc runs a command on the host of a node and in its network, and waits for its end. It kills the command when ctx ends.
type RunFunc func(ctx context.Context, cmd *exec.Cmd) error

// Provisioner is a Server that needs steps around the start of its nodes. The output of their commands also goes to the node's log.
type Provisioner interface {
	// Init prepares the directory of a node. It is called before every start.
	Init(ctx context.Context, n NodeConfig, run RunFunc) error
	// Setup is called for each node of a new cluster in turn, once all are ready. With a Dependent, it precedes the nodes that need it.
	Setup(ctx context.Context, n NodeConfig, run RunFunc) error
}

// commandRunner is a Runtime that runs commands which are no processes of the node.
type commandRunner interface {
	Run(ctx context.Context, node int, cmd *exec.Cmd) error
}

// prepare provides the directory of a node for a start. It may take long, so it does not hold mu.
func (n *Node) prepare(ctx context.Context, config NodeConfig) error {
	n.mu.Lock()
	err := n.checkCanStartLocked()
	n.mu.Unlock()
	if err == nil {
		err = n.completeReplacement(ctx)
	}
	if err != nil {
		return err
	}
	if err := os.MkdirAll(config.Dir, 0o755); err != nil {
		return fmt.Errorf("create its data directory: %w", err)
	}
	if remote, ok := n.runtime.(RemoteRuntime); ok && config.HasRun {
		err = remote.Refresh(ctx, config.Index)
	}
	if p, ok := n.system.(Provisioner); ok && err == nil {
		err = n.runSteps(ctx, config, p.Init)
	}
	return err
}

// MarkEmptied sets NodeConfig.WasEmptied for the next start.
func (n *Node) MarkEmptied() { n.wasEmptied.Store(true) }

func (n *Node) setup(ctx context.Context) error {
	if p, ok := n.system.(Provisioner); ok {
		if err := n.runSteps(ctx, n.config, p.Setup); err != nil {
			return fmt.Errorf("set up the cluster: %w", err)
		}
	}
	return nil
}

// runSteps gives a method of a Provisioner the output of its own commands, so that it can say why one takes long.
func (n *Node) runSteps(ctx context.Context, config NodeConfig, steps func(context.Context, NodeConfig, RunFunc) error) error {
	output := newStartTail()
	config.Output = output.Lines
	return steps(ctx, config, func(ctx context.Context, cmd *exec.Cmd) error {
		copyOutput(cmd, output)
		return n.run(ctx, cmd)
	})
}

func copyOutput(cmd *exec.Cmd, to io.Writer) {
	for _, out := range []*io.Writer{&cmd.Stdout, &cmd.Stderr} {
		if *out == nil {
			*out = io.Discard
		}
		*out = io.MultiWriter(to, *out)
	}
}

// run is a RunFunc.
func (n *Node) run(ctx context.Context, cmd *exec.Cmd) error {
	copyOutput(cmd, n.log)
	if runner, ok := n.runtime.(commandRunner); ok {
		return runner.Run(ctx, n.config.Index, cmd)
	}
	cmd.WaitDelay = outputGrace
	if err := n.runtime.Start(ctx, n.config.Index, cmd); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = cmd.Process.Kill() })()
	// The command has succeeded, although a child or a busy host has kept its output open. A step must not run again for that.
	if err := cmd.Wait(); !errors.Is(err, exec.ErrWaitDelay) {
		return err
	}
	return nil
}
