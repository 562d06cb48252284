package attachlab

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/lab"
)

const (
	// stopTimeout is how long a node may take to end in good order, as systemd allows by default.
	stopTimeout = 90 * time.Second
	// maxPodGrace leaves time for SIGKILL.
	maxPodGrace = stopTimeout - 10*time.Second
	// startTimeout covers the end of the former processes and the command.
	startTimeout = 3 * time.Minute
)

// node implements lab.Node, lab.Guarded and lab.Supervised.
type node struct {
	*record
	cluster.Runs[*process]
	cluster *attachedCluster
	server  cluster.Server
	config  cluster.NodeConfig
	missing error // why the start of the cluster has not found it
	log     nodeLog

	control    sync.Mutex // is held while the node is told to end, or started; guards the fields below
	isKeptDown bool       // by its stop command
	stoppers   sync.WaitGroup

	mu       sync.Mutex    // guards the fields below
	network  agent.Network // with all sockets on which it was seen to listen
	restarts []lab.Restart
}

func (n *node) Config() cluster.NodeConfig        { return n.config }
func (n *node) WrapCommand(func(*exec.Cmd) error) {} // the lab lacks lab.LocalProcesses
func (n *node) Process() lab.Process              { return n.Newest() }

// command returns a command whose children outlive the agent, because it may start the service.
func (n *node) command(args []string) agent.Command {
	return agent.Command{Args: args, Dir: n.Dir, Env: n.Env, User: n.User, Detach: true}
}

// adopt finds the processes of the node. They are a new run unless the node is known to run.
func (n *node) adopt(ctx context.Context) error {
	ids, err := n.find(ctx)
	if err != nil {
		return err
	}
	service, err := n.agent().Adopt(ctx, n.config.Index, n.source(), ids)
	if err != nil {
		return err
	}
	n.service.Store(&service)
	if n.Running() {
		n.Newest().setKnown(ids)
		return nil
	}
	p := &process{node: n, ids: ids, exited: make(chan struct{}), hurry: make(chan struct{}, 1)}
	p.agent, p.placement, p.started = n.agent(), n.placement.Load(), time.Now().Add(-service.Record.Age())
	isRestart := n.Newest() != nil
	if n.Add(p); n.engine != nil {
		n.cluster.watchers.Go(func() { n.followRun(n.cluster.watching, p, isRestart) })
	}
	n.cluster.watchers.Go(func() { p.watch(n.cluster.watching) })
	return nil
}

// end sends a signal that may end the node. SIGTERM is left to the owner's command, if there is one.
func (n *node) end(ctx context.Context, p *process, sig syscall.Signal, ids []agent.ProcessID) error {
	n.control.Lock()
	defer n.control.Unlock()
	if err := n.journal(ctx, ids); err != nil {
		return err
	}
	p.sent.Store(int32(sig)) //nolint:gosec // signals are small
	usesCommand := sig == syscall.SIGTERM && n.Stop != nil
	if n.engine != nil && sig != syscall.SIGKILL { // as an engine does, which exposes a shell that does not pass the signal on
		ids = ids[:1]
	}
	if !usesCommand {
		if err := p.agent.Signal(ctx, sig, ids...); err != nil {
			return err
		}
	}
	if n.Stop != nil && !n.isKeptDown {
		if n.isKeptDown = true; usesCommand || n.service.Load().Record.Unit != "" || n.engine != nil || n.hasSupervisor.Load() {
			n.stop(p)
		}
	}
	return nil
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
	if e, isPod := n.engine.(*podEngine); isPod { // as the kubelet does; a failure shows in a node that does not end
		defer time.AfterFunc(min(e.pod().Grace(), maxPodGrace), func() { _ = p.Signal(syscall.SIGKILL) }).Stop()
	}
	ctx, cancel := context.WithTimeoutCause(ctx, stopTimeout, fmt.Errorf("it still runs %v after it was told to stop", stopTimeout))
	defer cancel()
	err := cluster.Await(ctx, findInterval, func(ctx context.Context) error {
		_ = p.poll(ctx) // the next one may work
		if cluster.HasExited(p) || p.stopErr.Load() != nil || p.agent.Err() != nil {
			return nil //nolint:nilerr // it ends the wait, and Kill returns the error below
		}
		return cluster.ErrRunning
	})
	switch failure := p.stopErr.Load(); {
	case err != nil:
		return nodeError(n, context.Cause(ctx))
	case cluster.HasExited(p):
		return nil
	case failure != nil:
		return nodeError(n, *failure)
	}
	return nodeError(n, p.agent.Err())
}

