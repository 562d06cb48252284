package sandboxlab

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/lifecycle"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/each"
)

// node implements lab.Node.
type node struct {
	*cluster.Node
	runtime *Runtime
}

func (n node) WrapCommand(change func(*exec.Cmd) error) {
	n.runtime.WrapCommand(n.Config().Index, change)
}
func (n node) Process() lab.Process        { return Process{n.Node.Process()} }
func (n node) Log() (io.ReadCloser, error) { return os.Open(n.LogFile()) }

// Start connects the node first, because the steps before its command may need its peers.
func (n node) Start(ctx context.Context) error {
	if err := n.runtime.powerOn(ctx, n.Config().Index); err != nil {
		return err
	}
	return n.Node.Start(ctx)
}

// Controls serves lifecycle.ControlsOf.
func (n node) Controls() lifecycle.Controls { return n.runtime.controls[n.Config().Index] }

// SupervisorRestarts implements lab.Supervised.
func (n node) SupervisorRestarts() []lab.Restart {
	if s := n.Controls().Supervisor; s != nil {
		return each.Map(s.Restarts(), func(r lifecycle.Restart) lab.Restart { return lab.Restart(r) })
	}
	return nil
}

// Process is a lab.Process with the process id of the host.
type Process struct{ *cluster.Process }

// PID implements lab.Process.
func (p Process) PID() int { return p.HostPID() }

func (n node) Usage(ctx context.Context) lab.Usage {
	sample, _ := n.Sample(ctx) // a dead node uses nothing
	return lab.Usage{Sample: sample, DiskBytes: filetree.DiskUsage(n.Config().Dir)}
}

// outputGrace bounds the wait for the output of a command that has ended but left a child.
const outputGrace = 100 * time.Millisecond

func (n node) Run(ctx context.Context, cmd *exec.Cmd) error {
	return n.runtime.Run(ctx, n.Config().Index, cmd)
}

// Run leaves the command in the process group of this process. Otherwise it would count as a process of the node.
func (r *Runtime) Run(ctx context.Context, node int, cmd *exec.Cmd) error {
	cmd.WaitDelay = outputGrace
	if err := r.Machine.Start(ctx, node, cmd); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { procs.KillTrees(cmd.Process.Pid) })()
	switch err := cmd.Wait(); {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.Is(err, exec.ErrWaitDelay):
		return nil
	default:
		return err
	}
}
