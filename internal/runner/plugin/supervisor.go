package plugin

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
)

const supervisorName = "plugin-supervisor"

// lifelineFD is the supervisor's end of a pipe. The pipe closes when the caller gives up or ends, also by SIGKILL.
const lifelineFD = 3

// killTimeout bounds the wait for killed processes. Only one that hangs in the kernel takes that long.
const killTimeout = time.Second

// supervise is the runner for calls that are not beside a node. No sandbox may exist that ends their processes.
func supervise(ctx context.Context, cmd *exec.Cmd) error {
	theirs, ours, err := os.Pipe()
	if err != nil {
		return err
	}
	defer ours.Close()
	cmd.Path, cmd.Args = "/proc/self/exe", append([]string{os.Args[0], supervisorName}, cmd.Args...)
	cmd.ExtraFiles, cmd.WaitDelay = []*os.File{theirs}, killTimeout
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // it must survive a signal to the caller's process group
	if err := errors.Join(cmd.Start(), theirs.Close()); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = ours.Close() })()
	return cmd.Wait()
}

// Supervisor returns the child process that runs a plug-in and then kills all of its descendants. It exits as a shell would.
func Supervisor() cluster.Program {
	return cluster.Program{Name: supervisorName, Main: func(ctx context.Context, args []string, _ io.Reader, _ io.Writer) error {
		if len(args) == 0 {
			return errors.New("give the command of a plug-in")
		}
		if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
			return fmt.Errorf("adopt the processes of the plug-in: %w", err)
		}
		defer killChildren()
		return exitStatus(runSupervised(ctx, args))
	}}
}

// exitStatus is that of a plug-in, which its supervisor passes on.
type exitStatus int

func (s exitStatus) Error() string { return fmt.Sprint("exit status ", int(s)) }

// ChildStatus makes the child process exit with the status, and print nothing.
func (s exitStatus) ChildStatus() int { return int(s) }

func runSupervised(ctx context.Context, args []string) (status int) {
	const cannotExecute, signaled = 126, 128
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	unix.CloseOnExec(lifelineFD)
	go func() {
		_, _ = io.Copy(io.Discard, os.NewFile(lifelineFD, "lifeline"))
		cancel()
	}()
	runtime.LockOSThread()                                // Pdeathsig is sent when the starting thread ends
	cmd := exec.CommandContext(ctx, args[0], args[1:]...) //nolint:gosec // the user has chosen the program
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Run(); cmd.ProcessState == nil {
		fmt.Fprintln(os.Stderr, explainStart(err))
		return cannotExecute
	}
	if wait, ok := cmd.ProcessState.Sys().(syscall.WaitStatus); ok && wait.Signaled() {
		return signaled + int(wait.Signal())
	}
	return cmd.ProcessState.ExitCode()
}

// killChildren kills and reaps children until none is left. The children of each become those of this process.
func killChildren() {
	parent := []byte(strconv.Itoa(os.Getpid()))
	isChild := func(stat []byte) bool {
		fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
		return len(fields) > 1 && bytes.Equal(fields[1], parent)
	}
	for deadline := time.Now().Add(callTimeout); time.Now().Before(deadline); {
		switch pid, err := unix.Wait4(-1, nil, unix.WNOHANG, nil); {
		case errors.Is(err, unix.ECHILD):
			return
		case pid <= 0:
			killMatching("stat", isChild)
		}
	}
}

// killMarked kills the processes that have an entry in their environment. It reports whether none is left.
func killMarked(entry string) bool {
	isMarked := func(environ []byte) bool {
		return slices.ContainsFunc(bytes.Split(environ, []byte{0}), func(e []byte) bool { return string(e) == entry })
	}
	for deadline := time.Now().Add(killTimeout); killMatching("environ", isMarked); {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

// killMatching kills the processes with a matching file in /proc, and reports whether there were any.
func killMatching(file string, matches func([]byte) bool) (found bool) {
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		if text, err := os.ReadFile("/proc/" + e.Name() + "/" + file); err == nil && matches(text) {
			found = true
			_ = unix.Kill(pid, unix.SIGKILL) // it may just have ended
		}
	}
	return found
}
