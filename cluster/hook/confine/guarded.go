package confine

import (
	"errors"
	"os"
	"os/exec"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/seccomp"
)

// Guarded is a command whose files and signals are free, but not its connections.
type Guarded struct {
	listener *seccomp.Listener
	guard    *guard
}

// CheckGuard returns why StartGuarded cannot work on this host. It needs the same kind of thread.
func CheckGuard() error {
	if err := canInspect(); err != nil {
		return err
	}
	listener, err := seccomp.FilterThread([]seccomp.Match{{Number: unix.SYS_CONNECT}})
	if err != nil {
		return err
	}
	defer listener.Close()
	if !listener.CanReplace() {
		return errors.New("the kernel is older than Linux 5.9")
	}
	return nil
}

func canInspect() error {
	const onlyRoot, none = "2", "3"
	setting, _ := os.ReadFile("/proc/sys/kernel/yama/ptrace_scope") // a kernel may lack Yama
	if scope := strings.TrimSpace(string(setting)); scope == none || scope == onlyRoot && os.Geteuid() != 0 {
		return errors.New("kernel.yama.ptrace_scope forbids reading the memory of a child")
	}
	return nil
}

// StartGuarded starts a command, whose calls wait for Serve. The calling thread must be locked, be in the network namespace of the
// command, and end with its goroutine.
func StartGuarded(cmd *exec.Cmd, reach Reach) (*Guarded, error) {
	g := &Guarded{guard: newGuard(reach, func(string) {})}
	var err error
	if g.listener, err = seccomp.FilterThread(append(socketCalls(), seccomp.Match{Number: unix.SYS_IO_URING_SETUP})); err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		g.listener.Close()
		return nil, err
	}
	return g, nil
}

// Serve returns after the last process of the command. It must run on another thread in that network namespace.
func (g *Guarded) Serve() error {
	defer g.guard.close()
	return g.listener.Serve(func(call seccomp.Call) seccomp.Decision {
		if call.Number == unix.SYS_IO_URING_SETUP { // a ring connects without a system call
			return seccomp.Decision{Errno: unix.ENOSYS}
		}
		return g.guard.decide(call)
	})
}

// Refused returns the servers that the command could not reach.
func (g *Guarded) Refused() []string { return g.guard.take().Refused }
