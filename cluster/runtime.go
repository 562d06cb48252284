package cluster

import (
	"context"
	"os/exec"

	"chaosctl/cluster/process/lifecycle"
)

// Runtime runs the processes of nodes.
type Runtime interface {
	// Start starts a process of a node, as exec.Cmd.Start does.
	Start(ctx context.Context, node int, cmd *exec.Cmd) error
	// Address returns the address at which clients and other nodes reach a node.
	Address(node int) string
}

// processOwner is a Runtime that knows to which node a process belongs. With any other Runtime, a
// daemon that leaves its process group is lost.
type processOwner interface {
	Owns(node, pid int) bool
}

// hostPIDs is a Runtime with a pid namespace of its own.
type hostPIDs interface {
	HostPID(pidfd int) (int, error)
}

// portOwner is a Runtime in whose network another program may have the port of a node.
type portOwner interface {
	AwaitOwnPort(ctx context.Context, n NodeConfig) error
}

// controlOwner is a Runtime that offers the controls of nodes to cycles and faults.
type controlOwner interface {
	SetControls(node int, controls lifecycle.Controls)
}

// localRun is a run on this host. It keeps the methods that only Node needs out of the API of Process.
type localRun struct{ *Process }

// processOf returns nil unless there is a run on this host.
func processOf(r OwnRun) *Process {
	local, _ := r.(localRun)
	return local.Process
}

func startRun(ctx context.Context, runtime Runtime, node int, cmd *exec.Cmd) (OwnRun, error) {
	if remote, ok := runtime.(RemoteRuntime); ok {
		err := runtime.Start(ctx, node, cmd)
		return remote.Newest(node), err
	}
	p, err := startProcess(ctx, runtime, node, cmd)
	return localRun{p}, err
}
