package attachlab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/cluster/agent"
	"chaosctl/internal/cluster/attach"
	"chaosctl/internal/sys/lifecycle"
)

const (
	// stopTimeout is how long a node may take to end in good order, as systemd allows by default.
	stopTimeout = 90 * time.Second
	// startTimeout covers the end of the former processes and the command.
	startTimeout = 3 * time.Minute
)

// node implements lab.Node and lab.Guarded.
type node struct {
	attach.Node
	lifecycle.Runs[*process, cluster.Exit]
	cluster *attachedCluster
	agent   *agent.Agent
	server  cluster.Server
	config  cluster.NodeConfig
	missing error // why the start of the cluster has not found it
	log     nodeLog

	control  sync.Mutex   // is held while the node is told to end, or started; guards the fields below
	revival  *agent.Entry // starts the node; nil unless it was told to end
	stopping context.CancelFunc
	stoppers sync.WaitGroup

	mu        sync.Mutex       // guards listeners
	listeners []agent.Listener // the last ones that were seen
}

func (n *node) Config() cluster.NodeConfig        { return n.config }
func (n *node) WrapCommand(func(*exec.Cmd) error) {} // the lab lacks lab.LocalProcesses
func (n *node) Process() lab.Process              { return n.Newest() }

// command returns a command whose children outlive the agent, because it may start the service.
func (n *node) command(args []string) agent.Command {
	return agent.Command{Args: args, Dir: n.Dir, Env: n.Env, User: n.User, Detach: true}
}

func (n *node) service() agent.Service {
	s := agent.Service{PIDFile: n.PIDFile, Unit: n.Unit, Ports: n.Ports}
	if n.PIDs != nil {
		s.PIDs = &agent.Command{Args: n.PIDs, Dir: n.Dir, Env: n.Env}
	}
	return s
}

// adopt finds the processes of the node. They are a new run unless the node is known to run.
func (n *node) adopt(ctx context.Context) error {
	ids, err := n.agent.Find(ctx, n.service())
	if err == nil {
		err = n.agent.Adopt(ctx, n.config.Index, ids)
	}
	if err != nil {
		return err
	}
	if n.Running() {
		n.Newest().setKnown(ids)
		return nil
	}
	p := &process{node: n, ids: ids, exited: make(chan struct{}), hurry: make(chan struct{}, 1)}
	n.Add(p)
	n.cluster.watchers.Go(func() { p.watch(n.cluster.watching) })
	return nil
}

// planRevival journals how to start the node once some processes have ended; control is held. The entry first finishes their end: a
// node that is still shutting down would otherwise seem to need no start.
func (n *node) planRevival(ctx context.Context, ending []agent.ProcessID) error {
	entry, err := n.agent.Journal(ctx, agent.Undo{
		What: fmt.Sprintf("start %s (%s)", n.Name, n.Address), Signal: syscall.SIGTERM, Processes: ending,
		Service: new(n.service()), Command: new(n.command(n.Node.Start)), Timeout: startTimeout,
	})
	if err != nil {
		return err
	}
	former := n.revival
	if n.revival = &entry; former != nil {
		return former.Forget(ctx)
	}
	return nil
}

// end sends a signal that may end the node. SIGTERM is left to the owner's command, if there is one.
func (n *node) end(ctx context.Context, p *process, sig syscall.Signal, ids []agent.ProcessID) error {
	n.control.Lock()
	defer n.control.Unlock()
	if err := n.planRevival(ctx, ids); err != nil {
		return err
	}
	p.sent.Store(int32(sig)) //nolint:gosec // signals are small
	usesCommand := sig == syscall.SIGTERM && n.Stop != nil
	if !usesCommand {
		if err := n.agent.Signal(ctx, sig, ids...); err != nil {
			return err
		}
	}
	if n.Stop != nil && n.stopping == nil {
		keeping, cancel := context.WithCancel(n.cluster.watching)
		n.stopping = cancel
		n.stoppers.Go(func() { n.keepDown(keeping, p, usesCommand || n.Unit != "") })
	}
	return nil
}

// keepDown runs the command that stops the node, at once or whenever a supervisor has started it again. Checkers rely on its being down.
// A command that fails shows in a node that does not end.
func (n *node) keepDown(ctx context.Context, p *process, atOnce bool) {
	stop := func() {
		limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
		defer cancel()
		var output bytes.Buffer
		if err := n.agent.Run(limited, n.command(n.Stop), &output, &output); err != nil {
			p.stopErr.Store(new(fmt.Errorf("stop: %w: %.400s", err, bytes.TrimSpace(output.Bytes()))))
		}
	}
	if atOnce {
		stop()
	}
	ticker := time.NewTicker(findInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		if !lifecycle.HasExited(p) {
			continue
		}
		ids, err := n.agent.Find(ctx, n.service())
		if err != nil || !n.control.TryLock() { // then it is being started
			continue
		}
		err = n.planRevival(context.WithoutCancel(ctx), ids)
		if n.control.Unlock(); err == nil {
			stop()
		}
	}
}

