package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/cgroup"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
)

const (
	// outputGrace bounds the wait for the output of a node that has ended.
	outputGrace = 100 * time.Millisecond
	// checkInterval is the time between two checks of a node that outlives its first process.
	checkInterval = 50 * time.Millisecond
)

// Process is one run of a node: the process that its command started, and every other process that
// belongs to the node, such as forked workers, the server behind a wrapper script, or a daemon.
//
// If the first process ends before the others, the node lives on as long as one of them listens on
// a TCP port. A first process that exits with status 0 while the node starts may leave a daemon
// that does not listen yet. Processes that do not keep the node alive are killed.
type Process struct {
	cmd          *exec.Cmd
	pid, hostPID atomic.Int64 // of the first process
	container    *container   // nil for other nodes
	owns         func(pid int) bool
	exited       chan struct{}
	exit         Exit         // complete once exited is closed
	firstSample  atomic.Int64 // its Unix time in nanoseconds, or 0

	mu         sync.Mutex       // guards the fields below
	ended      bool             // no process is left
	firstEnded bool             // the first process has ended; it stays a zombie until ended is set
	ready      bool             // the node has accepted requests
	sent       []syscall.Signal // signals that can end a process
	others     []member         // found since the watcher's last check, which awaits their end
	oom        *cgroup.OOMWatch
}

// startProcess starts the command in a process group of its own. It is killed when the thread that
// started it ends. Its output goes to the writers of cmd.
func startProcess(ctx context.Context, runtime Runtime, node int, cmd *exec.Cmd) (*Process, error) {
	pidfd := -1
	user := cmp.Or(cmd.SysProcAttr, &syscall.SysProcAttr{})
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Setpgid: true, Pdeathsig: syscall.SIGKILL, PidFD: &pidfd,
		Credential: user.Credential, Cloneflags: user.Cloneflags & syscall.CLONE_NEWUSER, UidMappings: user.UidMappings, GidMappings: user.GidMappings,
		GidMappingsEnableSetgroups: user.GidMappingsEnableSetgroups,
	}
	cmd.WaitDelay = outputGrace
	if err := runtime.Start(ctx, node, cmd); err != nil {
		return nil, err
	}
	if pidfd < 0 {
		return nil, errors.Join(errors.New("the kernel gave no pidfd: Linux 5.4 or later is needed"),
			cmd.Process.Kill(), cmd.Wait())
	}
	pid := cmd.Process.Pid
	p := &Process{cmd: cmd, container: newContainer(cmd, runtime), oom: cgroup.WatchOOM("/proc"), exited: make(chan struct{})}
	p.owns = func(other int) bool { return procs.InTree(pid, other) }
	if owner, ok := runtime.(processOwner); ok {
		p.owns = func(other int) bool { return owner.Owns(node, other) }
	}
	host, _ := runtime.(hostPIDs)
	p.setFirst(member{pid: pid, pidfd: pidfd}, host)
	go p.watch(pidfd)
	return p, nil
}

func (p *Process) setFirst(first member, host hostPIDs) {
	p.pid.Store(int64(first.pid))
	if p.hostPID.Store(int64(first.pid)); host != nil {
		if id, err := host.HostPID(first.pidfd); err == nil { // it fails if the process has ended already
			p.hostPID.Store(int64(id))
		}
	}
}

// watch waits for the end of the node and records it.
func (p *Process) watch(pidfd int) {
	defer close(p.exited)
	stopReaping := procs.OnZombies(p.reapOrphans)
	for unix.Waitid(unix.P_PIDFD, pidfd, nil, unix.WEXITED|unix.WNOWAIT, nil) == unix.EINTR {
	}
	stopReaping()
	first, isContainer := p.followContainer()
	p.exit.At = time.Now()
	_ = unix.Close(pidfd)
	last, outlived := p.awaitOthers()
	_ = p.cmd.Wait() // the state says more than the error
	status, _ := p.cmd.ProcessState.Sys().(syscall.WaitStatus)
	if isContainer {
		status = p.container.reap(first)
	}
	if outlived {
		p.exit.At = time.Now()
	}
	if status == 0 && (outlived || slices.Contains(p.sent, syscall.SIGKILL)) {
		status = last
	}
	p.exit.Status = describe(status)
	p.exit.Killed = explains(p.sent, status)
	p.exit.OutOfMemory = !p.exit.Killed && endedBySIGKILL(status) && p.sawOOMKill()
	p.container.blameOwnLimit(&p.exit)
}

