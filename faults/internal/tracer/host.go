package tracer

import (
	"fmt"
	"os"
	"runtime"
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
	pid := cmd.Process.Pid
	if _, err := unix.Wait4(pid, nil, 0, nil); err != nil { // for its stop after exec
		return os.NewSyscallError("wait4", err)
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
