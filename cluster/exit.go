package cluster

import (
	"fmt"
	"slices"
	"syscall"
	"time"
)

// Exit describes the end of a node.
type Exit struct {
	At          time.Time // when its last process ended
	Killed      bool      // a signal sent by Process.Signal ended it
	OutOfMemory bool      // the kernel killed it because the host or its cgroup ran out of memory
	Status      string    // such as "exit status 1" or "signal: killed"
}

func describe(status syscall.WaitStatus) string {
	text := fmt.Sprintf("exit status %d", status.ExitStatus())
	if status.Signaled() {
		text = "signal: " + status.Signal().String()
	}
	if status.CoreDump() {
		text += " (core dumped)"
	}
	return text
}

// explains reports whether one of the signals sent can have caused the exit status. A process can
// handle any signal except SIGKILL and then exit by itself.
func explains(sent []syscall.Signal, status syscall.WaitStatus) bool {
	if status.Signaled() {
		return slices.Contains(sent, status.Signal())
	}
	crashes := []syscall.Signal{syscall.SIGILL, syscall.SIGABRT, syscall.SIGBUS, syscall.SIGFPE, syscall.SIGSEGV}
	if ofChild := syscall.Signal(status.ExitStatus() - 128); slices.Contains(crashes, ofChild) { // as a shell script reports it
		return slices.Contains(sent, ofChild)
	}
	return slices.ContainsFunc(sent, func(s syscall.Signal) bool { return s != syscall.SIGKILL })
}

// isLethal reports whether a signal ends a process that does not handle it (signal(7)).
func isLethal(sig syscall.Signal) bool {
	switch sig {
	case 0, syscall.SIGSTOP, syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU, syscall.SIGCONT,
		syscall.SIGCHLD, syscall.SIGURG, syscall.SIGWINCH:
		return false
	}
	return true
}

// endedBySIGKILL reports whether SIGKILL ended a process, or the last command of a shell script.
func endedBySIGKILL(status syscall.WaitStatus) bool {
	return status.Signaled() && status.Signal() == syscall.SIGKILL ||
		status.ExitStatus() == 128+int(syscall.SIGKILL)
}
