// Package lab defines where nodes run. A lab starts and signals them, reaches their files and logs, and impairs their network.
// It states its capabilities, and faults state their needs, so that neither knows the other by name.
package lab

import (
	"context"
	"io"
	"os/exec"
	"syscall"

	"chaosctl/cluster"
)

// Kind is one kind of lab.
type Kind struct {
	Name         string
	Capabilities []Capability
	Host         Host // the machine of the nodes

	// Sandboxed is set if Open must run in the first process of a sandbox.
	Sandboxed bool
	// Attached is the number of nodes if they run already and belong to someone else, or else 0. Cluster.Start then only finds their
	// processes, and Cluster.Close starts those that do not run. A campaign needs consent, watches the health of the nodes, and writes
	// only under a key prefix of its own.
	Attached int
	// Machines is the number of hosts if the nodes use their ports, or else 0. Such a lab runs one cluster at a time.
	Machines int
	// CheckNodes returns an error if the lab has no room for a cluster of this size. It may be nil.
	CheckNodes func(nodes int) error
	// Check returns an error if the lab cannot be used. It leaves nothing behind, and may be nil.
	Check func(ctx context.Context) error
	// Open returns a lab for clusters of one size. It runs in the process that runs the cycles.
	Open func(ctx context.Context, nodes int) (Lab, error)
	// SharesHost is set if the nodes are ordinary processes on the network of this host, in place of a sandbox. All that the process
	// which calls Open starts is then killed after its end.
	SharesHost bool
}

// Capability is something that a lab lets faults do.
type Capability string

// The capabilities of labs.
const (
	Signals        Capability = "signal and restart nodes"
	Links          Capability = "drop and delay packets between nodes"
	Connections    Capability = "intercept connections between nodes"
	Commands       Capability = "run commands beside nodes"
	Programs       Capability = "change the programs of nodes"  // their commands and their code in memory: the lab starts and ends them
	LocalFiles     Capability = "change the files of nodes"     // their directories are on this host, and disposable
	LocalProcesses Capability = "change the processes of nodes" // they are on this host, and the lab starts them
)

// Lab runs one cluster at a time.
type Lab interface {
	// Address returns the address at which clients and other nodes reach a node.
	Address(node int) string

	// Network returns nil if the lab has neither Links nor Connections.
	Network() Network

	// Isolate cuts a stopped node off from the others, so that it can be started and read on its own. Clients still reach it. After
	// errors.ErrUnsupported, the node starts connected.
	Isolate(node int) error

	// Rejoin ends an isolation. It does nothing if there is none.
	Rejoin(node int) error

	// Reaches reports whether a packet from one node arrives at another one.
	Reaches(ctx context.Context, l Link) (bool, error)

	// NewCluster returns a cluster whose nodes are not started. Their logs go to files in logDir, unless it is "".
	NewCluster(server cluster.Server, configs []cluster.NodeConfig, logDir string) (Cluster, error)

	// Close releases the lab. Its clusters must be closed.
	Close() error
}

// Cluster is a set of nodes. It is safe for concurrent use.
type Cluster interface {
	// Nodes returns the nodes by index.
	Nodes() []Node

	// Start starts all nodes at once and returns when all are ready. If one fails, it kills the others.
	Start(ctx context.Context) error

	// Close kills all nodes. It can be called again.
	Close(ctx context.Context) error
}

// Node is one member of a cluster. It is safe for concurrent use.
type Node interface {
	Config() cluster.NodeConfig

	// WrapCommand adds a function that changes the command of every start. It needs LocalProcesses or Programs.
	WrapCommand(change func(*exec.Cmd) error)

	// Start starts the node on the data that it has, and returns once it is ready.
	Start(ctx context.Context) error

	// Kill returns once all processes of the node have ended.
	Kill(ctx context.Context) error

	// Running reports whether a process of the node is left.
	Running() bool

	// Process returns the newest run of the node, which may have ended. The node must have been started.
	Process() Process

	// Exits returns the ends of all runs, oldest first.
	Exits() []cluster.Exit

	// Run runs a command on the node's host and in its network, and waits for its end. The command is no process of the node. At
	// the end of ctx, it is killed with its children. Run needs Commands.
	Run(ctx context.Context, cmd *exec.Cmd) error

	// Usage measures the node. One that does not run uses only its disk.
	Usage(ctx context.Context) Usage

	// Log opens the output of all runs.
	Log() (io.ReadCloser, error)
}

// Usage is the resource usage of a node.
type Usage struct {
	cluster.Sample
	DiskBytes uint64
}

// Process stands for all processes of one node.
type Process interface {
	// PID returns the process id of the node's first process on the host.
	PID() int

	// PIDs returns the ids of every process of the node, as this process sees them.
	PIDs() ([]int, error)

	// Signal sends a signal to every process of the node. A process that is forked meanwhile may miss it, except SIGKILL.
	Signal(sig syscall.Signal) error

	// Exited is closed once no process of the node is left.
	Exited() <-chan struct{}

	// ThreadStates returns the state letter (proc(5)) of every thread of every process of the node. Threads that end meanwhile
	// are left out.
	ThreadStates() ([]byte, error)
}

// Host describes the machine on which nodes run.
type Host interface {
	// Program returns the path of a program, or an error if it is not installed.
	Program(name string) (string, error)

	// Architecture returns the processor architecture, as Go names it.
	Architecture() string

	// OpenDevice returns an error if this user may not read and write a device.
	OpenDevice(path string) error
}

// LinuxHost is a Host that knows its kernel.
type LinuxHost interface {
	// KernelRelease returns what uname -r prints.
	KernelRelease() string
}
