package tracer

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
)

// thread is a tracee.
type thread struct {
	id         int
	process    *process      // nil until its first stop
	isCounting bool          // its debug registers are set
	call       filecall.Call // that it has entered
}

const options = unix.PTRACE_O_TRACECLONE | unix.PTRACE_O_TRACEFORK | unix.PTRACE_O_TRACEVFORK | unix.PTRACE_O_TRACEEXEC | unix.PTRACE_O_TRACESYSGOOD

// attach seizes threads until all have stopped once and there are no others, and then inserts the breakpoints. A thread that is
// seized in the middle of clone(2) still creates an untraced one.
func (t *tracer) attach() {
	if t.phase != attaching || t.hasNewThreads() {
		return
	}
	t.waiter.reapDuring(t.seizeAll)
	if t.phase == attaching && !t.hasNewThreads() {
		t.phase = armed
		t.insertEverywhere(t.code.wanted())
		t.emit(Event{Armed: true})
	}
}

func (t *tracer) seizeAll() {
	for _, p := range t.task.Processes {
		entries, _ := os.ReadDir(procPath(p.PID, "task")) // it may have ended
		if !p.Lives() {
			continue
		}
		for _, entry := range entries {
			if id, _ := strconv.Atoi(entry.Name()); t.threads[id] == nil && t.phase == attaching {
				t.seize(id)
			}
		}
	}
}

func (t *tracer) hasNewThreads() bool {
	for _, th := range t.threads {
		if th.process == nil {
			return true
		}
	}
	return false
}

func (t *tracer) seize(id int) {
	err := ptrace(unix.PTRACE_SEIZE, id, 0, options)
	if err == nil {
		t.threads[id] = &thread{id: id}
		t.check(unix.PtraceInterrupt(id))
		return
	}
	switch s := readStatus(id); {
	case !s.isAlive:
	case s.tracer == unix.Gettid():
		t.adopt(id)
	default:
		t.refuse("%s", refusal(s, err))
	}
}

// OtherTracer is the refusal of a process that is traced already.
const OtherTracer = "it has another tracer"

// refusal says why a thread could not be seized.
func refusal(s status, err error) string {
	if s.tracer != 0 {
		return OtherTracer
	}
	return "ptrace: " + err.Error()
}

// adopt adds a thread that the kernel has attached. Its own reports may have come first, so it may be detached already.
func (t *tracer) adopt(id int) {
	if t.threads[id] == nil && readStatus(id).tracer == unix.Gettid() {
		t.threads[id] = &thread{id: id}
	}
}

// stopped returns a thread that has stopped, and sets it up the first time. It returns nil if the thread was killed meanwhile.
func (t *tracer) stopped(id int) *thread {
	if th := t.threads[id]; th != nil && th.process != nil {
		return th
	}
	s := readStatus(id)
	if !s.isAlive {
		return nil
	}
	th := &thread{id: id, process: t.processes[s.process]}
	if t.threads[id] = th; th.process == nil {
		th.process = &process{}
		t.processes[s.process] = th.process
		if t.check(th.process.open(id, t.task.Executable)); t.phase == detaching { // a child inherits the breakpoints
			t.check(t.code.remove(th.process, t.code.inserted()))
		}
	}
	if t.task.Skip > 0 && len(t.task.Hold) > 0 && th.process.memory != nil && t.phase != detaching {
		if err := th.setDebugRegisters(t.task.Hold); err != nil && !hasVanished(err) {
			t.refuse("counting entries needs the debug registers of the CPU: %v", err)
		}
	}
	return th
}

func (t *tracer) interruptAll() {
	for id, th := range t.threads {
		if th != t.held {
			_ = unix.PtraceInterrupt(id) // it may have ended
		}
	}
}

func (t *tracer) detach(th *thread, sig unix.Signal) {
	if th.isCounting {
		t.check(th.setDebugRegisters(nil))
	}
	t.check(ptrace(unix.PTRACE_DETACH, th.id, 0, uintptr(sig)))
	delete(t.threads, th.id)
}

// forget removes a thread that has ended. The end of the first thread is reported last, and stands for the process.
func (t *tracer) forget(id int) {
	if p := t.processes[id]; p != nil && p.memory != nil {
		_ = p.memory.Close()
	}
	delete(t.processes, id)
	delete(t.threads, id)
}

// prune removes the threads that will never stop. The kernel does not report the end of a first thread while others run.
func (t *tracer) prune() {
	for id := range t.threads {
		if t.phase != armed && !readStatus(id).isAlive {
			delete(t.threads, id)
		}
	}
}

// status holds some fields of the status file of a thread.
type status struct {
	process, tracer         int
	isAlive, hasPendingTrap bool
}

func readStatus(thread int) (s status) {
	text, _ := os.ReadFile(procPath(thread, "status")) // it may have ended
	var pending, blocked uint64
	for line := range strings.Lines(string(text)) {
		switch name, value, _ := strings.Cut(strings.TrimSpace(line), ":\t"); name {
		case "State":
			s.isAlive = !strings.ContainsAny(value, "ZX")
		case "Tgid":
			s.process, _ = strconv.Atoi(value)
		case "TracerPid":
			s.tracer, _ = strconv.Atoi(value)
		case "SigPnd":
			pending, _ = strconv.ParseUint(value, 16, 64)
		case "SigBlk":
			blocked, _ = strconv.ParseUint(value, 16, 64)
		}
	}
	s.hasPendingTrap = pending&^blocked&(1<<(unix.SIGTRAP-1)) != 0
	return s
}

// hasVanished reports whether an error says that a tracee has ended. Its memory then has no bytes.
func hasVanished(err error) bool {
	return errors.Is(err, unix.ESRCH) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

func ptrace(request, thread int, address, data uintptr) error {
	if _, _, errno := unix.Syscall6(unix.SYS_PTRACE, uintptr(request), uintptr(thread), address, data, 0, 0); errno != 0 {
		return errno
	}
	return nil
}

func ptraceRead[T any](request, thread int, into *T) error {
	_, _, errno := unix.Syscall6(unix.SYS_PTRACE, uintptr(request), uintptr(thread), unsafe.Sizeof(*into), uintptr(unsafe.Pointer(into)), 0, 0)
	if errno != 0 {
		return errno
	}
	return nil
}