func (p *Process) sawOOMKill() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.oom.HasKilled()
}

// awaitOthers waits until every process of the node has ended. It returns the exit status of those that outlived the first
// one, and whether a server did. If there was a server, the status of other processes does not count: they may have been
// killed because the server ended. A status of 0 counts only if there is no other.
func (p *Process) awaitOthers() (status syscall.WaitStatus, outlived bool) {
	var others []member
	var ofServers, ofHelpers syscall.WaitStatus
	hadServer := false
	for {
		alive, err := p.findOthers(&others)
		switch {
		case err != nil: // too many open files, for example
			<-time.After(checkInterval)
		case len(others) == 0 && hadServer:
			return ofServers, true
		case len(others) == 0:
			return ofHelpers, outlived
		case alive:
			outlived = true
			awaitEnd(checkInterval, others...)
		default:
			killAll(others)
		}
		others = slices.DeleteFunc(others, func(m member) bool {
			if !awaitEnd(0, m) {
				return false
			}
			status, inherited := m.reap()
			switch {
			case m.hadParent && !inherited: // the parent got the status, as a wrapper script does
			case m.isServer:
				hadServer, ofServers = true, cmp.Or(status, ofServers)
			default:
				ofHelpers = cmp.Or(status, ofHelpers)
			}
			m.close()
			p.dropOther(m.pid)
			return true
		})
	}
}

// dropOther removes a process from others that the watcher has reaped. Its status would be unknown the second time.
func (p *Process) dropOther(pid int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.others = slices.DeleteFunc(p.others, func(m member) bool {
		if m.pid == pid {
			m.close()
		}
		return m.pid == pid
	})
}

// findOthers adds to the list the processes that are left after the first one has ended. It reports
// whether they keep the node alive.
func (p *Process) findOthers(others *[]member) (alive bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.firstEnded = true
	found, err := p.membersLocked()
	if errors.Is(err, os.ErrProcessDone) { // a process may have started another one and ended during the search
		found, err = p.membersLocked()
	}
	if err != nil && !errors.Is(err, os.ErrProcessDone) {
		return false, err
	}
	for _, m := range append(found, p.others...) {
		i := slices.IndexFunc(*others, func(o member) bool { return o.pid == m.pid })
		if i < 0 {
			*others = append(*others, m)
			continue
		}
		known := &(*others)[i]
		known.isServer, known.hadParent = known.isServer || m.isServer, known.hadParent && m.hadParent
		m.close()
	}
	p.others = nil
	p.ended = len(*others) == 0
	switch {
	case p.ended, p.container != nil, slices.Contains(p.sent, syscall.SIGKILL):
		return false, nil
	case len(p.sent) > 0: // after SIGTERM, for example, they may still be writing their data
		return true, nil
	}
	first, err := procs.ReadStat(p.PID())
	if !p.ready && err == nil && first.Exit == 0 { // it is starting
		return true, nil
	}
	for i := range *others {
		m := &(*others)[i]
		if procs.ListensOnTCP(m.pid, m.pidfd) {
			m.isServer = true
			return true, nil
		}
	}
	return false, nil
}

// members returns the living processes of the node, or os.ErrProcessDone if none is left. The
// caller closes them.
func (p *Process) members() ([]member, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.membersLocked()
}

func (p *Process) membersLocked() ([]member, error) {
	if p.ended { // the ids may belong to other processes now
		return nil, os.ErrProcessDone
	}
	members, err := findMembers(func(pid int) bool {
		if pid == p.PID() {
			return !p.firstEnded
		}
		return p.owns(pid)
	})
	if err == nil && len(members) == 0 {
		err = os.ErrProcessDone
	}
	return members, err
}

