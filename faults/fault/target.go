package fault

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/network/silence"
)

// Target gives a fault access to the cluster. A fault may touch nothing else.
type Target struct {
	Nodes    []lab.Process // by node number
	Dirs     []string      // the nodes' data directories, by node number
	Primary  int           // the node that clients write to
	Quorum   int           // copies per acknowledged write
	Network  lab.Network   // nil if the nodes share one network namespace
	Requests Requests
	Rand     *rand.Rand           // the only source of random choices
	Elapsed  func() time.Duration // time since the start of the cycle

	Configs []cluster.NodeConfig // by node number
	Server  cluster.Server       // the adapter of the system
	// Run runs a command on the host of a node and in its network, and waits for its end. It needs lab.Commands.
	Run func(ctx context.Context, node int, cmd *exec.Cmd) error
	// Guard has the host of a node run a command if chaosctl ends before forget is called. Call it before a command changes the
	// host. It is nil in labs that end with chaosctl.
	Guard func(ctx context.Context, node int, undo *exec.Cmd) (forget func(context.Context) error, err error)
	// Start is called by Node.Start. It needs lab.Signals.
	Start func(ctx context.Context, node int) error
	// Choose is called by RandomNodes. It reserves the first nodes that are free. It may be nil.
	Choose func(shuffled []int, count int) ([]int, error)
	// Replace removes a node that the fault has killed from the members of its cluster. Even after an error, the node joins as a new
	// member at its next start. It is nil unless the Server is a cluster.Membership, and the lab supports that.
	Replace func(ctx context.Context, node int) error
	Pacer   Pacer // only for a fault with Spec.Steps

	fault    Fault            // that is being injected
	started  time.Duration    // when that began
	ports    PortSet          // that Network affects
	silencer silence.Silencer // nil unless power cuts are silent
}

// Requests shows a fault which client requests are in flight.
type Requests interface {
	// Unanswered counts the requests that were sent completely and have no answer.
	Unanswered() int
	// AwaitRecentRequest waits for a request that was sent so recently that its answer is probably not on its way yet. It gives up if
	// there is none for a while.
	AwaitRecentRequest(ctx context.Context) error
	// Drain reads the answers that have already arrived and returns the number of requests that
	// are still unanswered.
	Drain(ctx context.Context) (int, error)
	// AwaitAcked waits until n more writes or deletes are acknowledged, or until there are no more. It returns the node that
	// sent the last acknowledgement.
	AwaitAcked(ctx context.Context, n int) (node int, err error)
}

// AwaitAcked waits until the cluster acknowledges more writes or the clients finish. It returns the node that acknowledged last.
func (t Target) AwaitAcked(ctx context.Context, writes int) (node int, err error) {
	if t.Requests == nil {
		return 0, errors.New("the target has no requests")
	}
	if node, err = t.Requests.AwaitAcked(ctx, writes); err != nil {
		return 0, fmt.Errorf("wait for an acknowledgement: %w", err)
	}
	return node, nil
}

// Setup lets a fault change how the nodes of one cycle start.
type Setup struct {
	Nodes   []NodeSetup // by node number
	Network lab.Network // nil if the nodes share one network namespace
	Shared  *Shared     // the same for all faults of the cycle
	// Program is the path of the system's program, if it has one. NextProgram replaces it in an upgrade: see system.NextProgram.
	Program, NextProgram string
	// Cleanup adds a step that runs once all nodes have ended. The last step runs first.
	Cleanup func(step func(context.Context) error)
	// Running is set if the nodes run already, as under chaosctl up. Once and Disks then only return what exists: see Kind.Widest.
	Running bool
}

// NodeSetup is a node that has not started yet.
type NodeSetup struct {
	Dir string // the node's data directory; it is empty
	// WrapCommand adds a function that changes the command of every start of the node.
	WrapCommand func(change func(*exec.Cmd) error)
}
