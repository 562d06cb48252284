package hostlab

import (
	"context"
	"errors"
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
	"chaosctl/cluster/lab"
	"chaosctl/internal/cluster/agent"
	"chaosctl/internal/sys/nodelog"
)

// node implements lab.Node, lab.Mirror and lab.Guarded. Its adapter runs on this host, and works on a mirror of its directory.
type node struct {
	*place
	lab       *hostLab
	server    cluster.Server
	config    cluster.NodeConfig
	remote    agent.Node
	remoteDir string // within the WorkDir of its host
	log       *nodelog.Log
	mirror    mirror

	interception atomic.Pointer[interception] // nil if there is none

	mu       sync.Mutex // guards the fields below
	runs     []*process // newest last
	ports    []uint16   // on which it has ever listened
	isClosed bool
	changes  []func(*exec.Cmd) error
}

// process implements lab.Process.
type process struct {
	remote agent.Node
	pid    int
	output *cluster.Tail
	exited chan struct{}

	// Complete once exited is closed:
	exit cluster.Exit
	err  error // why the end is unknown
}

// startLines is the number of last lines that explain a failed start.
const startLines = 60

func (p *process) PID() int                      { return p.pid }
func (p *process) PIDs() ([]int, error)          { return p.remote.PIDs(p.pid) }
func (p *process) Exited() <-chan struct{}       { return p.exited }
func (p *process) ThreadStates() ([]byte, error) { return p.remote.ThreadStates(p.pid) }

func (p *process) Signal(sig syscall.Signal) error { return p.remote.Signal(p.pid, sig) }

// running is false for a nil process.
func (p *process) running() bool {
	if p == nil {
		return false
	}
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

func (n *node) Config() cluster.NodeConfig  { return n.config }
func (n *node) Running() bool               { return n.newest().running() }
func (n *node) Process() lab.Process        { return n.newest() }
func (n *node) Log() (io.ReadCloser, error) { return os.Open(n.log.Path()) }

func (n *node) WrapCommand(change func(*exec.Cmd) error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.changes = append(n.changes, change)
}

func (n *node) newest() *process {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.runs) == 0 {
		return nil
	}
	return n.runs[len(n.runs)-1]
}

// Exits leaves out runs that were lost with their host, because the service did not end them.
func (n *node) Exits() (exits []cluster.Exit) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range n.runs {
		if !p.running() && p.err == nil {
			exits = append(exits, p.exit)
		}
	}
	return exits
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

func (n *node) Start(ctx context.Context) error {
	config, wrote := n.config, make(signal, 1)
	config.HasRun, config.Wrote = n.newest() != nil, wrote
	p, err := n.launch(ctx, config, wrote)
	if err != nil {
		return fmt.Errorf("start node %d: %w", config.Index, err)
	}
	waiting, stopWaiting := context.WithCancel(ctx)
	defer stopWaiting()
	go func() {
		select {
		case <-p.exited:
			stopWaiting()
		case <-waiting.Done():
		}
	}()
	if err = n.server.Ready(waiting, config); err == nil {
		err = each([]func(context.Context) error{n.remote.Ready, n.findPorts}, func(_ int, step func(context.Context) error) error { return step(ctx) })
	}
	switch {
	case !p.running() && p.err != nil:
		return fmt.Errorf("start node %d: %w", config.Index, p.err)
	case !p.running():
		return fmt.Errorf("host %s: %w", n.Name, &cluster.ExitedError{Node: config.Index, Status: p.exit.Status, Output: p.output.Lines()})
	case err == nil:
		return nil
	}
	if cause := context.Cause(ctx); cause != nil && !errors.Is(err, cause) {
		err = fmt.Errorf("%w: %w", cause, err)
	}
	err = errors.Join(err, n.Kill(context.WithoutCancel(ctx)))
	return fmt.Errorf("host %s: %w", n.Name, &cluster.NotReadyError{Node: config.Index, Output: p.output.Lines(), Err: err})
}

