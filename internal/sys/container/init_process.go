package container

import (
	"cmp"
	"errors"
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
)

// initArgument selects runInit.
const initArgument = "--init"

// runInit is PID 1 of a container with Spec.Init. It starts the program, passes signals on to it, and reaps orphans. Its root folder
// changes with that of its child. It keeps its capabilities, so the container cannot open its files in /proc, which are the host's.
func runInit() error {
	var p process
	if err := readJSON(bundle+"/"+processFile, &p); err != nil {
		return err
	}
	const pendingSignals = 64
	signals := make(chan os.Signal, pendingSignals)
	signal.Notify(signals)
	failures := os.NewFile(failurePipe, "failures")
	cmd := cluster.Self(programName, firstArgument)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.ExtraFiles = []*os.File{failures}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Foreground: p.HasTerminal}
	if err := cmp.Or(os.Chdir("/"), cmd.Start()); err != nil {
		return err
	}
	if !p.HasOneUser {
		_ = syscall.Setresuid(p.User.UID, -1, -1) // only "kill 1" by that user needs it
	}
	failures.Close()
	go forward(signals, cmd.Process)
	return reapUntil(cmd.Process.Pid)
}

func forward(signals <-chan os.Signal, to *os.Process) {
	for s := range signals {
		if s != unix.SIGCHLD && s != unix.SIGURG { // Go preempts its threads with the latter
			_ = to.Signal(s) // it may have ended
		}
	}
}

// reapUntil reaps all children, and returns the exitStatus of one of them.
func reapUntil(pid int) error {
	for {
		var status syscall.WaitStatus
		ended, err := syscall.Wait4(-1, &status, 0, nil)
		if ended == pid {
			return statusOf(status)
		}
		if err != nil && !errors.Is(err, syscall.EINTR) {
			return err
		}
	}
}
