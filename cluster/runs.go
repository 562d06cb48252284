package cluster

import (
	"context"
	"sync"
	"syscall"

	"chaosctl/internal/stdlib/wait"
)

// Run is one run of a node.
type Run interface {
	// Exited is closed once no process is left, or the host is lost.
	Exited() <-chan struct{}
	// Exit returns false while the node runs, and if its end is unknown.
	Exit() (Exit, bool)
}

// OwnRun is a run that chaosctl has started, and may kill.
type OwnRun interface {
	Run
	HostPID() int
	Signal(sig syscall.Signal) error
	// MarkReady records that the node has accepted requests.
	MarkReady(ctx context.Context) error
	// Explain adds what the host knows to the error of a failed start.
	Explain(err error) error
}

// RemoteRuntime is a Runtime that starts commands on other hosts, so that they are no children of this process.
type RemoteRuntime interface {
	// Refresh updates the directory of a node on this host before a restart.
	Refresh(ctx context.Context, node int) error
	// Newest returns the run of the last successful Start.
	Newest(node int) OwnRun
}

// Runs lists the runs of a node. It is safe for concurrent use.
type Runs[R Run] struct {
	mu   sync.Mutex // guards runs
	runs []R
}

// Add adds the newest run.
func (r *Runs[R]) Add(run R) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.runs = append(r.runs, run)
}

func (r *Runs[R]) all() []R {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.runs
}

// Newest returns the zero value before the first run.
func (r *Runs[R]) Newest() (none R) {
	if runs := r.all(); len(runs) > 0 {
		return runs[len(runs)-1]
	}
	return none
}

// Running reports whether a process of the node is left.
func (r *Runs[R]) Running() bool { return len(r.all()) > 0 && !HasExited(r.Newest()) }

// Exits returns the known ends of all runs, oldest first.
func (r *Runs[R]) Exits() (exits []Exit) {
	for _, run := range r.all() {
		if exit, ok := run.Exit(); ok {
			exits = append(exits, exit)
		}
	}
	return exits
}

// HasExited reports whether Exited is closed.
func HasExited(run Run) bool {
	return wait.IsClosed(run.Exited())
}

// WhileRunning calls a function with a context that also ends with a run.
func WhileRunning(ctx context.Context, run Run, do func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	wait.AfterFunc(ctx, run.Exited(), cancel)
	return do(ctx)
}
