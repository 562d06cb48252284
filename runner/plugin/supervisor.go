package plugin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/internal/linux/procs"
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
	cmd := exec.CommandContext(ctx, args[0], args[1:]...) //nolint:gosec // the user has chosen the program
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	defer procs.Tie(cmd)()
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
	isChild := func(pid int) bool {
		stat, err := procs.ReadStat(pid)
		return err == nil && stat.Parent == os.Getpid()
	}
	for deadline := time.Now().Add(callTimeout); time.Now().Before(deadline); {
		switch pid, err := unix.Wait4(-1, nil, unix.WNOHANG, nil); {
		case errors.Is(err, unix.ECHILD):
			return
		case pid <= 0:
			_, _ = procs.KillAll(killTimeout, isChild) // the next round shows what is left
		}
	}
}

// killMarked kills the processes that have an entry in their environment, and their descendants. It reports whether none is left.
func killMarked(entry string) bool {
	_, err := procs.KillAll(killTimeout, func(pid int) bool { return procs.HasVariable(pid, entry) })
	return err == nil
}