// MarkReady records that the node has accepted requests. Its first process may be about to end and leave a daemon. So all
// other processes are held from now on, to know their exit status even if they crash at once.
func (p localRun) MarkReady(ctx context.Context) error {
	if p.container != nil {
		select {
		case <-p.container.handedOver:
		case <-p.exited:
			return ErrNotRunning
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ready = true
	if first, err := procs.ReadStat(p.PID()); err == nil && !first.Lives() {
		p.firstEnded = true // the watcher may not have noticed yet
	}
	members, _ := p.membersLocked() // the watcher reports errors
	// Until now, a wrapper could still move the node into another cgroup.
	p.oom.Narrow(each.Map(members, func(m member) int { return m.pid }))
	for _, m := range members {
		if m.pid == p.PID() {
			m.close()
			continue
		}
		m.isServer = procs.ListensOnTCP(m.pid, m.pidfd)
		m.hadParent = !p.firstEnded
		p.others = append(p.others, m)
	}
	return nil
}

// PID returns the id of the first process, as this process sees it.
func (p *Process) PID() int { return int(p.pid.Load()) }

// HostPID returns the id of the first process on the host, or PID if the host's ids are hidden.
func (p *Process) HostPID() int { return int(p.hostPID.Load()) }

// PIDs returns the ids of every living process of the node, as this process sees them. It returns os.ErrProcessDone if none is
// left.
func (p *Process) PIDs() ([]int, error) {
	members, err := p.members()
	if err != nil {
		return nil, err
	}
	defer closeAll(members)
	pids := slices.DeleteFunc(each.Map(members, func(m member) int { return m.pid }), p.container.isInit)
	if len(pids) == 0 {
		return nil, os.ErrProcessDone
	}
	return pids, nil
}

// Exited is closed once no process of the node is left and its output has been read.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// Exit returns how the node ended, or false while it runs.
func (p *Process) Exit() (Exit, bool) {
	if !wait.IsClosed(p.exited) {
		return Exit{}, false
	}
	return p.exit, true
}

// running reports whether the node has not ended. A nil Process does not run.
func (p *Process) running() bool { return p != nil && !HasExited(p) }

// Signal sends a signal to every process of the node. It returns os.ErrProcessDone if none is left.
// A process that is forked meanwhile may miss any signal except SIGKILL.
func (p *Process) Signal(sig syscall.Signal) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	killed := sig == syscall.SIGKILL && p.killKnownLocked()
	members, err := p.membersLocked()
	if err != nil && (!killed || !errors.Is(err, os.ErrProcessDone)) {
		return err
	}
	err = nil
	if isLethal(sig) {
		p.sent = append(p.sent, sig)
	}
	for _, m := range members {
		err = errors.Join(err, m.signal(p.translateLocked(sig, m)))
		if sig == syscall.SIGKILL && m.pid != p.PID() {
			p.others = append(p.others, m)
		} else {
			m.close()
		}
	}
	if err != nil {
		return fmt.Errorf("send %v to process %d: %w", sig, p.PID(), err)
	}
	return nil
}

// holdLocked keeps the processes for a later signal. It closes the first one and those that are held already.
func (p *Process) holdLocked(members []member) {
	for _, m := range members {
		isHeld := func(other member) bool { return other.pid == m.pid }
		if m.pid == p.PID() || slices.ContainsFunc(p.others, isHeld) {
			m.close()
			continue
		}
		m.hadParent = !p.firstEnded
		p.others = append(p.others, m)
	}
}

// killKnownLocked kills the processes that were found earlier, because the search for others gives them time for further answers.
func (p *Process) killKnownLocked() (killed bool) {
	if p.ended {
		return false
	}
	defer raisePriority()()
	if !p.firstEnded { // its id stays its own until ended is set
		killed = killNow(unix.SYS_KILL, p.PID())
	}
	for _, m := range p.others {
		killed = killNow(unix.SYS_PIDFD_SEND_SIGNAL, m.pidfd) || killed
	}
	return killed
}

// ThreadStates returns the state letter (proc(5)) of every living thread of every process of the
// node. It returns os.ErrProcessDone if the node has ended.
func (p *Process) ThreadStates() ([]byte, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	members, err := p.membersLocked()
	if err != nil {
		return nil, err
	}
	defer p.holdLocked(members) // a fault that kills them may follow
	var states []byte
	for _, m := range members {
		more, err := procs.ThreadStates(m.pid)
		if err != nil {
			return nil, err
		}
		states = append(states, more...)
	}
	return states, nil
}
