package hostlab

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/lab"
	"chaosctl/internal/stdlib/joined"
)

// node implements lab.Node, lab.Mirror and lab.Guarded. Its adapter runs on this host, and works on a mirror of its directory.
type node struct {
	*cluster.Node
	*place
	lab       *hostLab
	config    cluster.NodeConfig
	remote    agent.Node
	remoteDir string // within the WorkDir of its host
	mirror    mirror

	interception atomic.Pointer[interception] // nil if there is none
	newest       atomic.Pointer[process]

	mu      sync.Mutex  // guards the fields below
	reach   agent.Reach // with all sockets on which it has ever listened
	changes []func(*exec.Cmd) error
}

// process implements lab.Process and cluster.OwnRun.
type process struct {
	node   *node
	pid    int
	exited chan struct{}

	// Complete once exited is closed:
	exit cluster.Exit
	err  error // why the end is unknown
}

func (p *process) PID() int                      { return p.pid }
func (p *process) HostPID() int                  { return p.pid }
func (p *process) PIDs() ([]int, error)          { return p.node.remote.PIDs(p.pid) }
func (p *process) Exited() <-chan struct{}       { return p.exited }
func (p *process) ThreadStates() ([]byte, error) { return p.node.remote.ThreadStates(p.pid) }

func (p *process) Signal(sig syscall.Signal) error { return p.node.remote.Signal(p.pid, sig) }

// Exit returns false for a run that was lost with its host, because the service did not end it.
func (p *process) Exit() (cluster.Exit, bool) {
	if !cluster.HasExited(p) {
		return cluster.Exit{}, false
	}
	return p.exit, p.err == nil
}

func (p *process) MarkReady(ctx context.Context) error {
	steps := []func(context.Context) error{p.node.remote.Ready, p.node.findPorts}
	return joined.First(steps, func(_ int, step func(context.Context) error) error { return step(ctx) })
}

func (p *process) Explain(err error) error {
	if cluster.HasExited(p) && p.err != nil {
		return fmt.Errorf("start %s: %w", p.node.config.Label(), p.err)
	}
	return fmt.Errorf("host %s: %w", p.node.Name, err)
}

func (n *node) Process() lab.Process        { return n.newest.Load() }
func (n *node) Log() (io.ReadCloser, error) { return os.Open(n.LogFile()) }

func (n *node) WrapCommand(change func(*exec.Cmd) error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.changes = append(n.changes, change)
}

// launch starts a command on the host as the newest run.
func (n *node) launch(ctx context.Context, cmd *exec.Cmd) error {
	n.mu.Lock()
	changes := n.changes
	n.mu.Unlock()
	for _, change := range changes {
		if err := change(cmd); err != nil {
			return err
		}
	}
	command, err := n.export(ctx, cmd)
	if err != nil {
		return err
	}
	if n.interception.Load() != nil {
		command.Groups = append(command.Groups, interceptedGroup(n.config.Index))
	}
	p, started := &process{node: n, exited: make(chan struct{})}, make(chan int, 1)
	go func() {
		defer close(p.exited)
		p.exit, p.err = n.remote.Run(command, func(pid int) { started <- pid }, cmd.Stdout)
		p.exit.At = time.Now() // all times of a history are on the clock of the clients
		close(started)
	}()
	if p.pid = <-started; p.pid == 0 {
		return p.err
	}
	n.newest.Store(p)
	return nil
}

func (n *node) Run(ctx context.Context, cmd *exec.Cmd) error {
	command, err := n.export(ctx, cmd)
	if err != nil {
		return err
	}
	return n.remote.RunBeside(ctx, command, cmd.Stdout, cmd.Stderr)
}

// Guard implements lab.Guarded. The node has ended when the command runs, so the command may fail, and is tried only once.
func (n *node) Guard(ctx context.Context, what string, undo *exec.Cmd) (func(context.Context) error, error) {
	command, err := n.export(ctx, undo)
	if err != nil {
		return nil, err
	}
	entry, err := n.Journal(ctx, agent.Undo{What: what, Command: &command, Once: true})
	return entry.Forget, err
}

// Usage also looks for new ports. A node may open one after it is ready, and cannot be asked once it is killed.
func (n *node) Usage(ctx context.Context) lab.Usage {
	_ = n.findPorts(ctx) // Err reports a lost host
	return n.measure(ctx)
}

func (n *node) measure(ctx context.Context) lab.Usage {
	u, _ := n.remote.Usage(ctx) // Err reports a lost host
	if u.IsDiskFull {
		n.lab.lose(fmt.Errorf("host %s: the disk under %s is full", n.Name, n.WorkDir))
	}
	return lab.Usage{Sample: u.Sample, DiskBytes: u.DiskBytes}
}

func (n *node) findPorts(ctx context.Context) error {
	listeners, err := n.remote.Listeners(ctx)
	addresses, addressErr := n.CurrentAddresses(ctx)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.reach.Add(addresses, listeners)
	return cmp.Or(err, addressErr)
}

func (n *node) knownReach() agent.Reach {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.reach
}

func (n *node) hasPort(port uint16) bool {
	return slices.ContainsFunc(n.knownReach().Listeners, func(l agent.Listener) bool {
		return l.Address.Port() == port && (l.Address.Addr().IsUnspecified() || l.Address.Addr() == n.address.WithZone(""))
	})
}