func (n *node) checkCanStart() error {
	isRunning := n.Running()
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case n.isClosed:
		return cluster.ErrClosed
	case isRunning:
		return cluster.ErrRunning
	}
	return nil
}

// command lets the adapter prepare the directory, and returns its command for the host.
func (n *node) command(ctx context.Context, config cluster.NodeConfig) (c agent.Command, err error) {
	if err = n.checkCanStart(); err == nil {
		err = os.MkdirAll(config.Dir, 0o755)
	}
	if err == nil && config.HasRun {
		err = n.fetch(ctx, maxMirrored)
	}
	if p, ok := n.server.(cluster.Provisioner); ok && err == nil {
		err = p.Init(ctx, config, n.provision)
	}
	if err != nil {
		return c, err
	}
	cmd := n.server.Command(config)
	n.mu.Lock()
	changes := n.changes
	n.mu.Unlock()
	for _, change := range changes {
		if err := change(cmd); err != nil {
			return c, err
		}
	}
	cmd.Dir = config.Dir
	return n.export(ctx, cmd)
}

func (n *node) launch(ctx context.Context, config cluster.NodeConfig, wrote io.Writer) (*process, error) {
	command, err := n.command(ctx, config)
	if err != nil {
		return nil, err
	}
	if n.interception.Load() != nil {
		command.Groups = append(command.Groups, interceptedGroup(config.Index))
	}
	p, started := &process{remote: n.remote, output: cluster.NewTail(startLines), exited: make(chan struct{})}, make(chan int, 1)
	go func() {
		defer close(p.exited)
		p.exit, p.err = n.remote.Run(command, func(pid int) { started <- pid }, io.MultiWriter(p.output, n.log, wrote))
		p.exit.At = time.Now() // all times of a history are on the clock of the clients
		close(started)
	}()
	if p.pid = <-started; p.pid == 0 {
		return nil, p.err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.runs = append(n.runs, p)
	return p, nil
}

func (n *node) Kill(ctx context.Context) error {
	p := n.newest()
	if !p.running() {
		return nil
	}
	if err := p.Signal(syscall.SIGKILL); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("kill node %d: %w", n.config.Index, err)
	}
	select {
	case <-p.exited:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("kill node %d: process %d on host %s did not end after SIGKILL: %w", n.config.Index, p.pid, n.Name, context.Cause(ctx))
	}
}

func (n *node) close(ctx context.Context) error {
	n.mu.Lock()
	wasClosed := n.isClosed
	n.isClosed = true
	n.mu.Unlock()
	if wasClosed {
		return nil
	}
	n.measure(ctx) // to notice a full disk
	return errors.Join(ignoreLoss(n.Kill(ctx)), ignoreLoss(n.remote.Remove(ctx)), n.log.Close())
}

func (n *node) Run(ctx context.Context, cmd *exec.Cmd) error {
	command, err := n.export(ctx, cmd)
	if err != nil {
		return err
	}
	return n.remote.RunBeside(ctx, command, cmd.Stdout, cmd.Stderr)
}

// provision is a cluster.RunFunc. Afterwards, the adapter sees what the command has written.
func (n *node) provision(ctx context.Context, cmd *exec.Cmd) error {
	for _, out := range []*io.Writer{&cmd.Stdout, &cmd.Stderr} {
		if *out == nil {
			*out = io.Discard
		}
		*out = io.MultiWriter(n.log, *out)
	}
	if err := n.Run(ctx, cmd); err != nil {
		return err
	}
	return n.fetch(ctx, maxMirrored)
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
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, l := range listeners {
		if a := l.Address.Addr(); (a.IsUnspecified() || a == n.address.WithZone("")) && !slices.Contains(n.ports, l.Address.Port()) {
			n.ports = append(n.ports, l.Address.Port())
		}
	}
	return err
}

func (n *node) knownPorts() []uint16 {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.ports)
}
