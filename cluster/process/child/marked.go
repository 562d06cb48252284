package child

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"chaosctl/internal/files/filetree"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/linux/subid"
)

// The arguments of a janitor that cleans up after a marked child.
const (
	familyFlag  = "--family="
	tempDirFlag = "--temp-dir="
)

// startMarked starts a child whose processes and temporary files end with it, without namespaces. The kernel kills the child when this
// process ends. Its janitor then kills all that has inherited the mark. The child starts nothing before it has its task.
func startMarked(cmd *exec.Cmd, o Options) (process, error) {
	family := procs.NewFamily()
	tempDir, err := filepath.Abs(filepath.Join(cmp.Or(o.TempDir, os.TempDir()), fmt.Sprintf("chaosctl-%x", family)))
	if err != nil {
		return nil, err
	}
	cmd.Env = append(cmd.Env, "TMPDIR="+tempDir)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
	if o.Isolate != nil {
		o.Isolate(cmd.SysProcAttr)
	}
	tied, err := startTied(cmd)
	if err != nil {
		return nil, err
	}
	o.Janitors = append(slices.Clip(o.Janitors), fmt.Sprintf("%s%d", familyFlag, family), tempDirFlag+tempDir)
	cleanUp, err := startJanitor(o, cmd.Process.Pid, subid.Mapping{})
	if err != nil {
		return nil, errors.Join(err, tied.Kill(), tied.Wait())
	}
	started := &cleanedProcess{tied, cleanUp}
	if err := errors.Join(family.Apply(cmd.Process.Pid), os.Mkdir(tempDir, 0o700)); err != nil {
		return nil, errors.Join(err, started.Kill(), started.Wait())
	}
	return started, nil
}

// startTied keeps the starting thread until the child has ended, because the death signal follows that thread.
func startTied(cmd *exec.Cmd) (process, error) {
	thread := procs.NewThread(func() {}, os.ErrClosed)
	if err := thread.Do(context.Background(), cmd.Start); err != nil {
		thread.Close()
		return nil, err
	}
	return &cleanedProcess{plainProcess{cmd}, func() error {
		thread.Close()
		return nil
	}}, nil
}

// removeMarked removes what the arguments of a janitor name of a marked child.
func removeMarked(args []string) error {
	var errs []error
	for _, arg := range args {
		if text, ok := strings.CutPrefix(arg, familyFlag); ok {
			family, err := strconv.ParseUint(text, 10, 63) // procs.Unmarked is out of range
			if err == nil {
				_, err = procs.Mark(family).KillFamily()
			}
			errs = append(errs, err)
		}
		if dir, ok := strings.CutPrefix(arg, tempDirFlag); ok {
			errs = append(errs, filetree.Remove(dir))
		}
	}
	return errors.Join(errs...)
}
