package cluster

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"sync"

	"chaosctl/cluster/process/lifecycle"
	"chaosctl/internal/input/message"
)

// job runs once per deployment. It is the Server of a Node that is never ready. Cluster.Nodes omits that node, so no
// client or fault selects it.
type job struct {
	lifecycle.Job
	node *Node

	mu          sync.Mutex // held while it runs
	isCompleted bool
	change      func(*exec.Cmd) // of the newest deployment; nil in the first one
}

// Command implements Server.
func (j *job) Command(NodeConfig) *exec.Cmd {
	cmd := j.Job.Command()
	if j.change != nil {
		j.change(cmd)
	}
	return cmd
}

// Ready implements Server.
func (*job) Ready(ctx context.Context, _ NodeConfig) error {
	<-ctx.Done()
	return context.Cause(ctx)
}

// Leader implements Server.
func (*job) Leader(context.Context, []NodeConfig) (int, error) { return AnyNode, nil }

// complete runs the job, unless it has succeeded in this deployment.
func (j *job) complete(ctx context.Context) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.isCompleted {
		return nil
	}
	if j.OnStart != nil {
		j.OnStart()
	}
	err := j.node.supervisor.start(ctx, true)
	if exited, ok := errors.AsType[*ExitedError](err); ok && (exited.Status == cleanExit || j.IsOptional) {
		j.isCompleted = true
		return nil
	}
	return jobError{j.Name, err}
}

// jobError words the error of a node for a job.
type jobError struct {
	name string
	err  error
}

func (e jobError) Unwrap() error { return e.err }

func (e jobError) Error() string {
	text := e.err.Error()
	if exited, ok := errors.AsType[*ExitedError](e.err); ok {
		text = exited.Status + Excerpt(exited.Output)
	} else if late, ok := errors.AsType[*NotReadyError](e.err); ok {
		text = fmt.Sprintf("it has not ended: %v%s", late.Err, Excerpt(late.Output))
	}
	if errors.Is(e.err, errNeedsRoot) {
		text = errNeedsRoot.Error() + ": " + text
	}
	return message.JobFailure + e.name + ": " + text
}

// redeploy has the job run again. A cluster has one upgrade, also if several faults make it.
func (j *job) redeploy(change func(*exec.Cmd)) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.change == nil {
		j.change = change
		j.isCompleted = false
	}
}

func (j *job) hasNewVersion() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return !slices.Equal(j.Job.Command().Args, j.Command(NodeConfig{}).Args)
}