// Start implements lab.Node. It never kills a node that is not ready.
func (n *node) Start(ctx context.Context) error {
	n.control.Lock()
	isRunning := n.Running() && !n.Newest().isForeign.Load() // a supervisor may be faster than the caller
	if n.control.Unlock(); isRunning {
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
	err := cluster.WhileRunning(ctx, p, n.completeStart)
	if err := p.poll(lasting); err != nil {
		return err
	}
	switch {
	case cluster.HasExited(p):
		return errors.New("it ended before it was ready")
	case err != nil:
		return fmt.Errorf("it is not ready: %w", err)
	}
	n.control.Lock()
	defer n.control.Unlock()
	return cmp.Or(n.adopt(lasting), n.journal(lasting, nil)) // it may have started more processes
}

func (n *node) completeStart(ctx context.Context) error {
	return cluster.CompleteStart(ctx, n.server, n.config, n.Run)
}

// revive has the agent start the node, as it would without chaosctl.
func (n *node) revive(ctx context.Context) error {
	if n.Pod != nil {
		return podNode{n}.revive(ctx)
	}
	if err := n.cluster.disturb(ctx); err != nil {
		return err
	}
	n.control.Lock()
	defer n.control.Unlock()
	n.isKeptDown = false
	n.stoppers.Wait()
	if err := n.agent().Revive(ctx, n.undo); err != nil {
		return err
	}
	if err := n.Newest().poll(ctx); err != nil { // the new processes would count as the former run
		return err
	}
	return n.adopt(ctx)
}

// Run implements lab.Node.
func (n *node) Run(ctx context.Context, cmd *exec.Cmd) error {
	if cmd.Err != nil {
		return cmd.Err
	}
	if err := n.cluster.disturb(ctx); err != nil {
		return err
	}
	return n.agent().Run(ctx, remote(cmd), cmd.Stdout, cmd.Stderr)
}

// Guard implements lab.Guarded. The command may fail because there is nothing to heal, so it is tried only once.
func (n *node) Guard(ctx context.Context, what string, undo *exec.Cmd) (func(context.Context) error, error) {
	if undo.Err != nil {
		return nil, undo.Err
	}
	entry, err := n.agent().Journal(ctx, agent.Undo{What: what, Command: new(remote(undo)), Once: true})
	return entry.Forget, err
}

func remote(cmd *exec.Cmd) agent.Command {
	return agent.Command{Args: append([]string{cmd.Path}, cmd.Args[1:]...), Dir: cmd.Dir, Env: cmd.Env, Detach: true}
}

// Usage implements lab.Node. The files of the node are not looked at.
func (n *node) Usage(ctx context.Context) (u lab.Usage) {
	all, _ := n.agent().Inspect(ctx, n.Newest().known()...) // a node that cannot be reached uses nothing
	var pids []int
	for _, p := range all {
		pids, u.CPUSeconds, u.OpenFiles = append(pids, p.PID), u.CPUSeconds+p.CPUSeconds, u.OpenFiles+p.OpenFiles
	}
	u.RSSBytes, _ = n.agent().Memory(ctx, pids)
	return u
}

// Log implements lab.Node. It has what was written since the start of the cluster.
func (n *node) Log() (io.ReadCloser, error) {
	text, err := n.log.read(context.Background(), n)
	return io.NopCloser(bytes.NewReader(text)), err
}
