package ssh

import (
	"fmt"
	"os/exec"
	"strconv"
	"syscall"
	"time"

	"chaosctl/internal/linux/procs"
)

// processGroup is a command with all that it starts, such as ssh and its ProxyCommand. It has no terminal, so that it cannot prompt
// and Ctrl-C does not reach it. It ends with its first process, and with this one.
type processGroup struct {
	cmd   *exec.Cmd
	ended chan struct{}
}

// watchdogScript kills a process group at the end of its stdin. A death signal reaches only the first process of the group.
const watchdogScript = `trap '' HUP INT TERM; read -r _; kill -s KILL -- "-$0"`

func startGroup(cmd *exec.Cmd) (*processGroup, error) {
	cmd.SysProcAttr, cmd.WaitDelay = &syscall.SysProcAttr{Setsid: true}, time.Second
	exited := make(chan struct{})
	if err := procs.StartTied(cmd, exited); err != nil {
		return nil, err
	}
	g := &processGroup{cmd: cmd, ended: make(chan struct{})}
	watchdog := exec.Command("/bin/sh", "-c", watchdogScript, strconv.Itoa(cmd.Process.Pid))
	watchdog.Env, watchdog.SysProcAttr = []string{}, &syscall.SysProcAttr{Setsid: true}
	stdin, err := watchdog.StdinPipe()
	if err == nil {
		err = watchdog.Start()
	}
	if err != nil {
		g.ended = exited
		g.kill()
		return nil, fmt.Errorf("start a watchdog: %w", err)
	}
	go func() {
		defer close(g.ended)
		<-exited
		_, _ = stdin.Close(), watchdog.Wait() // it fails if the group is empty
	}()
	return g, nil
}

func (g *processGroup) kill() {
	select {
	case <-g.ended: // another process may have its ID by now
	default:
		_ = syscall.Kill(-g.cmd.Process.Pid, syscall.SIGKILL)
		<-g.ended
	}
}

func (g *processGroup) wait() error {
	if <-g.ended; !g.cmd.ProcessState.Success() {
		return &exec.ExitError{ProcessState: g.cmd.ProcessState}
	}
	return nil
}
