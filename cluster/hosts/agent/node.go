package agent

import (
	"context"
	"io"
	"net/netip"
	"strconv"
	"syscall"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/agent/wire"
	"chaosctl/internal/linux/hostcmd"
)

const (
	opReserve     wire.Op[wire.None, wire.None]     = "reserve"
	opSource      wire.Op[netip.Addr, netip.Addr]   = "source"
	opNewNode     wire.Op[NodeSpec, int]            = "new node"
	opRunNode     wire.Op[nodeCall, cluster.Exit]   = "run node"
	opRunBeside   wire.Op[nodeCall, hostcmd.Status] = "run beside node"
	opReady       wire.Op[nodeCall, wire.None]      = "node is ready"
	opSignalNode  wire.Op[nodeCall, wire.None]      = "signal node"
	opNodeThreads wire.Op[nodeCall, []byte]         = "threads of node"
	opNodePIDs    wire.Op[nodeCall, []int]          = "pids of node"
	opNodePorts   wire.Op[nodeCall, []Listener]     = "listeners of node"
	opNodeUsage   wire.Op[nodeCall, NodeUsage]      = "usage of node"
	opRemoveNode  wire.Op[nodeCall, wire.None]      = "remove node"
)

// Reserve returns an error if another session has reserved the host. Two clusters there would answer each other's clients.
func (a *Agent) Reserve(ctx context.Context) error { return do(ctx, a, opReserve, wire.None{}) }

// Source returns the address from which the host sends packets to another one.
func (a *Agent) Source(ctx context.Context, to netip.Addr) (netip.Addr, error) {
	return call(ctx, a, opSource, to)
}

// NodeSpec describes a node that an agent runs.
type NodeSpec struct {
	Index     int
	Dir       string       // within the WorkDir
	Addresses []netip.Addr // of all nodes, which get the host names node0, node1 and so on
}

// NodeUsage is the resource usage of a node.
type NodeUsage struct {
	cluster.Sample
	DiskBytes  uint64
	IsDiskFull bool
}

// Node is a set of processes and a folder, which end with the session. It is safe for concurrent use.
type Node struct {
	agent  *Agent
	number int
}

// nodeCall is the argument of all calls about a node.
type nodeCall struct {
	Node    int
	PID     int // names one run by its first process
	Signal  syscall.Signal
	Command Command
}

// NewNode creates the folder of a node.
func (a *Agent) NewNode(ctx context.Context, spec NodeSpec) (Node, error) {
	number, err := call(ctx, a, opNewNode, spec)
	return Node{a, number}, err
}

// pidWriter gets a pid as text.
type pidWriter func(pid int)

func (w pidWriter) Write(text []byte) (int, error) {
	pid, err := strconv.Atoi(string(text))
	w(pid)
	return len(text), err
}

// Run starts the node in its folder, which the user of the command gets, and returns when all its processes have ended. Neither started
// nor output may block. The time of the exit is that of the host.
func (n Node) Run(c Command, started func(pid int), output io.Writer) (cluster.Exit, error) {
	return call(context.Background(), n.agent, opRunNode, nodeCall{Node: n.number, Command: c}, output, pidWriter(started))
}

// Ready says that the node has accepted requests. From now on, it ends when none of its processes listens.
func (n Node) Ready(ctx context.Context) error {
	return do(ctx, n.agent, opReady, nodeCall{Node: n.number})
}

// RunBeside is Agent.Run with the host names of the node. Processes that the command leaves end with the node's folder.
func (n Node) RunBeside(ctx context.Context, c Command, stdout, stderr io.Writer) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	status, err := call(ctx, n.agent, opRunBeside, nodeCall{Node: n.number, Command: c}, stdout, stderr)
	return commandError(ctx, status, err)
}

// Signal is cluster.Process.Signal for the run with a pid.
func (n Node) Signal(pid int, sig syscall.Signal) error {
	return do(context.Background(), n.agent, opSignalNode, nodeCall{Node: n.number, PID: pid, Signal: sig})
}

// ThreadStates is cluster.Process.ThreadStates for the run with a pid.
func (n Node) ThreadStates(pid int) ([]byte, error) {
	return call(context.Background(), n.agent, opNodeThreads, nodeCall{Node: n.number, PID: pid})
}

// PIDs is cluster.Process.PIDs for the run with a pid.
func (n Node) PIDs(pid int) ([]int, error) {
	return call(context.Background(), n.agent, opNodePIDs, nodeCall{Node: n.number, PID: pid})
}

// Listeners returns none if the node does not run.
func (n Node) Listeners(ctx context.Context) ([]Listener, error) {
	return call(ctx, n.agent, opNodePorts, nodeCall{Node: n.number})
}

// Usage measures the node. One that does not run uses only its disk.
func (n Node) Usage(ctx context.Context) (NodeUsage, error) {
	return call(ctx, n.agent, opNodeUsage, nodeCall{Node: n.number})
}

// Remove kills the processes of the node and removes its folder.
func (n Node) Remove(ctx context.Context) error {
	return do(ctx, n.agent, opRemoveNode, nodeCall{Node: n.number})
}
