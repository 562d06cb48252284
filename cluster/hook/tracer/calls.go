package tracer

import (
	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
)

// syscallInfo is struct ptrace_syscall_info.
type syscallInfo struct {
	op     uint8
	_      [23]byte
	number uint64 // at the exit of a call, its result
	args   [6]uint64
}

// stopsAtCalls reports whether threads must stop at the entry and the exit of each system call.
func (t *tracer) stopsAtCalls() bool { return len(t.steps.Calls) > 0 || t.steps.ReportsSteps }

// systemCall returns a hit if a thread has stopped at a wanted call on a wanted file. If it is killed at the entry, the call has no effect.
func (t *tracer) systemCall(th *thread) *Hit {
	var info syscallInfo
	if ptraceRead(unix.PTRACE_GET_SYSCALL_INFO, th.id, &info) != nil {
		return nil
	}
	if info.op == unix.PTRACE_SYSCALL_INFO_ENTRY {
		th.call = t.steps.Enter(th.id, int(info.number), info.args)
		if t.task.HoldsAfter {
			return nil
		}
		return t.match(th.call)
	}
	call := th.call
	th.call = filecall.Call{}
	if int64(info.number) < 0 {
		return nil
	}
	hadSent := t.steps.HasSent
	t.steps.Record(call)
	if t.task.ReportsSend && t.steps.HasSent && !hadSent {
		t.emit(Event{Sent: true})
	}
	if !t.task.HoldsAfter {
		return nil
	}
	return t.match(call)
}

func (t *tracer) match(call filecall.Call) *Hit {
	if file, isHit := t.steps.Match(call); isHit {
		return &Hit{Call: call.Name, File: file}
	}
	return nil
}
