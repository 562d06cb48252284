package cluster

import (
	"errors"
	"fmt"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/each"
)

// member is a process of a node. Its pidfd never refers to another process.
type member struct {
	pid, pidfd int
	isServer   bool // it has listened on a TCP port
	hadParent  bool // it was found while the first process ran, so its parent may have waited for it

	orphanStatus *syscall.WaitStatus // set if reapOrphans has reaped it
}

// findMembers returns the processes that belong to a node according to owns.
func findMembers(owns func(pid int) bool) ([]member, error) {
	pids, err := procs.Matching(owns)
	if err != nil {
		return nil, err
	}
	var members []member
	for _, pid := range pids {
		pidfd, err := unix.PidfdOpen(pid, 0)
		if errors.Is(err, unix.ESRCH) {
			continue
		}
		if err != nil {
			closeAll(members)
			return nil, fmt.Errorf("open process %d: %w", pid, err)
		}
		m := member{pid: pid, pidfd: pidfd}
		if !owns(pid) { // the pid was reused before it was opened
			m.close()
			continue
		}
		members = append(members, m)
	}
	return members, nil
}

func closeAll(members []member) {
	for _, m := range members {
		m.close()
	}
}

func (m member) close() { _ = unix.Close(m.pidfd) }

// signal sends a signal. It is no error if the process has ended.
func (m member) signal(sig syscall.Signal) error {
	if err := procs.SendSignal(m.pid, m.pidfd, sig); !errors.Is(err, unix.ESRCH) {
		return err
	}
	return nil
}

// killNow sends SIGKILL and reports whether the process still existed. After a usual system call, other goroutines could run for
// milliseconds before the next one.
func killNow(systemCall uintptr, process int) bool {
	_, _, err := unix.RawSyscall6(systemCall, uintptr(process), uintptr(unix.SIGKILL), 0, 0, 0, 0)
	return err == 0
}

// highestPriority is a nice value: see setpriority(2).
const highestPriority = -20

// raisePriority has the calling goroutine go on while the processes that it kills end, and returns a function that undoes this. Only
// root may do that.
func raisePriority() (restore func()) {
	runtime.LockOSThread()
	thread := unix.Gettid()
	if unix.Setpriority(unix.PRIO_PROCESS, thread, highestPriority) != nil {
		return runtime.UnlockOSThread
	}
	return func() {
		if unix.Setpriority(unix.PRIO_PROCESS, thread, 0) == nil { // otherwise the thread ends with the goroutine
			runtime.UnlockOSThread()
		}
	}
}

// forever is a timeout that never ends.
const forever = -time.Millisecond

// awaitEnd reports whether one of the processes ends before the timeout.
func awaitEnd(timeout time.Duration, members ...member) bool {
	fds := each.Map(members, func(m member) unix.PollFd { return unix.PollFd{Fd: int32(m.pidfd), Events: unix.POLLIN} })
	for {
		n, err := unix.Poll(fds, int(timeout.Milliseconds()))
		if !errors.Is(err, unix.EINTR) {
			return n > 0
		}
	}
}

func killAll(members []member) {
	for _, m := range members {
		_ = m.signal(unix.SIGKILL) // fails only if the process has ended
	}
	for _, m := range members {
		awaitEnd(forever, m)
	}
}

// reapOrphans reaps the known processes that end as orphans while the first process runs, and keeps their status. Their pidfds
// reserve them, so procs.ReapOrphans does not.
func (p *Process) reapOrphans() {
	if p.container != nil { // its PID 1 inherits the orphans
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, m := range p.others {
		if !awaitEnd(0, m) {
			continue
		}
		status, inherited := m.reap()
		if inherited {
			p.others[i].orphanStatus = &status
		}
	}
}

// reap returns the exit status of a process that has ended, or SIGKILL if its parent has removed it already. It removes the
// zombie if this process has inherited it, and reports whether it has.
func (m member) reap() (status syscall.WaitStatus, inherited bool) {
	if m.orphanStatus != nil {
		return *m.orphanStatus, true
	}
	stat, err := procs.ReadStat(m.pid)
	inherited = unix.Waitid(unix.P_PIDFD, m.pidfd, nil, unix.WEXITED|unix.WNOHANG, nil) == nil
	if err != nil || !stat.HasEnded() {
		return syscall.WaitStatus(syscall.SIGKILL), inherited
	}
	return stat.Exit, inherited
}
