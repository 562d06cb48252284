package procs

import (
	"cmp"
	"context"
	"os/exec"
	"runtime"
	"syscall"
)

// Tie makes the kernel kill a command when this process ends. The death signal follows the thread that starts the command, so Tie
// reserves the calling one. Start the command in the same goroutine, and call release there after its end.
func Tie(cmd *exec.Cmd) (release func()) {
	cmd.SysProcAttr = cmp.Or(cmd.SysProcAttr, &syscall.SysProcAttr{})
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
	runtime.LockOSThread()
	return runtime.UnlockOSThread
}

// StartTied starts a command that ends with this process at the latest. It closes ended once the command has ended or failed to start.
func StartTied(cmd *exec.Cmd, ended chan<- struct{}) error {
	started := make(chan error)
	go func() {
		defer close(ended)
		defer Tie(cmd)()
		err := cmd.Start()
		if started <- err; err == nil {
			_ = cmd.Wait() // ProcessState has the result
		}
	}()
	return <-started
}

// OnSpareThread runs a function on a thread that ends afterwards.
func OnSpareThread(job func() error) error {
	result := make(chan error)
	go func() {
		runtime.LockOSThread()
		if syscall.Gettid() == syscall.Getpid() { // the main thread cannot end, so it stays locked while another thread runs the job
			defer runtime.UnlockOSThread()
			result <- OnSpareThread(job)
			return
		}
		result <- job()
	}()
	return <-result
}

// Thread runs functions one after the other on a thread of its own. Processes that they start inherit its namespaces, and get their
// death signal when it is closed.
type Thread struct {
	jobs      chan func() // nil ends the thread
	done      chan struct{}
	errClosed error
}

// NewThread starts a thread with a first function. After Close, Do returns errClosed.
func NewThread(setUp func(), errClosed error) *Thread {
	t := &Thread{make(chan func()), make(chan struct{}), errClosed}
	go func() {
		defer close(t.done)
		runtime.LockOSThread() // and never unlock it, so that the thread ends with its namespaces
		for job := setUp; job != nil; job = <-t.jobs {
			job()
		}
	}()
	return t
}

// Do runs a function. The context only bounds the wait for earlier ones.
func (t *Thread) Do(ctx context.Context, job func() error) error {
	result := make(chan error, 1)
	select {
	case t.jobs <- func() { result <- job() }:
		return <-result
	case <-t.done:
		return t.errClosed
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Close ends the thread. Call it once.
func (t *Thread) Close() {
	t.jobs <- nil
	<-t.done
}
