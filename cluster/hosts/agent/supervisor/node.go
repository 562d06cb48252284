// Package supervisor runs a node on a host without a sandbox. It leaves the watching of processes to package cluster.
package supervisor

import (
	"context"
	"errors"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/linux/hostcmd"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/wait"
)

// Options are the settings of a Node.
type Options struct {
	Index     int
	Dir       string
	Addresses []netip.Addr // of all nodes
	Starter   *procs.Starter

	Mark, CommandMark procs.Mark // of its own processes, and of commands beside it
}

// Node is safe for concurrent use, but has one run at a time.
type Node struct {
	*cluster.Node
	options     Options
	cluster     *cluster.Cluster
	stopReaping func()
	spawner     *procs.Thread
	owns        func(pid int) bool

	mu  sync.Mutex // guards run
	run run
}

// run holds the arguments of the latest start.
type run struct {
	cmd       *exec.Cmd
	output    io.Writer
	started   func(pid int)
	markReady func()
	ready     <-chan struct{}
}

// New creates the folder of a node, which only its user can enter.
func New(o Options) (*Node, error) {
	if err := errors.Join(os.MkdirAll(o.Dir, 0o755), os.Chmod(o.Dir, 0o700)); err != nil {
		return nil, err
	}
	// Only the parent of a daemon learns how it ends.
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return nil, err
	}
	n := &Node{options: o, owns: o.Mark.Owner()}
	var err error
	if n.cluster, err = cluster.New(adapter{n}, adapter{n}, []cluster.NodeConfig{{Dir: o.Dir}}, cluster.Options{}); err != nil {
		return nil, err
	}
	n.Node, n.spawner = n.cluster.Nodes()[0], procs.NewThread(func() { nameNodes(o) }, cluster.ErrClosed)
	n.stopReaping = procs.ReapOrphans()
	return n, nil
}

func (n *Node) latest() run {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.run
}

// Run starts the node and returns how it has ended. The end of ctx kills it.
func (n *Node) Run(ctx context.Context, c hostcmd.Command, started func(pid int), output io.Writer) (cluster.Exit, error) {
	cmd := c.Cmd()
	if err := n.prepare(cmd); err != nil {
		return cluster.Exit{}, err
	}
	ready, before := make(chan struct{}), n.Process()
	n.mu.Lock()
	n.run = run{cmd, output, started, sync.OnceFunc(func() { close(ready) }), ready}
	n.mu.Unlock()
	err := n.Start(ctx)
	p := n.Process()
	if p == before {
		return cluster.Exit{}, errors.Unwrap(err) // without the number, which is always 0 here
	}
	if !wait.For(ctx, p.Exited()) {
		return cluster.Exit{}, errors.Join(context.Cause(ctx), p.Signal(syscall.SIGKILL))
	}
	exit, _ := p.Exit()
	return exit, nil
}

// MarkReady ends the start of the latest run.
func (n *Node) MarkReady() {
	if r := n.latest(); r.markReady != nil {
		r.markReady()
	}
}

// prepare gives the folder to the user of a command.
func (n *Node) prepare(cmd *exec.Cmd) error {
	if cmd.Err != nil {
		return cmd.Err
	}
	if ids := cmd.SysProcAttr.Credential; ids != nil && int(ids.Uid) != os.Geteuid() {
		return filetree.GiveAway(n.options.Dir, ids)
	}
	return nil
}

// RunBeside runs a command that is no process of the node.
func (n *Node) RunBeside(ctx context.Context, c hostcmd.Command, stdout, stderr io.Writer) (hostcmd.Status, error) {
	return c.Run(ctx, func(cmd *exec.Cmd) error {
		if err := n.prepare(cmd); err != nil {
			return err
		}
		return n.spawner.Do(ctx, func() error { return n.options.Starter.Start(cmd, n.options.CommandMark) })
	}, stdout, stderr)
}

// Listeners returns none if the node does not run.
func (n *Node) Listeners() []procs.Listener {
	if !n.Running() {
		return nil
	}
	pids, _ := n.Process().PIDs() // it may have just ended
	return procs.ListenersOf(pids)
}

// Remove kills all processes, also those that commands have left, and removes the folder.
func (n *Node) Remove(ctx context.Context) error {
	defer n.stopReaping()
	defer n.spawner.Close()
	return errors.Join(n.cluster.Close(ctx), n.options.CommandMark.Kill(), os.RemoveAll(n.options.Dir))
}

// adapter is the cluster.Server and the cluster.Runtime of a Node. The real adapter runs beside the clients.
type adapter struct{ node *Node }

func (a adapter) Command(cluster.NodeConfig) *exec.Cmd { return a.node.latest().cmd }

func (a adapter) Ready(ctx context.Context, _ cluster.NodeConfig) error {
	r := a.node.latest()
	r.started(a.node.Process().PID())
	if !wait.For(ctx, r.ready) {
		return context.Cause(ctx)
	}
	return nil
}

func (a adapter) Leader(context.Context, []cluster.NodeConfig) (int, error) {
	return cluster.AnyNode, nil
}

func (a adapter) Start(ctx context.Context, _ int, cmd *exec.Cmd) error {
	cmd.Stdout = a.node.latest().output
	cmd.Stderr = cmd.Stdout
	return a.node.spawner.Do(ctx, func() error { return a.node.options.Starter.Start(cmd, a.node.options.Mark) })
}

func (a adapter) Address(int) string   { return a.node.options.Addresses[a.node.options.Index].String() }
func (a adapter) Owns(_, pid int) bool { return a.node.owns(pid) }
