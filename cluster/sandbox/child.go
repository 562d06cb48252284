package sandbox

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// parentEnv contains the pid of a child's parent, as the parent's /proc shows it.
const parentEnv = "CHAOSCTL_SANDBOX_PARENT"

// Child is the first process of a sandbox. The kernel kills it when its parent ends, and with it
// every process in the sandbox.
type Child struct {
	cmd     *exec.Cmd
	release chan struct{} // closed when the starting thread may end
	done    chan struct{} // closed when the starting thread was released
}

// Start starts the command as the first process of a new sandbox. The command must call Enter, and
// the caller must call Wait. Without the rights of root, Start creates a user namespace, too. It
// returns an *UnavailableError if the host does not allow a sandbox.
//
// If the command asks for a user namespace and ambient capabilities, the caller maps its ids, as with newuidmap(1).
func Start(cmd *exec.Cmd) (*Child, error) {
	privileged := isPrivileged()
	cmd.SysProcAttr = childAttributes(cmd.SysProcAttr, privileged)
	cmd.Env = append(cmd.Environ(), parentEnv+"="+strconv.Itoa(os.Getpid()), userVariable())
	outside, err := serveOutside(cmd)
	if err != nil {
		return nil, err
	}
	defer outside.Close()
	c := &Child{cmd: cmd, release: make(chan struct{}), done: make(chan struct{})}
	started := make(chan error)
	go func() {
		// Pdeathsig is sent when the starting thread ends, so the thread must outlive the child.
		runtime.LockOSThread()
		defer close(c.done)
		defer runtime.UnlockOSThread()
		restore := useBatchScheduling()
		err := cmd.Start()
		restore()
		started <- err
		if err == nil {
			<-c.release
		}
	}()
	if err := <-started; err != nil {
		return nil, explainStart(err, privileged, readSysctl)
	}
	return c, nil
}

func childAttributes(given *syscall.SysProcAttr, privileged bool) *syscall.SysProcAttr {
	a := &syscall.SysProcAttr{
		Cloneflags: unix.CLONE_NEWPID | unix.CLONE_NEWNS | unix.CLONE_NEWNET | unix.CLONE_NEWUTS,
		Setsid:     true,
		Pdeathsig:  syscall.SIGKILL,
	}
	if _, err := os.Stat("/proc/self/ns/ipc"); err == nil { // or the System V memory of a killed PostgreSQL would stay on the host
		a.Cloneflags |= unix.CLONE_NEWIPC
	}
	if given != nil && given.Cloneflags&unix.CLONE_NEWUSER != 0 && len(given.AmbientCaps) > 0 {
		a.Cloneflags |= unix.CLONE_NEWUSER
		a.AmbientCaps = given.AmbientCaps
	} else if !privileged { // in a user namespace, root could not use the host's devices and mounts
		a.Cloneflags |= unix.CLONE_NEWUSER
		a.UidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Geteuid(), Size: 1}}
		a.GidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getegid(), Size: 1}}
	}
	return a
}

// isPrivileged reports whether this process may create namespaces without a user namespace.
func isPrivileged() bool {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var data [2]unix.CapUserData
	if err := unix.Capget(&header, &data[0]); err != nil {
		return false
	}
	const needed = 1<<unix.CAP_SYS_ADMIN | 1<<unix.CAP_NET_ADMIN
	return data[0].Effective&needed == needed
}

// PID returns the child's process id as the parent sees it.
func (c *Child) PID() int { return c.cmd.Process.Pid }

// Wait waits for the child's end, as exec.Cmd.Wait does. Call it once, after reading the child's
// pipes.
func (c *Child) Wait() error {
	err := c.cmd.Wait()
	close(c.release)
	<-c.done
	return err
}

// Kill kills the child and every process in its sandbox. It is no error if the child has ended.
func (c *Child) Kill() error {
	if err := c.cmd.Process.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("kill the sandbox (pid %d): %w", c.PID(), err)
	}
	return nil
}
