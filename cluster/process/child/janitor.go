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
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/linux/subid"
)

const janitorProgram = "await-sandbox"

// startJanitor starts a process that outlives this one and the sandbox, and then runs o.Janitors. Its input is a pidfd of the
// sandbox's first process, which is the last one to end. The function wait returns after the programs. The janitor removes
// o.Temporary if this process ends without calling wait. If wait is not nil, call it also after an error.
func startJanitor(o Options, sandbox int, ids subid.Mapping) (wait func() error, err error) {
	pidfd, err := unix.PidfdOpen(sandbox, 0)
	if err != nil {
		return nil, fmt.Errorf("watch the sandbox: %w", err)
	}
	watched, stderr := os.NewFile(uintptr(pidfd), "pidfd"), cluster.NewTail(stderrLines)
	defer watched.Close()
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("watch the sandbox: %w", err)
	}
	lifeline, alive := os.NewFile(uintptr(ends[0]), "lifeline"), os.NewFile(uintptr(ends[1]), "lifeline")
	args := []string{janitorProgram}
	if !ids.IsZero() {
		args = append(args, loanFlag)
	}
	cmd := exec.Command(o.Executable, slices.Concat(args, o.Janitors, o.Temporary)...)
	cmd.ExtraFiles = []*os.File{lifeline}
	cmd.Env, cmd.Stdin, cmd.Stderr = childEnv(), watched, stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // signals for the process group must not reach it
	ids.Prepare(cmd)
	err = cmd.Start()
	lifeline.Close() // so that a read ends with the janitor
	if err != nil {
		alive.Close()
		return nil, fmt.Errorf("watch the sandbox: %w", err)
	}
	err = ids.Apply(cmd.Process.Pid)
	if err == nil && !ids.IsZero() {
		err = requestLoan(subid.Loan{Images: o.Images, DataDir: o.DataDir}, alive)
	}
	return func() error {
		_, _ = alive.Write([]byte{0}) // a janitor without paths may have ended
		alive.Close()
		if err := cmd.Wait(); err != nil {
			return fmt.Errorf("clean up after the sandbox: %w: %q", err, stderr.Lines())
		}
		return nil
	}, err
}

// removeOrphaned removes the absolute paths among the arguments of a janitor if its parent has died.
func removeOrphaned(args []string, lifeline io.Reader) (err error) {
	first := slices.IndexFunc(args, filepath.IsAbs)
	if first < 0 {
		return nil
	}
	if _, end := lifeline.Read(make([]byte, 1)); errors.Is(end, io.EOF) || errors.Is(end, unix.ECONNRESET) {
		for _, path := range args[first:] {
			err = errors.Join(err, filetree.Remove(path))
		}
	}
	return err
}

// Janitor returns the program that Options.Janitors needs. It finds the programs among the given ones.
func Janitor(programs []cluster.Program) cluster.Program {
	return cluster.Program{Name: janitorProgram, Main: func(ctx context.Context, names []string, stdin io.Reader, stdout io.Writer) error {
		var lifeline *os.File
		if slices.Contains(names, loanFlag) || slices.ContainsFunc(names, filepath.IsAbs) { // older workers pass none
			const firstExtraFile = 3
			lifeline = os.NewFile(firstExtraFile, "lifeline")
			defer lifeline.Close()
		}
		endLoan := func() error { return nil }
		if slices.Contains(names, loanFlag) {
			endLoan = serveLoan(lifeline)
		}
		for ended := []unix.PollFd{{Fd: 0, Events: unix.POLLIN}}; ; {
			if _, err := unix.Poll(ended, -1); !errors.Is(err, unix.EINTR) {
				break
			}
		}
		errs := []error{removeMarked(names), endLoan(), removeOrphaned(names, lifeline)}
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
