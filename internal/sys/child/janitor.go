package child

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
)

const janitorProgram = "await-sandbox"

// startJanitor starts a process that outlives this one and the sandbox, and then runs the programs. Its input is a pidfd of the
// sandbox's first process, which is the last one to end. The function wait returns after the programs. The janitor removes the
// paths if this process ends without calling wait.
func startJanitor(executable string, sandbox int, programs, paths []string) (wait func() error, err error) {
	pidfd, err := unix.PidfdOpen(sandbox, 0)
	if err != nil {
		return nil, fmt.Errorf("watch the sandbox: %w", err)
	}
	watched, stderr := os.NewFile(uintptr(pidfd), "pidfd"), cluster.NewTail(stderrLines)
	defer watched.Close()
	lifeline, alive, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("watch the sandbox: %w", err)
	}
	defer lifeline.Close()
	cmd := exec.Command(executable, slices.Concat([]string{janitorProgram}, programs, paths)...)
	cmd.ExtraFiles = []*os.File{lifeline}
	cmd.Env, cmd.Stdin, cmd.Stderr = childEnv(), watched, stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // signals for the process group must not reach it
	if err := cmd.Start(); err != nil {
		alive.Close()
		return nil, fmt.Errorf("watch the sandbox: %w", err)
	}
	return func() error {
		_, _ = alive.Write([]byte{0}) // a janitor without paths may have ended
		alive.Close()
		if err := cmd.Wait(); err != nil {
			return fmt.Errorf("clean up after the sandbox: %w: %q", err, stderr.Lines())
		}
		return nil
	}, nil
}

// removeOrphaned removes the absolute paths among the arguments of a janitor if its parent has died.
func removeOrphaned(args []string) (err error) {
	first := slices.IndexFunc(args, filepath.IsAbs)
	if first < 0 {
		return nil
	}
	const firstExtraFile = 3
	lifeline := os.NewFile(firstExtraFile, "lifeline")
	defer lifeline.Close()
	if _, end := lifeline.Read(make([]byte, 1)); errors.Is(end, io.EOF) {
		for _, path := range args[first:] {
			err = errors.Join(err, os.RemoveAll(path))
		}
	}
	return err
}

// Janitor returns the program that Options.Janitors needs. It finds the programs among the given ones.
func Janitor(programs []cluster.Program) cluster.Program {
	return cluster.Program{Name: janitorProgram, Main: func(ctx context.Context, names []string, stdin io.Reader, stdout io.Writer) error {
		for ended := []unix.PollFd{{Fd: 0, Events: unix.POLLIN}}; ; {
			if _, err := unix.Poll(ended, -1); !errors.Is(err, unix.EINTR) {
				break
			}
		}
		errs := []error{removeOrphaned(names)}
		for _, name := range names {
			for _, p := range programs {
				if p.Name == name {
					errs = append(errs, p.Main(context.WithoutCancel(ctx), nil, stdin, stdout))
					break
				}
			}
		}
		return errors.Join(errs...)
	}}
}
