package tracer

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
)

// CheckHost returns an error if this host forbids tracing a process or changing its code. It tries both on a child that never runs.
func CheckHost() error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	cmd := cluster.Self(tracerProgram)
	cmd.SysProcAttr = &syscall.SysProcAttr{Ptrace: true, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start a traced process: %w", err)
	}
	defer func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // it was killed
	}()
	if _, err := unix.Wait4(cmd.Process.Pid, nil, 0, nil); err != nil { // for its stop after exec
		return os.NewSyscallError("wait4", err)
	}
	pid, err := pidInProc(cmd.Process.Pid)
	if err != nil {
		return err
	}
	entry, err := entryPoint(pid)
	if err != nil {
		return err
	}
	memory, err := os.OpenFile(procPath(pid, "mem"), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer memory.Close()
	return (&process{memory: memory}).patch([]uint64{entry}, func(_ uint64, old byte) byte { return old })
}

// pidInProc returns the name of a child in /proc. Until a sandbox has mounted its own, the child's pid names a process of the host there.
func pidInProc(child int) (pid int, err error) {
	pidfd, err := unix.PidfdOpen(child, 0)
	if err != nil {
		return 0, os.NewSyscallError("pidfd_open", err)
	}
	defer func() { err = errors.Join(err, unix.Close(pidfd)) }()
	info, err := os.ReadFile(fmt.Sprintf("/proc/self/fdinfo/%d", pidfd))
	if err != nil {
		return 0, err
	}
	_, value, _ := strings.Cut(string(info), "\nPid:")
	_, err = fmt.Sscan(value, &pid)
	return pid, err
}

// TraceEachOther reports whether one of some processes traces another, as strace does with its command.
func TraceEachOther(pids []int) bool {
	return slices.ContainsFunc(pids, func(pid int) bool { return slices.Contains(pids, readStatus(pid).tracer) })
}