// Kill implements lab.Node. It stops the node in good order, as its owner would.
func (n *node) Kill(ctx context.Context) error {
	if !n.Running() {
		return nil
	}
	p := n.Newest()
	if err := p.Signal(syscall.SIGTERM); err != nil {
		return nodeError(n, err)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, stopTimeout, fmt.Errorf("it still runs %v after it was told to stop", stopTimeout))
	defer cancel()
	err := cluster.Await(ctx, findInterval, func(ctx context.Context) error {
		if p.poll(ctx); lifecycle.HasExited(p) || p.stopErr.Load() != nil {
			return nil
		}
		return cluster.ErrRunning
	})
	switch failure := p.stopErr.Load(); {
	case err != nil:
		return nodeError(n, context.Cause(ctx))
	case failure != nil && !lifecycle.HasExited(p):
		return nodeError(n, *failure)
	}
	return nil
}

// Start implements lab.Node. It never kills a node that is not ready.
func (n *node) Start(ctx context.Context) error {
	if n.Running() {
		return nodeError(n, cluster.ErrRunning)
	}
	return nodeError(n, n.start(ctx))
}

func (n *node) start(ctx context.Context) error {
	lasting := context.WithoutCancel(ctx)
	if err := n.revive(lasting); err != nil {
		return err
	}
	p := n.Newest()
	err := lifecycle.While(ctx, p, func(ctx context.Context) error { return n.server.Ready(ctx, n.config) })
	switch p.poll(lasting); {
	case lifecycle.HasExited(p):
		return errors.New("it ended before it was ready")
	case err != nil:
		return fmt.Errorf("it is not ready: %w", err)
	}
	return n.adopt(lasting) // it may have started more processes
}

// revive has the agent apply the entry that starts the node, which it would also do without chaosctl.
func (n *node) revive(ctx context.Context) error {
	n.control.Lock()
	defer n.control.Unlock()
	if n.stopping != nil {
		n.stopping()
		n.stoppers.Wait()
		n.stopping = nil
	}
	if n.revival == nil {
		if err := n.planRevival(ctx, nil); err != nil {
			return err
		}
	}
	if err := n.revival.Apply(ctx); err != nil {
		return err
	}
	n.revival = nil
	n.Newest().poll(ctx)
	return n.adopt(ctx)
}

// Run implements lab.Node.
func (n *node) Run(ctx context.Context, cmd *exec.Cmd) error {
	if cmd.Err != nil {
		return cmd.Err
	}
	n.cluster.isDisturbed.Store(true)
	return n.agent.Run(ctx, remote(cmd), cmd.Stdout, cmd.Stderr)
}

// Guard implements lab.Guarded. The command may fail because there is nothing to heal, so it is tried only once.
func (n *node) Guard(ctx context.Context, what string, undo *exec.Cmd) (func(context.Context) error, error) {
	if undo.Err != nil {
		return nil, undo.Err
	}
	entry, err := n.agent.Journal(ctx, agent.Undo{What: what, Command: new(remote(undo)), Once: true})
	return entry.Forget, err
}

func remote(cmd *exec.Cmd) agent.Command {
	return agent.Command{Args: append([]string{cmd.Path}, cmd.Args[1:]...), Dir: cmd.Dir, Env: cmd.Env, Detach: true}
}

// Usage implements lab.Node. The files of the node are not looked at.
func (n *node) Usage(ctx context.Context) (u lab.Usage) {
	all, _ := n.agent.Inspect(ctx, n.Newest().known()...) // a node that cannot be reached uses nothing
	var pids []int
	for _, p := range all {
		pids, u.CPUSeconds, u.OpenFiles = append(pids, p.PID), u.CPUSeconds+p.CPUSeconds, u.OpenFiles+p.OpenFiles
	}
	u.RSSBytes, _ = n.agent.Memory(ctx, pids)
	return u
}

// Log implements lab.Node. It has what was written since the start of the cluster.
func (n *node) Log() (io.ReadCloser, error) {
	text, err := n.log.read(context.Background(), n)
	return io.NopCloser(bytes.NewReader(text)), err
}
