package tracer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/linux/procs"
)

// phase is the state of the tracer. It only advances.
type phase int

const (
	attaching phase = iota // there may be untraced threads, which a breakpoint would kill
	armed
	detaching // each thread but the held one is detached at its next stop
)

// tracer is the state of the tracing process. Only one thread uses it, as ptrace demands.
type tracer struct {
	task      Task
	events    *json.Encoder
	phase     phase
	threads   map[int]*thread
	processes map[int]*process
	waiter    *waiter
	code      breakpoints
	steps     *filecall.Steps
	hits      int
	held      *thread
	parked    []stop // that came after the hit, with Task.StopsOthers
	err       error  // the first one
}

// pruneInterval is the time between two searches for threads that have ended without a report.
const pruneInterval = 50 * time.Millisecond

// serve traces until its input ends, or until no process is left.
func serve(_ context.Context, _ []string, in io.Reader, out io.Writer) error {
	if own, err := procs.OwnStat(); err != nil || own.PID != unix.Getpid() {
		return errors.New("/proc does not show the processes of this pid namespace")
	}
	runtime.LockOSThread()
	signal.Ignore(unix.SIGPIPE, unix.SIGCHLD) // it must detach without a reader, and needs no signal for each stop
	w, err := newWaiter()
	if err != nil {
		return err
	}
	t := &tracer{
		events: json.NewEncoder(out), threads: map[int]*thread{}, processes: map[int]*process{}, waiter: w,
		code: breakpoints{original: map[uint64]byte{}, holds: map[uint64]bool{}, watches: map[uint64]bool{}},
	}
	input := json.NewDecoder(in)
	if err := input.Decode(&t.task); err != nil {
		return fmt.Errorf("read the task: %w", err)
	}
	requests := make(chan Points)
	go func() {
		defer close(requests)
		decodeAll(input, func(points Points) { requests <- points })
	}()
	go t.submitJobs(requests)
	t.steps = filecall.NewSteps(t.task.Query)
	defer t.reportSteps()
	t.add(Points{Hold: t.task.Hold, Watch: t.task.Watch})
	for t.attach(); len(t.threads) > 0; t.attach() {
		w.dispatch(t.handle)
	}
	return t.err
}

// submitJobs passes requests and periodic work to the tracing thread, until the process ends.
func (t *tracer) submitJobs(requests <-chan Points) {
	reports := time.Tick(ReportInterval)
	prune := time.Tick(pruneInterval)
	for {
		select {
		case <-reports:
			t.waiter.submit(t.reportSteps)
		case <-prune:
			t.waiter.submit(t.prune)
		case points, isOpen := <-requests:
			if isOpen {
				t.waiter.submit(func() { t.add(points) })
				continue
			}
			requests = nil
			t.waiter.submit(t.release)
		}
	}
}

// release lets all threads go on.
func (t *tracer) release() {
	t.disarm()
	if t.held != nil {
		t.detach(t.held, 0)
	}
	for _, s := range t.parked {
		t.handle(s)
	}
}

func (t *tracer) reportSteps() {
	if steps := t.steps.Report(); len(steps) > 0 {
		t.emit(Event{Steps: steps})
	}
}

func (t *tracer) emit(e Event) { _ = t.events.Encode(e) } // without a reader, the input ends too

// check ends the tracing after an error, unless that only says that a tracee has ended.
func (t *tracer) check(err error) {
	if err != nil && !hasVanished(err) && t.err == nil {
		t.err = err
		t.disarm()
	}
}

func (t *tracer) refuse(format string, args ...any) {
	if t.phase != detaching {
		t.emit(Event{Refusal: fmt.Sprintf(format, args...)})
		t.disarm()
	}
}

func (t *tracer) add(points Points) {
	if !t.stopsAtCalls() && len(points.Calls) > 0 {
		t.interruptAll() // to resume them with stops at system calls
	}
	t.steps.Calls = append(t.steps.Calls, points.Calls...)
	if t.task.Skip > 0 {
		points.Hold = nil // debug registers count them
	}
	t.insertEverywhere(t.code.add(points))
}

