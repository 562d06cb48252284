package fakelab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
)

// DataFile stands for the rows in the directory of a node. A node that starts without it has none.
const DataFile = "data"

// firstPID is above the ids of Linux, so that code that takes an id for real finds no process.
const firstPID = 1 << 23

// Node implements lab.Node. Its rows survive a restart.
type Node struct {
	lab    *Lab
	config cluster.NodeConfig

	process *process // nil before the first start
	exits   []cluster.Exit
	log     string
	rows    map[string]row // by id
}

// Config implements lab.Node.
func (n *Node) Config() cluster.NodeConfig { return n.config }

// WrapCommand does nothing, because a node has no command.
func (*Node) WrapCommand(func(*exec.Cmd) error) {}

// Run is not supported.
func (*Node) Run(context.Context, *exec.Cmd) error { return errors.ErrUnsupported }

// Usage implements lab.Node.
func (n *Node) Usage(context.Context) lab.Usage {
	if n.lab.OnSample != nil && n.Running() {
		return lab.Usage{Sample: n.lab.OnSample()}
	}
	return lab.Usage{Sample: cluster.Sample{RSSBytes: 1 << 20, OpenFiles: 8}, DiskBytes: 4096}
}

// Start implements lab.Node.
func (n *Node) Start(ctx context.Context) error {
	p, err := n.spawn()
	if err != nil {
		return err
	}
	if n.lab.OnStart != nil {
		err = n.lab.OnStart(ctx, n)
	}
	n.lab.mu.Lock()
	defer n.lab.mu.Unlock()
	switch {
	case err != nil && ctx.Err() != nil:
		p.end(signaled(syscall.SIGKILL))
	case err != nil:
		p.end(cluster.Exit{Status: "exit status 1"})
	case p.hasEnded:
		err = errors.New("it ended before it was ready")
	}
	p.isReady = err == nil
	return err
}

func (n *Node) spawn() (*process, error) {
	n.lab.mu.Lock()
	defer n.lab.mu.Unlock()
	if n.isRunning() {
		return nil, fmt.Errorf("node %d runs already", n.config.Index)
	}
	path := filepath.Join(n.config.Dir, DataFile)
	if _, err := os.Stat(path); err != nil {
		clear(n.rows)
		if err := os.WriteFile(path, []byte("rows"), 0o600); err != nil {
			return nil, err
		}
	}
	n.lab.starts++
	n.process = &process{node: n, pid: firstPID + n.lab.starts, exited: make(chan struct{})}
	return n.process, nil
}

// Kill implements lab.Node.
func (n *Node) Kill(context.Context) error {
	n.Exit(signaled(syscall.SIGKILL))
	return nil
}

// Exit ends the node now, if it runs.
func (n *Node) Exit(e cluster.Exit) {
	n.lab.mu.Lock()
	defer n.lab.mu.Unlock()
	if n.isRunning() {
		n.process.end(e)
	}
}

// Running implements lab.Node.
func (n *Node) Running() bool {
	n.lab.mu.Lock()
	defer n.lab.mu.Unlock()
	return n.isRunning()
}

// Stopped reports whether SIGSTOP holds the node.
func (n *Node) Stopped() bool {
	n.lab.mu.Lock()
	defer n.lab.mu.Unlock()
	return n.isRunning() && n.process.continued != nil
}

// isRunning needs the lock.
func (n *Node) isRunning() bool { return n.process != nil && !n.process.hasEnded }

// Process implements lab.Node.
func (n *Node) Process() lab.Process {
	n.lab.mu.Lock()
	defer n.lab.mu.Unlock()
	return n.process
}

// Exits implements lab.Node.
func (n *Node) Exits() []cluster.Exit {
	n.lab.mu.Lock()
	defer n.lab.mu.Unlock()
	return slices.Clone(n.exits)
}

// Print adds a line to the log.
func (n *Node) Print(line string) {
	n.lab.mu.Lock()
	defer n.lab.mu.Unlock()
	n.log += line + "\n"
}

// Log implements lab.Node.
func (n *Node) Log() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(n.output())), nil }

func (n *Node) output() string {
	n.lab.mu.Lock()
	defer n.lab.mu.Unlock()
	return n.log
}

// process is one run of a node.
type process struct {
	node   *Node
	pid    int
	exited chan struct{}

	isReady, hasEnded bool
	continued         chan struct{} // nil unless it is stopped
}

func (p *process) PID() int                { return p.pid }
func (p *process) PIDs() ([]int, error)    { return []int{p.pid}, nil }
func (p *process) Exited() <-chan struct{} { return p.exited }

// Signal ignores all signals that neither stop, continue nor usually end a server.
func (p *process) Signal(sig syscall.Signal) error {
	p.node.lab.mu.Lock()
	defer p.node.lab.mu.Unlock()
	switch {
	case p.hasEnded:
		return os.ErrProcessDone
	case sig == syscall.SIGKILL, sig == syscall.SIGTERM, sig == syscall.SIGINT:
		p.end(signaled(sig))
	case sig == syscall.SIGSTOP && p.continued == nil:
		p.continued = make(chan struct{})
	case sig == syscall.SIGCONT && p.continued != nil:
		close(p.continued)
		p.continued = nil
	}
	return nil
}

func (p *process) ThreadStates() ([]byte, error) {
	p.node.lab.mu.Lock()
	defer p.node.lab.mu.Unlock()
	switch {
	case p.hasEnded:
		return nil, nil
	case p.continued != nil:
		return []byte("TT"), nil
	}
	return []byte("SR"), nil
}

// end needs the lock.
func (p *process) end(e cluster.Exit) {
	if !p.hasEnded {
		p.hasEnded, e.At = true, time.Now()
		p.node.exits = append(p.node.exits, e)
		close(p.exited)
	}
}

// work lets some time pass. It then waits until the process is not stopped, and calls step with the lock.
func (p *process) work(ctx context.Context, d time.Duration, step func()) error {
	var continued chan struct{}
	for elapsed := time.After(d); ; {
		select {
		case <-elapsed:
		case <-continued:
		case <-p.exited:
			return syscall.ECONNRESET
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		p.node.lab.mu.Lock()
		if continued = p.continued; continued == nil && !p.hasEnded {
			break
		}
		p.node.lab.mu.Unlock()
	}
	defer p.node.lab.mu.Unlock()
	step()
	return nil
}

func signaled(sig syscall.Signal) cluster.Exit {
	return cluster.Exit{Killed: true, Status: "signal: " + sig.String()}
}
