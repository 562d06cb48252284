package tracer

import (
	"errors"
	"os"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"chaosctl/internal/stdlib/wait"
)

const (
	// wakeSignal interrupts wait4(2). The Go runtime never blocks it, and tolerates it at any time.
	wakeSignal = unix.SIGURG
	// retryInterval is the time between two signals for one job, and between two polls in reapDuring.
	retryInterval = time.Millisecond
)

// stop is a result of wait4(2).
type stop struct {
	thread int
	status unix.WaitStatus
}

// waiter lets the tracing thread wait for stops of tracees and for jobs of other goroutines. That thread calls wait4(2) itself,
// because passing each stop through a channel costs more CPU time than handling it.
type waiter struct {
	thread  int
	pending []stop
	jobs    chan func()
	done    chan struct{} // gets a value after each job
}

// newWaiter must run on the locked tracing thread.
func newWaiter() (*waiter, error) {
	if err := disableRestart(wakeSignal); err != nil {
		return nil, os.NewSyscallError("rt_sigaction", err)
	}
	return &waiter{thread: unix.Gettid(), jobs: make(chan func(), 1), done: make(chan struct{}, 1)}, nil
}

// dispatch handles a stop or runs a job. Without either, it waits for one and returns.
func (w *waiter) dispatch(handle func(stop)) {
	switch {
	case len(w.jobs) > 0:
		w.runJob()
	case len(w.pending) > 0:
		next := w.pending[0]
		w.pending = w.pending[1:]
		handle(next)
	default:
		err := w.collect(0)
		if len(w.pending) == 0 && !errors.Is(err, unix.EINTR) { // no tracee can report
			w.runJob()
		}
	}
}

func (w *waiter) runJob() {
	job := <-w.jobs
	job()
	w.done <- struct{}{}
}

// collect queues all stops that are ready. The kernel lists tracees in a fixed order, so taking only the first would starve the
// last. The parent of a tracee still gets its exit status afterwards.
func (w *waiter) collect(flags int) error {
	for {
		var status unix.WaitStatus
		id, err := unix.Wait4(-1, &status, unix.WALL|flags, nil)
		if err != nil || id == 0 {
			return err
		}
		w.pending = append(w.pending, stop{id, status})
		flags = unix.WNOHANG
	}
}

// reapDuring collects stops while the tracing thread attaches. An attach waits for an exec, which waits until the other threads of
// its process are reaped.
func (w *waiter) reapDuring(attach func()) {
	attached := make(chan struct{})
	var reaper sync.WaitGroup
	reaper.Go(func() {
		for {
			select {
			case <-attached:
				return
			case <-time.After(retryInterval):
				_ = w.collect(unix.WNOHANG) // there may be no tracee yet
			}
		}
	})
	attach()
	close(attached)
	reaper.Wait()
}

// submit runs a job on the tracing thread, and waits for its end. Only one goroutine may call it.
func (w *waiter) submit(job func()) {
	w.jobs <- job
	for len(w.jobs) > 0 { // a signal just before wait4 interrupts nothing
		_ = unix.Tgkill(unix.Getpid(), w.thread, wakeSignal) // the thread lasts as long as the process
		if wait.Within(w.done, retryInterval) {
			return
		}
	}
	<-w.done
}

// signalAction is the kernel's struct sigaction.
type signalAction struct {
	_     uintptr // the handler
	flags uintptr
	_     [2]uint64
}

// disableRestart makes a signal end a blocked system call with EINTR, like siginterrupt(3).
func disableRestart(sig unix.Signal) error {
	const restart = 0x10000000 // SA_RESTART
	var action signalAction
	if err := sigaction(sig, nil, &action); err != nil {
		return err
	}
	action.flags &^= restart
	return sigaction(sig, &action, nil)
}

func sigaction(sig unix.Signal, next, previous *signalAction) error {
	const maskSize = 8
	_, _, errno := unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(sig), uintptr(unsafe.Pointer(next)), uintptr(unsafe.Pointer(previous)), maskSize, 0, 0)
	if errno != 0 {
		return errno
	}
	return nil
}
