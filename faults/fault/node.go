package fault

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/stdlib/wait"
)

// stopTimeout bounds the time until all threads have stopped. A thread stops when it next returns
// to user space, which takes long only if it hangs in the kernel.
const stopTimeout = 2 * time.Second

// Thread states are read often at first, since stopping takes microseconds on an idle host, then
// more slowly, to spare a loaded one.
const (
	minPollInterval = 50 * time.Microsecond
	maxPollInterval = 2 * time.Millisecond
)

// Thread states of proc(5).
const (
	stateStopped  = 'T'
	statesStopped = "Tt" // a thread with a tracer shows t for every stop
	statesDead    = "ZXx"
)

// Node is a node of a Target. Its methods need lab.Signals, and return ErrNodeExited if it has ended.
type Node struct {
	Number  int
	Dir     string // its data directory
	Process lab.Process

	target Target
}

// Node returns a node by its number.
func (t Target) Node(number int) Node {
	n := Node{Number: number, Process: t.Nodes[number], target: t}
	if number < len(t.Dirs) {
		n.Dir = t.Dirs[number]
	}
	return n
}

// Label names the node in messages, with its role if it has one.
func (n Node) Label() string {
	config := cluster.NodeConfig{Index: n.Number}
	if n.Number < len(n.target.Configs) {
		config.Roles = n.target.Configs[n.Number].Roles
	}
	return config.Label()
}

func (n Node) String() string { return fmt.Sprintf("%s (pid %d)", n.Label(), n.Process.PID()) }

// CheckAlive returns nil if the node has a thread that has not ended.
func (n Node) CheckAlive() error {
	states, err := n.Process.ThreadStates()
	if wait.IsClosed(n.Process.Exited()) || errors.Is(err, os.ErrProcessDone) || err == nil && !anyAlive(states) {
		err = ErrNodeExited
	}
	if err != nil {
		return fmt.Errorf("check that %v is alive: %w", n, err)
	}
	return nil
}

// Stop sends SIGSTOP and returns the number of threads once all are stopped. If it fails, the
// node runs again, except with an *UnhealedError.
func (n Node) Stop(ctx context.Context) (threads int, err error) {
	if err := signal(n.Process, syscall.SIGSTOP); err != nil {
		return 0, fmt.Errorf("stop %v: %w", n, err)
	}
	bounded, cancel := context.WithTimeoutCause(ctx, stopTimeout,
		fmt.Errorf("threads still running after %v", stopTimeout))
	defer cancel()
	var detector stopDetector
	err = awaitStates(bounded, n.Process, func(states []byte) bool {
		if !allStopped(states) {
			// A process that was forked during the first signal has missed it, and so have threads whose tracer has stopped since.
			_ = n.Process.Signal(syscall.SIGSTOP)
		}
		return detector.allStoppedTwice(states)
	})
	if err != nil {
		return 0, n.target.Abort(ctx, []int{n.Number}, fmt.Errorf("wait until %v has stopped: %w", n, err), n.Resume)
	}
	return detector.threads, nil
}

// CheckStopped returns the number of threads if all are still stopped. Only a node that is so right before Resume was stopped
// all the time.
func (n Node) CheckStopped() (threads int, err error) {
	states, err := n.Process.ThreadStates()
	switch {
	case wait.IsClosed(n.Process.Exited()):
		return 0, fmt.Errorf("%s ended while it was stopped: %w", n.Label(), ErrNodeExited)
	case err != nil:
		return 0, fmt.Errorf("cannot read the threads of %s before it is continued: %w", n.Label(), err)
	case !allStopped(states):
		return 0, fmt.Errorf("%s ran again before it was continued: thread states %q", n.Label(), states)
	}
	return len(states), nil
}

// Resume sends SIGCONT and returns once no thread is stopped. If the node may still be stopped, it returns an *UnhealedError.
func (n Node) Resume(ctx context.Context) error {
	err := signal(n.Process, syscall.SIGCONT)
	if err != nil {
		err = fmt.Errorf("send SIGCONT: %w", err)
	} else if err = awaitStates(ctx, n.Process, allRunning); err != nil {
		err = fmt.Errorf("wait until it runs again: %w", err)
	}
	if err == nil || errors.Is(err, ErrNodeExited) {
		return err
	}
	return &UnhealedError{
		Fault: n.target.fault.kind(), Nodes: []int{n.Number}, Err: err,
		Remedy: fmt.Sprintf("continue it with: kill -CONT %d", n.Process.PID()),
	}
}

// WhileStopped runs a function while all threads of the node are stopped. The node runs again afterwards, except with an
// *UnhealedError.
func (n Node) WhileStopped(ctx context.Context, do func() error) error {
	if _, err := n.Stop(ctx); err != nil {
		return err
	}
	err := do()
	resuming, cancel := healContext(ctx)
	defer cancel()
	resumeErr := n.Resume(resuming)
	if resumeErr == nil {
		return err
	}
	if unhealed, ok := errors.AsType[*UnhealedError](resumeErr); ok {
		resumeErr = unhealed.Err // the second attempt decides
	}
	return n.target.Abort(ctx, []int{n.Number}, fmt.Errorf("continue %v: %w", n, errors.Join(resumeErr, err)), n.Resume)
}

// signal sends a signal. It returns ErrNodeExited if the node has ended.
func signal(p lab.Process, sig syscall.Signal) error {
	if wait.IsClosed(p.Exited()) {
		return ErrNodeExited
	}
	err := p.Signal(sig)
	if errors.Is(err, os.ErrProcessDone) || errors.Is(err, syscall.ESRCH) {
		return ErrNodeExited
	}
	return err
}

// awaitStates polls the thread states of a node until they fulfil a condition.
func awaitStates(ctx context.Context, p lab.Process, condition func(states []byte) bool) error {
	timer := time.NewTimer(minPollInterval)
	defer timer.Stop()
	for interval := minPollInterval; ; interval = min(2*interval, maxPollInterval) {
		states, err := p.ThreadStates()
		if wait.IsClosed(p.Exited()) {
			return ErrNodeExited
		}
		if err == nil && condition(states) {
			return nil
		}
		timer.Reset(interval)
		select {
		case <-timer.C:
		case <-p.Exited():
			return ErrNodeExited
		case <-ctx.Done():
			if err != nil {
				return fmt.Errorf("%w: cannot read thread states: %w", context.Cause(ctx), err)
			}
			return fmt.Errorf("%w: last thread states %q", context.Cause(ctx), states)
		}
	}
}

// stopDetector recognises a stopped node: two readings in a row show the same number of threads,
// all stopped. One reading is not enough, because a running thread may start another one while the
// list of threads is read.
type stopDetector struct {
	threads int // in the last reading; 0 if one of them ran
}

func (d *stopDetector) allStoppedTwice(states []byte) bool {
	before := d.threads
	d.threads = 0
	if allStopped(states) {
		d.threads = len(states)
	}
	return d.threads > 0 && d.threads == before
}

func allStopped(states []byte) bool {
	return len(states) > 0 && len(bytes.Trim(states, statesStopped)) == 0
}

// allRunning accepts threads that wait for a tracer, because SIGCONT does not end that.
func allRunning(states []byte) bool {
	return !bytes.ContainsRune(states, stateStopped) && anyAlive(states)
}

func anyAlive(states []byte) bool { return len(bytes.Trim(states, statesDead)) > 0 }
