package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"

	"chaosctl/internal/stdlib/wait"
)

// launchedRun is a run that need not be ready yet.
type launchedRun struct {
	run    OwnRun
	config NodeConfig
	output interface{ Lines() []string }
}

// launch starts the command of the node. It calls record before others can see the run.
func (n *Node) launch(ctx context.Context, record func(launchedRun)) error {
	config := n.config
	wrote := make(signal, 1)
	config.HasRun, config.Wrote = n.runs.Newest() != nil, wrote
	config.Replaced = n.replacement.Load() != original
	config.WasEmptied = n.wasEmptied.Swap(false)
	output := newStartTail()
	err := n.prepare(ctx, config)
	if err == nil {
		config.Output = output.Lines
		err = n.startCommand(ctx, config, io.MultiWriter(output, n.log, wrote), func(r OwnRun) { record(launchedRun{r, config, output}) })
	}
	if err != nil {
		return fmt.Errorf("start %s: %w", config.Label(), err)
	}
	return nil
}

func (n *Node) startCommand(ctx context.Context, config NodeConfig, output io.Writer, record func(OwnRun)) error {
	leave := n.cluster.gate.enter(n)
	defer leave()
	n.mu.Lock()
	defer n.mu.Unlock()
	if err := n.checkCanStartLocked(); err != nil {
		return err
	}
	cmd := n.system.Command(config)
	cmd.Dir, cmd.Stdout, cmd.Stderr = config.Dir, output, output
	n.log.MarkStart()
	r, err := startRun(ctx, n.runtime, config.Index, cmd)
	if err != nil {
		return err
	}
	record(r)
	n.runs.Add(r)
	if n.unit.Watch != nil {
		go n.accompany(r)
	}
	return nil
}

// accompany watches a container from its start to its end.
func (n *Node) accompany(r OwnRun) {
	_ = WhileRunning(context.Background(), r, func(ctx context.Context) error {
		if processOf(r).awaitContainer() {
			n.startedOnce.Do(func() { close(n.started) })
			n.unit.Watch(ctx)
		}
		return nil
	})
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

// awaitReady returns an *ExitedError or a *NotReadyError unless a run becomes ready. It can kill a run that is late.
func (n *Node) awaitReady(ctx context.Context, launched launchedRun, kills bool) error {
	r, config := launched.run, launched.config
	err := WhileRunning(ctx, r, func(ctx context.Context) error {
		if owner, ok := n.runtime.(portOwner); ok {
			if err := owner.AwaitOwnPort(ctx, config); err != nil {
				return err
			}
		}
		return CompleteStart(ctx, n.system, config, n.run)
	})
	if err == nil && !HasExited(r) {
		if err = r.MarkReady(ctx); err == nil {
			return nil
		}
	}
	if HasExited(r) {
		exit, _ := r.Exit()
		return r.Explain(&ExitedError{Node: config.Index, Roles: config.Roles, Status: exit.Status, Output: launched.output.Lines()})
	}
	if cause := context.Cause(ctx); cause != nil && !errors.Is(err, cause) {
		err = fmt.Errorf("%w: %w", cause, err)
	}
	if kills {
		err = errors.Join(err, n.Kill(context.WithoutCancel(ctx)))
	}
	return r.Explain(&NotReadyError{Node: config.Index, Roles: config.Roles, Output: launched.output.Lines(), Err: err})
}

// signal is a writer that gives its channel a value, unless it has one.
type signal chan struct{}

func (s signal) Write(text []byte) (int, error) {
	wait.Notify(s)
	return len(text), nil
}