func (t *tracer) insertEverywhere(functions []uint64) {
	for _, p := range t.processes {
		if t.phase == armed {
			t.check(t.code.insert(p, functions))
		}
	}
}

// disarm removes all breakpoints, and begins to detach.
func (t *tracer) disarm() {
	if t.phase == detaching {
		return
	}
	t.phase = detaching
	all := t.code.inserted()
	for _, p := range t.processes {
		t.check(t.code.remove(p, all))
	}
	t.interruptAll()
}

// syscallTrap is the signal of a stop at a system call, with PTRACE_O_TRACESYSGOOD.
const syscallTrap = unix.SIGTRAP | 0x80

func (t *tracer) handle(s stop) {
	if !s.status.Stopped() {
		t.forget(s.thread)
		return
	}
	if t.held != nil && t.phase == armed {
		t.parked = append(t.parked, s)
		return
	}
	event, sig := int(s.status>>16), s.status.StopSignal()
	if event == unix.PTRACE_EVENT_EXEC { // the thread has taken the id of its process, and has new memory
		former, _ := unix.PtraceGetEventMsg(s.thread)
		t.forget(int(former))
		t.forget(s.thread)
	}
	th := t.stopped(s.thread)
	if th == nil {
		return
	}
	var hit *Hit
	var deliver unix.Signal
	switch {
	case event == unix.PTRACE_EVENT_STOP:
		if sig != unix.SIGTRAP && t.phase != detaching { // the process is paused, and must stay so until SIGCONT
			t.check(ptrace(unix.PTRACE_LISTEN, th.id, 0, 0))
			return
		}
	case event == unix.PTRACE_EVENT_EXEC:
		if t.phase == armed {
			t.check(t.code.insert(th.process, t.code.wanted()))
		}
	case event != 0:
		child, _ := unix.PtraceGetEventMsg(th.id)
		t.adopt(int(child))
	case sig == syscallTrap:
		hit = t.systemCall(th)
	case sig == unix.SIGTRAP:
		hit, deliver = t.trap(th)
	default:
		deliver = sig
	}
	if hit != nil && t.phase == armed {
		if t.hits++; t.hits > t.task.Skip {
			t.held, hit.Thread = th, th.id
			t.emit(Event{Hit: hit})
			if !t.task.StopsOthers {
				t.disarm()
			}
			return
		}
	}
	t.resume(th, deliver)
}

func (t *tracer) resume(th *thread, sig unix.Signal) {
	switch {
	case t.phase == detaching && !readStatus(th.id).hasPendingTrap: // else it has just hit a breakpoint, and stops again at once
		t.detach(th, sig)
	case t.stopsAtCalls():
		t.check(unix.PtraceSyscall(th.id, int(sig)))
	default:
		t.check(unix.PtraceCont(th.id, int(sig)))
	}
}

// Values of si_code for SIGTRAP.
const (
	codeDebugRegister = 4    // TRAP_HWBKPT
	codeBreakpoint    = 0x80 // SI_KERNEL
)

// trap handles a SIGTRAP. It returns the signal if the tracer has not caused it.
func (t *tracer) trap(th *thread) (*Hit, unix.Signal) {
	var info unix.Siginfo
	var registers unix.PtraceRegs
	if ptraceRead(unix.PTRACE_GETSIGINFO, th.id, &info) != nil || unix.PtraceGetRegs(th.id, &registers) != nil || th.process.memory == nil {
		return nil, unix.SIGTRAP
	}
	address := registers.PC() - th.process.bias
	if info.Code == codeDebugRegister && th.isCounting {
		return &Hit{Function: address}, 0
	}
	address-- // the thread has executed the breakpoint
	if _, isOurs := t.code.original[address]; !isOurs || info.Code != codeBreakpoint {
		return nil, unix.SIGTRAP
	}
	registers.SetPC(registers.PC() - 1)
	t.check(unix.PtraceSetRegs(th.id, &registers))
	t.check(t.code.remove(th.process, []uint64{address}))
	if t.code.watches[address] {
		delete(t.code.watches, address)
		t.emit(Event{Ran: address})
	}
	if t.code.holds[address] {
		return &Hit{Function: address}, 0
	}
	return nil, 0
}
