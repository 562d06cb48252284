package confine

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/linux/seccomp"
)

// signalArguments has the position of the signal, by system call. The first argument of each names the receiver.
func signalArguments() map[int]int {
	return map[int]int{
		unix.SYS_KILL: 1, unix.SYS_TKILL: 1, unix.SYS_TGKILL: 2,
		unix.SYS_RT_SIGQUEUEINFO: 1, unix.SYS_RT_TGSIGQUEUEINFO: 2, unix.SYS_PIDFD_SEND_SIGNAL: 1,
	}
}

// straySignal describes a signal for a process that does not descend from the launcher. It returns "" for any other.
func straySignal(call seccomp.Call, signal unix.Signal, launcher int) string {
	receiver := int(int32(call.Args[0]))
	if call.Number == unix.SYS_PIDFD_SEND_SIGNAL {
		receiver = processOfDescriptor(call.PID, receiver)
	}
	name := unix.SignalName(signal)
	if name == "" {
		name = fmt.Sprint("signal ", int(signal))
	}
	switch {
	case signal == 0, receiver == 0, receiver == launcher && ProcessOf(call.PID) == launcher:
		return ""
	case receiver == -1:
		return name + " to all processes"
	case unix.Kill(receiver, 0) != nil: // the call fails
		return ""
	case receiver < 0 && !slices.ContainsFunc(descendants(launcher), inGroup(-receiver)):
		return fmt.Sprintf("%s to the process group %d", name, -receiver)
	case receiver > 0 && isOutside(receiver, launcher):
		program, _ := procs.ReadFile(fmt.Sprintf("/proc/%d/comm", receiver)) // it may have ended
		return fmt.Sprintf("%s to process %d (%s)", name, receiver, strings.TrimSpace(program))
	}
	return ""
}

// ProcessOf returns the pid of a thread, or 0 if it has ended.
func ProcessOf(thread int) int {
	pid, _ := numberIn(fmt.Sprintf("/proc/%d/status", thread), "Tgid")
	return pid
}

func inGroup(group int) func(int) bool {
	return func(pid int) bool {
		own, err := unix.Getpgid(pid)
		return err == nil && own == group
	}
}

func descendants(launcher int) []int {
	return slices.DeleteFunc(procs.PIDsOf(procs.Trees([]int{launcher})), func(pid int) bool { return pid == launcher })
}

// isOutside is false for a process that has ended. The launcher adopts all orphans, so it is an ancestor of each process of a run.
func isOutside(pid, launcher int) bool {
	for ancestor := pid; ; {
		parent, lives := numberIn(fmt.Sprintf("/proc/%d/status", ancestor), "PPid")
		switch {
		case parent == launcher, !lives && ancestor == pid:
			return false
		case !lives: // its child has a new parent by now, unless /proc hides other users
			if unix.Kill(ancestor, 0) != unix.ESRCH { //nolint:errorlint // it is a plain number
				return true
			}
			ancestor = pid
		case parent == 0:
			return true
		default:
			ancestor = parent
		}
	}
}

// processOfDescriptor returns 0 unless a descriptor is a pidfd of a living process, or its folder in /proc.
func processOfDescriptor(thread, fd int) int {
	pid, isPidfd := numberIn(fmt.Sprintf("/proc/%d/fdinfo/%d", thread, fd), "Pid")
	if !isPidfd {
		pid, _ = numberIn(fmt.Sprintf("/proc/%d/fd/%d/status", thread, fd), "Pid")
	}
	return max(pid, 0)
}

// numberIn reads a field of a file in /proc.
func numberIn(path, field string) (number int, ok bool) {
	text, _ := procs.ReadFile(path) // its process may have ended
	_, rest, _ := strings.Cut(text, "\n"+field+":\t")
	value, _, _ := strings.Cut(rest, "\n")
	number, err := strconv.Atoi(value)
	return number, err == nil
}
