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
// node and cannot do that, so each thread then gets its own signal. SIGCONT discards them all.
func SendSignal(pid, pidfd int, sig syscall.Signal) error {
	err := unix.PidfdSendSignal(pidfd, sig, nil, 0)
	if err != nil || sig != syscall.SIGSTOP || !hasStoppedTracer(pid) {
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
	status, _ := ReadFile(dirOf(pid) + "/status") // a process that has ended has no tracer
	_, rest, _ := strings.Cut(status, "\nTracerPid:\t")
	number, _, _ := strings.Cut(rest, "\n")
	tracer, err := strconv.Atoi(number)
	if err != nil || tracer == 0 {
		return false
	}
	s, err := ReadStat(tracer)
	return err == nil && (s.state == 'T' || s.state == 't')
}
