package procs

import (
	"os"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// SendSignal signals a process through its pidfd.
//
// SIGSTOP stops only one thread of a traced process, until the tracer passes it on. A tracer such as strace is stopped with its
// node and cannot do that, so each thread then gets its own signal. The same goes for a process with a thread in vfork, which the
// kernel may have chosen to stop the others. SIGCONT discards all these signals.
func SendSignal(pid, pidfd int, sig syscall.Signal) error {
	err := unix.PidfdSendSignal(pidfd, sig, nil, 0)
	if err != nil || sig != syscall.SIGSTOP || !hasStoppedTracer(pid) && !hasThreadInVfork(pid) {
		return err
	}
	threads, _ := os.ReadDir(dirOf(pid) + "/task") // the process may have ended
	for _, thread := range threads {
		if id, err := strconv.Atoi(thread.Name()); err == nil {
			_ = unix.Tgkill(pid, id, sig) // likewise
		}
	}
	return nil
}

func hasStoppedTracer(pid int) bool {
	tracer, err := strconv.Atoi(statusField(dirOf(pid), "TracerPid"))
	if err != nil || tracer == 0 {
		return false
	}
	s, err := ReadStat(tracer)
	return err == nil && (s.state == 'T' || s.state == 't')
}

// statusField returns a field of the status file in a folder of /proc, or "" if the process has ended.
func statusField(dir, name string) string {
	status, _ := ReadFile(dir + "/status")
	_, rest, _ := strings.Cut(status, "\n"+name+":\t")
	value, _, _ := strings.Cut(rest, "\n")
	return value
}
