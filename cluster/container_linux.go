package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/process/lifecycle"
	"chaosctl/internal/linux/cgroup"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/wait"
)

// container is the state of a run whose command hands over to a container: see lifecycle.HandoverVariable. The command has ended
// by then, so no fault hits it, and the first process of the sandbox gets the exit status.
type container struct {
	dir        string
	host       hostPIDs      // may be nil
	handedOver chan struct{} // stays open if the command fails
	initPID    atomic.Int64  // 0 unless chaosctl is its PID 1

	memory     cgroup.LimitWatch // only the watcher uses it
	stopSignal syscall.Signal    // 0 before the handover; Process.mu guards it
}

// newContainer returns nil for other commands.
func newContainer(cmd *exec.Cmd, runtime Runtime) *container {
	for _, entry := range cmd.Env {
		if dir, ok := strings.CutPrefix(entry, lifecycle.HandoverVariable+"="); ok {
			host, _ := runtime.(hostPIDs)
			return &container{dir: dir, host: host, handedOver: make(chan struct{})}
		}
	}
	return nil
}

func (c *container) number(file string) int {
	text, _ := os.ReadFile(filepath.Join(c.dir, file))
	number, _ := strconv.Atoi(strings.TrimSpace(string(text))) // 0 is invalid, too
	return number
}

// followContainer makes the container the first process once the command has ended, and waits for its end. The caller reaps it.
func (p *Process) followContainer() (first member, ok bool) {
	c := p.container
	if c == nil {
		return first, false
	}
	command, err := procs.ReadStat(p.PID())
	if first.pid = c.number(lifecycle.StartedFile); err == nil && command.Exit == 0 {
		first.pidfd, err = unix.PidfdOpen(first.pid, 0)
	}
	if err != nil || command.Exit != 0 {
		return first, false
	}
	p.mu.Lock()
	p.setFirst(first, c.host)
	c.stopSignal = syscall.Signal(c.number(lifecycle.StopSignalFile))
	c.initPID.Store(int64(c.number(lifecycle.InitFile)))
	for _, early := range p.sent {
		_ = first.signal(p.translateLocked(early, first)) // it may have ended
	}
	p.mu.Unlock()
	p.dropOther(first.pid)
	text, _ := os.ReadFile(filepath.Join(c.dir, lifecycle.MemoryFile))
	_ = json.Unmarshal(text, &c.memory)                                                                     // without it, the container has no limit
	_ = os.Rename(filepath.Join(c.dir, lifecycle.StartedFile), filepath.Join(c.dir, lifecycle.RunningFile)) // else it never gets ready
	close(c.handedOver)
	for !awaitEnd(checkInterval, first) {
		if procs.Namespace(first.pid, "mnt") == "" {
			reapVisitors(first.pid)
		}
	}
	os.RemoveAll(c.dir)
	return first, true
}

// reapVisitors removes the zombies of commands that ran in a container and lost their parents outside. They keep it from ending.
func reapVisitors(first int) {
	namespace := procs.Namespace(first, "pid")
	for _, pid := range procs.All() {
		if pid != first && namespace != "" && procs.Namespace(pid, "pid") == namespace {
			_, _ = unix.Wait4(pid, nil, unix.WNOHANG, nil) // it may be the child of another process
		}
	}
}

// reap returns the exit status of the first process.
func (c *container) reap(first member) (status syscall.WaitStatus) {
	defer first.close()
	for {
		if _, err := syscall.Wait4(first.pid, &status, 0, nil); !errors.Is(err, syscall.EINTR) {
			break
		}
	}
	return status
}

// isInit reports whether a process is the init of chaosctl, which faults and profiles must not take for the service. c may be nil.
func (c *container) isInit(pid int) bool { return c != nil && c.initPID.Load() == int64(pid) }

// blameOwnLimit makes a crash of an exit at the memory limit of the container, for which the host is not to blame. c may be nil.
func (c *container) blameOwnLimit(exit *Exit) {
	if c != nil && exit.OutOfMemory && c.memory.HasKilled() {
		exit.OutOfMemory = false
		exit.Status += " at its memory limit"
	}
}

// translateLocked returns the signal that a process gets when the node gets sig, or 0. As under Docker, a request to end goes to PID 1
// alone, and the kernel drops it if that has no handler.
func (p *Process) translateLocked(sig syscall.Signal, m member) syscall.Signal {
	c := p.container
	switch {
	case c == nil || !isLethal(sig) || sig == syscall.SIGKILL:
		return sig
	case m.pid != p.PID() || c.stopSignal == 0: // the handover repeats an early signal
		return 0
	case sig == syscall.SIGTERM:
		p.sent = append(p.sent, c.stopSignal)
		return c.stopSignal
	}
	return sig
}

// gotSIGKILL reports whether the run was to be killed. A nil Process was not.
func (p *Process) gotSIGKILL() bool {
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Contains(p.sent, syscall.SIGKILL)
}

// awaitContainer reports whether the run gets a container before it ends.
func (p *Process) awaitContainer() bool {
	if p == nil || p.container == nil {
		return false
	}
	select {
	case <-p.container.handedOver:
	case <-p.exited:
	}
	return !p.lacksContainer()
}

var errNeedsRoot = errors.New("the image needs root or subordinate ids, because it changes owners or users: see chaosctl doctor, or give the node a user")

// lacksContainer reports whether a run that has ended never got its container. A nil Process needs none.
func (p *Process) lacksContainer() bool {
	return p != nil && p.container != nil && !wait.IsClosed(p.container.handedOver)
}

// Explain names the cause if a container has failed for lack of other users.
func (p localRun) Explain(err error) error {
	const refusal = `(?i)(chown|owner|set\w*[ug]id|(set|init)groups|set groups|switching to).*(invalid argument|not permitted)|Errno (1|22)\]`
	exited, ok := errors.AsType[*ExitedError](err)
	if ok && p.container != nil && procs.HasOneUser() && slices.ContainsFunc(exited.Output, regexp.MustCompile(refusal).MatchString) {
		return fmt.Errorf("%w: %w", errNeedsRoot, err)
	}
	return err
}
